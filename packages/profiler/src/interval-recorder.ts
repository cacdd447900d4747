import {
  type Clock,
  type Histogram,
  type Instant,
  type Random,
  randomBelow,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import { formatActivity, readActivity } from './activity.ts'
import { checkOverload, intervalStart, nextBoundaries, profileDurationMs } from './capture-plan.ts'
import type { CpuSampler } from './cpu/cpu-sampler.ts'
import { WindowRecorder } from './cpu/window-recorder.ts'
import type { WorkerProfileCollector } from './cpu/worker-profile-collector.ts'
import type { HeapSampler } from './heap/heap-sampler.ts'
import type { LoopLoad, LoopMonitor } from './loop-load.ts'
import type { ProfileTimes } from './stacks/profile-builder.ts'
import { encodeChunks } from './stacks/profile-codec.ts'
import { mergeOldestHour, type ThreadHour } from './store/hourly-merge.ts'
import type { ProfileStore } from './store/profile-store.ts'

export interface IntervalRecorderDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly store: ProfileStore
  readonly cpu: CpuSampler
  /** Heap profiles are only stored if this is a low-overhead sampler. */
  readonly heap: HeapSampler | undefined
  readonly workers: WorkerProfileCollector
  readonly monitor: LoopMonitor
  /** Supplies the application's own text for `activity` profiles. */
  readonly describeActivity: () => string | undefined
  /** Called with errors that cause a profile to be lost and that are not reported elsewhere. */
  readonly onFailure: (error: unknown) => void
}

/** The length and sampling frequency of profiles, and the threshold of overload. */
export interface IntervalRecorderOptions {
  readonly intervalMs: number
  readonly frequencyHz: number
  /** The process counts as overloaded when its p99 event loop delay exceeds this. */
  readonly maxOverloadDelayMs: number
}

/**
 * Target number of samples per window. Stopping a window pauses the thread in proportion to this number; the pause
 * should stay below 10 ms even on a slow machine.
 */
const windowSampleCount = 75

/** Returns the window length for a sampling frequency, rounded to whole seconds. */
export function windowDurationMs(frequencyHz: number): number {
  return Math.max(1, Math.round(windowSampleCount / frequencyHz)) * 1000
}

/**
 * Delay between the blocking steps at the end of a window (rotating, merging and storing), so that pending requests can
 * be served.
 */
const stepGapMs = 5

/** Maximum number of queued writes. Further profiles are dropped if the disk cannot keep up. */
const maxQueuedWrites = 20

/**
 * Profiles the process until `close` and stores profiles for each interval. CPU is recorded continuously. Heap and
 * activity are captured once per interval at a random time, so that nodes do not pause simultaneously.
 */
export class IntervalRecorder {
  readonly #deps: IntervalRecorderDeps
  readonly #options: IntervalRecorderOptions
  readonly #recorder: WindowRecorder
  readonly #pauseHistogram: Histogram
  #rotateTimer: Timer | undefined
  #snapshotTimer: Timer | undefined
  /** The current interval, and when this recorder started recording it. */
  #interval: { readonly unixMs: number; readonly startedAt: Instant }
  #lastIntervalLoad: LoopLoad | undefined
  #isOverloaded = false
  /** The start time and duration of the profiles last requested from the workers. */
  #requestedTimes: ProfileTimes | undefined
  #lastMergedHour: ThreadHour | undefined
  #queuedWriteCount = 0
  #writeQueue: Promise<void> = Promise.resolve()

