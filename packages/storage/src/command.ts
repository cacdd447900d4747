import type {
  Clock,
  KeyChange,
  Kv,
  KvContext,
  KvSnapshot,
  LockWaits,
  MaybePromise,
  Modify,
  Timestamp,
  WritePurpose,
} from '@stratakv/core'
import type { ConcurrencyManager, KeyGuard } from './concurrency-manager.ts'

/** What a write command may use besides the snapshot. */
export interface CommandEnv {
  readonly clock: Clock
  readonly concurrency: ConcurrencyManager
  /** Transactions that wait for locks. A command must begin a wait while it has its latches, or it could miss the release of the lock. */
  readonly lockWaits: LockWaits
  /** `storage.max-key-size`, which limits the encoded key. */
  readonly maxKeyBytes: number
  /** Throws if GC may have removed versions that a transaction with this start timestamp needs. Absent: there is no GC. */
  readonly checkSafePoint?: ((startTs: Timestamp) => void) | undefined
}

/** Changes that remove locks of one transaction. */
export interface ReleasedLocks {
  readonly startTs: Timestamp
  /** 0: the transaction was rolled back. */
  readonly commitTs: Timestamp
  /** Each delete in the column family `lock` releases a lock. Other changes do not count. */
  readonly changes: readonly KeyChange[]
}

/** The changes that a command has decided on, and its response. The command writes nothing itself: the scheduler does. */
export interface WriteResult<R> {
  /** Empty: nothing is written, and the response is returned at once. Do not modify the buffers afterwards. */
  readonly changes: readonly Modify[]
  readonly response: R
  /**
   * Guards of the locks that readers must see in memory until the write is applied. The scheduler releases them, unless the store
   * fails and the outcome of the write is unknown: then the locks stay. A command that throws has to release its guards first.
   */
  readonly keyGuards?: readonly KeyGuard[]
  /** Locks for which other transactions may wait. They hear of it when the changes are handed to the Kv. */
  readonly released?: readonly ReleasedLocks[]
  /**
   * When the caller gets the response. Absent: when the changes are applied. `proposed`: already when they are in the leader's log, and the
   * caller never learns whether they were applied. Latches are kept until they are, in both cases.
   */
  readonly respondAt?: 'proposed'
  /** Passed to the `Kv` as `KvContext.addsData`. */
  readonly addsData?: boolean
  /** Writes the changes in place of the `Kv`, under the same rules: it gives raw versions their timestamps. */
  readonly writer?: Pick<Kv, 'write'>
  /**
   * True when the command needs another round: after `changes` are applied, `process` is called again with a new
   * snapshot. Only the `response` of the last round counts. The command object remembers how far it has come.
   *
   * `latchKeys` is read again before each round. If it is the same array, the latches are kept. Otherwise
   * they are released and new ones are taken, so the command must read its data again. ResolveLock works like
   * this: a round without latches finds keys, and the next rounds latch and resolve them.
   *
   * Each round is a separate write. After a crash or an error, the writes of earlier rounds stay.
   */
  readonly continue?: boolean
}

/** A write command: the keys that it touches, and a function that decides what to write. Use each object for one execution only. */
export interface WriteCommand<R> {
  /** TiKV's tag of the command, e.g. `prewrite`: the `type` label of its metrics. */
  readonly name: string
  readonly kv: KvContext
  /**
   * Encoded keys, in any order; duplicates are allowed. Commands that share a key run one after the other:
   * each takes its snapshot when the write of the one before is applied. Empty: the command runs beside all
   * others. The array may change between rounds: see `WriteResult.continue`.
   */
  readonly latchKeys: readonly Uint8Array[]
  /** Estimated size of the write. It counts against `storage.scheduler-pending-write-threshold` while the command is in flight. */
  readonly writeBytes: number
  /**
   * `release`: the command commits, rolls back, checks or prolongs locks that exist already. It runs although the engine is behind, and its
   * write never waits. Otherwise the keys would stay locked all the longer. It still counts against `scheduler-pending-write-threshold`.
   */
  readonly purpose: WritePurpose
  /**
   * True for commands that always have TiKV's high priority, as ResolveLock has. Clients can ask for it too: see
   * `ExecuteOptions.isHighPriority`.
   */
  readonly isHighPriority: boolean
  /**
   * Decides what to write. The snapshot must not be used after this has returned or resolved. If it throws or
   * rejects, the command fails with that error and this round writes nothing.
   */
  process(snapshot: KvSnapshot, env: CommandEnv): MaybePromise<WriteResult<R>>
  /** The timestamp that PD must have reached before `Storage.execute` returns this response (commit wait); 0: none. */
  commitWaitTs?(response: R): Timestamp
}
