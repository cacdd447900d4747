import type { MessagePort } from 'node:worker_threads'
import {
  type Clock,
  ClosedError,
  checkArgument,
  type FileSystem,
  is,
  MiB,
  noTelemetry,
  type Random,
  systemClock,
  systemRandom,
  type Telemetry,
  withDefaults,
} from '@stratakv/core'
import { activityText, readActivity } from './activity.ts'
import { type CpuSampler, openCpuSampler } from './cpu/cpu-sampler.ts'
import { ProfilerBusyError, recordCpu } from './cpu/single-capture.ts'
import { WorkerProfiles } from './cpu/worker-profiles.ts'
import { type HeapSampler, openHeapSampler } from './heap/heap-sampler.ts'
import { IntervalRecorder, type IntervalRecorderOptions, windowMsOf } from './interval-recorder.ts'
import { type LoopWatch, openLoopWatch } from './loop-load.ts'
import { type ContinuousProfiler, type ProfileKind, type Profiles, profileKindCheck } from './profile.ts'
import type { LocateFrame } from './stacks/profile-builder.ts'
import { encodeParts } from './stacks/profile-bytes.ts'
import { ProfileStore } from './store/profile-store.ts'
import type { RetentionLimits } from './store/retention.ts'

export interface ProfilerDeps {
  /** Where profiles are kept. `createNodeFileSystem` of `@stratakv/file-io` is the machine's disk. */
  readonly fileSystem: FileSystem
  /** Default: the system's clock. */
  readonly clock?: Clock
  /** Default: the system's random numbers. */
  readonly random?: Random
  /** Default: no metrics. */
  readonly telemetry?: Telemetry
  /** Text for the profiles of kind `activity`, such as the length of the service's queues. Default: none. */
  readonly describe?: () => string | undefined
  /** For a service that is bundled into one file: names the source of a function. Default: the files that run are shown. */
  readonly locate?: LocateFrame
  /** Told in one sentence why profiles are missing, and `undefined` when they can be written again. Default: nobody is told. */
  readonly onTrouble?: (reason: string | undefined) => void
}

export interface ProfilerOptions extends RetentionLimits, IntervalRecorderOptions {
  /** Directory for the profiles, used by this profiler alone. It is created when it is missing. */
  readonly directory: string
  /** False: nothing is recorded, and only `capture` and the stored profiles work. */
  readonly isEnabled: boolean
}

const dayMs = 24 * 3_600_000

export const profilerDefaults: Omit<ProfilerOptions, 'directory'> = {
  isEnabled: true,
  intervalMs: 60_000,
  // Each sample wakes the thread. Recording without gaps, this is enough for more samples than the usual 10 seconds of each minute at 99 Hz.
  frequencyHz: 23,
  maxOverloadDelayMs: 1000,
  maxRecentMs: 3 * dayMs,
  maxMergedMs: 30 * dayMs,
  maxBytes: MiB(500),
  minFreeBytes: MiB(512),
}

/** Options that can change while a profiler runs. */
export type AdjustableOptions = Omit<ProfilerOptions, 'directory' | 'frequencyHz'>

/** A profiler whose options can change while it runs. */
export interface AdjustableProfiler extends ContinuousProfiler {
  /** Resolves when the options are in force. What was recorded of the present interval is stored first. */
  adjust(options: Partial<AdjustableOptions>): Promise<void>
}

