import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { Worker } from 'node:worker_threads'
import type { PlantedBug } from './bugs/planted-bugs.ts'
import { bundleWorker } from './bundle.ts'
import type { SeedOptions, SeedReport } from './run-seed.ts'

/** Directory for the bundle. It is inside the repository, so that the bundle can resolve its external packages. */
const cacheDirectory = join(import.meta.dirname, '..', '..', 'node_modules', '.cache')
const pollIntervalMs = 200

/** A seed that crashed or livelocked has no report, only a violation. */
export type SeedResult = SeedReport | Pick<SeedReport, 'violations'>

export interface SeedRunnerOptions {
  readonly bug?: PlantedBug | undefined
  /**
   * Seconds of CPU time without simulated progress after which a run counts as livelocked. CPU time is used because
   * wall time depends on the host's load. Default: 10.
   */
  readonly livelockCpuSeconds?: number
}

/** CPU time of all threads of this process. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/**
 * Runs seeds on a worker thread. An endless microtask loop never returns to the event loop, so only another thread can
 * detect it.
 */
export class SeedRunner {
  readonly #progress = new Int32Array(new SharedArrayBuffer(4))
  readonly #options: SeedRunnerOptions
  #worker: Worker | undefined

  constructor(options: SeedRunnerOptions = {}) {
    this.#options = options
  }

  /**
   * Runs one seed. Must not be called concurrently.
   *
   * @throws Error for invalid options, and if the bundle cannot be built or loaded
   */
  async run(seed: number, options: SeedOptions): Promise<SeedResult> {
    this.#worker ??= await this.#start()
    const livelockAbort = new AbortController()
    const watchdog = this.#startWatchdog(livelockAbort)
    let result: SeedResult | Error
    try {
      this.#worker.postMessage({ seed, options })
      result = (await once(this.#worker, 'message', { signal: livelockAbort.signal }))[0]
    } catch (error) {
      result = {
        violations: [livelockAbort.signal.reason ?? `uncaught exception or unhandled rejection: ${inspect(error)}`],
      }
      await this.close()
    } finally {
      clearInterval(watchdog)
    }
    if (result instanceof Error) throw result
    return result
  }

  async close(): Promise<void> {
    await this.#worker?.terminate()
    this.#worker = undefined
  }

  async #start(): Promise<Worker> {
    await mkdir(cacheDirectory, { recursive: true })
    const directory = await mkdtemp(join(cacheDirectory, 'sim-'))
    try {
      const path = join(directory, 'worker.mjs')
      await bundleWorker(path, this.#options.bug)
      const worker = new Worker(path, { workerData: this.#progress, resourceLimits: { maxYoungGenerationSizeMb: 192 } })
      await once(worker, 'message')
      return worker
    } finally {
      await rm(directory, { recursive: true })
    }
  }

  #startWatchdog(livelockAbort: AbortController): NodeJS.Timeout {
    const { livelockCpuSeconds = 10 } = this.#options
    let last = { progress: Number.NaN, at: 0 }
    return setInterval(() => {
      const progress = Atomics.load(this.#progress, 0)
      if (progress !== last.progress) last = { progress, at: cpuSeconds() }
      else if (cpuSeconds() - last.at > livelockCpuSeconds) {
        livelockAbort.abort(`livelock: simulated time did not advance in ${livelockCpuSeconds} s of CPU time`)
      }
    }, pollIntervalMs)
  }
}
