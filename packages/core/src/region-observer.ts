import { is } from './arguments.ts'
import type { Modify } from './kv.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { LogIndex, Region, Term } from './region.ts'

/** A write that has changed a region's data. */
export interface AppliedWrite {
  /** Position of the write in the region's log. */
  readonly index: LogIndex
  readonly term: Term
  /** In the order in which they took effect. The buffers must not be changed, and are valid during the call only: copy what you keep. */
  readonly changes: readonly Modify[]
}

/**
 * What has become of a region on this store. `region` is the region after the change.
 * - `epoch`: its members have changed, or a merge of the region was prepared or rolled back. The range is the same.
 * - `split`: it has given parts of its range to the regions `created`, which are on this store now.
 * - `merge`: it has taken over the range and the data of `source`, which has ended.
 * - `snapshot`: a Raft snapshot has replaced its data and its range, or has brought the region to this store. Other regions in this range
 *   were merged into the region, and have ended. The writes that the snapshot contains are not told.
 */
export type RegionChange =
  | { readonly type: 'epoch' | 'snapshot'; readonly region: Region }
  | { readonly type: 'split'; readonly region: Region; readonly created: readonly Region[] }
  | { readonly type: 'merge'; readonly region: Region; readonly source: Region }

/** Writes to a region that is about to be handed over. Resolves and rejects as `Kv.write` does. */
export type WriteBeforeHandOver = (changes: readonly Modify[]) => Promise<void>

/**
 * Is told what happens to the regions of one store. Whoever runs the regions calls these functions; in a node that is the `RaftStore`.
 *
 * An observer has the functions that it needs, and the others cost nothing. When it is registered, `onBeginLeading` tells it at once which
 * regions are led on the store. After the store has closed or failed, it is told nothing more.
 *
 * All functions are called synchronously, while the store takes a turn or applies entries. They must return quickly, because all regions
 * wait meanwhile, and they must not throw, because an exception stops the store. Calls do not overlap. Only `beforeHandOver` may take
 * longer: it can return a promise.
 */
export interface RegionObserver {
  /**
   * This store leads the region from now on, in this term. Called before the region answers its first read or write of the term. Other
   * stores may have served reads and writes since this store last led the region, and their last writes may not be applied here yet.
   *
   * `isFirst`: the region is new, and no other replica can have led it. After a split, what an observer knows about the old region's keys is
   * still true then.
   */
  onBeginLeading?(region: Region, term: Term, isFirst: boolean): void
  /**
   * This store no longer leads the region: another replica was elected, the region was merged into another, or its replica here is removed.
   * The next leader may have served reads and writes already. Writes that were begun here may still take effect.
   */
  onEndLeading?(region: Region): void
  /**
   * A region that is led here is about to be handed over: its leadership will be offered to another replica, or the region will be merged
   * into another. This is the time to write down what the observer has only in memory.
   *
   * The hand-over waits until the promises of all observers have resolved. Meanwhile the region serves reads and writes. What `write` has
   * written by then is in the region before the next leader, or the target of the merge, serves it. In the log it stands behind all writes
   * that the region was given before. If a promise rejects, the region is not handed over.
   *
   * Afterwards either `onHandOverEnd` or `onEndLeading` is called for the region. Until then, `beforeHandOver` is not called for it again,
   * even if further hand-overs are tried.
   */
  beforeHandOver?(region: Region, write: WriteBeforeHandOver): MaybePromise<void>
  /**
   * The region is still led here, and is not being handed over any more: nobody has taken the offer, or the merge was refused or rolled
   * back. A `RaftStore` notices this with its next tick. A replica that got the offer late may still be elected.
   */
  onHandOverEnd?(region: Region): void
  /**
   * A region has changed on this store, whether it is led here or not. Called in the order of the region's log, when the engine has the
   * change, and before any request is served by the new range or epoch. At each moment, every key of the store belongs to one of the
   * regions that were told.
   *
   * That a replica is removed from the store is told by `onEndLeading`, and only if it led.
   */
  onRegionChange?(change: RegionChange): void
  /**
   * The engine has a write, whether the region is led here or not. Each write is told once, in the order of the region's log, but not if it
   * was refused. After a crash, writes that the engine has lost are applied and told again.
   *
   * A snapshot that is taken during the call shows the write, and perhaps later ones. Before the call, the writer may have been answered,
   * and readers may have seen the write.
   */
  onWrite?(region: Region, write: AppliedWrite): void
}

/** Run-time check for arguments of type {@link RegionObserver}. */
export const regionObserverCheck = is.having<RegionObserver>({
  onBeginLeading: is.optional(is.function),
  onEndLeading: is.optional(is.function),
  beforeHandOver: is.optional(is.function),
  onHandOverEnd: is.optional(is.function),
  onRegionChange: is.optional(is.function),
  onWrite: is.optional(is.function),
})