const profilerDepsCheck = is.object<ProfilerDeps>({
  fileSystem: is.fileSystem,
  clock: is.optional(is.clock),
  random: is.optional(is.random),
  telemetry: is.optional(is.telemetry),
  describe: is.optional(is.function),
  locate: is.optional(is.function),
  onTrouble: is.optional(is.function),
})
const optionsCheck = is.object<Partial<ProfilerOptions> & Pick<ProfilerOptions, 'directory'>>({
  directory: is.nonEmptyString,
  isEnabled: is.optional(is.boolean),
  maxRecentMs: is.optional(is.nonNegative),
  maxMergedMs: is.optional(is.nonNegative),
  maxBytes: is.optional(is.nonNegative),
  minFreeBytes: is.optional(is.nonNegative),
  intervalMs: is.optional(is.nonNegative),
  frequencyHz: is.optional(is.nonNegative),
  maxOverloadDelayMs: is.optional(is.nonNegative),
})
const adjustOptionsCheck = is.options<Partial<AdjustableOptions>>({
  maxBytes: is.nonNegative,
  minFreeBytes: is.nonNegative,
  intervalMs: is.nonNegative,
  isEnabled: is.boolean,
  maxRecentMs: is.nonNegative,
  maxMergedMs: is.nonNegative,
  maxOverloadDelayMs: is.nonNegative,
})

/**
 * Records the process from now on. A process should have one profiler: two would do the same work twice.
 *
 * The first recording stops the thread once: for 10 ms in a process that has just started, and for 150 ms in a large one under load, because V8
 * looks for all functions in memory. So start the profiler early.
 *
 * @throws FileIoError when the directory cannot be read
 */
export async function startProfiler(
  deps: ProfilerDeps,
  options: Partial<ProfilerOptions> & Pick<ProfilerOptions, 'directory'>,
): Promise<AdjustableProfiler> {
  checkArgument('deps', deps, profilerDepsCheck)
  checkArgument('options', options, optionsCheck)
  const complete: CompleteDeps = {
    fileSystem: deps.fileSystem,
    clock: deps.clock ?? systemClock(),
    random: deps.random ?? systemRandom(),
    telemetry: deps.telemetry ?? noTelemetry(),
    describe: deps.describe ?? (() => undefined),
    onTrouble: deps.onTrouble ?? (() => {}),
    locate: deps.locate ?? ((frame) => frame),
  }
  const all = withDefaults<ProfilerOptions>({ ...profilerDefaults, directory: '' }, options)
  const profiler = new ProcessProfiler(complete, await ProfileStore.open(complete, all), all)
  await profiler.adjust({})
  return profiler
}

type CompleteDeps = Required<ProfilerDeps>

interface Recording {
  readonly recorder: IntervalRecorder
  readonly watch: LoopWatch
}

/** V8 refuses more than 100 recordings at once. Each capture takes up to 2 of them, and the profiles of every minute need theirs, too. */
const maxCpuCaptureCount = 10

/** A change of these needs a new recorder. The others are limits of the store. */
const recorderOptions = ['isEnabled', 'intervalMs', 'maxOverloadDelayMs'] as const

/** Whoever asked for the sampler was told why it could not be opened. */
const ignoreToldFailure = () => {}

class ProcessProfiler implements AdjustableProfiler {
  readonly #deps: CompleteDeps
  readonly #store: ProfileStore
  readonly #workers: WorkerProfiles
  readonly #closing = new AbortController()
  #options: ProfilerOptions
  /** Opened when it is needed first. Stays open until the end: single captures use it too, and it costs nothing between recordings. */
  #cpu: Promise<CpuSampler> | undefined
  #heap: Promise<HeapSampler> | undefined
  #recording: Recording | undefined
  #cpuCaptureCount = 0
  /** Changes of the options come one after another. */
  #adjusting: Promise<void> = Promise.resolve()

  constructor(deps: CompleteDeps, store: ProfileStore, options: ProfilerOptions) {
    this.#deps = deps
    this.#store = store
    this.#options = options
    this.#workers = new WorkerProfiles(options.frequencyHz, deps.locate)
  }

  get profiles(): Profiles {
    return this.#store
  }

  thread(name: string): MessagePort {
    checkArgument('name', name, is.string)
    return this.#workers.connect(name)
  }

