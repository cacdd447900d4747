import { backupSource } from '@stratakv/cluster-records'
import type { RangeScan } from '@stratakv/core'
import {
  type ApiVersion,
  type Checksum,
  type Clock,
  type ColumnFamily,
  KiB,
  type Kv,
  type MaybePromise,
  MiB,
  type PlacementDriver,
  type RegionId,
  type RegionObserver,
  type Telemetry,
  type Timestamp,
  type WaiterManager,
  type WriteAdmission,
} from '@stratakv/core'
import { ByteQuota, type ReplicaReadGuard } from '@stratakv/core/internal'
import type { KeyHistory, LockInfo } from '@stratakv/mvcc'
import { BatchTsoProvider, type BatchTsoProviderOptions, defaultBatchTsoProviderOptions } from './batch-tso-provider.ts'
import type { WriteCommand } from './command.ts'
import { type CommandCounter, createCommandCounter } from './command-counter.ts'
import { CommandScheduler } from './command-scheduler.ts'
import type { CommandSchedulerDeps } from './command-scheduler-options.ts'
import {
  errorAfterWait,
  KeysAreLockedError,
  type LockedKeyResult,
  maxWaitMs,
  type PessimisticLockOptions,
  type PessimisticLockRequest,
  pessimisticLockCommand,
} from './commands/pessimistic-lock.ts'
import { type ConcurrencyManager, createConcurrencyManager } from './concurrency-manager.ts'
import { retryLaterError } from './errors.ts'
import { deadlineOf, executeOptions } from './execution-limits.ts'
import { resolveExpiredLocks } from './expired-locks.ts'
import { MaxTsSync } from './max-ts-sync.ts'
import { withSnapshotMetrics } from './raft-metrics.ts'
import { type GuardRangeDeletion, RangeDeletes } from './range-deletes.ts'
import type { RangeScanRequest } from './range-scan.ts'
import { RawStore } from './raw.ts'
import { RawVersionWriter } from './raw-version-writer.ts'
import { RawWriteTracker } from './raw-write-tracker.ts'
import type { RawWritesInFlight } from './raw-writes-in-flight.ts'
import { ReadPool } from './read-pool.ts'
import { replicaReadGuard } from './replica-read-guard.ts'
import type {
  BatchGetRequest,
  DeleteRangeRequest,
  GetRequest,
  KvPair,
  MvccGetByKeyRequest,
  MvccGetByStartTsRequest,
  RequestContext,
  ScanLockRequest,
  ScanRequest,
  UnsafeDestroyRangeRequest,
} from './request.ts'
import { maxEncodableBytes, ResponseMemory } from './response-budget.ts'
import type { SlowWriteLog } from './slow-writes.ts'
import { TxnReads } from './txn-reads.ts'

export interface StorageDeps extends Pick<CommandSchedulerDeps, 'admitReplication'> {
  readonly kv: Kv
  readonly apiVersion: ApiVersion
  readonly admission: WriteAdmission
  readonly clock: Clock
  readonly checksum: Checksum
  readonly telemetry: Telemetry
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
  /**
   * Deletes `[start, end)` (encoded keys, without the data prefix) from the engine of this store only, without Raft.
   */
  destroyRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>
  /**
   * Memory quota for the results of scans and batch gets. One result at a time may exceed it. While it is exhausted,
   * reads with large results wait. The service that sends the results should charge the same quota until
   * clients have read them. Default: a 256 MiB quota that is not shared with other components.
   */
  readonly responseQuota?: ByteQuota
  /** Protects backups and change feeds from range deletions. If omitted, a range is always destroyed. */
  readonly guardRangeDeletion?: GuardRangeDeletion | undefined
  /** The lock waiter manager. If omitted, requests do not wait and fail immediately on a locked key. */
  readonly waiterManager?: WaiterManager
  /**
   * Called with the timestamp of each transactional read and prewrite; throws to reject it (see `SafePointGuard`). If
   * omitted, GC is assumed to be off.
   */
  readonly checkSafePoint?: ((timestamp: Timestamp) => void) | undefined
  /**
   * If true, a request reports the first lock that it meets, as in TiKV: a read does not wait for a commit in flight, and
   * a lock request neither reports nor resolves further expired locks. Default: false.
   */
  readonly leavesLocksToClients?: boolean | undefined
  /**
   * Called every ten seconds or so with the regions that reject writes, because this store cannot reach PD. It
   * should transfer their leadership, and must not throw. If omitted, they wait for PD.
   */
  readonly resignLeadership?: ((regionIds: ReadonlySet<RegionId>) => void) | undefined
  /** Receives slow write commands. If omitted, they are not reported. */
  readonly slowWrites?: SlowWriteLog | undefined
}

