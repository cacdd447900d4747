import type { LogIndex, Peer, Region, RegionId, StoreId, Term } from './region.ts'

/**
 * One step of online unsafe recovery for one store (pdpb.RecoveryPlan). PD sends it in the response to a store
 * heartbeat, until the store has sent a {@link StoreReport} with the same `step`. An empty plan only requests a report.
 */
export interface RecoveryPlan {
  readonly step: bigint
  /**
   * If set, the store ignores `failedStores` from now on, and its replicas of `regionIds` become leaders without a
   * quorum. The three lists below must then be empty. If not set, all forced leaders return to normal after this step.
   */
  readonly forceLeader?: { readonly failedStores: readonly StoreId[]; readonly regionIds: readonly RegionId[] }
  /** The peers that forced leaders remove from their regions. */
  readonly demotes: readonly { readonly regionId: RegionId; readonly peers: readonly Peer[] }[]
  /** The regions whose local replicas are destroyed, with their data. */
  readonly tombstones: readonly RegionId[]
  /** Empty regions to create, for key ranges without a surviving replica. Each has one peer, on this store. */
  readonly creates: readonly Region[]
}

/** The state of an initialized replica that has applied all entries that it knows to be committed (pdpb.PeerReport). */
export interface PeerReport {
  readonly region: Region
  /** False while the replica is waiting for a snapshot. */
  readonly hasData: boolean
  /** The position of the last log entry. */
  readonly lastTerm: Term
  readonly lastIndex: LogIndex
  readonly appliedIndex: LogIndex
  readonly isForceLeader: boolean
  /** True if an entry that is not applied yet would merge another region into this one. */
  readonly hasCommitMerge: boolean
}

/** All replicas of a store, after it has executed the {@link RecoveryPlan} with this `step`. */
export interface StoreReport {
  readonly step: bigint
  readonly peers: readonly PeerReport[]
}
