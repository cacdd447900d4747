import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { Worker } from 'node:worker_threads'
import type { PlantedBug } from './bugs/planted-bugs.ts'
import { bundleWorker } from './bundle.ts'
import type { SeedOptions, SeedReport } from './run-seed.ts'

/** Inside the repository, so that the bundle finds the packages that it leaves out. */
const cache = join(import.meta.dirname, '..', '..', 'node_modules', '.cache')
const pollIntervalMs = 200

/** A seed that crashed or livelocked has no report, only a violation. */
export type SeedResult = SeedReport | Pick<SeedReport, 'violations'>

export interface SeedRunnerOptions {
  readonly bug?: PlantedBug | undefined
  /** CPU time without simulated progress that counts as a livelock, in seconds. Unlike wall time it does not grow with load. Default 10. */
  readonly livelockCpuSeconds?: number
}

/** CPU time of all threads of this process. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** Runs seeds on a worker thread. Only another thread can notice a loop of microtasks, which never returns to the event loop. */
export class SeedRunner {
  readonly #progress = new Int32Array(new SharedArrayBuffer(4))
  readonly #options: SeedRunnerOptions
  #worker: Worker | undefined

  constructor(options: SeedRunnerOptions = {}) {
    this.#options = options
  }

  /** Calls must not overlap. @throws Error for invalid options, and when the bundle cannot be built or loaded */
  async run(seed: number, options: SeedOptions): Promise<SeedResult> {
    this.#worker ??= await this.#start()
    const livelock = new AbortController()
    const watchdog = this.#watch(livelock)
    let result: SeedResult | Error
    try {
      this.#worker.postMessage({ seed, options })
      result = (await once(this.#worker, 'message', { signal: livelock.signal }))[0]
    } catch (error) {
      result = {
        violations: [livelock.signal.reason ?? `uncaught exception or unhandled rejection: ${inspect(error)}`],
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
    await mkdir(cache, { recursive: true })
    const directory = await mkdtemp(join(cache, 'sim-'))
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

  #watch(livelock: AbortController): NodeJS.Timeout {
    const { livelockCpuSeconds = 10 } = this.#options
    let last = { progress: Number.NaN, at: 0 }
    return setInterval(() => {
      const progress = Atomics.load(this.#progress, 0)
      if (progress !== last.progress) last = { progress, at: cpuSeconds() }
      else if (cpuSeconds() - last.at > livelockCpuSeconds) {
        livelock.abort(`livelock: simulated time did not advance in ${livelockCpuSeconds} s of CPU time`)
      }
    }, pollIntervalMs)
  }
}