  constructor(deps: IntervalRecorderDeps, options: IntervalRecorderOptions) {
    this.#deps = deps
    this.#options = options
    this.#recorder = new WindowRecorder(deps.cpu, options.frequencyHz)
    this.#pauseHistogram = deps.telemetry.histogram({
      name: 'stratakv_profiler_pause_seconds',
      help: 'Duration of main thread pauses caused by the profiler.',
    })
    // Discard the load measured before the first interval.
    deps.monitor.take()
    this.#interval = this.#beginInterval()
    this.#scheduleRotation()
  }

  /** Stops recording and stores the part of the current interval recorded so far. */
  async close(): Promise<void> {
    this.#rotateTimer?.cancel()
    this.#snapshotTimer?.cancel()
    this.#runCatching(() => {
      this.#recorder.end()
      this.#storeInterval()
    })
    await this.#writeQueue
  }

  #beginInterval(): { readonly unixMs: number; readonly startedAt: Instant } {
    const { clock, random } = this.#deps
    const { intervalMs } = this.#options
    const unixMs = intervalStart(clock.unixMs(), intervalMs)
    const remainingMs = Math.max(1, unixMs + intervalMs - clock.unixMs())
    this.#snapshotTimer?.cancel()
    this.#snapshotTimer = clock.after(randomBelow(random, remainingMs), () => this.#storeSnapshots(unixMs))
    return { unixMs, startedAt: clock.now() }
  }

  #scheduleRotation(): void {
    const { clock, workers } = this.#deps
    const now = clock.unixMs()
    const { windowEndMs, intervalEndMs } = nextBoundaries(
      now,
      this.#options.intervalMs,
      windowDurationMs(this.#options.frequencyHz),
    )
    this.#rotateTimer = clock.after(windowEndMs - now, () => {
      this.#runCatching(() => this.#measurePause(() => this.#recorder.rotate()))
      workers.broadcast({ type: 'rotate' })
      this.#storeWorkerProfiles()
      this.#rotateTimer = clock.after(stepGapMs, () => {
        this.#runCatching(() => this.#measurePause(() => this.#recorder.mergeFinishedWindows()))
        this.#rotateTimer = clock.after(stepGapMs, () => {
          if (windowEndMs === intervalEndMs) {
            this.#runCatching(() => this.#storeInterval())
            this.#interval = this.#beginInterval()
          }
          this.#scheduleRotation()
        })
      })
    })
  }

  /** Stores the CPU profile of the interval that ends now, and requests the workers' profiles. */
  #storeInterval(): void {
    const { clock, monitor, workers, store } = this.#deps
    const { unixMs, startedAt } = this.#interval
    const times: ProfileTimes = {
      unixMs,
      durationMs: profileDurationMs(clock.now() - startedAt, this.#options.intervalMs),
    }
    // A recorder that is closed right after it started has nothing to store.
    if (times.durationMs === 0) return

    const load = monitor.take()
    const decision = checkOverload(load, this.#options.maxOverloadDelayMs, this.#isOverloaded)
    this.#isOverloaded = decision.isOverloaded
    this.#lastIntervalLoad = load

    const entry = { kind: 'cpu', thread: 'main', ...times, load } as const
    const { skipReason: reason } = decision
    if (reason !== undefined) {
      this.#recorder.drop()
      workers.broadcast({ type: 'drop' })
      this.#enqueue(() => store.put({ ...entry, state: 'skipped', reason }, new Uint8Array()))
      return
    }

    workers.broadcast({ type: 'take' })
    this.#requestedTimes = times
    const chunks = this.#recorder.take(times)
    this.#enqueue(async () => {
      await store.put({ ...entry, state: 'finished' }, await encodeChunks(chunks))
      this.#lastMergedHour = await mergeOldestHour(store, clock.unixMs(), this.#lastMergedHour)
    })
  }

  /** Stores the workers' profiles, which were requested one window earlier. */
  #storeWorkerProfiles(): void {
    const { workers, store } = this.#deps
    const times = this.#requestedTimes
    this.#requestedTimes = undefined
    if (times === undefined) return
    this.#enqueue(async () => {
      for await (const { role, chunks } of workers.collect(times)) {
        const entry = { kind: 'cpu', thread: role, ...times, state: 'finished' } as const
        await store.put(entry, await encodeChunks(chunks))
      }
    })
  }

  /** Captures and stores the heap and activity profiles. */
  #storeSnapshots(unixMs: number): void {
    const { clock, heap, store, describeActivity } = this.#deps
    if (this.#isOverloaded) return
    const entry = { thread: 'main', unixMs, durationMs: 0, state: 'finished' } as const
    this.#enqueue(async () => {
      if (heap?.isLowOverhead) {
        const chunks = this.#measurePause(() => heap.capture(clock.unixMs()))
        await store.put({ ...entry, kind: 'heap' }, await encodeChunks(chunks))
      }
      const text = formatActivity({ ...readActivity(), load: this.#lastIntervalLoad, service: describeActivity() })
      await store.put({ ...entry, kind: 'activity' }, new TextEncoder().encode(text))
    })
  }

  #measurePause<T>(step: () => T): T {
    const { clock } = this.#deps
    const startedAt = clock.now()
    const result = step()
    this.#pauseHistogram.observe((clock.now() - startedAt) / 1000)
    return result
  }

  /** Catches errors, because an exception in a timer would crash the process. */
  #runCatching(step: () => void): void {
    try {
      step()
    } catch (error) {
      this.#deps.onFailure(error)
    }
  }

  /** Queues a write job. Jobs run one at a time, and a job is dropped if the queue is full. */
  #enqueue(job: () => Promise<void>): void {
    if (this.#queuedWriteCount >= maxQueuedWrites) return
    this.#queuedWriteCount++
    this.#writeQueue = this.#writeQueue
      .then(job)
      .catch(this.#deps.onFailure)
      .finally(() => {
        this.#queuedWriteCount--
      })
  }
}