export interface StorageOptions {
  /** `storage.max-key-size`. It limits raw keys as sent, and transactional keys in their encoded form. */
  readonly maxKeyBytes: number
  /** `storage.scheduler-concurrency`: latch slots, rounded up to a power of two. */
  readonly latchSlotCount: number
  /**
   * `storage.scheduler-pending-write-threshold`. While this many bytes of writes are in flight, further
   * writes are rejected with ServerIsBusy.
   */
  readonly pendingWriteThresholdBytes: number
  /** Maximum number of commands in flight, however small they are. TiKV has no such limit. */
  readonly maxPendingCommandCount: number
  /** `raftstore.raft-entry-max-size`. */
  readonly raftEntryMaxBytes: number
  /**
   * Maximum size of the result of one scan or batch get: keys, values and 112 bytes per pair. It should cover a region,
   * because TiKV has no such limit. Building and sending a result takes up to three times as much memory.
   */
  readonly maxResultBytes: number
  /** How long a read may run before it yields to the event loop. TiKV runs reads on worker threads instead. */
  readonly readSliceMs: number
  /** `pessimistic-txn.*`. Read for each request, so the object may be modified at any time. */
  readonly pessimisticLocks: PessimisticLockOptions
  /** `causal-ts.*`: timestamp allocation for raw writes, if the API version has versioned raw keys. */
  readonly rawTimestamps: BatchTsoProviderOptions
}

const defaultResponseQuotaBytes = MiB(256)

/**
 * TiKV 6.1's defaults. Rationale for the limits that TiKV does not have: 65,536 commands need about 100 MiB of
 * bookkeeping, which matches the pending write threshold, and 5 ms is TiKV's threshold for a light read task.
 */
export const defaultStorageOptions: StorageOptions = {
  maxKeyBytes: KiB(8),
  latchSlotCount: 524_288,
  pendingWriteThresholdBytes: MiB(100),
  maxPendingCommandCount: 65_536,
  raftEntryMaxBytes: MiB(8),
  maxResultBytes: maxEncodableBytes,
  readSliceMs: 5,
  pessimisticLocks: { pipelined: true, inMemory: true, maxWaitMs: 1_000 },
  rawTimestamps: defaultBatchTsoProviderOptions,
}

/** Properties of a client's request that apply to any write command. */
export interface ExecuteContext extends Omit<RequestContext, 'kv'> {
  /**
   * The keys as the client sent them, to be checked against the API version. TiKV does this for prewrites and
   * pessimistic locks only.
   */
  readonly keysToCheck?: readonly Uint8Array[]
}

/**
 * The key-value API of one store, for a gRPC service or an in-process caller. Requests and results are plain
 * TypeScript types, not protobuf messages. Reads return a promise only if the `Kv` does.
 *
 * Calls throw, or reject with:
 * - RegionError: this store cannot serve the request; retry, possibly on another store.
 * - MvccError: the transaction's client must act, for example because a key is locked.
 * - KV:Storage:ApiVersionNotMatched, the errors in `errors.ts`, or an engine error.
 */
export class Storage {
  readonly apiVersion: ApiVersion
  readonly raw: RawStore
  readonly concurrency: ConcurrencyManager
  /** Checks follower reads of the regions that this store leads. The `Kv` needs it to support follower reads. */
  readonly replicaReadGuard: ReplicaReadGuard
  /** In-flight raw writes, which hold back the resolved timestamp. Always empty if raw keys are not versioned. */
  readonly rawWritesInFlight: RawWritesInFlight
  readonly #deps: StorageDeps
  readonly #pessimisticLocks: PessimisticLockOptions
  readonly #commandCounter: CommandCounter
  readonly #scheduler: CommandScheduler
  readonly #reads: TxnReads
  readonly #rangeDeletes: RangeDeletes
  readonly #maxTsSync: MaxTsSync

