import type {
  Clock,
  KeyChange,
  KeyRange,
  Kv,
  KvContext,
  KvSnapshot,
  MaybePromise,
  Modify,
  Timestamp,
  WaiterManager,
  WritePurpose,
} from '@stratakv/core'
import type { ConcurrencyManager, KeyGuard } from './concurrency-manager.ts'
import type { PrewriteInFlight } from './prewrites-in-flight.ts'

/** The dependencies and settings that a write command can use besides its snapshot. */
export interface CommandEnv {
  readonly clock: Clock
  readonly concurrency: ConcurrencyManager
  /**
   * The lock waiter manager. A command must register a wait while it holds its latches, or it could miss the release of
   * the lock.
   */
  readonly waiterManager: WaiterManager
  /** `storage.max-key-size`, which limits the encoded key. */
  readonly maxKeyBytes: number
  /** The keys that the API version reserves for raw data, if any. */
  readonly rawKeys?: KeyRange | undefined
  /**
   * Throws if GC may have removed versions that a transaction with this start timestamp needs. If omitted, GC is
   * assumed to be off.
   */
  readonly checkSafePoint?: ((startTs: Timestamp) => void) | undefined
}

/** The locks of one transaction that a write releases. */
export interface ReleasedLocks {
  readonly startTs: Timestamp
  /** 0: the transaction was rolled back. */
  readonly commitTs: Timestamp
  /** Each delete in the `lock` column family releases a lock. Other changes are ignored. */
  readonly changes: readonly KeyChange[]
}

/** The changes that a command produced, and its response. The scheduler, not the command, writes the changes. */
export interface WriteResult<R> {
  /** If empty, nothing is written and the response is returned immediately. Do not modify the buffers afterwards. */
  readonly changes: readonly Modify[]
  readonly response: R
  /**
   * Guards of the memory locks that readers must see until the write is applied. The scheduler releases them, unless
   * the store fails and the outcome of the write is unknown. A command that throws must release its guards first.
   */
  readonly keyGuards?: readonly KeyGuard[]
  /** Released when the write is applied or has failed. A command that throws must release it first. */
  readonly prewrite?: PrewriteInFlight
  /** Locks that other transactions may be waiting for. Waiters are woken when the changes are submitted to the Kv. */
  readonly released?: readonly ReleasedLocks[]
  /**
   * When the caller gets the response. Default: when the changes are applied. `proposed`: as soon as they are in the
   * leader's log; the caller never learns whether they were applied. In both cases, latches are held until they are
   * applied.
   */
  readonly respondAt?: 'proposed'
  /** See `KvContext.addsData`. */
  readonly addsData?: boolean
  /**
   * Replaces `Kv.write` for this write and has the same contract. API V2 uses it to assign timestamps to raw key
   * versions.
   */
  readonly writer?: Pick<Kv, 'write'>
  /**
   * True if the command needs another round: after `changes` are applied, `process` is called again with a new
   * snapshot. Only the last round's `response` is returned. The command object tracks its own progress.
   *
   * `latchKeys` is read again before each round. If it is the same array, the latches are kept. Otherwise they are
   * released and new ones are acquired, so the command must read its data again. ResolveLock works like this: a round
   * without latches finds keys, and the next rounds latch and resolve them.
   *
   * Each round is a separate write. After a crash or an error, the writes of earlier rounds remain.
   */
  readonly continue?: boolean
}

/**
 * A write command: the keys to latch, and a function that computes the changes. A command object can be executed only
 * once.
 */
export interface WriteCommand<R> {
  /** TiKV's tag of the command, e.g. `prewrite`: the `type` label of its metrics. */
  readonly name: string
  readonly kv: KvContext
  /**
   * Encoded keys, in any order; duplicates are allowed. Commands that share a key are serialized: each takes its
   * snapshot after the previous one's write is applied. If empty, the command runs concurrently with all others. The
   * array may change between rounds: see `WriteResult.continue`.
   */
  readonly latchKeys: readonly Uint8Array[]
  /**
   * The client's first key, not encoded, for `WriteAdmission.admit`. GC commands and commands whose `purpose` is
   * `release` omit it.
   */
  readonly firstKey?: Uint8Array | undefined
  /** Estimated size of the write. It counts against `storage.scheduler-pending-write-threshold` while in flight. */
  readonly writeBytes: number
  /**
   * `release`: the command commits, rolls back, checks or extends existing locks. It is exempt from throttling, which
   * would only keep the keys locked longer. It still counts against `scheduler-pending-write-threshold`.
   */
  readonly purpose: WritePurpose
  /**
   * True for commands that always have high priority in TiKV, such as ResolveLock. Clients can also request it: see
   * `ExecuteOptions.isHighPriority`.
   */
  readonly isHighPriority: boolean
  /**
   * Computes the changes and the response (TiKV's `process_write`). The snapshot must not be used after this method has
   * returned or resolved. If it throws or rejects, the command fails with that error and this round writes nothing.
   */
  process(snapshot: KvSnapshot, env: CommandEnv): MaybePromise<WriteResult<R>>
}
