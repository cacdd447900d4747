import {
  type Clock,
  composeTimestamp,
  InvalidArgumentError,
  type PlacementDriver,
  physicalMs,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { withDefaults } from '@stratakv/core/internal'
import type { LockInfo } from '@stratakv/proto/kvrpcpb'
import { type Bytes, type KeyRangeInput, toByteRange } from '../bytes.ts'
import { CallRunner } from '../call-runner.ts'
import type { CallScopeFactory } from '../call-scope.ts'
import type { CallSlice } from '../call-slice.ts'
import { CallAbortedError } from '../errors.ts'
import type { KeyValue } from '../raw-options.ts'
import type { RegionRequests } from '../region-requests.ts'
import { BackgroundTasks, type BackgroundTasksOptions, defaultBackgroundTasksOptions } from './background-tasks.ts'
import type { BaseTransaction, TransactionOptions } from './base-transaction.ts'
import { TransactionFinishedError } from './errors.ts'
import { fetchTimestamp } from './fetch-timestamp.ts'
import { Importer, type ImporterDeps, type ImportInput, type ImportOptions } from './importer.ts'
import { isRetryableTxnError } from './key-error.ts'
import { type KeyVersions, readVersions } from './key-versions.ts'
import type { LocalCommit } from './local-commit.ts'
import { LockBackoff } from './lock-backoff.ts'
import { defaultLockResolverOptions, LockResolver, type LockResolverOptions } from './lock-resolver.ts'
import { ConflictHistory, LockingRetry } from './locking-retry.ts'
import { PessimisticTransaction } from './pessimistic-transaction.ts'
import { SafePointCache } from './safe-point-cache.ts'
import {
  type ResolveLocksOptions,
  type ResolveLocksResult,
  resolveLocksKind,
  ScanAndResolveLocks,
} from './scan-and-resolve-locks.ts'
import { Snapshot } from './snapshot.ts'
import { type SnapshotOptions, SnapshotReads } from './snapshot-reads.ts'
import { Transaction } from './transaction.ts'
import { TxnBytes } from './txn-bytes.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

export interface TxnClientDeps {
  readonly regions: RegionRequests
  readonly placementDriver: PlacementDriver
  readonly scopes: CallScopeFactory
  readonly slice?: CallSlice | undefined
  readonly clock: Clock
  readonly telemetry: Telemetry
  /**
   * True if the stores run in this process. Responses then reference the stores' own buffers, so results must be
   * copied.
   */
  readonly sharesMessages: boolean
  /** True if keys include their keyspace prefix. */
  readonly spansKeyspaces?: boolean
  /** @internal */
  readonly localCommit?: LocalCommit | undefined
}

/** Settings that all transactions of a client share. */
export interface TxnClientOptions {
  /**
   * Maximum total backoff time of one call, in milliseconds. For `txn()`, it limits the backoff between attempts.
   * Default: 40,000.
   */
  readonly maxBackoffMs: number
  readonly background: BackgroundTasksOptions
  readonly lockResolver: LockResolverOptions
}

const defaultTxnClientOptions: TxnClientOptions = {
  maxBackoffMs: 40_000,
  background: defaultBackgroundTasksOptions,
  lockResolver: defaultLockResolverOptions,
}

/** Options for taking a snapshot, now or at an earlier time. */
export interface SnapshotAtOptions extends SnapshotOptions, TxnCallOptions {
  /**
   * The read timestamp. Default: a new timestamp from PD, so reads see everything committed before this call. A future
   * timestamp is rejected, because reads at it would not be repeatable.
   */
  readonly at?: Timestamp
  /**
   * Makes a stale read, as of this many milliseconds ago. Unless `readFrom` is `leader`, followers serve the reads
   * without contacting the leader, even if they are partitioned from it. If a follower's safe timestamp, which by
   * default lags by 5 to 10 seconds, has not reached the read timestamp, the read falls back to the leader. Cannot be
   * combined with `at`.
   */
  readonly ageMs?: number
}

/** Maps each transaction mode to its class. */
export interface TransactionByMode {
  /** Acquires no locks until the commit, and is retried after a conflict. Best when conflicts are rare. */
  readonly optimistic: Transaction
  /** Locks keys up front and waits for other transactions. Best under high contention. */
  readonly pessimistic: PessimisticTransaction
}

/** Whether a transaction finds conflicts when it commits (optimistic), or locks keys earlier (pessimistic). */
export type TransactionMode = keyof TransactionByMode

/** Options for running a function in a transaction. */
export interface RunOptions<Mode extends TransactionMode = 'optimistic'> extends TransactionOptions, TxnCallOptions {
  /** Default: `optimistic`. */
  readonly mode?: Mode | undefined
  /**
   * Optimistic transactions only. After this many write conflicts, each retry first takes pessimistic locks on the keys
   * of the previous attempt, and waits its turn for them, so that faster writers cannot starve it. Its `readTs` is then
   * later than its `startTs`. `lockWaitTimeoutMs` and `lockTtlMs` apply to these locks. Default: never.
   */
  readonly lockAfterConflicts?: number | undefined
  /** For the embedded database: called when the transaction has to wait to write or lock a key. @internal */
  readonly onLockWait?: (() => void) | undefined
}

const timestampKind = { name: 'txn_timestamp', isWrite: false }

/** Transactions and snapshots over {@link RegionRequests}. */
export class TxnClient {
  readonly #env: TxnEnv
  readonly #closing = new AbortController()
  readonly #calls: CallRunner
  /** A timestamp that PD has issued. No earlier one is in the future. */
  #issuedTs: Timestamp = 0n

  constructor(deps: TxnClientDeps, overrides: Partial<TxnClientOptions> = {}) {
    const options = withDefaults(defaultTxnClientOptions, overrides)
    const { regions, placementDriver, scopes, clock, telemetry, sharesMessages } = deps
    const lostSecondaries = telemetry.counter({
      name: 'tikv_client_txn_lost_secondaries_total',
      help: 'Secondary keys of committed transactions whose locks were lost before they could be committed. Any value above 0 indicates a bug.',
    })
    this.#calls = new CallRunner(
      { clock, telemetry, scopes, slice: deps.slice },
      { name: 'tikv_client_txn_cmd_seconds', help: 'End-to-end latency of transactional API calls.' },
    )

    this.#env = {
      regions,
      placementDriver,
      clock,
      lockResolver: new LockResolver({ regions, placementDriver, telemetry }, options.lockResolver),
      safePoints: new SafePointCache({ placementDriver, clock }),
      lockBackoff: new LockBackoff(clock),
      localCommit: deps.localCommit,
      spansKeyspaces: deps.spansKeyspaces,
      background: new BackgroundTasks({ clock }, options.background),
      call: (kind, signal, body) => this.#calls.run(kind, options.maxBackoffMs, signal, body),
      bytes: new TxnBytes({ sharesMessages }),
      openScope: (signal) => scopes.open({ maxBackoffMs: options.maxBackoffMs, signal }),
      onLostSecondary: () => lostSecondaries.add(1),
    }
  }

  /** See `TikvClient.timestamp`. @throws BackoffExhaustedError, CallAbortedError */
  timestamp({ signal }: TxnCallOptions = {}): Promise<Timestamp> {
    return this.#env.call(timestampKind, signal, (scope) => fetchTimestamp(this.#env, scope))
  }

  /** @throws InvalidArgumentError for the argument `name`, and the errors of `timestamp` */
  async checkNotInFuture(name: string, timestamp: Timestamp, signal: AbortSignal | undefined): Promise<void> {
    if (timestamp <= this.#issuedTs) return
    const now = this.#noteIssued(await this.timestamp({ signal }))
    if (timestamp <= now) return
    const aheadMs = physicalMs(timestamp) - physicalMs(now)
    throw new InvalidArgumentError(name, `is in the future: it is ${aheadMs} ms after PD's current timestamp ${now}`)
  }

  #noteIssued(timestamp: Timestamp): Timestamp {
    if (timestamp > this.#issuedTs) this.#issuedTs = timestamp
    return timestamp
  }

  /**
   * See `TikvClient.snapshot`. If `at` is below the safe point, this call succeeds but the snapshot's reads fail.
   * @throws the errors of `timestamp`
   */
  async snapshot({ at, ageMs, signal, isolation, readFrom }: SnapshotAtOptions = {}): Promise<Snapshot> {
    if (at !== undefined && ageMs !== undefined) {
      throw new InvalidArgumentError('options.ageMs', 'cannot be combined with options.at')
    }
    if (at !== undefined) await this.checkNotInFuture('options.at', at, signal)
    let timestamp = at ?? this.#noteIssued(await this.timestamp({ signal }))
    if (ageMs !== undefined) timestamp = composeTimestamp(Math.max(0, physicalMs(timestamp) - Math.ceil(ageMs)), 0)
    return new Snapshot(
      this.#env,
      new SnapshotReads(this.#env, timestamp, { isolation, readFrom, isStale: ageMs !== undefined }),
    )
  }

  /** See `TikvClient.begin`. @throws the errors of `timestamp` */
  async begin<Mode extends TransactionMode = 'optimistic'>(
    options: RunOptions<Mode> = {},
    conflicts?: ConflictHistory,
  ): Promise<TransactionByMode[Mode]> {
    const { signal, mode, lockAfterConflicts } = options
    const mayLock = mode === 'pessimistic' || lockAfterConflicts !== undefined
    if (!mayLock && (options.lockWaitTimeoutMs ?? options.lockTtlMs) !== undefined) {
      const name = options.lockTtlMs === undefined ? 'lockWaitTimeoutMs' : 'lockTtlMs'
      throw new InvalidArgumentError(`options.${name}`, "requires mode: 'pessimistic'")
    }
    if (mode === 'pessimistic' && lockAfterConflicts !== undefined)
      throw new InvalidArgumentError('options.lockAfterConflicts', "does not apply to mode: 'pessimistic'")

    const copied = { ...options }
    const beganAt = this.#env.clock.now()
    const startTs = this.#noteIssued(await this.timestamp({ signal }))
    const txn = {
      startTs,
      beganAt,
      lockTtlMs: conflicts?.lockTtlMs ?? copied.lockTtlMs,
      retriesPromptly: lockAfterConflicts !== undefined,
      onLockWait: copied.onLockWait,
    }

    const isLocking = conflicts !== undefined && conflicts.count >= lockAfterConflicts!
    const Class = mode === 'pessimistic' ? PessimisticTransaction : isLocking ? LockingRetry : Transaction
    return new Class(this.#env, txn, copied) as TransactionByMode[Mode]
  }

  /** See `TikvClient.txn`. */
  async run<T, Mode extends TransactionMode = 'optimistic'>(
    work: (txn: TransactionByMode[Mode]) => Promise<T> | T,
    options: RunOptions<Mode> = {},
  ): Promise<T> {
    const retryScope = this.#env.openScope(options.signal)
    for (let conflicts: ConflictHistory | undefined; ;) {
      await using txn = await this.begin(options, conflicts)
      try {
        if (txn instanceof LockingRetry) await txn.lockFirst(conflicts!, options.signal)
        const mayHoldLocks = txn instanceof LockingRetry || txn instanceof PessimisticTransaction
        const { signal } = options
        const result = await (mayHoldLocks && signal ? rollBackOnAbort(txn, signal, () => work(txn)) : work(txn))
        if (txn.state === 'active') await txn.commit({ signal: options.signal })
        // `work` started the commit without awaiting it, so its outcome is unknown.
        if (txn.state === 'committing') throw new TransactionFinishedError(txn.startTs, txn.state)
        return result
      } catch (error) {
        if (txn.state !== 'rolled-back' || !isRetryableTxnError(error, txn.startTs)) throw error
        if (options.lockAfterConflicts !== undefined) conflicts ??= new ConflictHistory(options.lockTtlMs)
        conflicts?.add(error, txn.usedKeys())
        await retryScope.backoff('txn-lock-fast', error)
      }
    }
  }

  /** See `TikvClient.import`. */
  import(pairs: ImportInput, options: ImportOptions, toBoundary: ImporterDeps['toBoundary']): Promise<number> {
    const putAll = (batch: readonly KeyValue[]) =>
      this.run(
        (txn) => {
          for (const { key, value } of batch) txn.put(key, value)
        },
        { signal: options.signal },
      )
    const deps = { ...this.#env, toBoundary, closing: this.#closing.signal }
    return new Importer(deps, { ...options, commit: options.commit ?? putAll }).run(pairs)
  }

  /** See `TikvClient.versions`. */
  versions(key: Bytes, options: TxnCallOptions = {}): Promise<KeyVersions> {
    return readVersions(this.#env, key, options)
  }

  /** See `TikvClient.resolveLocksBefore`. @throws BackoffExhaustedError, CallAbortedError */
  resolveLocksBefore(
    safePoint: Timestamp,
    range: KeyRangeInput = {},
    options: ResolveLocksOptions = {},
  ): Promise<ResolveLocksResult> {
    return new ScanAndResolveLocks(this.#env, safePoint, options).run(toByteRange(this.#env.bytes.callSlab, range))
  }

  /** See `TikvClient.decideTxn`. @throws ProtocolViolationError, KeyRejectedError, and the errors of any call */
  decideTxn(lock: LockInfo, { signal }: TxnCallOptions): Promise<Timestamp> {
    return this.#env.call(resolveLocksKind, signal, (scope) => this.#env.lockResolver.decide(scope, lock))
  }

  /**
   * Closes the client, so that new calls fail with ClosedError. Waits for background tasks for at most their
   * `closeTimeoutMs`. Idempotent.
   */
  async close(): Promise<void> {
    this.#calls.close()
    this.#closing.abort()
    await this.#env.background.close()
  }
}

/** Releases the locks of `txn` as soon as `signal` aborts, because `work` may hang. @throws CallAbortedError */
async function rollBackOnAbort<T>(txn: BaseTransaction, signal: AbortSignal, work: () => Promise<T> | T): Promise<T> {
  let rollback: Promise<void> | undefined
  const onAbort = () => {
    if (txn.state === 'active') rollback = txn.rollback()
  }
  const throwIfRolledBack = async () => {
    signal.removeEventListener('abort', onAbort)
    if (rollback === undefined) return
    await rollback
    throw new CallAbortedError(signal.reason)
  }
  if (signal.aborted) throw new CallAbortedError(signal.reason)
  signal.addEventListener('abort', onAbort)
  return await (async () => work())().finally(throwIfRolledBack)
}
