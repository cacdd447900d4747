import type { ProfileEntry, ProfileKind } from '@stratakv/profiler'

/** Maps the profile types of NgMonitoring, TiDB's continuous profiling server, to StrataKV's profile kinds. */
export const profileKindByType = { profile: 'cpu', heap: 'heap', goroutine: 'activity' } as const satisfies Record<
  string,
  ProfileKind
>

export type NgProfileType = keyof typeof profileKindByType

/** The profiles of one store in a time range. */
export interface StoreProfileList {
  readonly id: number
  /** The address at which the store serves clients. */
  readonly address: string
  readonly profiles: readonly ProfileEntry[]
  /** The error, if the request to the store failed. */
  readonly failure?: string
}

/** The profile of one target (NgMonitoring's term for a profiled process): one kind, one interval, all threads. */
export interface TargetProfile {
  /** Start of the interval, in Unix seconds. */
  readonly ts: number
  readonly durationSeconds: number
  readonly kind: NgProfileType
  readonly store: Pick<StoreProfileList, 'id' | 'address'>
  /** The reason why the profile has no data; empty on success. */
  readonly error: string
}

const hourMs = 3_600_000

/**
 * Lists the profiles of all stores by interval. An unreachable store is reported as failed for every interval in which
 * another store has a profile.
 *
 * @returns profiles sorted newest first, then by store address
 */
export function listTargetProfiles(stores: readonly StoreProfileList[]): TargetProfile[] {
  const collected = stores.flatMap((store) =>
    Object.entries(profileKindByType).flatMap(([kind, profileKind]) => {
      const entries = dropRedundantRollups(store.profiles.filter((entry) => entry.kind === profileKind))
      return Array.from(
        Map.groupBy(entries, ({ unixMs }) => unixMs),
        ([unixMs, threadEntries]): TargetProfile => {
          const hasData = threadEntries.some(({ state }) => state === 'finished')
          const durationSeconds = Math.round(Math.max(...threadEntries.map(({ durationMs }) => durationMs)) / 1000)
          const error = hasData ? '' : (threadEntries[0]!.reason ?? threadEntries[0]!.state)
          return { ts: Math.floor(unixMs / 1000), durationSeconds, kind: kind as NgProfileType, store, error }
        },
      )
    }),
  )

  const intervalStarts = new Set(collected.map(({ ts }) => ts))
  const kinds = Object.keys(profileKindByType) as NgProfileType[]
  const failed = stores.flatMap((store) => {
    const { failure } = store
    if (failure === undefined) return []
    return [...intervalStarts].flatMap((ts) =>
      kinds.map((kind) => ({ ts, durationSeconds: 0, kind, store, error: failure })),
    )
  })

  const byTimeAndAddress = (left: TargetProfile, right: TargetProfile) =>
    right.ts - left.ts || (left.store.address < right.store.address ? -1 : 1)
  return [...collected, ...failed].sort(byTimeAndAddress)
}

/** Omits each hourly rollup (the merged profile of one hour) whose source profiles still exist. */
function dropRedundantRollups(entries: readonly ProfileEntry[]): readonly ProfileEntry[] {
  const hourOf = ({ unixMs }: ProfileEntry) => Math.floor(unixMs / hourMs)
  const hoursWithSourceProfiles = new Set(entries.filter(({ durationMs }) => durationMs !== hourMs).map(hourOf))
  return entries.filter((entry) => entry.durationMs !== hourMs || !hoursWithSourceProfiles.has(hourOf(entry)))
}

/** NgMonitoring's states for a group: all profiles of one interval. */
export type GroupState = 'finished' | 'finished_with_error' | 'failed'

function groupState(targets: readonly Pick<TargetProfile, 'error'>[]): GroupState {
  const failedCount = targets.filter(({ error }) => error !== '').length
  if (failedCount === 0) return 'finished'
  return failedCount === targets.length ? 'failed' : 'finished_with_error'
}

/** An entry of `GET /continuous_profiling/group_profiles`. */
export interface GroupReport {
  readonly ts: number
  readonly profile_duration_secs: number
  readonly state: GroupState
  /** Number of profiled processes, by component. */
  readonly component_num: Readonly<Record<'tidb' | 'pd' | 'tikv' | 'tiflash' | 'ticdc', number>>
}

export function groupReports(targets: readonly TargetProfile[]): GroupReport[] {
  return Array.from(
    Map.groupBy(targets, ({ ts }) => ts),
    ([ts, group]) => ({
      ts,
      profile_duration_secs: maxDurationSeconds(group),
      state: groupState(group),
      component_num: { tidb: 0, pd: 0, tikv: new Set(group.map(({ store }) => store.id)).size, tiflash: 0, ticdc: 0 },
    }),
  )
}

/** The body of `GET /continuous_profiling/group_profile/detail`. */
export interface GroupDetailReport {
  readonly ts: number
  readonly profile_duration_secs: number
  readonly state: GroupState
  readonly target_profiles: readonly {
    readonly state: GroupState
    readonly error: string
    readonly profile_type: NgProfileType
    readonly target: { readonly component: 'tikv'; readonly address: string }
  }[]
}

export function groupDetailReport(ts: number, targets: readonly TargetProfile[]): GroupDetailReport {
  return {
    ts,
    profile_duration_secs: maxDurationSeconds(targets),
    state: groupState(targets),
    target_profiles: targets.map((target) => ({
      state: groupState([target]),
      error: target.error,
      profile_type: target.kind,
      target: { component: 'tikv', address: target.store.address },
    })),
  }
}

function maxDurationSeconds(targets: readonly TargetProfile[]): number {
  return Math.max(0, ...targets.map(({ durationSeconds }) => durationSeconds))
}
