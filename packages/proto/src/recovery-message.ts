import type { RecoveryPlan, StoreReport } from '@stratakv/core'
import * as metapb from './gen/metapb.ts'
import * as pdpb from './gen/pdpb.ts'
import { PeerState, RegionLocalState } from './gen/raft_serverpb.ts'
import { peerFromMessage, peerToMessage, regionFromMessage, regionToMessage } from './region-message.ts'

export function recoveryPlanToMessage(plan: RecoveryPlan): pdpb.RecoveryPlan {
  const { step, forceLeader, demotes, tombstones, creates } = plan
  return pdpb.RecoveryPlan.create({
    step,
    forceLeader: forceLeader && {
      failedStores: [...forceLeader.failedStores],
      enterForceLeaders: [...forceLeader.regionIds],
    },
    demotes: demotes.map(({ regionId, peers }) => ({ regionId, failedVoters: peers.map(peerToMessage) })),
    tombstones: [...tombstones],
    creates: creates.map(regionToMessage),
  })
}

/** @throws PROTO_UNKNOWN_PEER_ROLE */
export function recoveryPlanFromMessage(message: pdpb.RecoveryPlan): RecoveryPlan {
  const { step, forceLeader, demotes, tombstones, creates } = message
  return {
    step,
    ...(forceLeader && {
      forceLeader: { failedStores: forceLeader.failedStores, regionIds: forceLeader.enterForceLeaders },
    }),
    demotes: demotes.map(({ regionId, failedVoters }) => ({ regionId, peers: failedVoters.map(peerFromMessage) })),
    tombstones,
    creates: creates.map(regionFromMessage),
  }
}

/**
 * The hard state carries the term of the last log entry, where TiKV sends the current term. PD picks the replica with
 * the highest term and index as the forced leader, and only the last entry's term makes that Raft's up-to-date rule.
 */
export function storeReportToMessage(report: StoreReport): pdpb.StoreReport {
  return {
    step: report.step,
    peerReports: report.peers.map(({ region, hasData, lastTerm, lastIndex, appliedIndex, ...flags }) => ({
      ...flags,
      appliedIndex,
      raftState: { hardState: { term: lastTerm, vote: 0, commit: appliedIndex }, lastIndex },
      regionState: RegionLocalState.create({
        state: hasData ? PeerState.Normal : PeerState.Applying,
        region: regionToMessage(region),
      }),
    })),
  }
}

/** @throws PROTO_UNKNOWN_PEER_ROLE */
export function storeReportFromMessage(message: pdpb.StoreReport): StoreReport {
  return {
    step: message.step,
    peers: message.peerReports.map(({ raftState, regionState, ...fields }) => ({
      ...fields,
      region: regionFromMessage(regionState?.region ?? metapb.Region.create()),
      hasData: regionState?.state !== PeerState.Applying,
      lastTerm: raftState?.hardState?.term ?? 0,
      lastIndex: raftState?.lastIndex ?? 0,
    })),
  }
}
