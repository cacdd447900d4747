import {
  below,
  type Clock,
  type Histogram,
  type Instant,
  type Random,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import { activityText, readActivity } from './activity.ts'
import { intervalStart, nextBoundaries, overloadVerdict, recordedMs } from './capture-plan.ts'
import type { CpuSampler } from './cpu/cpu-sampler.ts'
import { WindowRecorder } from './cpu/window-recorder.ts'
import type { WorkerProfiles } from './cpu/worker-profiles.ts'
import type { HeapSampler } from './heap/heap-sampler.ts'
import type { LoopLoad, LoopWatch } from './loop-load.ts'
import type { LocateFrame, ProfileTimes } from './stacks/profile-builder.ts'
import { encodeParts } from './stacks/profile-bytes.ts'
import { type MergeableHour, mergeOldestHour } from './store/hour-merge.ts'
import type { ProfileStore } from './store/profile-store.ts'

export interface IntervalRecorderDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly store: ProfileStore
  readonly cpu: CpuSampler
  /** When it is absent or not gentle, no heap profiles are stored. */
  readonly heap: HeapSampler | undefined
  readonly workers: WorkerProfiles
  readonly watch: LoopWatch
  readonly locate: LocateFrame
  /** What the service itself tells in `activity`. */
  readonly describe: () => string | undefined
  /** Told why a profile is missing, when nothing else says so. */
  readonly onFailure: (error: unknown) => void
}

export interface IntervalRecorderOptions {
  readonly intervalMs: number
  readonly frequencyHz: number
  /** When one of a hundred timers is later than this, the process is overloaded. */
  readonly maxOverloadDelayMs: number
}

/** Samples in a window. Ending one stops the thread for a time that grows with them. The goal is at most 10 ms, also on a slow machine. */
const windowSampleCount = 75

/** How long a window lasts at a frequency, in whole seconds. */
export function windowMsOf(frequencyHz: number): number {
  return Math.max(1, Math.round(windowSampleCount / frequencyHz)) * 1000
}

/** Between the steps at the end of a window, each of which stops the thread. Requests that have come meanwhile are served then. */
const restMs = 5

/** Profiles that may wait to be written. When the disk is slower than that, further ones are dropped. */
const maxWaitingCount = 20

/**
 * Records the process from its creation until `close`, and stores profiles for each interval. The processor is recorded without gaps. Heap
 * and activity are captured once an interval, at a random moment, so that nodes do not pause together.
 */
export class IntervalRecorder {
  readonly #deps: IntervalRecorderDeps
  readonly #options: IntervalRecorderOptions
  readonly #recorder: WindowRecorder
  readonly #pauses: Histogram
  #turnTimer: Timer | undefined
  #momentTimer: Timer | undefined
  /** The present interval, and when this recorder began to record it. */
  #interval: { readonly unixMs: number; readonly begunAt: Instant }
  #load: LoopLoad | undefined
  #isOverloaded = false
  /** The times of the profiles that workers were asked for last. */
  #asked: ProfileTimes | undefined
  /** The hour that was merged last. */
  #merged: MergeableHour | undefined
  #waitingCount = 0
  #working: Promise<void> = Promise.resolve()

