import type { KvSnapshot, LogIndex, Region, RegionId, Term } from '@stratakv/core'

/** A point-in-time view of a region that this store leads. */
export interface LeaderView {
  readonly region: Region
  readonly term: Term
  /** Index of the last entry applied to the engine. */
  readonly appliedIndex: LogIndex
  /**
   * True if no other store can lead the region, because the local leader has a lease or is the only voter. Otherwise
   * another leader may have been elected without this store knowing.
   */
  readonly isLeadershipConfirmed: boolean
}

/** The raftstore operations that the resolved timestamp computation depends on. */
export interface RegionLeaders {
  /**
   * Returns `undefined` unless this store leads the region and has applied everything committed in earlier terms. Also
   * returns `undefined` while the region is being merged into another.
   */
  view(regionId: RegionId): LeaderView | undefined
  /**
   * Takes a local snapshot of the region, without contacting other stores. Returns `undefined` if this store has no
   * replica of the region.
   */
  snapshot(regionId: RegionId): KvSnapshot | undefined
  /** Resolves when every write acknowledged before the call is in the engine and has been reported to the observers. */
  awaitApplied(): Promise<void>
  /**
   * Checks leadership with the other stores (CheckLeader). Resolves to the regions for which a majority of the voters
   * still reports the same leader, term and epoch version as in `views`. Regions without a response are omitted after a
   * timeout.
   */
  confirm(views: readonly LeaderView[]): Promise<ReadonlySet<RegionId>>
}
