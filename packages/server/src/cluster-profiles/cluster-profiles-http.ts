import { type Clock, type HttpAnswer, type HttpHandler, type HttpRequest, jsonAnswer, textAnswer } from '@stratakv/core'
import { type NodeClusterAccess, textOf } from '../cluster-access.ts'
import { parseAddress } from '../config/addresses.ts'
import { clusterStores, listedStores, type SecondsRange, targetData } from './cluster-profiles.ts'
import {
  groupDetailReport,
  groupReports,
  type TargetKind,
  type TargetProfile,
  targetKinds,
  targetProfiles,
} from './profile-groups.ts'
import { changeProfiling, profilingReport } from './profiling-settings.ts'

/** Maximum time range of a query, as in NgMonitoring. */
const maxSeconds = 2 * 3600
const daySeconds = 24 * 3600

type Answer = (cluster: NodeClusterAccess, request: HttpRequest, clock: Clock) => Promise<HttpAnswer>

const answers: Readonly<Record<string, Answer>> = {
  '/group_profiles': answerGroups,
  '/group_profile/detail': answerDetail,
  '/single_profile/view': answerView,
  '/download': answerDownload,
  '/components': answerComponents,
  '/estimate_size': answerSize,
  '/config': answerConfig,
}

/**
 * Serves the profiles of all stores under `/continuous_profiling/` with NgMonitoring's API, so that TiDB tools work
 * without a separate process. Each store keeps its own profiles, which are fetched on demand.
 */
export function clusterProfilesHttp(cluster: NodeClusterAccess, clock: Clock): HttpHandler {
  return (request) => {
    const [, name = ''] = /^\/continuous_profiling(\/.*)$/.exec(request.path) ?? []
    const answer = Object.hasOwn(answers, name) ? answers[name] : undefined
    if (answer === undefined) return undefined
    const isChange = request.method === 'POST' && name === '/config'
    if (request.method !== 'GET' && request.method !== 'HEAD' && !isChange)
      return textAnswer(405, 'method not allowed: use GET\n')
    return answer(cluster, request, clock).catch((error) => {
      const message = error instanceof Error ? error.message : String(error)
      return jsonAnswer(503, { status: 'error', message })
    })
  }
}

async function answerGroups(cluster: NodeClusterAccess, { query, signal }: HttpRequest): Promise<HttpAnswer> {
  const range = rangeIn(query)
  const limit = query.has('limit') ? wholeIn(query, 'limit') : undefined
  const targets = targetProfiles(await listedStores(cluster, range, signal))
  return jsonAnswer(200, groupReports(targets).slice(0, limit))
}

async function answerDetail(cluster: NodeClusterAccess, { query, signal }: HttpRequest): Promise<HttpAnswer> {
  const ts = wholeIn(query, 'ts')
  const targets = targetProfiles(await listedStores(cluster, { begin: ts, end: ts }, signal))
  return jsonAnswer(200, groupDetailReport(ts, targets))
}

const dataFormats = ['svg', 'protobuf', 'text'] as const

async function answerView(cluster: NodeClusterAccess, { query, signal }: HttpRequest): Promise<HttpAnswer> {
  const ts = wholeIn(query, 'ts')
  const { kind, address } = targetIn(query)
  const format = dataFormats.find((known) => known === (query.get('data_format') ?? 'svg'))
  if (format === undefined) throw new Error(`data_format must be one of ${dataFormats.join(', ')}`)
  const store = (await clusterStores(cluster, signal)).find((known) => known.address === address)
  if (store === undefined) throw new Error(`there is no store at ${address}`)
  const answer = await targetData(cluster, { kind, ts, store }, signal)
  if (answer.status !== 200) throw new Error(textOf(answer).trim())
  if (kind === 'goroutine' || format === 'protobuf') return answer
  const { collapsedStacks, decodeProfile, flameImage, stackTree } = await import('@stratakv/profiler/stacks')
  const profile = await decodeProfile(answer.body as Uint8Array)
  const tree = stackTree(profile, kind === 'heap' ? 'inuse_space' : 'cpu')
  if (format === 'text') return textAnswer(200, collapsedStacks(tree))
  const title = `${kind} of ${address}, ${new Date(ts * 1000).toISOString()}`
  return { status: 200, contentType: 'image/svg+xml', body: flameImage(tree, title) }
}

