import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import {
  type Clock,
  type HttpAnswer,
  type HttpHandler,
  type HttpRequest,
  type MaybePromise,
  StrataError,
  textAnswer,
} from '@stratakv/core'
import type { ContinuousProfiler } from '@stratakv/profiler'
import type { NodeProfiler } from '../node-profiler.ts'
import type { PrometheusTelemetry } from '../prometheus-telemetry.ts'
import { type ProfileForm, profileForm } from './profile-form.ts'

export interface PprofHttpDeps {
  readonly clock: Clock
  readonly telemetry: PrometheusTelemetry
  /** Returns `undefined` if the process is not profiled, or is profiled by another node. */
  readonly profiler: () => Pick<NodeProfiler, 'get'> | undefined
}

export interface PprofHttpOptions {
  /**
   * The format of `profile` for clients that accept any type, such as curl. TiKV sends them an SVG, and PD a pprof
   * protobuf.
   */
  readonly anyForm: ProfileForm
}

/** The inputs of a profile handler. */
interface PprofCall extends PprofHttpDeps {
  readonly running: ContinuousProfiler
  readonly request: HttpRequest
  readonly anyForm: ProfileForm
}

interface PprofPath {
  /** Shown on the index page. */
  readonly about: string
  readonly answer: (call: PprofCall) => MaybePromise<HttpAnswer>
}

const secondsDefault = 10
/** Captures are capped at this duration, because clients and proxies time out idle connections. */
const maxSeconds = 60

const paths: Readonly<Record<string, PprofPath>> = {
  profile: { about: `CPU profile, default ?seconds=${secondsDefault}`, answer: cpuAnswer },
  heap: { about: 'allocation sites of live objects', answer: heapAnswer },
  allocs: { about: 'the same as heap', answer: heapAnswer },
  heap_list: { about: 'stored heap profiles, for heap?name=', answer: heapListAnswer },
  heap_activate: { about: 'no effect', answer: heapSwitchAnswer },
  heap_deactivate: { about: 'no effect', answer: heapSwitchAnswer },
  goroutine: {
    about: 'active resources such as sockets and timers; as text with ?debug=1',
    answer: activityAnswer,
  },
  mutex: { about: 'command wait times', answer: waitAnswer },
  block: { about: 'the same as mutex', answer: waitAnswer },
  cmdline: { about: 'the command line of the process', answer: () => textAnswer(200, process.argv.join('\0')) },
}

/**
 * Serves this process's profiles under `/debug/pprof/`, as Go programs and TiKV do, for `go tool pprof`, Pyroscope,
 * NgMonitoring and browsers. Each request has its own capture: captures can run concurrently, and one is aborted when
 * its client disconnects.
 */
export function pprofHttp(deps: PprofHttpDeps, { anyForm }: PprofHttpOptions): HttpHandler {
  return (request) => {
    // The index page's relative links need the trailing slash.
    if (request.path === '/debug/pprof') {
      return { ...textAnswer(301, 'see pprof/\n'), headers: { location: 'pprof/' } }
    }
    const [, name] = /^\/debug\/pprof\/(\w*)$/.exec(request.path) ?? []
    if (name === undefined || (name !== '' && !Object.hasOwn(paths, name))) return undefined
    if (request.method !== 'GET' && request.method !== 'HEAD') return refusal(405, 'method not allowed: use GET')
    if (name === '') return listAnswer()
    const profiler = deps.profiler()
    if (profiler === undefined) {
      return refusal(501, 'profiling is not enabled on this node; another node in the process or the embedding application may provide it')
    }
    const answer = async () => paths[name]!.answer({ ...deps, running: await profiler.get(), request, anyForm })
    return answer().catch((error) => {
      if (error instanceof StrataError) return refusal(503, error.message)
      throw error
    })
  }
}

/** `go tool pprof` shows the text of an error only with this header. */
export function refusal(status: number, text: string): HttpAnswer {
  return { ...textAnswer(status, `${text}\n`), headers: { 'x-go-pprof': '1' } }
}

