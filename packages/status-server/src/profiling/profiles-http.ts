import { concatBytes, type HttpResponse, type HttpRoute, jsonResponse, textResponse } from '@stratakv/core'
import type { MergeQuery, ProfileEntry, ProfileKind, Profiles } from '@stratakv/profiler'
import { withProfiler } from './pprof-http.ts'
import type { Profiler } from './profiler-module.ts'

/** The body of `GET /profiles`, the newest profile first. */
export interface ProfilesReport {
  readonly profiles: readonly ProfileEntry[]
}

const kinds: readonly ProfileKind[] = ['cpu', 'heap', 'activity']

/**
 * Serves the process's stored profiles. Times are Unix milliseconds.
 *
 * - `GET /profiles?from=&to=&kind=&thread=` lists them. All parameters are optional.
 * - `GET /profiles/merged?from=&to=&kind=&thread=` merges the `cpu` or `heap` profiles of a time range, by default of
 *   all threads.
 * - `GET /profiles/files?from=&to=&kind=&thread=` concatenates the inputs of `/merged`, each prefixed with a 4-byte
 *   big-endian length. The dashboard merges them in the browser, because merging would block a store for a second.
 * - `GET /profiles/data?kind=&thread=&at=&duration=` returns one profile, identified by the list's `kind`, `thread`,
 *   `unixMs` and `durationMs`: a gzipped pprof profile.proto message, or text for `activity`.
 */
export function profilesRoutes(profiler: () => Profiler | undefined): HttpRoute[] {
  const handlers = { '': handleList, '/merged': handleMerged, '/files': handleFiles, '/data': handleData }
  return Object.entries(handlers).map(([path, handler]) => ({
    method: 'GET',
    path: `/profiles${path}`,
    handle: ({ query }) =>
      withProfiler(profiler(), ({ profiles }) => {
        const errorMessage = validateParameters(query)
        return errorMessage === undefined ? handler(profiles, query) : textResponse(400, `${errorMessage}\n`)
      }),
  }))
}

/** Returns an error message for the first malformed parameter. */
function validateParameters(query: URLSearchParams): string | undefined {
  for (const name of ['from', 'to', 'at', 'duration']) {
    const text = query.get(name) ?? '0'
    if (!/^\d{1,15}$/.test(text)) return `${name} must be a number of milliseconds, got ${text}`
  }
  const kind = query.get('kind') ?? 'cpu'
  return kinds.some((known) => known === kind) ? undefined : `kind must be one of ${kinds.join(', ')}, got ${kind}`
}

async function handleList(profiles: Profiles, query: URLSearchParams): Promise<HttpResponse> {
  const [from, to, kind, thread] = ['from', 'to', 'kind', 'thread'].map((name) => query.get(name))
  const report: ProfilesReport = {
    profiles: await profiles.list({
      ...(from && { from: Number(from) }),
      ...(to && { to: Number(to) }),
      ...(kind && { kind: kind as ProfileKind }),
      ...(thread && { thread }),
    }),
  }
  return jsonResponse(200, report)
}

async function handleData(profiles: Profiles, query: URLSearchParams): Promise<HttpResponse> {
  const [kind, thread, at, duration] = ['kind', 'thread', 'at', 'duration'].map((name) => query.get(name))
  if (!kind || !thread || !at || !duration) {
    return textResponse(400, 'kind, thread, at and duration are required; GET /profiles lists their values\n')
  }
  const entry = { kind: kind as ProfileKind, thread, unixMs: Number(at), durationMs: Number(duration) }
  const data = await profiles.read(entry)
  if (data === undefined) return textResponse(404, 'profile not found; it may have expired\n')
  if (kind === 'activity') return { status: 200, contentType: 'text/plain; charset=utf-8', body: data }
  return fileResponse(data, `${kind}-${at}.pb.gz`)
}

async function handleMerged(profiles: Profiles, query: URLSearchParams): Promise<HttpResponse> {
  const mergeQuery = parseMergeQuery(query)
  if (typeof mergeQuery === 'string') return textResponse(400, `${mergeQuery}\n`)
  const data = await profiles.merged(mergeQuery)
  return data === undefined
    ? textResponse(404, 'no profiles in this time range\n')
    : fileResponse(data, `${mergeQuery.kind}-${mergeQuery.from}-${mergeQuery.to}.pb.gz`)
}

async function handleFiles(profiles: Profiles, query: URLSearchParams): Promise<HttpResponse> {
  const mergeQuery = parseMergeQuery(query)
  if (typeof mergeQuery === 'string') return textResponse(400, `${mergeQuery}\n`)
  const files = await Promise.all((await profiles.covering(mergeQuery)).map((entry) => profiles.read(entry)))
  const chunks = files.filter((file) => file !== undefined).flatMap((file) => [encodeLengthPrefix(file), file])
  return { status: 200, contentType: 'application/octet-stream', body: concatBytes(...chunks) }
}

function encodeLengthPrefix({ length }: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setUint32(0, length)
  return bytes
}

/** Parses the parameters of a time range query, or returns an error message. */
function parseMergeQuery(query: URLSearchParams): MergeQuery | string {
  const [kind = 'cpu', thread, from, to] = ['kind', 'thread', 'from', 'to'].map((name) => query.get(name) ?? undefined)
  if (from === undefined || to === undefined) return 'from and to are required, in Unix milliseconds'
  if (kind !== 'cpu' && kind !== 'heap') return `only cpu and heap profiles can be merged, not ${kind}`
  return { from: Number(from), to: Number(to), kind, ...(thread && { thread }) }
}

function fileResponse(body: Uint8Array, name: string): HttpResponse {
  const headers = { 'content-disposition': `attachment; filename="${name}"` }
  return { status: 200, contentType: 'application/octet-stream', body, headers }
}