async function answerDownload(cluster: NodeClusterAccess, { query, signal }: HttpRequest): Promise<HttpAnswer> {
  const range = query.has('begin_time') ? rangeIn(query) : { begin: wholeIn(query, 'ts'), end: wholeIn(query, 'ts') }
  const wanted = query.has('address') ? targetIn(query) : undefined
  const targets = targetProfiles(await listedStores(cluster, range, signal)).filter(
    ({ kind, store, error }) =>
      error === '' && (wanted === undefined || (kind === wanted.kind && store.address === wanted.address)),
  )
  if (targets.length === 0) throw new Error('no profiles are stored for this time: group_profiles lists the available times')
  const { profileArchive } = await import('./profile-archive.ts')
  const body = await profileArchive(dataOf(cluster, targets, signal))
  const headers = { 'content-disposition': `attachment; filename="profiles-${range.begin}.zip"` }
  return { status: 200, contentType: 'application/zip', body, headers }
}

/** Skips profiles that were deleted in the meantime. */
async function* dataOf(cluster: NodeClusterAccess, targets: readonly TargetProfile[], signal?: AbortSignal) {
  for (const target of targets) {
    const { status, body } = await targetData(cluster, target, signal)
    if (status === 200) yield { target, data: body as Uint8Array }
  }
}

async function answerComponents(cluster: NodeClusterAccess, { signal }: HttpRequest): Promise<HttpAnswer> {
  const components = (await clusterStores(cluster, signal)).map(({ address, status_address = '' }) => {
    const { host, port } = parseAddress(address)!
    return { name: 'tikv', ip: host, port, status_port: parseAddress(status_address)?.port ?? 0 }
  })
  return jsonAnswer(200, components)
}

/** Estimates the size of one day of profiles from those of the last hour. */
async function answerSize(cluster: NodeClusterAccess, { signal }: HttpRequest, clock: Clock): Promise<HttpAnswer> {
  const now = Math.floor(clock.unixMs() / 1000)
  const stores = await listedStores(cluster, { begin: now - 3600, end: now }, signal)
  let bytesADay = 0
  for (const { profiles } of stores) {
    const recent = profiles.filter(({ durationMs }) => durationMs < 3_600_000)
    const seconds = recent.reduce((sum, { kind, thread, durationMs }) => {
      return kind === 'cpu' && thread === 'main' ? sum + durationMs / 1000 : sum
    }, 0)
    const byteCount = recent.reduce((sum, each) => sum + each.byteCount, 0)
    if (seconds > 0) bytesADay += (byteCount / seconds) * daySeconds
  }
  return jsonAnswer(200, { instance_count: stores.length, profile_size: Math.round(bytesADay) })
}

async function answerConfig(cluster: NodeClusterAccess, { method, body, signal }: HttpRequest): Promise<HttpAnswer> {
  if (method !== 'POST') return jsonAnswer(200, await profilingReport(cluster, signal))
  await changeProfiling(cluster, body, signal)
  return jsonAnswer(200, { status: 'ok' })
}

function rangeIn(query: URLSearchParams): SecondsRange {
  const range = { begin: wholeIn(query, 'begin_time'), end: wholeIn(query, 'end_time') }
  if (range.end - range.begin > maxSeconds) throw new Error('the time range is too large: the maximum is 2 hours')
  return range
}

function wholeIn(query: URLSearchParams, name: string): number {
  const text = query.get(name)
  if (text === null) throw new Error(`need param ${name}`)
  if (!/^\d{1,11}$/.test(text)) throw new Error(`${name} must be an integer, got ${text}`)
  return Number(text)
}

function targetIn(query: URLSearchParams): { readonly kind: TargetKind; readonly address: string } {
  const [kind, component, address] = ['profile_type', 'component', 'address'].map((name) => {
    const text = query.get(name)
    if (text === null) throw new Error(`need param ${name}`)
    return text
  }) as [string, string, string]
  if (!Object.hasOwn(targetKinds, kind)) throw new Error(`profile_type must be one of ${Object.keys(targetKinds).join(', ')}`)
  if (component !== 'tikv') throw new Error(`component must be tikv, got ${component}`)
  return { kind: kind as TargetKind, address }
}
