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
  /** `undefined`: the process has no profiler, or another node of it has one. */
  readonly profiler: () => Pick<NodeProfiler, 'get'> | undefined
}

export interface PprofHttpOptions {
  /** What `profile` is for clients that accept everything, such as curl. TiKV sends them an image, and PD a message of pprof. */
  readonly anyForm: ProfileForm
}

/** What a profile is made from. */
interface PprofCall extends PprofHttpDeps {
  readonly running: ContinuousProfiler
  readonly request: HttpRequest
  readonly anyForm: ProfileForm
}

interface PprofPath {
  /** For people who open the list of paths. */
  readonly about: string
  readonly answer: (call: PprofCall) => MaybePromise<HttpAnswer>
}

const secondsDefault = 10
/** Longer captures end here. Clients and proxies give up on connections that are silent for longer. */
const maxSeconds = 60

const paths: Readonly<Record<string, PprofPath>> = {
  profile: { about: `where time goes, for ?seconds=${secondsDefault}`, answer: cpuAnswer },
  heap: { about: 'which code made the objects that are in memory', answer: heapAnswer },
  allocs: { about: 'the same as heap', answer: heapAnswer },
  heap_list: { about: 'stored profiles of the heap, for heap?name=', answer: heapListAnswer },
  heap_activate: { about: 'changes nothing', answer: heapSwitchAnswer },
  heap_deactivate: { about: 'changes nothing', answer: heapSwitchAnswer },
  goroutine: {
    about: 'sockets, timers and others that keep the process running; with ?debug=1 as text',
    answer: activityAnswer,
  },
  mutex: { about: 'what commands have waited for', answer: waitAnswer },
  block: { about: 'the same as mutex', answer: waitAnswer },
  cmdline: { about: 'the command that started the process', answer: () => textAnswer(200, process.argv.join('\0')) },
}

/**
 * Serves profiles of this process below `/debug/pprof/`, as Go programs and TiKV do. So `go tool pprof`, Pyroscope, NgMonitoring and browsers
 * can read them. Each profile is recorded for its request: several can be at the same time, and one whose client goes away ends at once.
 */
export function pprofHttp(deps: PprofHttpDeps, { anyForm }: PprofHttpOptions): HttpHandler {
  return (request) => {
    // The links of the list need the slash.
    if (request.path === '/debug/pprof') {
      return { ...textAnswer(301, 'see pprof/\n'), headers: { location: 'pprof/' } }
    }
    const [, name] = /^\/debug\/pprof\/(\w*)$/.exec(request.path) ?? []
    if (name === undefined || (name !== '' && !Object.hasOwn(paths, name))) return undefined
    if (request.method !== 'GET' && request.method !== 'HEAD') return refusal(405, 'only GET is served here')
    if (name === '') return listAnswer()
    const profiler = deps.profiler()
    if (profiler === undefined) {
      return refusal(501, 'this node does not profile its process: another node in it may, or the program around it')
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
    return refusal(400, `${name} takes a whole number, but is ${text}. A profile lasts at most ${maxSeconds} seconds`)
  }
  const seconds = Math.min(maxSeconds, Number(query.get('seconds') ?? secondsDefault))
  const data = await running.capture('cpu', seconds * 1000, signal)
  const about = { name: 'cpu_profile', type: 'cpu', title: `Processor time within ${seconds} s` }
  return profileAnswer(data, profileForm(headers, anyForm), about)
}

async function heapAnswer({ request, running }: PprofCall): Promise<HttpAnswer> {
  const { query, headers, signal } = request
  const name = query.get('name')
  const [, unixMs] = /^heap-(\d{1,15})$/.exec(name ?? '') ?? []
  const stored = { kind: 'heap', thread: 'main', unixMs: Number(unixMs), durationMs: 0 } as const
  const data = name === null ? await running.capture('heap', 0, signal) : await running.profiles.read(stored)
  if (data === undefined) return refusal(400, `heap profile ${name} not found: heap_list has the names`)
  const about = { name: 'heap', type: 'inuse_space', title: 'Objects in memory' }
  return profileAnswer(data, profileForm(headers, 'pprof'), about)
}

/** TiKV's form: a line for each profile, the newest first. */
function heapListAnswer({ running }: PprofCall): HttpAnswer {
  const stored = running.profiles.list({ kind: 'heap' }).filter(({ state }) => state === 'finished')
  return textAnswer(200, stored.map(({ unixMs }) => `heap-${unixMs}\t\t${new Date(unixMs).toISOString()}`).join('\n'))
}

/** In TiKV, heap profiles are stored only between two such requests. */
function heapSwitchAnswer(): HttpAnswer {
  return textAnswer(200, 'heap profiles are stored all the time, unless continuous-profiling.enable is false\n')
}

async function activityAnswer({ request, running, clock }: PprofCall): Promise<HttpAnswer> {
  if ((request.query.get('debug') ?? '0') !== '0') {
    return textAnswer(200, new TextDecoder().decode(await running.capture('activity', 0)))
  }
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { resourceProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(resourceProfile(process.getActiveResourcesInfo(), clock.unixMs()))
  const about = { name: 'goroutine', type: 'resources', title: 'What keeps the process running' }
  return profileAnswer(data, profileForm(request.headers, 'pprof'), about)
}

async function waitAnswer({ request, telemetry, clock }: PprofCall): Promise<HttpAnswer> {
  const { encodeProfile } = await import('@stratakv/profiler/stacks')
  const { waitProfile } = await import('./count-profiles.ts')
  const data = await encodeProfile(waitProfile(telemetry, clock.unixMs()))
  const about = { name: 'mutex', type: 'delay', title: 'What commands have waited for since the start' }
  return profileAnswer(data, profileForm(request.headers, 'pprof'), about)
}

interface ProfileAbout {
  /** For the file that a browser saves. */
  readonly name: string
  /** The kind of value that an image shows. */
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
