import type { MessagePort } from 'node:worker_threads'
import {
  type Clock,
  ClosedError,
  type FileSystem,
  MiB,
  noTelemetry,
  type Random,
  systemRandom,
  type Telemetry,
} from '@stratakv/core'
import { checkArgument, embeddedClock, is, withDefaults } from '@stratakv/core/internal'
import { formatActivity, readActivity } from './activity.ts'
import { type CpuSampler, openCpuSampler } from './cpu/cpu-sampler.ts'
import { recordCpu } from './cpu/on-demand-capture.ts'
import { WorkerProfileCollector } from './cpu/worker-profile-collector.ts'
import { type HeapSampler, openHeapSampler } from './heap/heap-sampler.ts'
import { IntervalRecorder, type IntervalRecorderOptions, windowDurationMs } from './interval-recorder.ts'
import { type LoopMonitor, openLoopMonitor } from './loop-load.ts'
import { type ContinuousProfiler, type ProfileKind, type Profiles, profileKindCheck } from './profile.ts'
import { ProfilerError } from './profiler-error.ts'
import { encodeChunks } from './stacks/profile-codec.ts'
import { ProfileDirectory } from './store/profile-directory.ts'
import type { RetentionLimits } from './store/retention.ts'

/** The components that a profiler uses, such as the file system for its profiles. */
export interface ProfilerDeps {
  /** Where profiles are stored. Use `createNodeFileSystem` from `@stratakv/file-io` for the local disk. */
  readonly fileSystem: FileSystem
  /** Default: the system clock, with timers that let the process exit. */
  readonly clock?: Clock
  /** Default: the system RNG. */
  readonly random?: Random
  /** Default: no metrics. */
  readonly telemetry?: Telemetry
  /** Supplies text for `activity` profiles, such as the application's queue lengths. Default: none. */
  readonly describeActivity?: () => string | undefined
  /**
   * Called with the reason when profiles cannot be recorded or stored, and with `undefined` on recovery. Default:
   * ignored.
   */
  readonly onErrorChange?: (reason: string | undefined) => void
}

/** Options of {@link startProfiler}. */
export interface ProfilerOptions extends RetentionLimits, IntervalRecorderOptions {
  /** A directory that holds only profiles. The processes of a service may share it. Created if missing. */
  readonly directory: string
  /** If false, nothing is recorded continuously; `capture` and the stored profiles still work. */
  readonly isEnabled: boolean
}

const dayMs = 24 * 3_600_000

const profilerDefaults: Omit<ProfilerOptions, 'directory'> = {
  isEnabled: true,
  intervalMs: 60_000,
  // The rate is low because each sample wakes the thread. Recording continuously at 23 Hz still yields more samples
  // than the common practice of recording at 99 Hz for 10 seconds per minute.
  frequencyHz: 23,
  maxOverloadDelayMs: 1000,
  recentRetentionMs: 3 * dayMs,
  mergedRetentionMs: 30 * dayMs,
  maxBytes: MiB(500),
  minFreeBytes: MiB(512),
}

/** Options that can change while a profiler runs. */
export type AdjustableOptions = Omit<ProfilerOptions, 'directory' | 'frequencyHz'>

/** A profiler whose options can change while it runs. */
export interface AdjustableProfiler extends ContinuousProfiler {
  /**
   * Resolves when the options have taken effect. If the change restarts or stops the recording, the part of the current
   * interval recorded so far is stored first.
   */
  adjust(options: Partial<AdjustableOptions>): Promise<void>
}

const profilerDepsCheck = is.object<ProfilerDeps>({
  fileSystem: is.fileSystem,
  clock: is.optional(is.clock),
  random: is.optional(is.random),
  telemetry: is.optional(is.telemetry),
  describeActivity: is.optional(is.function),
  onErrorChange: is.optional(is.function),
})
const optionsCheck = is.object<Partial<ProfilerOptions> & Pick<ProfilerOptions, 'directory'>>({
  directory: is.nonEmptyString,
  isEnabled: is.optional(is.boolean),
  recentRetentionMs: is.optional(is.nonNegative),
  mergedRetentionMs: is.optional(is.nonNegative),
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
  recentRetentionMs: is.nonNegative,
  mergedRetentionMs: is.nonNegative,
  maxOverloadDelayMs: is.nonNegative,
})