function listAnswer(): HttpAnswer {
  const rows = Object.entries(paths).map(([name, { about }]) => `<li><a href="${name}">${name}</a>: ${about}</li>\n`)
  const body = `<!doctype html>\n<html lang="en">\n<title>Profiles</title>\n<ul>\n${rows.join('')}</ul>\n</html>\n`
  return { status: 200, contentType: 'text/html; charset=utf-8', body }
}

async function cpuAnswer({ request, running, anyForm }: PprofCall): Promise<HttpAnswer> {
  const { query, signal, headers } = request
  for (const name of ['seconds', 'frequency']) {
    const text = query.get(name) ?? '1'
    if (/^0*[1-9]\d{0,8}$/.test(text)) continue
    return refusal(400, `${name} must be a positive integer, got ${text}. A profile lasts at most ${maxSeconds} seconds`)
  }
  const seconds = Math.min(maxSeconds, Number(query.get('seconds') ?? secondsDefault))
  const data = await running.capture('cpu', seconds * 1000, signal)
  const about = { name: 'cpu_profile', type: 'cpu', title: `CPU time over ${seconds} s` }
  return profileAnswer(data, profileForm(headers, anyForm), about)
}

async function heapAnswer({ request, running }: PprofCall): Promise<HttpAnswer> {
  const { query, headers, signal } = request
  const name = query.get('name')
  const [, unixMs] = /^heap-(\d{1,15})$/.exec(name ?? '') ?? []
  const stored = { kind: 'heap', thread: 'main', unixMs: Number(unixMs), durationMs: 0 } as const
  const data = name === null ? await running.capture('heap', 0, signal) : await running.profiles.read(stored)
  if (data === undefined) return refusal(400, `heap profile ${name} not found: heap_list lists the available ones`)
  const about = { name: 'heap', type: 'inuse_space', title: 'Heap in use' }
  return profileAnswer(data, profileForm(headers, 'pprof'), about)
}

/** Uses TiKV's format: one line per profile, newest first. */
function heapListAnswer({ running }: PprofCall): HttpAnswer {
  const stored = running.profiles.list({ kind: 'heap' }).filter(({ state }) => state === 'finished')
  return textAnswer(200, stored.map(({ unixMs }) => `heap-${unixMs}\t\t${new Date(unixMs).toISOString()}`).join('\n'))
}

/** In TiKV, heap profiles are stored only between two such requests. */
function heapSwitchAnswer(): HttpAnswer {
  return textAnswer(200, 'heap profiles are stored continuously, unless continuous-profiling.enable is false\n')
}

async function activityAnswer({ request, running, clock }: PprofCall): Promise<HttpAnswer> {
  if ((request.query.get('debug') ?? '0') !== '0') {
    return textAnswer(200, new TextDecoder().decode(await running.capture('activity', 0)))
  }
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { resourceProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(resourceProfile(process.getActiveResourcesInfo(), clock.unixMs()))
  const about = { name: 'goroutine', type: 'resources', title: 'Active resources' }
  return profileAnswer(data, profileForm(request.headers, 'pprof'), about)
}

async function waitAnswer({ request, telemetry, clock }: PprofCall): Promise<HttpAnswer> {
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { waitProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(waitProfile(telemetry, clock.unixMs()))
  const about = { name: 'mutex', type: 'delay', title: 'Command wait time since startup' }
  return profileAnswer(data, profileForm(request.headers, 'pprof'), about)
}

interface ProfileAbout {
  /** The download file name. */
  readonly name: string
  /** The sample type shown in a flame graph. */
  readonly type: string
  readonly title: string
}

/** @param data a gzipped message of profile.proto */
async function profileAnswer(
  data: Uint8Array,
  form: ProfileForm,
  { name, type, title }: ProfileAbout,
): Promise<HttpAnswer> {
  if (form === 'image') {
    const { decodeProfile, flameImage, stackTree } = await import('@stratakv/profiler/stacks')
    const body = flameImage(stackTree(await decodeProfile(data), type), title)
    return { status: 200, contentType: 'image/svg+xml', body }
  }
  const body = form === 'unzipped' ? await promisify(gunzip)(data) : data
  const headers = { 'content-disposition': `attachment; filename="${name}"` }
  return { status: 200, contentType: 'application/octet-stream', body, headers }
}
