import { countLocations, isVoter } from '@stratakv/pd-scheduler/internal'
import { findClusterProblems } from '../cluster-problems.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { formatRfc3339, regionStatsJson } from './http-json.ts'
import { keyParameter, withHttpErrors } from './http-parameters.ts'
import { percentDecode, type Route } from './http-routes.ts'
import type { Json } from './json-format.ts'

const emptyKey = new Uint8Array(0)

/** Routes for the bootstrap status and GC safe points. They also work before the cluster is bootstrapped. */
export function clusterStatusRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    { method: 'GET', path: '/cluster/status', handle: () => clusterStatusJson(pd) },
    { method: 'GET', path: '/cluster/problems', handle: () => problemsJson(pd) },
    // A StrataKV extension, with which backups convert between PD's time and real time.
    { method: 'GET', path: '/cluster/clock', handle: () => ({ offset_ms: pd.clockOffsetMs }) },
    {
      method: 'GET',
      path: '/gc/safepoint',
      handle: () => ({
        service_gc_safe_points: pd.gc.serviceSafePoints().map(({ serviceId, expiresAt, safePoint }) => ({
          service_id: serviceId,
          expired_at: expiresAt,
          safe_point: safePoint,
        })),
        gc_safe_point: pd.gc.gcSafePoint,
      }),
    },
    {
      method: 'DELETE',
      path: '/gc/external',
      handle: async () => {
        await withHttpErrors(pd.gc.setExternal(false))
        return 'Built-in GC manages the safe point again.'
      },
    },
    {
      method: 'DELETE',
      path: '/gc/safepoint/:service',
      handle: async (request) => {
        const service = new TextDecoder().decode(percentDecode(request.parameter('service')))
        await withHttpErrors(pd.gc.updateServiceSafePoint(service, 0n, 0n))
        return 'Delete service GC safepoint successfully.'
      },
    },
  ]
}

/** Routes for cluster-wide statistics. */
export function clusterRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { regions } = pd
  return [
    { method: 'GET', path: '/cluster', handle: () => ({ id: pd.id, max_peer_count: pd.placement.maxReplicas }) },
    {
      method: 'GET',
      path: '/stats/region',
      handle: (request) =>
        regionStatsJson(regions.scan(keyParameter(request, 'start_key'), keyParameter(request, 'end_key'), 0)),
    },
    {
      // `min_resolved_ts` is 0 until the stores report it (raftstore.report-min-resolved-ts-interval). `is_real_time`
      // is false until then.
      method: 'GET',
      path: '/min-resolved-ts',
      handle: () => {
        const { resolvedTs } = pd
        return { is_real_time: resolvedTs > 0n, min_resolved_ts: resolvedTs, persist_interval: '0s' }
      },
    },
    {
      // Only `majority` is supported. PD's other mode, dr-auto-sync, needs stores that replicate synchronously to a
      // second data center.
      method: 'GET',
      path: '/replication_mode/status',
      handle: () => ({ mode: 'majority' }),
    },
  ]
}

function clusterStatusJson(pd: EmbeddedPlacementDriver): Json {
  const soleRegion = pd.regions.count === 1 ? pd.regions.byKey(emptyKey) : undefined
  const voterCount = soleRegion?.region.peers.filter(isVoter).length ?? 0
  return {
    raft_bootstrap_time: pd.bootstrapTimeMs === undefined ? undefined : formatRfc3339(pd.bootstrapTimeMs),
    is_initialized:
      pd.regions.count > 1 || (voterCount >= pd.placement.maxReplicas && soleRegion?.pendingPeers.length === 0),
    replication_status: '',
  }
}

/** A StrataKV extension, from which `pd status`, `doctor`, the dashboard and `/ready` report the cluster's health. */
function problemsJson(pd: EmbeddedPlacementDriver): Json {
  const records = pd.storeRecords({ includeTombstones: false })
  const stores = records.map(({ meta }) => meta)
  return {
    cluster_id: String(pd.id),
    problems: findClusterProblems(pd).map(({ storeIds, memberNames, ...problem }) => ({
      ...problem,
      store_ids: storeIds,
      member_names: memberNames,
    })),
    members: pd.memberHealth().map(({ id, name, isVoter, state }) => ({
      name,
      state,
      is_voter: isVoter,
      is_leader: id === Number(pd.memberId),
      store_ids: records.filter(({ stats }) => stats?.pdMemberId === id).map(({ meta }) => meta.id),
    })),
    failed_probes: records.flatMap(({ meta, stats }) =>
      Object.entries(stats?.probes ?? {}).flatMap(([to, isReached]) =>
        isReached ? [] : { from: meta.id, to: Number(to) },
      ),
    ),
    location_count: countLocations(stores, pd.placement),
    max_replicas: pd.placement.maxReplicas,
  }
}
