import type { Clock } from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'
import type { Profile } from 'pprof-format'
import type { CpuSampler } from './cpu-sampler.ts'
import { WindowRecorder } from './window-recorder.ts'

export interface CpuCaptureOptions {
  readonly frequencyHz: number
  readonly durationMs: number
  /**
   * The profile is recorded in windows of this length, which are then merged, because stopping one long recording would
   * cause a long pause.
   */
  readonly windowMs: number
}

/**
 * Records one CPU profile of the thread and returns it in chunks for {@link encodeChunks}.
 * @throws the abort reason of `signal`
 */
export async function recordCpu(
  { clock, sampler }: { readonly clock: Clock; readonly sampler: CpuSampler },
  { frequencyHz, durationMs, windowMs }: CpuCaptureOptions,
  signal: AbortSignal,
): Promise<Iterable<Profile>> {
  signal.throwIfAborted()
  const unixMs = clock.unixMs()
  const recorder = new WindowRecorder(sampler, frequencyHz)
  try {
    for (let remainingMs = durationMs; remainingMs > 0; remainingMs -= windowMs) {
      await abortableSleep(clock, Math.min(remainingMs, windowMs), signal)
      if (remainingMs > windowMs) recorder.rotate()
      recorder.mergeFinishedWindows()
    }
  } finally {
    recorder.end()
  }
  return recorder.take({ unixMs, durationMs })
}
