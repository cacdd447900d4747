import { is, type KvSnapshot, type LogIndex, type Region, type RegionId, type Term } from '@stratakv/core'

/** A region that is led on this store, as it is at one moment. */
export interface LeaderView {
  readonly region: Region
  readonly term: Term
  /** Index of the last entry that the engine has. */
  readonly appliedIndex: LogIndex
  /**
   * True when no other store can lead the region, because its leader here has a lease or is the only voter. Otherwise another store may have been
   * elected, and this one has not heard of it.
   */
  readonly isSure: boolean
}

/** What resolved timestamps ask of whoever runs the regions of a store. */
export interface RegionLeaders {
  /**
   * Returns `undefined` unless the region is led here and the engine has everything that was committed in earlier terms. Also returns
   * `undefined` while the region is merged into another.
   */
  view(regionId: RegionId): LeaderView | undefined
  /** The region's data as the engine has it now. Does not ask other stores. `undefined`: the region is not here. */
  snapshot(regionId: RegionId): KvSnapshot | undefined
  /** Resolves when the engine has every write that was answered before the call, and the observers have heard of it. */
  awaitApplied(): Promise<void>
  /**
   * Asks the other stores. Resolves to the regions of which a majority of the voters still has the same leader, term and version as in `views`.
   * Regions without an answer are left out after some time.
   */
  confirm(views: readonly LeaderView[]): Promise<ReadonlySet<RegionId>>
}

export const regionLeadersCheck = is.implementing('RegionLeaders', 'view', 'snapshot')
