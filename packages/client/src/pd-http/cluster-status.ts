import { checkArgument, is } from '@stratakv/core/internal'
import type {
  ClusterProblem,
  ClusterProblems,
  ClusterStatus,
  SchedulerStatus,
  StoreStatus,
} from './cluster-status-report.ts'
import { type PdHttpClient, PdHttpStatusError, validPdHttp } from './pd-http.ts'
import type { PdRegions, PdStore, PdStores } from './pd-responses.ts'
import { getStoreDrain, type PdRequests } from './store-drain-client.ts'

/** Operators that finished within this window are used to estimate a scheduler's remaining time. */
const rateWindowSeconds = 30

/** The runbook for a PD that does not come back. */
export const pdLostRunbook = 'docs/guides/recovery.md#pd-is-lost'

/**
 * Queries PD for the problems of the cluster. Resolves to `undefined` if this PD does not report them.
 * @throws PdHttpUnreachableError, PdHttpStatusError
 */
export async function fetchClusterProblems(pd: PdRequests, signal?: AbortSignal): Promise<ClusterProblems | undefined> {
  checkArgument('pd', pd, validPdHttp)
  try {
    return await pd.get<ClusterProblems>('/cluster/problems', signal)
  } catch (error) {
    if (error instanceof PdHttpStatusError && error.status === 404) return undefined
    throw error
  }
}

/**
 * Queries PD for the cluster status. Fields that an older PD version does not provide are omitted.
 * @param unixSeconds the current time
 */
export async function fetchClusterStatus(pd: PdHttpClient, unixSeconds: number): Promise<ClusterStatus> {
  checkArgument('pd', pd, validPdHttp)
  checkArgument('unixSeconds', unixSeconds, is.number(0))

  const regionCount = async (check: string) => (await pd.get<PdRegions>(`/regions/check/${check}`)).count
  const [health, members, stores, stats, missing, pending, down, schedulerNames, running, finished] = await Promise.all(
    [
      fetchClusterProblems(pd),
      pd.get<MembersResponse>('/members'),
      pd.get<PdStores>('/stores'),
      pd.get<{ readonly count: number }>('/stats/region'),
      regionCount('miss-peer'),
      regionCount('pending-peer'),
      regionCount('down-peer'),
      pd.get<readonly string[] | null>('/schedulers'),
      pd.get<readonly string[] | null>('/operators'),
      // PD returns an error if no operator has finished.
      undefinedIfRejected(
        pd.get<readonly string[] | null>(`/operators/records?from=${unixSeconds - rateWindowSeconds}`),
      ),
    ],
  )

  const operatorCounts = countByDesc(running ?? [])
  const schedulers = (schedulerNames ?? []).map(async (name): Promise<SchedulerStatus> => {
    // PD has had this endpoint since 6.3, and only for some schedulers.
    const diagnostic = await undefinedIfRejected(pd.get<DiagnosticResult>(`/schedulers/diagnostic/${name}`))
    const reason = name.replace(/-scheduler$/, '')
    // For some schedulers `waiting_moves` already includes the running operators, so take the maximum, not the sum.
    const remainingCount = Math.max(diagnostic?.waiting_moves ?? 0, operatorCounts.get(reason) ?? 0)
    const seconds = estimateRemainingSeconds(remainingCount, finishTimes(finished ?? [], reason))
    return {
      name,
      ...(diagnostic === undefined ? {} : { status: diagnostic.status }),
      summary: diagnostic?.summary ?? '',
      waiting_moves: diagnostic?.waiting_moves ?? 0,
      ...(seconds === undefined ? {} : { seconds_left: seconds }),
    }
  })

  return {
    placement_driver: { leader: members.leader?.name ?? 'none', member_count: members.members.length },
    stores: (stores.stores ?? [])
      .map((store) => storeStatus(store, health?.problems ?? []))
      .sort((left, right) => left.id - right.id),
    regions: {
      count: stats.count,
      missing_peer_count: missing,
      pending_peer_count: pending,
      down_peer_count: down,
      ...(health && health.location_count < health.max_replicas && { possible_replica_count: health.location_count }),
    },
    schedulers: (await Promise.all(schedulers)).sort((left, right) => (left.name < right.name ? -1 : 1)),
    operators: [...operatorCounts].map(([reason, count]) => ({ reason, count })),
    ...(health && { problems: health.problems }),
  }
}

interface MembersResponse {
  readonly members: readonly unknown[]
  readonly leader?: { readonly name?: string }
}

interface DiagnosticResult {
  readonly status: string
  readonly summary: string
  /** Number of operators waiting to be scheduled. Only StrataKV's PD sets this. */
  readonly waiting_moves?: number
}

async function undefinedIfRejected<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response
  } catch (error) {
    if (error instanceof PdHttpStatusError) return undefined
    throw error
  }
}

function storeStatus(response: PdStore, problems: readonly ClusterProblem[]): StoreStatus {
  const { store, status } = response
  const drain = getStoreDrain(response)
  const has = (type: string) => problems.some((each) => each.type === type && each.store_ids.includes(store.id))
  const notes = [
    ...(has('store-down') && ['Up', 'Offline'].includes(store.state_name) ? ['unreachable'] : []),
    ...(drain === undefined ? [] : ['drained']),
    ...(status.is_busy ? ['busy'] : []),
    ...(has('disk-slow') ? ['slow'] : []),
  ]

  return {
    id: store.id,
    address: store.address,
    state: store.state_name,
    notes,
    leader_count: status.leader_count ?? 0,
    region_count: status.region_count ?? 0,
    available: status.available ?? '0B',
    capacity: status.capacity ?? '0B',
    uptime: status.uptime ?? '',
    version: store.version ?? '',
    // The drain label is internal, so it is hidden.
    labels: Object.fromEntries(
      (store.labels ?? []).filter(({ value }) => value !== drain?.labelValue).map(({ key, value }) => [key, value]),
    ),
  }
}

/**
 * PD formats an operator as a string that starts with its `desc`, which `OperatorCount` calls `reason`:
 * `balance-leader {transfer leader: store 1 to 2} (kind:leader, ...`.
 */
function countByDesc(operators: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const operator of operators) {
    const reason = operator.split(' ', 1)[0]!
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
  }
  return counts
}

/** Finish times of the successful operators whose `desc` is `reason`, in Unix milliseconds. */
function finishTimes(finished: readonly string[], reason: string): number[] {
  return finished
    .filter((operator) => operator.startsWith(`${reason} `) && operator.includes(') finished'))
    .flatMap((operator) => {
      // The time is in RFC 3339 format or in Go's default format: `2026-12-23 13:06:02.825898336 +0000 UTC m=+0.5`.
      const match = /\(finishAt:(\S+?)[T ]([\d:]+(?:\.\d{1,3})?)\d* ?(Z|[+-]\d\d:?\d\d)/.exec(operator)
      return match === null ? [] : [Date.parse(`${match[1]}T${match[2]}${match[3]!.replace(/(\d\d)(\d\d)$/, '$1:$2')}`)]
    })
}

/** Estimates how long `remainingCount` operators will take at the rate of the finished ones; `undefined` if unknown. */
export function estimateRemainingSeconds(remainingCount: number, finishTimesMs: readonly number[]): number | undefined {
  if (remainingCount === 0 || finishTimesMs.length < 2) return undefined
  const spanMs = Math.max(...finishTimesMs) - Math.min(...finishTimesMs)
  return Math.ceil((remainingCount * spanMs) / (finishTimesMs.length - 1) / 1000)
}
