import type { Profiler } from 'node:inspector'
import { assert } from '@stratakv/core/internal'
import type { Profile } from 'pprof-format'
import { ProfileBuilder, type ProfileTimes } from '../stacks/profile-builder.ts'
import { addCpuProfile, cpuSampleTypes } from './cpu-profile.ts'
import type { CpuRecording, CpuSampler } from './cpu-sampler.ts'

/**
 * Records a thread continuously, in short windows that are merged. Stopping a recording pauses the thread in proportion
 * to its length, so short windows keep the pauses short.
 */
export class WindowRecorder {
  readonly #sampler: CpuSampler
  readonly #frequencyHz: number
  /** While `recording`, exactly one window is open between calls. `end` changes the state for good. */
  #state: 'recording' | 'ended' = 'recording'
  #window: CpuRecording
  /** Finished windows that have not been merged yet. */
  #finishedWindows: Profiler.Profile[] = []
  /** The windows that have been merged since the last `take` or `drop`. */
  #builder = new ProfileBuilder(cpuSampleTypes)

  constructor(sampler: CpuSampler, frequencyHz: number) {
    this.#sampler = sampler
    this.#frequencyHz = frequencyHz
    this.#window = sampler.begin()
  }

  /**
   * Stops the current window and starts the next. Call this every few seconds, and call `mergeFinishedWindows` a little
   * later. Both methods block the thread, so calling them separately lets other work run in between.
   */
  rotate(): void {
    assert(this.#state === 'recording', 'an ended recorder must not start a window, which nothing would stop')
    const window = this.#window
    // Start the new window first; otherwise the sampler would restart, which is slow.
    this.#window = this.#sampler.begin()
    this.#finishedWindows.push(window.end())
  }

  /** Merges the finished windows. */
  mergeFinishedWindows(): void {
    for (const window of this.#finishedWindows) addCpuProfile(this.#builder, window)
    this.#finishedWindows = []
  }

  /**
   * Merges the windows finished since the last call into one profile with the given start time and duration. Returns
   * that profile in chunks for {@link encodeChunks}.
   */
  take(times: ProfileTimes): Iterable<Profile> {
    this.mergeFinishedWindows()
    const builder = this.#builder
    this.#builder = new ProfileBuilder(cpuSampleTypes)
    return builder.chunks(times, { sampleType: cpuSampleTypes.at(-1)!, amount: 1e9 / this.#frequencyHz })
  }

  /** Discards the windows finished since the last `take`. */
  drop(): void {
    this.#finishedWindows = []
    this.#builder = new ProfileBuilder(cpuSampleTypes)
  }

  /** Stops the current window. Only `take` and `drop` may be called afterwards. */
  end(): void {
    assert(this.#state === 'recording', 'a recorder must end only once')
    this.#state = 'ended'
    this.#finishedWindows.push(this.#window.end())
  }
}
