import { type Clock, StrataError } from '@stratakv/core'
import type { Profile } from 'pprof-format'
import type { LocateFrame } from '../stacks/profile-builder.ts'
import type { CpuSampler } from './cpu-sampler.ts'
import { WindowRecorder } from './window-recorder.ts'

/** As many processor profiles as allowed are being recorded for callers. Try again when one of them has ended. */
export class ProfilerBusyError extends StrataError {
  readonly code = 'PROFILER_BUSY'

  readonly maxCaptureCount: number

  constructor(maxCaptureCount: number) {
    super(`${maxCaptureCount} processor profiles are being recorded already: try again when one has ended`)
    this.maxCaptureCount = maxCaptureCount
  }
}

export interface SingleCapture {
  readonly locate: LocateFrame
  readonly frequencyHz: number
  readonly durationMs: number
  /** The recording is made of parts of this length, which are added up: ending a long one would stop the thread for long. */
  readonly windowMs: number
}

/** Records the thread once, and gives the profile in parts for {@link encodeParts}. @throws the reason of `signal` when it aborts before the end */
export async function recordCpu(
  { clock, sampler }: { readonly clock: Clock; readonly sampler: CpuSampler },
  { frequencyHz, durationMs, windowMs, locate }: SingleCapture,
  signal: AbortSignal,
): Promise<Iterable<Profile>> {
  signal.throwIfAborted()
  const unixMs = clock.unixMs()
  const recorder = new WindowRecorder(sampler, frequencyHz, locate)
  try {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= windowMs) {
      await passed(clock, Math.min(leftMs, windowMs), signal)
      if (leftMs > windowMs) recorder.turn()
      recorder.add()
    }
  } finally {
    recorder.end()
  }
  return recorder.take({ unixMs, durationMs })
}

/** Resolves after `delayMs`. Rejects with the reason of `signal` when that aborts before. */
function passed(clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = () => {
      timer.cancel()
      reject(signal.reason)
    }
    const timer = clock.after(delayMs, () => {
      signal.removeEventListener('abort', stop)
      resolve()
    })
    signal.addEventListener('abort', stop, { once: true })
  })
}