/**
 * Starts profiling the process continuously. Use one profiler per process; a second profiler would duplicate the work.
 *
 * The first recording pauses the thread while V8 enumerates all functions in the heap: about 10 ms in a fresh process
 * and 150 ms in a large process under load. Start the profiler early.
 *
 * The profiler keeps the process alive only during a `capture`. Without `close`, the current interval is not stored.
 *
 * Run Node with `--enable-source-maps` to see the sources of compiled or bundled code in the profiles.
 *
 * @throws FileIoError if the directory cannot be read or locked
 * @example
 * ```ts
 * import { writeFile } from 'node:fs/promises'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { startProfiler } from '@stratakv/profiler'
 *
 * const fileSystem = createNodeFileSystem()
 * const profiler = await startProfiler({ fileSystem }, { directory: './profiles' })
 * // Your service runs here, and its profiles accumulate in ./profiles.
 * // You can also record one on demand. Read it with `go tool pprof -top cpu.pb.gz`.
 * await writeFile('cpu.pb.gz', await profiler.capture('cpu', 500))
 * await profiler.close()
 * ```
 */
export async function startProfiler(
  deps: ProfilerDeps,
  options: Partial<ProfilerOptions> & Pick<ProfilerOptions, 'directory'>,
): Promise<AdjustableProfiler> {
  checkArgument('deps', deps, profilerDepsCheck)
  checkArgument('options', options, optionsCheck)
  const resolvedDeps: ResolvedDeps = {
    fileSystem: deps.fileSystem,
    clock: deps.clock ?? embeddedClock(),
    random: deps.random ?? systemRandom(),
    telemetry: deps.telemetry ?? noTelemetry(),
    describeActivity: deps.describeActivity ?? (() => undefined),
    onErrorChange: deps.onErrorChange ?? (() => {}),
  }
  const resolvedOptions = withDefaults<ProfilerOptions>({ ...profilerDefaults, directory: '' }, options)
  const profiler = new ProcessProfiler(
    resolvedDeps,
    await ProfileDirectory.open(resolvedDeps, resolvedOptions),
    resolvedOptions,
  )
  await profiler.adjust({})
  return profiler
}

type ResolvedDeps = Required<ProfilerDeps>

interface Recording {
  readonly recorder: IntervalRecorder
  readonly monitor: LoopMonitor
}

/**
 * Maximum number of concurrent on-demand CPU captures. V8 allows at most 100 concurrent recordings. Each capture uses
 * up to 2 of them, and continuous profiling also needs a few.
 */
const maxCpuCaptureCount = 10

/** Changing these options requires a new recorder. The other adjustable options are retention limits. */
const recorderOptionKeys = ['isEnabled', 'intervalMs', 'maxOverloadDelayMs'] as const

/** Ignores a sampler's failure to open. The caller that tried to open it has already received the error. */
const ignoreReportedError = () => {}

class ProcessProfiler implements AdjustableProfiler {
  readonly #deps: ResolvedDeps
  readonly #directory: ProfileDirectory
  readonly #workers: WorkerProfileCollector
  readonly #closeController = new AbortController()
  #options: ProfilerOptions
  /**
   * Opened on first use and kept open, because on-demand captures share the sampler and it costs nothing while idle.
   */
  #cpu: Promise<CpuSampler> | undefined
  /** Opened on first use, and closed when recording stops, because sampling slows down allocations. */
  #heap: Promise<HeapSampler> | undefined
  /**
   * `undefined` while the profiler is disabled, has failed to start, or is closed. Invariant: only the jobs of
   * `#adjustQueue` change it, and `close` after the last of them, so each recording is stopped exactly once.
   */
  #recording: Recording | undefined
  #cpuCaptureCount = 0
  #closing: Promise<void> | undefined
  /** Serializes option changes. */
  #adjustQueue: Promise<void> = Promise.resolve()

  constructor(deps: ResolvedDeps, directory: ProfileDirectory, options: ProfilerOptions) {
    this.#deps = deps
    this.#directory = directory
    this.#options = options
    this.#workers = new WorkerProfileCollector(options.frequencyHz)
  }

  get profiles(): Profiles {
    return this.#directory
  }

  thread(name: string): MessagePort {
    checkArgument('name', name, is.string)
    return this.#workers.connect(name)
  }

