import type { Modify } from './kv.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { LogIndex, Region, Term } from './region.ts'

/** A write that has changed a region's data. */
export interface AppliedWrite {
  /** Position of the write in the region's log. */
  readonly index: LogIndex
  readonly term: Term
  /**
   * The changes in the order they were applied. The buffers are read-only and valid only during the call, so copy
   * anything you keep.
   */
  readonly changes: readonly Modify[]
}

/**
 * A change to a region on this store. `region` is the region after the change.
 * - `epoch`: its membership changed, or a merge was prepared or rolled back. The range is unchanged.
 * - `split`: parts of its range moved to the new regions `created`, which are on this store.
 * - `merge`: it took over the range and data of `source`, which no longer exists.
 * - `snapshot`: a Raft snapshot replaced its data and range, or created the region on this store. Any other regions in
 *   this range were merged into it and no longer exist. The writes contained in the snapshot are not reported.
 */
export type RegionChange =
  | { readonly type: 'epoch' | 'snapshot'; readonly region: Region }
  | { readonly type: 'split'; readonly region: Region; readonly created: readonly Region[] }
  | { readonly type: 'merge'; readonly region: Region; readonly source: Region }

/** Writes changes to a region just before a handover (leader transfer or merge). Settles like `Kv.write`. */
export type WriteBeforeHandover = (changes: readonly Modify[]) => Promise<void>

/**
 * Receives events for the regions of one store, like a raftstore coprocessor observer in TiKV. In a node, the
 * `RaftStore` emits the events.
 *
 * All callbacks are optional, and an omitted callback has no overhead. On registration, `onBecomeLeader` is called
 * immediately for each region that the store leads. No events are emitted after the store has closed or failed.
 *
 * Callbacks run synchronously and one at a time, while the store runs a Raft poll round or applies entries. They must
 * return quickly, because they block all regions, and must not throw, because an exception stops the store. Only
 * `beforeHandover` may take longer, by returning a promise.
 */
export interface RegionObserver {
  /**
   * This store has become the region's leader in this term. Called before the region serves its first read or write of
   * the term. Other stores may have served reads and writes since this store was last the leader, and their last writes
   * may not be applied here yet.
   *
   * `isFirstLeader` is true if the region is new and no other replica can have been its leader. If such a region was
   * created by a split, the state that an observer kept for its keys under the parent region is still valid.
   */
  onBecomeLeader?(region: Region, term: Term, isFirstLeader: boolean): void
  /**
   * This store is no longer the region's leader: another replica was elected, the region was merged into another, or
   * the local replica was removed. The next leader may already have served reads and writes. Writes proposed on this
   * store may still take effect.
   */
  onLoseLeadership?(region: Region): void
  /**
   * A region that this store leads is about to be handed over, by a leader transfer or by a merge into another region.
   * Use this to persist state that the observer keeps only in memory.
   *
   * The handover waits for the promises of all observers, while the region keeps serving reads and writes. Anything
   * written through `write` before the promises resolve is visible before the next leader or the merge target serves
   * the region, and is ordered in the log after all earlier writes. If a promise rejects, the handover is aborted.
   *
   * Afterwards, either `onHandoverAborted` or `onLoseLeadership` is called for the region. Until then, `beforeHandover`
   * is not called for it again, even if further handovers are attempted.
   */
  beforeHandover?(region: Region, write: WriteBeforeHandover): MaybePromise<void>
  /**
   * The handover was aborted and this store is still the leader: the leader transfer did not complete, or the merge was
   * rejected or rolled back. A `RaftStore` detects this on its next tick. The transferee may still be elected later, if
   * the transfer request reaches it late.
   */
  onHandoverAborted?(region: Region): void
  /**
   * A region has changed on this store, whether or not the store is the region's leader. Called in log order, after the
   * change is applied and before any request is served with the new range or epoch. At all times, every key on the
   * store belongs to one of the reported regions.
   *
   * The removal of a replica is reported only through `onLoseLeadership`, and only if it was the leader.
   */
  onRegionChange?(change: RegionChange): void
  /**
   * A write has been applied, whether this store is the leader or not. Each write is reported once, in log order;
   * rejected writes are not reported. After a crash, writes that the engine lost are applied and reported again.
   *
   * A snapshot taken during the call includes the write, and possibly later ones. The write may already have been
   * acknowledged and been visible to readers before the call.
   */
  onWrite?(region: Region, write: AppliedWrite): void
}
