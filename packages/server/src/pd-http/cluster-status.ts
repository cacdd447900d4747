import { checkArgument, is } from '@stratakv/core'
import type { ClusterStatus, SchedulerStatus, StoreStatus } from '@stratakv/dashboard'
import type { PdRegions, PdStore, PdStores } from './pd-answers.ts'
import { type PdHttp, PdHttpRefusedError, validPdHttp } from './pd-http.ts'
import { drainOf } from './store-drains.ts'

/** The slow score at which evict-slow-store-scheduler, if enabled, evicts a store's leaders. */
const minSlowScore = 80
/** Operators that finished within this window are used to estimate the remaining time. */
const paceSeconds = 30

/**
 * Queries PD for the cluster status. Fields that an older PD does not provide are omitted.
 * @param unixSeconds the current time
 */
export async function clusterStatus(pd: PdHttp, unixSeconds: number): Promise<ClusterStatus> {
  checkArgument('pd', pd, validPdHttp)
  checkArgument('unixSeconds', unixSeconds, is.number(0))
  const regionCount = async (check: string) => (await pd.get<PdRegions>(`/regions/check/${check}`)).count
  const [members, stores, stats, missing, pending, down, names, running, ended] = await Promise.all([
    pd.get<MembersAnswer>('/members'),
    pd.get<PdStores>('/stores'),
    pd.get<{ readonly count: number }>('/stats/region'),
    regionCount('miss-peer'),
    regionCount('pending-peer'),
    regionCount('down-peer'),
    pd.get<readonly string[] | null>('/schedulers'),
    pd.get<readonly string[] | null>('/operators'),
    // PD returns an error if no operator has finished.
    unlessRefused(pd.get<readonly string[] | null>(`/operators/records?from=${unixSeconds - paceSeconds}`)),
  ])
  const moves = countByReason(running ?? [])
  const schedulers = (names ?? []).map(async (name): Promise<SchedulerStatus> => {
    // PD has had this endpoint since 6.3, and only for some schedulers.
    const told = await unlessRefused(pd.get<Diagnosis>(`/schedulers/diagnostic/${name}`))
    const reason = name.replace(/-scheduler$/, '')
    // Some schedulers include running operators in their waiting count.
    const leftCount = Math.max(told?.waiting_moves ?? 0, moves.get(reason) ?? 0)
    const seconds = secondsLeft(leftCount, finishTimes(ended ?? [], reason))
    return {
      name,
      ...(told === undefined ? {} : { status: told.status }),
      summary: told?.summary ?? '',
      waiting_moves: told?.waiting_moves ?? 0,
      ...(seconds === undefined ? {} : { seconds_left: seconds }),
    }
  })
  return {
    placement_driver: { leader: members.leader?.name ?? 'none', member_count: members.members.length },
    stores: (stores.stores ?? []).map(storeStatus).sort((left, right) => left.id - right.id),
    regions: {
      count: stats.count,
      missing_peer_count: missing,
      pending_peer_count: pending,
      down_peer_count: down,
    },
    schedulers: (await Promise.all(schedulers)).sort((left, right) => (left.name < right.name ? -1 : 1)),
    moves: [...moves].map(([reason, count]) => ({ reason, count })),
  }
}

interface MembersAnswer {
  readonly members: readonly unknown[]
  readonly leader?: { readonly name?: string }
}

interface Diagnosis {
  readonly status: string
  readonly summary: string
  /** Only StrataKV's PD sets this. */
  readonly waiting_moves?: number
}

async function unlessRefused<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof PdHttpRefusedError) return undefined
    throw error
  }
}

function storeStatus(answer: PdStore): StoreStatus {
  const { store, status } = answer
  const drain = drainOf(answer)
  const notes = [
    ...(drain === undefined ? [] : ['drained']),
    ...(status.is_busy ? ['busy'] : []),
    ...((status.slow_score ?? 0) >= minSlowScore ? ['slow'] : []),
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
      (store.labels ?? []).filter(({ value }) => value !== drain?.text).map(({ key, value }) => [key, value]),
    ),
  }
}

/**
 * PD formats an operator as a string that starts with its reason: `balance-leader {transfer leader: store 1 to 2}
 * (kind:leader, ...`.
 */
function countByReason(operators: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const operator of operators) {
    const reason = operator.split(' ', 1)[0]!
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
  }
  return counts
}

/** Finish times of the successful operators with this reason, in Unix milliseconds. */
function finishTimes(ended: readonly string[], reason: string): number[] {
  return ended
    .filter((operator) => operator.startsWith(`${reason} `) && operator.includes(') finished'))
    .flatMap((operator) => {
      // As in RFC 3339, or as Go prints a time: `2026-12-23 13:06:02.825898336 +0000 UTC m=+0.5`.
      const found = /\(finishAt:(\S+?)[T ]([\d:]+(?:\.\d{1,3})?)\d* ?(Z|[+-]\d\d:?\d\d)/.exec(operator)
      return found === null ? [] : [Date.parse(`${found[1]}T${found[2]}${found[3]!.replace(/(\d\d)(\d\d)$/, '$1:$2')}`)]
    })
}

/** Estimates how long `remainingCount` operators will take at the rate of the finished ones; `undefined` if unknown. */
export function secondsLeft(leftCount: number, endedUnixMs: readonly number[]): number | undefined {
  if (leftCount === 0 || endedUnixMs.length < 2) return undefined
  const spanMs = Math.max(...endedUnixMs) - Math.min(...endedUnixMs)
  return Math.ceil((leftCount * spanMs) / (endedUnixMs.length - 1) / 1000)
}
