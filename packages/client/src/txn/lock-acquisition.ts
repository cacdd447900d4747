import type { Instant, Region, Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import { txnCommands } from './commands.ts'
import { managedLockTtlMs, splitBatches } from './commit-plan.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { KeyLockedError, WriteConflictError } from './errors.ts'
import { fetchTimestamp } from './fetch-timestamp.ts'
import { extractKeyError } from './key-error.ts'
import { type LockedValues, type Mutation, mustNotExist } from './mem-buffer.ts'
import { inParallel } from './parallel.ts'
import type { TxnEnv } from './txn-env.ts'

export interface LockAcquisitionOptions {
  readonly primary: Uint8Array
  /** True if the transaction holds no locks yet. The primary must then be one of the keys. */
  readonly holdsNoLocks: boolean
  /** The greatest for_update_ts so far, at least the start timestamp. */
  readonly forUpdateTs: Timestamp
  /** A written key must not have changed after this timestamp. */
  readonly readTs: Timestamp
  readonly readsValues: boolean
  /** When the call stops waiting for other transactions. */
  readonly deadline: Instant
}

const maxRequestsInFlight = 16
/**
 * Maximum time that one request waits for a lock in the store. TiKV's own limit is 1 s by default. Between waits, the
 * client checks the status of the lock holder.
 */
const maxStoreWaitMs = 10_000
/** If a store responds faster than this, it did not wait for the lock, so the client backs off before retrying. */
const minStoreWaitMs = 20

interface Batch {
  readonly region: Region
  /** Either all of these keys have been written by the transaction, or none has. */
  readonly keys: readonly Mutation[]
}

/**
 * Acquires the pessimistic locks of one call. After a failure, some of the locks may still be held.
 *
 * A key that the transaction has not written (mutation kind `lock`) is locked at its latest version, and its value is
 * returned. A key that the transaction has already written must not have changed since the transaction started, because
 * the written value may depend on an earlier read.
 *
 * A request for a single unwritten key uses fair locking: it keeps its place in the store's queue and acquires the lock
 * even if the key has a newer version. Stores without fair locking ignore the mode and respond as usual.
 */
export class LockAcquisition {
  readonly #env: TxnEnv
  readonly #txn: CommittingTxn
  readonly #options: LockAcquisitionOptions
  readonly #values = new Map<Uint8Array, Uint8Array | undefined>()
  #forUpdateTs: Timestamp
  #hasFailed = false
  /** The for_update_ts of each lock that was acquired with fair locking. */
  readonly fairLocks = new Map<Uint8Array, Timestamp>()
  #unansweredFairCount = 0

  constructor(env: TxnEnv, txn: CommittingTxn, options: LockAcquisitionOptions) {
    this.#env = env
    this.#txn = txn
    this.#options = options
    this.#forUpdateTs = options.forUpdateTs
  }

  /** True if a fair lock request got no response, so that it may have locked its key with any for_update_ts. */
  get hasUnansweredRequest(): boolean {
    return this.#unansweredFairCount > 0
  }

  /** Upper bound on the for_update_ts of the locks that this call is known to have acquired. */
  get forUpdateTs(): Timestamp {
    return this.#forUpdateTs
  }

  /** Values of the locked keys that the transaction has not written. */
  get values(): LockedValues {
    return this.#values
  }

  /**
   * Locks all keys. The mutations' values are ignored. Fails if a key that the transaction has inserted already exists.
   *
   * @throws KeyLockedError if the wait times out; DeadlockError, WriteConflictError, KeyExistsError,
   * TransactionRolledBackError, KeyRejectedError, and the errors of RegionRequests
   */
  async run(scope: CallScope, keys: readonly Mutation[]): Promise<void> {
    const batches = await this.#splitIntoBatches(scope, keys)
    // Lock the primary first, because other clients check it when they encounter any other lock of this transaction.
    const primaryBatchIndex = batches.findIndex((batch) => this.#isFirstLock(batch.keys))
    if (primaryBatchIndex >= 0) await this.#lockBatch(scope, batches.splice(primaryBatchIndex, 1)[0]!)
    await inParallel(batches, maxRequestsInFlight, (batch) => this.#lockBatch(scope.fork(), batch))
  }

  /**
   * True if `keys` will be the transaction's first locks, i.e. it holds no locks yet and `keys` include the primary.
   * That batch is sent before the others, and locks either all of its keys or none.
   */
  #isFirstLock(keys: readonly Mutation[]): boolean {
    const { holdsNoLocks, primary } = this.#options
    return holdsNoLocks && keys.some(({ key }) => key === primary)
  }

  async #splitIntoBatches(scope: CallScope, keys: readonly Mutation[]): Promise<Batch[]> {
    const groups = await this.#env.regions.groupByRegion(
      scope,
      keys.map(({ key }) => encodeBytes(key)),
    )
    return groups.flatMap(({ region, indexes }) =>
      [true, false]
        .flatMap((written) =>
          splitBatches(
            keys,
            indexes.filter((index) => isWritten(keys[index]!) === written),
          ),
        )
        .map((batch) => ({ region, keys: batch.map((index) => keys[index]!) })),
    )
  }

  async #lockBatch(scope: CallScope, { region, keys }: Batch): Promise<void> {
    const { clock, regions } = this.#env
    try {
      while (!this.#hasFailed) {
        const sentAt = clock.now()
        const request = this.#buildRequest(keys)
        this.#unansweredFairCount += Number(usesFairLocking(keys))
        const response = await regions.callRegion(scope, txnCommands.pessimisticLock, region, request)
        this.#unansweredFairCount -= Number(usesFairLocking(keys))
        if (response === 'stale-route') return await this.run(scope, keys)
        const [error] = response.errors
        const [result] = response.results
        if (error === undefined && result !== undefined) {
          if (result.type === kvrpcpb.PessimisticLockKeyResultType.LockResultFailed) continue
          return await this.#onFairLocked(scope, keys[0]!.key, request.forUpdateTs, result)
        }
        if (error === undefined) return this.#onLocked(keys, response)
        await this.#handleKeyError(scope, keys, response.errors, sentAt)
      }
    } catch (error) {
      this.#hasFailed = true
      throw error
    }
  }

  #onLocked(keys: readonly Mutation[], { values, notFounds }: kvrpcpb.PessimisticLockResponse): void {
    if (isWritten(keys[0]!)) return
    for (const [index, { key }] of keys.entries()) this.#values.set(key, notFounds[index] ? undefined : values[index])
  }

  async #onFairLocked(
    scope: CallScope,
    key: Uint8Array,
    requestedTs: Timestamp,
    { existence, value, lockedWithConflictTs }: kvrpcpb.PessimisticLockKeyResult,
  ): Promise<void> {
    this.#values.set(key, existence ? value : undefined)
    this.fairLocks.set(key, lockedWithConflictTs || requestedTs)
    if (lockedWithConflictTs === 0n) return
    this.#raiseForUpdateTs(lockedWithConflictTs)
    await this.#advancePast(scope, key, lockedWithConflictTs)
  }

  /**
   * Raises the for_update_ts to a new timestamp from PD that is not below `commitTs`, so that later snapshots see that
   * commit. It may be ahead of PD if its client was faulty, or on TiKV after a read in the future.
   */
  async #advancePast(scope: CallScope, key: Uint8Array, commitTs: Timestamp): Promise<void> {
    for (;;) {
      const timestamp = await fetchTimestamp(this.#env, scope)
      if (timestamp >= commitTs) return this.#raiseForUpdateTs(timestamp)
      await scope.backoff('txn-lock-fast', new WriteConflictError(this.#txn.startTs, key, 0n, commitTs))
    }
  }

  #raiseForUpdateTs(timestamp: Timestamp): void {
    if (timestamp > this.#forUpdateTs) this.#forUpdateTs = timestamp
  }

  /** Handles a key error so that the request can be retried. @throws if the error is not retryable */
  async #handleKeyError(
    scope: CallScope,
    keys: readonly Mutation[],
    errors: readonly kvrpcpb.KeyError[],
    sentAt: Instant,
  ): Promise<void> {
    const { clock, lockResolver } = this.#env
    const { deadline } = this.#options
    const error = errors[0]!

    if (error.conflict !== undefined && !isWritten(keys[0]!)) {
      // A newer version of the key was committed. Retry with a newer for_update_ts to lock that version.
      return this.#advancePast(scope, keys[0]!.key, error.conflict.conflictCommitTs)
    }

    if (error.locked === undefined) throw extractKeyError(error, this.#txn.startTs)
    const blocking = await lockResolver.resolveForWrite(
      scope,
      errors.flatMap(({ locked }) => locked ?? []),
    )
    if (blocking === undefined) return

    const failure = new KeyLockedError(blocking.key, blocking.lockVersion)
    if (clock.now() >= deadline) throw failure
    this.#txn.onLockWait?.()
    if (clock.now() - sentAt < minStoreWaitMs) await scope.backoff('txn-lock-fast', failure)
  }

  #buildRequest(keys: readonly Mutation[]): kvrpcpb.PessimisticLockRequest {
    const { clock } = this.#env
    const { primary, deadline, readTs, readsValues } = this.#options
    const { startTs, beganAt, lockTtlMs = managedLockTtlMs } = this.#txn
    const hasWritten = isWritten(keys[0]!)
    const forUpdateTs = hasWritten ? readTs : this.#forUpdateTs
    const now = clock.now()
    const remainingMs = Math.ceil(deadline - now)

    return kvrpcpb.PessimisticLockRequest.create({
      mutations: keys.map((mutation) =>
        kvrpcpb.Mutation.create({
          op: kvrpcpb.Op.PessimisticLock,
          key: mutation.key,
          assertion: mustNotExist(mutation) ? kvrpcpb.Assertion.NotExist : kvrpcpb.Assertion.None,
        }),
      ),
      primaryLock: primary,
      startVersion: startTs,
      forUpdateTs,
      lockTtl: lockTtlMs + Math.ceil(now - beganAt),
      isFirstLock: this.#isFirstLock(keys),
      // A negative timeout means no wait, and 0 would select the store's default timeout.
      waitTimeout: remainingMs <= 0 ? -1 : Math.min(remainingMs, maxStoreWaitMs),
      returnValues: readsValues && !hasWritten,
      minCommitTs: forUpdateTs + 1n,
      wakeUpMode: usesFairLocking(keys)
        ? kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock
        : kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeNormal,
    })
  }
}

function usesFairLocking(keys: readonly Mutation[]): boolean {
  return keys.length === 1 && !isWritten(keys[0]!)
}

function isWritten({ kind }: Mutation): boolean {
  return kind !== 'lock'
}
