import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import type { PrometheusTelemetry } from '@stratakv/core'
import {
  type Clock,
  type HttpRequest,
  type HttpResponse,
  type MaybePromise,
  StrataError,
  textResponse,
} from '@stratakv/core'
import type { ContinuousProfiler } from '@stratakv/profiler'
import type { ModuleRoute } from '@stratakv/server'
import { negotiateProfileFormat, type ProfileFormat } from './profile-format.ts'
import type { Profiler } from './profiler-module.ts'

export interface PprofHttpDeps {
  readonly clock: Clock
  readonly telemetry: PrometheusTelemetry
  /** Returns `undefined` if the node has no `profiler` module. */
  readonly profiler: () => Profiler | undefined
}

/** The inputs of a profile handler. */
interface PprofContext extends PprofHttpDeps {
  readonly activeProfiler: ContinuousProfiler
  readonly request: HttpRequest
  readonly defaultFormat: ProfileFormat
}

interface ProfileEndpoint {
  /** Shown on the index page. */
  readonly description: string
  readonly handle: (context: PprofContext) => MaybePromise<HttpResponse>
}

const defaultSeconds = 10
/** Captures are capped at this duration, because clients and proxies time out idle connections. */
const maxSeconds = 60

const endpoints: Readonly<Record<string, ProfileEndpoint>> = {
  profile: { description: `CPU profile over ?seconds=N (default ${defaultSeconds})`, handle: handleCpu },
  heap: { description: 'allocation sites of live objects', handle: handleHeap },
  allocs: { description: 'the same as heap', handle: handleHeap },
  heap_list: { description: 'stored heap profiles; fetch one with heap?name=NAME', handle: handleHeapList },
  heap_activate: { description: 'no-op, for TiKV compatibility', handle: handleHeapToggle },
  heap_deactivate: { description: 'no-op, for TiKV compatibility', handle: handleHeapToggle },
  goroutine: {
    description: 'active resources such as sockets and timers; as text with ?debug=1',
    handle: handleGoroutine,
  },
  mutex: { description: 'command wait times', handle: handleMutex },
  block: { description: 'the same as mutex', handle: handleMutex },
  cmdline: { description: 'the command line of the process', handle: () => textResponse(200, process.argv.join('\0')) },
}

/**
 * Serves this process's profiles under `/debug/pprof/`, as Go programs and TiKV do, for `go tool pprof`, Pyroscope,
 * NgMonitoring and browsers. Each request has its own capture: captures can run concurrently, and a capture is aborted
 * when its client disconnects.
 */
export function pprofRoutes(deps: PprofHttpDeps): ModuleRoute[] {
  // The default formats match upstream: to a client that accepts any content type, such as curl, TiKV sends a CPU
  // profile as SVG and PD sends it as protobuf.
  const mounts = [
    { port: 'status', prefix: '/debug/pprof', access: 'scrapers', defaultFormat: 'image' },
    { port: 'pd', prefix: '/debug/pprof', access: 'scrapers', defaultFormat: 'pprof' },
    { port: 'pd', prefix: '/pd/api/v1/debug/pprof', access: 'pd-clients', defaultFormat: 'pprof' },
  ] as const

  return mounts.flatMap(({ port, prefix, access, defaultFormat }): ModuleRoute[] => {
    const common = { method: 'GET', port, access } as const
    return [
      // The index page's relative links need the trailing slash.
      {
        ...common,
        path: prefix,
        handle: () => ({ ...textResponse(301, 'see pprof/\n'), headers: { location: 'pprof/' } }),
      },
      { ...common, path: `${prefix}/`, handle: indexResponse },
      ...Object.entries(endpoints).map(
        ([name, { handle }]): ModuleRoute => ({
          ...common,
          path: `${prefix}/${name}`,
          // A process's command line can contain secrets.
          ...(name === 'cmdline' && { access: 'admin' }),
          handle: (request) =>
            withProfiler(deps.profiler(), (activeProfiler) =>
              handle({ ...deps, activeProfiler, request, defaultFormat }),
            ),
        }),
      ),
    ]
  })
}

/** Runs `handle` with the node's profiler, or responds with the reason why it has none. */
export async function withProfiler(
  profiler: Profiler | undefined,
  handle: (activeProfiler: ContinuousProfiler) => MaybePromise<HttpResponse>,
): Promise<HttpResponse> {
  if (profiler === undefined)
    return pprofError(501, 'profiling is not enabled: this node has no profiler module, so it keeps no profiles')
  if (profiler.sharedWith !== undefined)
    return pprofError(501, `this store shares a process with store ${profiler.sharedWith}, which serves the profiles`)
  try {
    return await handle(await profiler.get())
  } catch (error) {
    if (error instanceof StrataError) return pprofError(503, error.message)
    throw error
  }
}

/**
 * Creates an error response with the `x-go-pprof` header, without which `go tool pprof` does not show the error text.
 */
