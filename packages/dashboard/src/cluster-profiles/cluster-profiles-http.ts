import {
  type Clock,
  type HttpRequest,
  type HttpResponse,
  type HttpRoute,
  jsonResponse,
  textResponse,
} from '@stratakv/core'
import { parseAddress } from '@stratakv/server/internal'
import { bodyText, type ClusterAccess, listClusterStores } from '../cluster-access.ts'
import { fetchProfileData, fetchProfileLists, type SecondsRange } from './cluster-profiles.ts'
import {
  groupDetailReport,
  groupReports,
  listTargetProfiles,
  type NgProfileType,
  profileKindByType,
  type TargetProfile,
} from './profile-groups.ts'
import { getProfilingSettings, updateProfilingSettings } from './profiling-settings.ts'

/** Maximum time range of a query, as in NgMonitoring, TiDB's continuous profiling server. */
const maxRangeSeconds = 2 * 3600
const secondsPerDay = 24 * 3600

type Handler = (cluster: ClusterAccess, request: HttpRequest, clock: Clock) => Promise<HttpResponse>

const handlers: Readonly<Record<string, Handler>> = {
  '/group_profiles': handleGroups,
  '/group_profile/detail': handleDetail,
  '/single_profile/view': handleView,
  '/download': handleDownload,
  '/components': handleComponents,
  '/estimate_size': handleEstimateSize,
  '/config': async (cluster, { signal }) => jsonResponse(200, await getProfilingSettings(cluster, signal)),
}

/**
 * Serves the profiles of all stores under `/continuous_profiling/` with NgMonitoring's API, so that TiDB tools work
 * without a separate process. Each store keeps its own profiles, which are fetched on demand.
 */
export function clusterProfilesRoutes(cluster: ClusterAccess, clock: Clock): HttpRoute[] {
  const route = (method: 'GET' | 'POST', path: string, handler: Handler): HttpRoute => ({
    method,
    path: `/continuous_profiling${path}`,
    access: method === 'GET' ? 'scrapers' : 'admin',
    handle: (request) =>
      handler(cluster, request, clock).catch((error) =>
        jsonResponse(503, { status: 'error', message: error instanceof Error ? error.message : String(error) }),
      ),
  })
  return [
    ...Object.entries(handlers).map(([path, handler]) => route('GET', path, handler)),
    route('POST', '/config', async (_, { body, signal }) => {
      await updateProfilingSettings(cluster, body, signal)
      return jsonResponse(200, { status: 'ok' })
    }),
  ]
}

async function handleGroups(cluster: ClusterAccess, { query, signal }: HttpRequest): Promise<HttpResponse> {
  const range = parseRangeParams(query)
  const limit = query.has('limit') ? parseIntegerParam(query, 'limit') : undefined
  const targets = listTargetProfiles(await fetchProfileLists(cluster, range, signal))
  return jsonResponse(200, groupReports(targets).slice(0, limit))
}

async function handleDetail(cluster: ClusterAccess, { query, signal }: HttpRequest): Promise<HttpResponse> {
  const ts = parseIntegerParam(query, 'ts')
  const targets = listTargetProfiles(await fetchProfileLists(cluster, { begin: ts, end: ts }, signal))
  return jsonResponse(200, groupDetailReport(ts, targets))
}

const dataFormats = ['svg', 'protobuf', 'text'] as const

async function handleView(cluster: ClusterAccess, { query, signal }: HttpRequest): Promise<HttpResponse> {
  const ts = parseIntegerParam(query, 'ts')
  const { kind, address } = parseTargetParams(query)
  const format = dataFormats.find((candidate) => candidate === (query.get('data_format') ?? 'svg'))
  if (format === undefined) throw new Error(`data_format must be one of ${dataFormats.join(', ')}`)
  const store = (await listClusterStores(cluster, signal)).find((candidate) => candidate.address === address)
  if (store === undefined) throw new Error(`there is no store at ${address}`)
  const response = await fetchProfileData(cluster, { kind, ts, store }, signal)
  if (response.status !== 200) throw new Error(bodyText(response).trim())
  if (kind === 'goroutine' || format === 'protobuf') return response
  const { collapsedStacks, decodeProfile, renderFlameGraphSvg, stackTree } = await import('@stratakv/profiler/stacks')
  const profile = await decodeProfile(response.body as Uint8Array)
  const tree = stackTree(profile, kind === 'heap' ? 'inuse_space' : 'cpu')
  if (format === 'text') return textResponse(200, collapsedStacks(tree))
  const title = `${kind} of ${address}, ${new Date(ts * 1000).toISOString()}`
  return { status: 200, contentType: 'image/svg+xml', body: renderFlameGraphSvg(tree, title) }
}

