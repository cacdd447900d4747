import type { HttpResponse } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import { bodyText } from '../cluster-access.ts'
import type { PdStore, PdStores } from '../pd-http/pd-responses.ts'
import type { ProfilesReport } from '../profiles-http.ts'
import { profileKindByType, type StoreProfileList, type TargetProfile } from './profile-groups.ts'

/** A time range in Unix seconds. Both bounds are inclusive. */
export interface SecondsRange {
  readonly begin: number
  readonly end: number
}

/** Returns all stores that are not tombstones. @throws if PD is unreachable */
export async function listClusterStores(cluster: ClusterAccess, signal?: AbortSignal): Promise<PdStore['store'][]> {
  const response = await cluster.requestPlacementDriver('/pd/api/v1/stores', signal)
  if (response.status !== 200) throw new Error(`failed to list stores from PD: ${bodyText(response).trim()}`)
  const { stores } = JSON.parse(bodyText(response)) as PdStores
  return (stores ?? []).map(({ store }) => store).filter((store) => store.state_name !== 'Tombstone')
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