  async adjust(options: Partial<AdjustableOptions>): Promise<void> {
    checkArgument('options', options, adjustOptionsCheck)
    this.#adjustQueue = this.#adjustQueue.then(async () => {
      if (this.#closeController.signal.aborted) return
      const oldOptions = this.#options
      this.#options = withDefaults(oldOptions, options)
      this.#directory.store.setLimits(this.#options)
      const isRecorderUnchanged = recorderOptionKeys.every((key) => oldOptions[key] === this.#options[key])
      if (isRecorderUnchanged && this.#recording !== undefined) return
      // Start the new recorder before stopping the old one, so that the sampler keeps running and avoids its startup
      // pause.
      const oldRecording = this.#recording
      this.#recording = this.#options.isEnabled ? await this.#startRecording() : undefined
      await this.#stopRecording(oldRecording)
    })
    return this.#adjustQueue
  }

  async capture(kind: ProfileKind, durationMs: number, signal?: AbortSignal): Promise<Uint8Array> {
    checkArgument('kind', kind, profileKindCheck)
    checkArgument('durationMs', durationMs, is.anyNumber)
    if (signal !== undefined) checkArgument('signal', signal, is.abortSignal)
    this.#closeController.signal.throwIfAborted()

    const { clock, describeActivity } = this.#deps
    if (kind === 'activity') {
      return new TextEncoder().encode(formatActivity({ ...readActivity(), service: describeActivity() }))
    }
    if (kind === 'heap') return encodeChunks((await this.#heapSampler()).capture(clock.unixMs()))

    if (this.#cpuCaptureCount >= maxCpuCaptureCount)
      throw new ProfilerError(
        'PROFILER_BUSY',
        `too many concurrent CPU profiles (limit ${maxCpuCaptureCount}): try again when one has finished`,
      )
    this.#cpuCaptureCount++
    const releaseProcess = clock.keepAlive?.()
    try {
      const sampler = await this.#cpuSampler()
      const { frequencyHz } = this.#options
      const abortSignal =
        signal === undefined ? this.#closeController.signal : AbortSignal.any([signal, this.#closeController.signal])
      const captureOptions = { frequencyHz, durationMs, windowMs: windowDurationMs(frequencyHz) }
      return await encodeChunks(await recordCpu({ clock, sampler }, captureOptions, abortSignal))
    } finally {
      this.#cpuCaptureCount--
      releaseProcess?.()
    }
  }

  close(): Promise<void> {
    // A second call must not release the directory while the first is still storing profiles.
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#closeController.abort(new ClosedError('profiler'))
    await this.#adjustQueue
    const recording = this.#recording
    this.#recording = undefined
    await this.#stopRecording(recording)
    this.#workers.close()
    const cpu = this.#cpu
    this.#cpu = undefined
    await cpu?.then((sampler) => sampler.close(), ignoreReportedError)
    await this.#directory.close()
  }

  async #startRecording(): Promise<Recording | undefined> {
    const { onErrorChange } = this.#deps
    const reportError = (error: unknown) => onErrorChange(error instanceof Error ? error.message : String(error))
    try {
      const cpu = await this.#cpuSampler()
      // Another tool may already be sampling the heap. CPU profiling still works.
      const heap = await this.#heapSampler().catch((error) => {
        reportError(error)
        return undefined
      })

      const monitor = openLoopMonitor()
      const deps = {
        ...this.#deps,
        store: this.#directory.store,
        cpu,
        heap,
        workers: this.#workers,
        monitor,
        onFailure: reportError,
      }
      this.#workers.begin()
      return { recorder: new IntervalRecorder(deps, this.#options), monitor }
    } catch (error) {
      // A profiler failure must not stop the application.
      reportError(error)
      return undefined
    }
  }

  /** Stops a recording. Unless a new recording has replaced it, also stops worker and heap sampling. */
  async #stopRecording(recording: Recording | undefined): Promise<void> {
    await recording?.recorder.close()
    recording?.monitor.close()
    if (this.#recording !== undefined) return
    this.#workers.end()
    const heap = this.#heap
    this.#heap = undefined
    await heap?.then((sampler) => sampler.close(), ignoreReportedError)
  }

  #cpuSampler(): Promise<CpuSampler> {
    this.#cpu ??= openCpuSampler(this.#deps.random, this.#options.frequencyHz)
    return this.#cpu
  }

  #heapSampler(): Promise<HeapSampler> {
    this.#heap ??= openHeapSampler()
    return this.#heap
  }
}