async function handleDownload(cluster: ClusterAccess, { query, signal }: HttpRequest): Promise<HttpResponse> {
  const range = query.has('begin_time')
    ? parseRangeParams(query)
    : { begin: parseIntegerParam(query, 'ts'), end: parseIntegerParam(query, 'ts') }
  const filter = query.has('address') ? parseTargetParams(query) : undefined
  const targets = listTargetProfiles(await fetchProfileLists(cluster, range, signal)).filter(
    ({ kind, store, error }) =>
      error === '' && (filter === undefined || (kind === filter.kind && store.address === filter.address)),
  )
  if (targets.length === 0)
    throw new Error('no profiles are stored for this time: GET group_profiles lists the available times')
  const { createProfileArchive } = await import('./profile-archive.ts')
  const body = await createProfileArchive(fetchProfiles(cluster, targets, signal))
  const headers = { 'content-disposition': `attachment; filename="profiles-${range.begin}.zip"` }
  return { status: 200, contentType: 'application/zip', body, headers }
}

/** Fetches each target's profile, skipping profiles that were deleted after they were listed. */
async function* fetchProfiles(cluster: ClusterAccess, targets: readonly TargetProfile[], signal?: AbortSignal) {
  for (const target of targets) {
    const { status, body } = await fetchProfileData(cluster, target, signal)
    if (status === 200) yield { target, data: body as Uint8Array }
  }
}

async function handleComponents(cluster: ClusterAccess, { signal }: HttpRequest): Promise<HttpResponse> {
  const components = (await listClusterStores(cluster, signal)).map(({ address, status_address = '' }) => {
    const { host, port } = parseAddress(address)!
    return { name: 'tikv', ip: host, port, status_port: parseAddress(status_address)?.port ?? 0 }
  })
  return jsonResponse(200, components)
}

/** Estimates the total size of one day of profiles by extrapolating from the profiles of the last hour. */
async function handleEstimateSize(
  cluster: ClusterAccess,
  { signal }: HttpRequest,
  clock: Clock,
): Promise<HttpResponse> {
  const now = Math.floor(clock.unixMs() / 1000)
  const stores = await fetchProfileLists(cluster, { begin: now - 3600, end: now }, signal)
  let bytesPerDay = 0
  for (const { profiles } of stores) {
    const intervalProfiles = profiles.filter(({ durationMs }) => durationMs < 3_600_000)
    const profiledSeconds = intervalProfiles.reduce((sum, { kind, thread, durationMs }) => {
      return kind === 'cpu' && thread === 'main' ? sum + durationMs / 1000 : sum
    }, 0)
    const byteCount = intervalProfiles.reduce((sum, profile) => sum + profile.byteCount, 0)
    if (profiledSeconds > 0) bytesPerDay += (byteCount / profiledSeconds) * secondsPerDay
  }
  return jsonResponse(200, { instance_count: stores.length, profile_size: Math.round(bytesPerDay) })
}

function parseRangeParams(query: URLSearchParams): SecondsRange {
  const range = { begin: parseIntegerParam(query, 'begin_time'), end: parseIntegerParam(query, 'end_time') }
  if (range.end - range.begin > maxRangeSeconds) throw new Error('the time range is too large: the maximum is 2 hours')
  return range
}

function parseIntegerParam(query: URLSearchParams, name: string): number {
  const text = query.get(name)
  if (text === null) throw new Error(`need param ${name}`)
  if (!/^\d{1,11}$/.test(text)) throw new Error(`${name} must be an integer, got ${text}`)
  return Number(text)
}

function parseTargetParams(query: URLSearchParams): { readonly kind: NgProfileType; readonly address: string } {
  const [kind, component, address] = ['profile_type', 'component', 'address'].map((name) => {
    const text = query.get(name)
    if (text === null) throw new Error(`need param ${name}`)
    return text
  }) as [string, string, string]
  if (!Object.hasOwn(profileKindByType, kind))
    throw new Error(`profile_type must be one of ${Object.keys(profileKindByType).join(', ')}`)
  if (component !== 'tikv') throw new Error(`component must be tikv, got ${component}`)
  return { kind: kind as NgProfileType, address }
}
