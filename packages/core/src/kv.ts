import type { ColumnFamily } from './column-family.ts'
import type { EngineSnapshot, KeyChange } from './kv-engine.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { MemoryLocks } from './memory-locks.ts'
import type { PeerId, Region, RegionEpoch, RegionId, StoreId, Term } from './region.ts'
import type { ReplicaRead } from './replica-read.ts'
import type { Timestamp } from './timestamp.ts'

/**
 * The target region of a request, with the epoch, peer and term that the sender expects. A request is rejected if these
 * are stale.
 */
export interface KvContext {
  readonly regionId: RegionId
  /** Not checked if omitted, as in the node's internal commands. */
  readonly epoch?: RegionEpoch
  /** Not checked if omitted. */
  readonly peer?: { readonly id: PeerId; readonly storeId: StoreId } | undefined
  /**
   * The leader's term as known to the sender; not checked if 0 or omitted. A write that depends on a snapshot passes
   * the snapshot's term. The request is rejected if the region's current term is greater by two or more, because
   * another peer may have been leader in between. A difference of one is accepted, because there is no term in between
   * in which another peer could have been leader.
   */
  readonly term?: Term
  /** If true, a follower may serve the read. Ignored for writes. */
  readonly replicaRead?: boolean
  /**
   * Requests a stale read at this timestamp. Any replica whose safe timestamp is at least `staleReadTs` may serve the
   * read locally; other replicas throw DataIsNotReadyError. The snapshot may lack later commits and may contain locks.
   * The reader must ignore those locks, because their transactions either commit with a `commit_ts` greater than
   * `staleReadTs` or roll back. Ignored for writes.
   */
  readonly staleReadTs?: Timestamp | undefined
  /**
   * Whether the write adds data, in which case a store that is low on disk space rejects it. Its changes do not always
   * show that: a one-phase commit looks like any commit, and a delete needs a lock too. Ignored for reads.
   */
  readonly addsData?: boolean | undefined
}

/** One modification of a region's data. Keys are encoded or raw keys, without the `z` data prefix. */
export type Modify =
  | KeyChange
  | { readonly type: 'delete-range'; readonly cf: ColumnFamily; readonly start: Uint8Array; readonly end: Uint8Array }

/**
 * A point-in-time view of a region's data. Keys are encoded or raw keys, as in {@link Modify}. The caller must
 * `release` the snapshot. Keys outside the region's range appear not to exist, so callers must check their keys against
 * `region` first.
 */
export interface KvSnapshot extends EngineSnapshot {
  readonly region: Region
  readonly term: Term
  /** The region's in-memory pessimistic locks. This is a live view, not part of the snapshot. */
  readonly locks: MemoryLocks
  /** The snapshot has all writes of the region up to this Raft log index, and no later ones. Omitted without a Raft log. */
  appliedIndex?(): MaybePromise<number>
}

/**
 * The progress of a write: appended to the leader's log (`proposed`), committed by Raft (`committed`), or written to
 * the engine (`applied`). Stages are reported in this order, each at most once, and some may be skipped. `applied` may
 * be reported after the write's promise has resolved.
 */
export type WriteStage = 'proposed' | 'committed' | 'applied'

/**
 * Snapshots and atomic, durable writes for single regions. Transactions and raw commands are built on this interface.
 */
export interface Kv {
  /**
   * Takes a snapshot that contains every write acknowledged before this call (linearizable). Throws or rejects with a
   * RegionError.
   *
   * A transactional follower read (`context.replicaRead`) must pass its timestamp and key ranges in `read`. If they
   * conflict with an in-flight write on the leader, the call rejects with the error from the store's
   * `ReplicaReadGuard`.
   */
  snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot>
  /**
   * Writes the changes atomically, except that a `delete-range` is not atomic (see `KvEngine.deleteRange`). Resolves
   * once the changes are durable and visible to later snapshots. `onStage` is called synchronously while the region
   * processes the write, so it must be fast and must not throw. The Kv owns the key and value buffers until the
   * promise settles.
   *
   * Rejects with a RegionError if the changes were not and never will be written, and with a WriteOutcomeUnknownError
   * if they may take effect, now or later. Any other error is a bug in the implementation, and callers must treat the
   * outcome as unknown.
   */
  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void>
}
