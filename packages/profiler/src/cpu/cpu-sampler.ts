import type { Profiler } from 'node:inspector'
import type { Random } from '@stratakv/core'
import { ProfilerError } from '../profiler-error.ts'

/**
 * Samples the stack of the thread that opened it.
 *
 * When the first recording starts, V8 walks the whole heap to enumerate functions, which pauses a busy process for
 * about 150 ms. Starting a recording while another is running costs less than 1 ms, so a continuous recorder must start
 * the next recording before it stops the previous one. Sampling itself costs less than 1% of a core.
 */
export interface CpuSampler {
  /** Starts a recording. Recordings may overlap. */
  begin(): CpuRecording
  /** Ends all recordings. Idempotent. */
  close(): void
}

export interface CpuRecording {
  /** Stops the recording and returns it. Blocks the thread for about 6 ms per 500 samples. Call it only once. */
  end(): Profiler.Profile
}

/**
 * Opens a sampler on Node's in-process inspector, without opening a port.
 *
 * Recordings are console profiles (`console.profile`), because one session can run several of those concurrently. Each
 * session also records the console profiles of the thread's other sessions, so use only one sampler per thread.
 *
 * @param random generates unique recording names
 * @param frequencyHz samples per second
 * @throws PROFILER_CPU_UNAVAILABLE
 */
export async function openCpuSampler(random: Random, frequencyHz: number): Promise<CpuSampler> {
  const inspector = await import('node:inspector').catch((cause) => {
    throw new ProfilerError('PROFILER_CPU_UNAVAILABLE', 'this Node build has no inspector', { cause })
  })
  const session = new inspector.Session()
  session.connect()

  const namePrefix = `stratakv ${random.uint32()}`
  const activeNames = new Set<string>()
  const finishedProfiles = new Map<string, Profiler.Profile>()
  let startedCount = 0
  session.on('Profiler.consoleProfileFinished', ({ params }) => {
    // Ignore profiles that other code started with console.profile.
    if (activeNames.has(params.title ?? '')) finishedProfiles.set(params.title!, params.profile)
  })
  session.post('Profiler.enable')
  session.post('Profiler.setSamplingInterval', { interval: Math.round(1e6 / frequencyHz) })

  const end = (name: string): Profiler.Profile => {
    inspector.console.profileEnd(name)
    activeNames.delete(name)
    const profile = finishedProfiles.get(name)
    finishedProfiles.delete(name)
    if (profile === undefined) throw new ProfilerError('PROFILER_CPU_UNAVAILABLE', 'the inspector returned no profile')
    return profile
  }

  const close = () => {
    process.off('exit', close)
    session.disconnect()
  }
  // `process.exit` frees the platform that V8's sampling thread uses, and that thread would then crash the process.
  process.on('exit', close)

  return {
    begin() {
      const name = `${namePrefix} ${startedCount++}`
      activeNames.add(name)
      beginRecording(inspector.console, name)
      return { end: () => end(name) }
    },
    close,
  }
}

/**
 * Starts a recording. V8 then adds a sample of the calling function to all running recordings. Making the call from
 * this dedicated function lets us identify those samples by function name.
 */
export function beginRecording(console: Pick<Console, 'profile'>, name: string): void {
  console.profile(name)
}