  constructor(baseDeps: StorageDeps, options: StorageOptions = defaultStorageOptions) {
    const deps: StorageDeps = { ...baseDeps, kv: withSnapshotMetrics(baseDeps.kv, baseDeps) }
    this.#deps = deps
    this.apiVersion = deps.apiVersion
    this.#pessimisticLocks = options.pessimisticLocks

    const commandCounter = createCommandCounter(deps.telemetry)
    const concurrency = createConcurrencyManager(deps)
    const rawKeys = deps.apiVersion.rawVersions?.range
    const onPdUnreachable = (regionId: RegionId) => this.#maxTsSync.resignUnlessPdResponds(regionId)
    const scheduler = new CommandScheduler({ ...deps, concurrency, rawKeys, onPdUnreachable }, options)
    this.#commandCounter = commandCounter
    this.#scheduler = scheduler
    this.concurrency = concurrency
    this.replicaReadGuard = replicaReadGuard(concurrency)

    const limits = { ...options, quota: deps.responseQuota ?? new ByteQuota(defaultResponseQuotaBytes) }
    const responseMemory = new ResponseMemory(deps.clock, limits)
    const readPool = new ReadPool(deps.clock)
    this.#reads = new TxnReads({ ...deps, concurrency, readPool, responseMemory, commandCounter }, limits)
    this.#rangeDeletes = new RangeDeletes({ ...deps, scheduler, commandCounter })

    const { kv, apiVersion } = deps
    const inFlight = new RawWriteTracker(new BatchTsoProvider(deps, options.rawTimestamps))
    const maxTsSync = new MaxTsSync({
      ...deps,
      concurrency,
      onTimestamp: (timestamp) => inFlight.advanceMinTs(timestamp),
    })
    this.#maxTsSync = maxTsSync
    this.rawWritesInFlight = inFlight

    const { rawVersions: format } = apiVersion
    const writer = format === undefined ? kv : new RawVersionWriter({ kv, format, inFlight, maxTsSync })
    const rawDeps = { ...deps, apiVersion, scheduler, writer, readPool, responseMemory, commandCounter }
    this.raw = new RawStore(rawDeps, limits)
  }

  /**
   * The observer that must be notified of the regions that this store leads. Until a region has been reported and PD
   * has returned a timestamp for it, its async-commit and one-phase prewrites are rejected with
   * MaxTimestampNotSyncedError. Two-phase prewrites and versioned raw writes wait for a timestamp, and are rejected
   * only if PD does not respond. All other requests are served.
   */
  get observer(): RegionObserver {
    return this.#maxTsSync
  }

  /**
   * Resolves when the PD timestamp request for all regions reported to `observer` has succeeded or failed. Failed
   * requests are retried in the background.
   */
  awaitMaxTsSync(): Promise<void> {
    return this.#maxTsSync.awaitSyncAttempt()
  }

  /**
   * Returns `undefined` when the key has no value.
   * @throws KeyIsLockedError, MvccWriteConflictError (isolation level `rc-check-ts`)
   */
  get(request: GetRequest): MaybePromise<Uint8Array | undefined> {
    return this.#reads.get(request)
  }

  /**
   * Returns the values in the order of `keys`. Keys without a value are left out, and a locked key is returned as an
   * entry with an error.
   * @throws KeyIsLockedError for a memory lock in the concurrency manager, STORAGE_RESPONSE_TOO_LARGE
   */
  batchGet(request: BatchGetRequest): MaybePromise<readonly KvPair[]> {
    return this.#reads.batchGet(request)
  }

  /**
   * @throws KV:Storage:InvalidReqRange, STORAGE_RESPONSE_TOO_LARGE, KeyIsLockedError for a memory lock in the concurrency
   *   manager, MvccWriteConflictError (isolation level `rc-check-ts`)
   */
  scan(request: ScanRequest): MaybePromise<readonly KvPair[]> {
    if (request.context.requestSource !== backupSource) return this.#reads.scan(request)
    return this.#closeTimestamp(request.context.kv.regionId, request.version).then(() => this.#reads.scan(request))
  }