  async adjust(options: Partial<AdjustableOptions>): Promise<void> {
    checkArgument('options', options, adjustOptionsCheck)
    this.#adjusting = this.#adjusting.then(async () => {
      if (this.#closing.signal.aborted) return
      const before = this.#options
      this.#options = withDefaults(before, options)
      this.#store.limit(this.#options)
      const isSame = recorderOptions.every((key) => before[key] === this.#options[key])
      if (isSame && this.#recording !== undefined) return
      // The new recorder begins before the old one ends. So the sampler goes on, and the process does not stop for its start.
      const old = this.#recording
      this.#recording = this.#options.isEnabled ? await this.#start() : undefined
      await this.#end(old)
    })
    return this.#adjusting
  }

  async capture(kind: ProfileKind, durationMs: number, signal?: AbortSignal): Promise<Uint8Array> {
    checkArgument('kind', kind, profileKindCheck)
    checkArgument('durationMs', durationMs, is.anyNumber)
    if (signal !== undefined) checkArgument('signal', signal, is.abortSignal)
    this.#closing.signal.throwIfAborted()
    const { clock, describe, locate } = this.#deps
    if (kind === 'activity') {
      return new TextEncoder().encode(activityText({ ...readActivity(), service: describe() }))
    }
    if (kind === 'heap') return encodeParts((await this.#heapSampler()).capture(clock.unixMs()))
    if (this.#cpuCaptureCount >= maxCpuCaptureCount) throw new ProfilerBusyError(maxCpuCaptureCount)
    this.#cpuCaptureCount++
    try {
      const sampler = await this.#cpuSampler()
      const { frequencyHz } = this.#options
      const ends = signal === undefined ? this.#closing.signal : AbortSignal.any([signal, this.#closing.signal])
      const capture = { frequencyHz, locate, durationMs, windowMs: windowMsOf(frequencyHz) }
      return await encodeParts(await recordCpu({ clock, sampler }, capture, ends))
    } finally {
      this.#cpuCaptureCount--
    }
  }

  async close(): Promise<void> {
    if (!this.#closing.signal.aborted) this.#closing.abort(new ClosedError('profiler'))
    await this.#adjusting
    const recording = this.#recording
    this.#recording = undefined
    await this.#end(recording)
    this.#workers.close()
    const cpu = this.#cpu
    this.#cpu = undefined
    await cpu?.then((sampler) => sampler.close(), ignoreToldFailure)
    await this.#store.close()
  }

  async #start(): Promise<Recording | undefined> {
    const { onTrouble } = this.#deps
    const tell = (error: unknown) => onTrouble(error instanceof Error ? error.message : String(error))
    try {
      const cpu = await this.#cpuSampler()
      // Another tool may sample the heap already. The processor can be recorded all the same.
      const heap = await this.#heapSampler().catch((error) => {
        tell(error)
        return undefined
      })
      const watch = openLoopWatch()
      const deps = { ...this.#deps, store: this.#store, cpu, heap, workers: this.#workers, watch, onFailure: tell }
      this.#workers.begin()
      return { recorder: new IntervalRecorder(deps, this.#options), watch }
    } catch (error) {
      // A service works without its profiler.
      tell(error)
      return undefined
    }
  }

  /** Ends a recording. When no other one has begun, ends also what workers and heap are sampled for. */
  async #end(recording: Recording | undefined): Promise<void> {
    await recording?.recorder.close()
    recording?.watch.close()
    if (this.#recording !== undefined) return
    this.#workers.end()
    const heap = this.#heap
    this.#heap = undefined
    await heap?.then((sampler) => sampler.close(), ignoreToldFailure)
  }

  #cpuSampler(): Promise<CpuSampler> {
    this.#cpu ??= openCpuSampler(this.#deps.random, this.#options.frequencyHz)
    return this.#cpu
  }

  #heapSampler(): Promise<HeapSampler> {
    this.#heap ??= openHeapSampler(this.#deps.locate)
    return this.#heap
  }
}
