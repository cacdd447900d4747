import type { HttpResponse } from '@stratakv/core'
import type { ProfilesReport } from '@stratakv/status-server/internal'
import { bodyText, type ClusterAccess, listClusterStores } from '../cluster-access.ts'
import { profileKindByType, type StoreProfileList, type TargetProfile } from './profile-groups.ts'

/** A time range in Unix seconds. Both bounds are inclusive. */
export interface SecondsRange {
  readonly begin: number
  readonly end: number
}

/** Fetches the profile list of every store, omitting stores that do not store profiles (HTTP 501). */
export async function fetchProfileLists(
  cluster: ClusterAccess,
  { begin, end }: SecondsRange,
  signal?: AbortSignal,
): Promise<StoreProfileList[]> {
  const path = `/profiles?from=${begin * 1000}&to=${end * 1000 + 1}`
  const profileLists = await Promise.all(
    (await listClusterStores(cluster, signal)).map(async ({ id, address }): Promise<StoreProfileList | undefined> => {
      try {
        const response = await cluster.requestStore(id, path, signal)
        if (response.status === 501) return undefined
        if (response.status !== 200) return { id, address, profiles: [], failure: bodyText(response).trim() }
        return { id, address, ...(JSON.parse(bodyText(response)) as ProfilesReport) }
      } catch (error) {
        signal?.throwIfAborted()
        return { id, address, profiles: [], failure: error instanceof Error ? error.message : String(error) }
      }
    }),
  )
  return profileLists.filter((store) => store !== undefined)
}

/** Fetches a profile from its store: a gzipped pprof message (profile.proto), or plain text for `goroutine`. */
export function fetchProfileData(
  cluster: ClusterAccess,
  { kind, ts, store }: Pick<TargetProfile, 'kind' | 'ts' | 'store'>,
  signal?: AbortSignal,
): Promise<HttpResponse> {
  const startMs = ts * 1000
  const path =
    kind === 'goroutine'
      ? `/profiles/data?kind=activity&thread=main&at=${startMs}&duration=0`
      : `/profiles/merged?kind=${profileKindByType[kind]}&from=${startMs}&to=${startMs + 1}`
  return cluster.requestStore(store.id, path, signal)
}
