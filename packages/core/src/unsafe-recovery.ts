import { is } from './arguments.ts'
import {
  type LogIndex,
  type Peer,
  peerCheck,
  type Region,
  type RegionId,
  regionCheck,
  type StoreId,
  type Term,
} from './region.ts'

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

const ids = is.arrayOf(is.unsigned)

/** Run-time check for arguments of type {@link RecoveryPlan}. */
export const recoveryPlanCheck = is.object<RecoveryPlan>({
  step: is.uint64,
  forceLeader: is.optional(is.object({ failedStores: ids, regionIds: ids })),
  demotes: is.arrayOf(is.object({ regionId: is.unsigned, peers: is.arrayOf(peerCheck) })),
  tombstones: ids,
  creates: is.arrayOf(regionCheck),
})

/** Run-time check for arguments of type {@link StoreReport}. */
export const storeReportCheck = is.object<StoreReport>({
  step: is.uint64,
  peers: is.arrayOf(
    is.object<PeerReport>({
      region: regionCheck,
      hasData: is.boolean,
      lastTerm: is.unsigned,
      lastIndex: is.unsigned,
      appliedIndex: is.unsigned,
      isForceLeader: is.boolean,
      hasCommitMerge: is.boolean,
    }),
  ),
})