  constructor(deps: IntervalRecorderDeps, options: IntervalRecorderOptions) {
    this.#deps = deps
    this.#options = options
    this.#recorder = new WindowRecorder(deps.cpu, options.frequencyHz, deps.locate)
    this.#pauses = deps.telemetry.histogram({
      name: 'stratakv_profiler_pause_seconds',
      help: 'Time for which the profiler stopped the main thread.',
    })
    // The load until now belongs to no interval.
    deps.watch.take()
    this.#interval = this.#beginInterval()
    this.#planTurn()
  }

  /** Stores what was recorded of the present interval. */
  async close(): Promise<void> {
    this.#turnTimer?.cancel()
    this.#momentTimer?.cancel()
    this.#guarded(() => {
      this.#recorder.end()
      this.#storeInterval()
    })
    await this.#working
  }

  #beginInterval(): { readonly unixMs: number; readonly begunAt: Instant } {
    const { clock, random } = this.#deps
    const { intervalMs } = this.#options
    const unixMs = intervalStart(clock.unixMs(), intervalMs)
    const leftMs = Math.max(1, unixMs + intervalMs - clock.unixMs())
    this.#momentTimer?.cancel()
    this.#momentTimer = clock.after(below(random, leftMs), () => this.#storeMoment(unixMs))
    return { unixMs, begunAt: clock.now() }
  }

  #planTurn(): void {
    const { clock, workers } = this.#deps
    const now = clock.unixMs()
    const { window, interval } = nextBoundaries(now, this.#options.intervalMs, windowMsOf(this.#options.frequencyHz))
    this.#turnTimer = clock.after(window - now, () => {
      this.#guarded(() => this.#paused(() => this.#recorder.turn()))
      workers.tell({ do: 'turn' })
      this.#storeWorkers()
      this.#turnTimer = clock.after(restMs, () => {
        this.#guarded(() => this.#paused(() => this.#recorder.add()))
        this.#turnTimer = clock.after(restMs, () => {
          if (window === interval) {
            this.#guarded(() => this.#storeInterval())
            this.#interval = this.#beginInterval()
          }
          this.#planTurn()
        })
      })
    })
  }

  /** Stores the processor's profile of the interval that ends now, and asks the workers for theirs. */
  #storeInterval(): void {
    const { clock, watch, workers, store } = this.#deps
    const { unixMs, begunAt } = this.#interval
    const times: ProfileTimes = { unixMs, durationMs: recordedMs(clock.now() - begunAt, this.#options.intervalMs) }
    // A recorder that is closed at once has nothing to tell.
    if (times.durationMs === 0) return
    const load = watch.take()
    const verdict = overloadVerdict(load, this.#options.maxOverloadDelayMs, this.#isOverloaded)
    this.#isOverloaded = verdict.isOverloaded
    this.#load = load
    const entry = { kind: 'cpu', thread: 'main', ...times, load } as const
    const { skip: reason } = verdict
    if (reason !== undefined) {
      this.#recorder.drop()
      workers.tell({ do: 'drop' })
      this.#work(() => store.put({ ...entry, state: 'skipped', reason }, new Uint8Array()))
      return
    }
    workers.tell({ do: 'take' })
    this.#asked = times
    const parts = this.#recorder.take(times)
    this.#work(async () => {
      await store.put({ ...entry, state: 'finished' }, await encodeParts(parts))
      this.#merged = await mergeOldestHour(store, clock.unixMs(), this.#merged)
    })
  }

  /** Stores the answers of the workers, which have had a window's time for them. */
  #storeWorkers(): void {
    const { workers, store } = this.#deps
    const times = this.#asked
    this.#asked = undefined
    if (times === undefined) return
    this.#work(async () => {
      for await (const { role, parts } of workers.collect(times)) {
        const entry = { kind: 'cpu', thread: role, ...times, state: 'finished' } as const
        await store.put(entry, await encodeParts(parts))
      }
    })
  }

  /** Stores heap and activity. */
  #storeMoment(unixMs: number): void {
    const { clock, heap, store, describe } = this.#deps
    if (this.#isOverloaded) return
    const entry = { thread: 'main', unixMs, durationMs: 0, state: 'finished' } as const
    this.#work(async () => {
      if (heap?.isGentle) {
        const parts = this.#paused(() => heap.capture(clock.unixMs()))
        await store.put({ ...entry, kind: 'heap' }, await encodeParts(parts))
      }
      const text = activityText({ ...readActivity(), load: this.#load, service: describe() })
      await store.put({ ...entry, kind: 'activity' }, new TextEncoder().encode(text))
    })
  }

  #paused<T>(stop: () => T): T {
    const { clock } = this.#deps
    const begunAt = clock.now()
    const result = stop()
    this.#pauses.observe((clock.now() - begunAt) / 1000)
    return result
  }

  /** An error in a timer would end the process, and profiling is not worth that. */
  #guarded(step: () => void): void {
    try {
      step()
    } catch (error) {
      this.#deps.onFailure(error)
    }
  }

  /** Runs `job` after the ones before. */
  #work(job: () => Promise<void>): void {
    if (this.#waitingCount >= maxWaitingCount) return
    this.#waitingCount++
    this.#working = this.#working
      .then(job)
      .catch(this.#deps.onFailure)
      .finally(() => {
        this.#waitingCount--
      })
  }
}