function pprofError(status: number, text: string): HttpResponse {
  return { ...textResponse(status, `${text}\n`), headers: { 'x-go-pprof': '1' } }
}

function indexResponse(): HttpResponse {
  const rows = Object.entries(endpoints).map(
    ([name, { description }]) => `<li><a href="${name}">${name}</a>: ${description}</li>\n`,
  )
  const body = `<!doctype html>\n<html lang="en">\n<title>Profiles</title>\n<ul>\n${rows.join('')}</ul>\n</html>\n`
  return { status: 200, contentType: 'text/html; charset=utf-8', body }
}

async function handleCpu({ request, activeProfiler, defaultFormat }: PprofContext): Promise<HttpResponse> {
  const { query, signal, headers } = request
  for (const name of ['seconds', 'frequency']) {
    const text = query.get(name) ?? '1'
    if (/^0*[1-9]\d{0,8}$/.test(text)) continue
    return pprofError(
      400,
      `${name} must be a positive integer, got ${text}. A profile lasts at most ${maxSeconds} seconds`,
    )
  }
  const seconds = Math.min(maxSeconds, Number(query.get('seconds') ?? defaultSeconds))
  const data = await activeProfiler.capture('cpu', seconds * 1000, signal)
  const description = { name: 'cpu_profile', type: 'cpu', title: `CPU time over ${seconds} s` }
  return profileResponse(data, negotiateProfileFormat(headers, defaultFormat), description)
}

async function handleHeap({ request, activeProfiler }: PprofContext): Promise<HttpResponse> {
  const { query, headers, signal } = request
  const name = query.get('name')
  const [, unixMs] = /^heap-(\d{1,15})$/.exec(name ?? '') ?? []
  const stored = { kind: 'heap', thread: 'main', unixMs: Number(unixMs), durationMs: 0 } as const
  const data =
    name === null ? await activeProfiler.capture('heap', 0, signal) : await activeProfiler.profiles.read(stored)
  if (data === undefined) return pprofError(400, `heap profile ${name} not found: heap_list lists the available ones`)
  const description = { name: 'heap', type: 'inuse_space', title: 'Heap in use' }
  return profileResponse(data, negotiateProfileFormat(headers, 'pprof'), description)
}

/** Uses TiKV's format: one line per profile, newest first. */
async function handleHeapList({ activeProfiler }: PprofContext): Promise<HttpResponse> {
  const stored = (await activeProfiler.profiles.list({ kind: 'heap' })).filter(({ state }) => state === 'finished')
  return textResponse(200, stored.map(({ unixMs }) => `heap-${unixMs}\t\t${new Date(unixMs).toISOString()}`).join('\n'))
}

/**
 * Handles `heap_activate` and `heap_deactivate` as no-ops, for compatibility. TiKV stores heap profiles only between
 * these two calls, whereas StrataKV stores them continuously.
 */
function handleHeapToggle(): HttpResponse {
  return textResponse(200, 'heap profiles are stored continuously, unless continuous-profiling.enable is false\n')
}

async function handleGoroutine({ request, activeProfiler, clock }: PprofContext): Promise<HttpResponse> {
  if ((request.query.get('debug') ?? '0') !== '0') {
    return textResponse(200, new TextDecoder().decode(await activeProfiler.capture('activity', 0)))
  }
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { buildResourceProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(buildResourceProfile(process.getActiveResourcesInfo(), clock.unixMs()))
  const description = { name: 'goroutine', type: 'resources', title: 'Active resources' }
  return profileResponse(data, negotiateProfileFormat(request.headers, 'pprof'), description)
}

async function handleMutex({ request, telemetry, clock }: PprofContext): Promise<HttpResponse> {
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { buildWaitProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(buildWaitProfile(telemetry, clock.unixMs()))
  const description = { name: 'mutex', type: 'delay', title: 'Command wait time since startup' }
  return profileResponse(data, negotiateProfileFormat(request.headers, 'pprof'), description)
}

interface ProfileDescription {
  /** The download file name. */
  readonly name: string
  /** The sample type shown in a flame graph. */
  readonly type: string
  readonly title: string
}

/** @param data a gzipped pprof message (profile.proto) */
async function profileResponse(
  data: Uint8Array,
  format: ProfileFormat,
  { name, type, title }: ProfileDescription,
): Promise<HttpResponse> {
  if (format === 'image') {
    const { decodeProfile, renderFlameGraphSvg, stackTree } = await import('@stratakv/profiler/stacks')
    const body = renderFlameGraphSvg(stackTree(await decodeProfile(data), type), title)
    return { status: 200, contentType: 'image/svg+xml', body }
  }
  const body = format === 'unzipped' ? await promisify(gunzip)(data) : data
  const headers = { 'content-disposition': `attachment; filename="${name}"` }
  return { status: 200, contentType: 'application/octet-stream', body, headers }
}
