import { is } from './arguments.ts'
import type { ColumnFamily } from './column-family.ts'
import type { EngineSnapshot, KeyChange } from './kv-engine.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { MemoryLocks } from './memory-locks.ts'
import {
  type PeerId,
  type Region,
  type RegionEpoch,
  type RegionId,
  regionEpochCheck,
  type StoreId,
  type Term,
} from './region.ts'
import type { ReplicaRead } from './replica-read.ts'
import type { Timestamp } from './timestamp.ts'

/** The region that a request is for, and the state in which its sender knows that region. Requests with outdated state are refused. */
export interface KvContext {
  readonly regionId: RegionId
  /** Absent: not checked. The node's own commands leave it out. */
  readonly epoch?: RegionEpoch
  /** Absent: not checked. */
  readonly peer?: { readonly id: PeerId; readonly storeId: StoreId }
  /**
   * Term in which the sender knew the leader; 0 or absent: not checked. A write that depends on what a snapshot showed has the
   * snapshot's term. The request is refused when the region's term is two or more ahead, because another peer may have led in between.
   * One term ahead is accepted: two successive terms led by the same peer leave no room for another leader.
   */
  readonly term?: Term
  /** True: a replica that does not lead the region may serve the read, too. Writes ignore this. */
  readonly replicaRead?: boolean
  /**
   * Asks for a stale read at this timestamp. Any replica may serve it, without asking anybody, if it has all that was committed up to there and
   * knows this. Otherwise it throws a DataIsNotReadyError. The snapshot can lack later commits, and it can show locks: their transactions
   * commit above the timestamp, or not at all, so the reader must ignore them. Writes ignore this.
   */
  readonly staleReadTs?: Timestamp
  /**
   * True for a write that adds data although its changes look like those of a commit: a one-phase commit of short values. A store that
   * is low on disk space rejects it. Reads ignore this.
   */
  readonly addsData?: boolean
}

/** One change of a region's data. Keys are encoded or raw keys, without the `z` that data keys begin with. */
export type Modify =
  | KeyChange
  | { readonly type: 'delete-range'; readonly cf: ColumnFamily; readonly start: Uint8Array; readonly end: Uint8Array }

/**
 * A region's data at one moment. Keys are encoded or raw keys, as in {@link Modify}. The caller must `release` the snapshot. Keys outside
 * the region's range look as if they did not exist, so callers check their keys against `region` first.
 */
export interface KvSnapshot extends EngineSnapshot {
  readonly region: Region
  readonly term: Term
  /** The region's pessimistic locks that are kept in memory only. They are read as they are now, not as they were at the snapshot. */
  readonly locks: MemoryLocks
}

/**
 * How far a write has come: it is in the leader's log (`proposed`), no leader can remove it any more (`committed`), or the engine has the
 * changes (`applied`). Stages are reported in this order, each at most once, and some may be left out. `applied` may be reported
 * after the write's promise has resolved.
 */
export type WriteStage = 'proposed' | 'committed' | 'applied'

/** Reads and atomic, durable writes of single regions. Transactions and raw commands are built on them. */
export interface Kv {
  /**
   * The snapshot contains every write that was answered before this call (linearizable). Throws a RegionError, or rejects with one.
   *
   * A transaction whose `context` has `replicaRead` must say in `read` what it is going to read. If a write is in its way on the store of the
   * leader, the call rejects with the error that the store's `ReplicaReadGuard` has for it.
   */
  snapshot(context: KvContext, read?: ReplicaRead): MaybePromise<KvSnapshot>
  /**
   * Writes all changes or none, except that a `delete-range` is not atomic (see `KvEngine.deleteRange`). Resolves when later snapshots see
   * the changes and no crash can lose them. `onStage` is called synchronously while the region works on the write: it must be short and
   * must not throw. Buffers belong to the Kv until the promise settles.
   *
   * Rejects with a RegionError when the changes were not written and never will be, and with a WriteOutcomeUnknownError when they may
   * be there, now or later. Any other error is a bug of the implementation, and callers must treat the outcome as unknown.
   */
  write(context: KvContext, changes: readonly Modify[], onStage?: (stage: WriteStage) => void): Promise<void>
}

/** Run-time check for arguments of type {@link Modify}. */
export const modifyCheck = is.variant<Modify['type']>('type', {
  put: { cf: is.columnFamily, key: is.bytes, value: is.bytes },
  delete: { cf: is.columnFamily, key: is.bytes },
  'delete-range': { cf: is.columnFamily, start: is.bytes, end: is.bytes },
})
/** Run-time check for arguments of type {@link KvContext}. */
export const kvContextCheck = is.having<KvContext>({
  regionId: is.unsigned,
  epoch: is.optional(regionEpochCheck),
  peer: is.optional(is.having({ id: is.unsigned, storeId: is.unsigned })),
  term: is.optional(is.anyNumber),
  replicaRead: is.optional(is.boolean),
  addsData: is.optional(is.boolean),
  staleReadTs: is.optional(is.bigint),
})
