import { compareBytes, type MethodBinding, RpcStatusError, rpcStatus, type SplitIds } from '@stratakv/core'
import { StaleRegionError, storeNotFoundError } from '@stratakv/pd-scheduler/internal'
import { pdMethods, regionFromMessage, storeFromMessage } from '@stratakv/proto'
import {
  recoveryPlanToMessage,
  storeReportFromMessage,
  storeStatsFromMessage,
  storeStatsToMessage,
} from '@stratakv/proto/internal'
import type { Region as RegionMessage } from '@stratakv/proto/metapb'
import {
  AllocIDResponse,
  AskBatchSplitResponse,
  AskSplitResponse,
  BootstrapResponse,
  ErrorType,
  GetAllStoresResponse,
  GetClusterConfigResponse,
  GetClusterInfoResponse,
  GetMembersResponse,
  GetStoreResponse,
  IsBootstrappedResponse,
  PutStoreResponse,
  ReportBatchSplitResponse,
  ReportMinResolvedTsResponse,
  ReportSplitResponse,
  ServiceMode,
  StoreHeartbeatResponse,
} from '@stratakv/proto/pdpb'
import { ReplicationMode, type ReplicationStatus } from '@stratakv/proto/replication-modepb'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { memberMessage, storeMessage } from './messages.ts'
import { bindCall, HeaderError } from './pd-call.ts'

/** RPCs for members, bootstrap, id allocation, stores and splits. */
export function clusterBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  return [
    bindCall(pd, pdMethods.getMembers, GetMembersResponse, 'open', () => ({
      members: [memberMessage(pd)],
      leader: memberMessage(pd),
      etcdLeader: memberMessage(pd),
    })),
    bindCall(pd, pdMethods.getClusterInfo, GetClusterInfoResponse, 'open', () => ({
      serviceModes: [ServiceMode.PD_SVC_MODE],
    })),
    bindCall(pd, pdMethods.isBootstrapped, IsBootstrappedResponse, 'same-cluster', () => ({
      bootstrapped: pd.bootstrapped,
    })),
    bindCall(pd, pdMethods.bootstrap, BootstrapResponse, 'same-cluster', async ({ store, region }) => {
      if (pd.bootstrapped) throw alreadyBootstrapped()
      const outcome = await pd.bootstrap(
        storeFromMessage(requireField(store, 'missing store meta')),
        regionFromMessage(requireField(region, 'missing region meta')),
      )
      if (outcome === 'already-bootstrapped') throw alreadyBootstrapped()
      return { replicationStatus }
    }),
    bindCall(pd, pdMethods.getClusterConfig, GetClusterConfigResponse, 'bootstrapped', () => ({
      cluster: { id: pd.id, maxPeerCount: pd.placement.maxReplicas },
    })),
    bindCall(pd, pdMethods.allocID, AllocIDResponse, 'same-cluster', async ({ count: requested }) => {
      // Old clients do not send `count` and expect one id. The response carries the last allocated id.
      const count = Math.max(1, requested)
      return { id: (await pd.allocateIds(count)) + count - 1, count }
    }),
    bindCall(pd, pdMethods.putStore, PutStoreResponse, 'bootstrapped', async ({ store }) => {
      await pd.putStore(storeFromMessage(requireField(store, 'missing store meta')))
      return { replicationStatus }
    }),
    bindCall(pd, pdMethods.getStore, GetStoreResponse, 'bootstrapped', ({ storeId }) => {
      const record = pd.storeRecord(storeId)
      if (record === undefined) throw storeNotFoundError(storeId)
      return { store: storeMessage(record), stats: record.stats && storeStatsToMessage(record.stats) }
    }),
    bindCall(pd, pdMethods.getAllStores, GetAllStoresResponse, 'bootstrapped', ({ excludeTombstoneStores }) => ({
      stores: pd.storeRecords({ includeTombstones: !excludeTombstoneStores }).map(storeMessage),
    })),
    bindCall(pd, pdMethods.storeHeartbeat, StoreHeartbeatResponse, 'bootstrapped', async ({ stats, storeReport }) => {
      const plan = await pd.storeHeartbeat(
        storeStatsFromMessage(requireField(stats, 'invalid store heartbeat command, but stats are missing')),
        storeReport && storeReportFromMessage(storeReport),
      )
      return { replicationStatus, clusterVersion: pd.clusterVersion, recoveryPlan: plan && recoveryPlanToMessage(plan) }
    }),
    bindCall(pd, pdMethods.askSplit, AskSplitResponse, 'bootstrapped', async ({ region }) => {
      const [ids] = await askSplit(pd, region, 1)
      return { newRegionId: ids!.regionId, newPeerIds: [...ids!.peerIds] }
    }),
    bindCall(pd, pdMethods.askBatchSplit, AskBatchSplitResponse, 'bootstrapped', async ({ region, splitCount }) => ({
      ids: (await askSplit(pd, region, splitCount)).map(({ regionId, peerIds }) => ({
        newRegionId: regionId,
        newPeerIds: [...peerIds],
      })),
    })),
    bindCall(pd, pdMethods.reportMinResolvedTS, ReportMinResolvedTsResponse, 'bootstrapped', async (request) => {
      await pd.reportResolvedTs(request.storeId, request.minResolvedTs)
      return {}
    }),
    // These two RPCs only report a split. The region cache is updated by the heartbeats that follow.
    bindCall(pd, pdMethods.reportSplit, ReportSplitResponse, 'bootstrapped', ({ left, right }) => {
      checkAdjacent([requireField(left, 'missing left region'), requireField(right, 'missing right region')])
      return {}
    }),
    bindCall(pd, pdMethods.reportBatchSplit, ReportBatchSplitResponse, 'bootstrapped', ({ regions }) => {
      checkAdjacent(regions)
      return {}
    }),
  ]
}

const replicationStatus: ReplicationStatus = { mode: ReplicationMode.MAJORITY, drAutoSync: undefined }

function alreadyBootstrapped(): HeaderError {
  return new HeaderError(ErrorType.ALREADY_BOOTSTRAPPED, 'cluster is already bootstrapped')
}

function requireField<T>(value: T | undefined, errorMessage: string): T {
  if (value === undefined) throw new RpcStatusError(rpcStatus.unknown, errorMessage)
  return value
}

async function askSplit(
  pd: EmbeddedPlacementDriver,
  region: RegionMessage | undefined,
  count: number,
): Promise<SplitIds[]> {
  try {
    return await pd.askSplit(regionFromMessage(requireField(region, 'missing region for split')), count)
  } catch (error) {
    if ((error instanceof PdRequestError && error.code === 'PD_UNKNOWN_REGION') || error instanceof StaleRegionError) {
      throw new HeaderError(ErrorType.UNKNOWN, error.message, { cause: error })
    }
    throw error
  }
}

function checkAdjacent(regions: readonly RegionMessage[]): void {
  if (regions.length === 0) throw new HeaderError(ErrorType.UNKNOWN, 'the split report contains no regions')
  for (let index = 1; index < regions.length; index++) {
    const [left, right] = [regions[index - 1]!, regions[index]!]
    if (left.endKey.length === 0 || compareBytes(left.endKey, right.startKey) !== 0) {
      throw new HeaderError(ErrorType.UNKNOWN, `regions ${left.id} and ${right.id} are not adjacent`)
    }
  }
}