  /** Afterwards, a key of the region can commit at or below `timestamp` only if its lock is already visible. */
  async #closeTimestamp(regionId: RegionId, timestamp: Timestamp): Promise<void> {
    const { timestamps, prewrites } = this.concurrency
    if ((await timestamps.confirm(timestamp)) !== 'valid')
      throw retryLaterError(regionId, 'PD has not confirmed the timestamp of the backup')
    await prewrites.awaitBelow(regionId, timestamp)
  }

  /**
   * Runs `consume` with the pairs of several ranges. The scan is valid until `consume` settles.
   * @throws the same errors as `scan`, and KeyIsLockedError for any lock
   */
  scanRanges<T>(request: RangeScanRequest, consume: (scan: RangeScan) => MaybePromise<T>): Promise<T> {
    return this.#reads.scanRanges(request, consume)
  }

  /**
   * Returns the locks with a start timestamp up to `maxVersion`, in key order.
   * @throws KeyIsLockedError if such a lock is still a memory lock (not applied yet), STORAGE_RESPONSE_TOO_LARGE
   */
  scanLock(request: ScanLockRequest): MaybePromise<readonly LockInfo[]> {
    return this.#reads.scanLock(request)
  }

  /** Returns everything that is stored about one key, for debugging. */
  mvccGetByKey(request: MvccGetByKeyRequest): MaybePromise<KeyHistory> {
    return this.#reads.mvccGetByKey(request)
  }

  /**
   * Finds the first key that the transaction wrote in the region, for debugging. Reads the region's whole `write`
   * column family.
   */
  mvccGetByStartTs(
    request: MvccGetByStartTsRequest,
  ): MaybePromise<{ readonly key: Uint8Array; readonly history: KeyHistory } | undefined> {
    return this.#reads.mvccGetByStartTs(request)
  }

  /** Runs a write command to completion: admission, latches, snapshot, processing, flow control, write. */
  execute<R>(command: WriteCommand<R>, context: ExecuteContext = {}): Promise<R> {
    this.#commandCounter(command.name)
    if (context.keysToCheck !== undefined) {
      try {
        this.#deps.apiVersion.checkKeys(context.apiVersion ?? 0, 'txn', command.name, context.keysToCheck)
      } catch (error) {
        return Promise.reject(error)
      }
    }
    return this.#scheduler.execute(command, executeOptions(context, this.#deps.clock))
  }

  /** Resolves when all write commands that are in flight now have ended, including those whose callers have timed out. */
  awaitWritesInFlight(): Promise<void> {
    return this.#scheduler.awaitInFlight()
  }

  /**
   * Locks keys for a pessimistic transaction: all or none. If another transaction holds a lock on one of them, waits
   * for its release. After any wait, the call throws and the client must retry, because the keys may have changed. With
   * `allowsConflict`, the call itself retries after a release.
   *
   * @returns the state of the keys, in request order
   * @throws KeyIsLockedError if the wait timed out, MvccWriteConflictError if the lock was released or a key has a newer
   * version, MvccDeadlockError, PessimisticLockRolledBackError, AlreadyExistError, LockTypeNotMatchError, MvccKeyTooLargeError,
   * InvalidTxnRequestError
   */
  lockKeys(request: PessimisticLockRequest): Promise<readonly LockedKeyResult[]> {
    return this.#lockOrWait(request).catch(async (error) => {
      if (!(error instanceof KeysAreLockedError)) throw error
      if (this.#deps.leavesLocksToClients) throw new KeysAreLockedError(error.lockInfo, [])
      const execute = <R>(command: WriteCommand<R>) => this.execute(command, request.context)
      throw await resolveExpiredLocks({ concurrency: this.concurrency, execute }, request, error)
    })
  }

  async #lockOrWait(request: PessimisticLockRequest): Promise<readonly LockedKeyResult[]> {
    const { clock } = this.#deps
    const options = { ...this.#pessimisticLocks }
    const context = Object.assign({ keysToCheck: request.keys.map(({ key }) => key) }, request.context)
    const deadline = clock.now() + maxWaitMs(request, options)
    for (let attempt = request; ;) {
      const result = await this.execute(pessimisticLockCommand(attempt, options, deadlineOf(context, clock)), context)
      if (result.type === 'locked') return result.results
      const waitResult = await result.wait
      if (waitResult.type !== 'released' || !request.allowsConflict)
        throw errorAfterWait(request, result.blocker, waitResult)
      // The last attempt does not wait, and so reports the current holder of the lock.
      attempt = { ...request, waitTimeoutMs: Math.floor(deadline - clock.now()) || -1 }
    }
  }

  /** @throws KV:Storage:InvalidReqRange */
  deleteRange(request: DeleteRangeRequest): Promise<void> {
    return this.#rangeDeletes.deleteRange(request)
  }

  /** @throws STORAGE_UNBOUNDED_DESTROY_RANGE, KV:Storage:InvalidReqRange */
  unsafeDestroyRange(request: UnsafeDestroyRangeRequest): Promise<void> {
    return this.#rangeDeletes.unsafeDestroyRange(request)
  }

  /** Sum of the estimated bytes of the writes in flight. */
  pendingWriteBytes(): number {
    return this.#scheduler.pendingBytes()
  }

  /** Total bytes that write commands have written since startup, including writes whose outcome is unknown. */
  writtenBytes(): number {
    return this.#scheduler.writtenBytes()
  }

  /**
   * Rejects further writes and resolves when every caller has a response. Close the `Kv` afterwards; it may still be
   * processing writes whose callers have timed out. Idempotent.
   */
  async close(): Promise<void> {
    this.#maxTsSync.close()
    this.concurrency.timestamps.close()
    await this.#scheduler.close()
  }
}
