import { inspect } from 'node:util'
import { randomBelow, type SeededRandom, sleep } from '@stratakv/core'
import type { OpenOptions } from '@stratakv/kv'
import { Handle, mayBeFault } from './workload/handle.ts'
import { inRequest } from './workload/request.ts'
import type { KvWorkload } from './workload/workload.ts'
import type { Machine } from './world/machine.ts'
import { createPlatform } from './world/platform.ts'
import { loadProcessCode, type ProcessCode } from './world/process-code.ts'
import { dataDirectory } from './world/shared-disk.ts'
import { SimulatedProcess } from './world/simulated-process.ts'

const maxRestartDelayMs = 1000
const openRetryMs = 1000

export interface ApplicationDeps {
  readonly machine: Machine
  readonly random: SeededRandom
  readonly workloads: readonly KvWorkload[]
  readonly processCount: number
}

/** A supervised process that opens the directory and runs the workloads. It is restarted whenever it is killed. */
export class Application {
  process!: SimulatedProcess
  /** `undefined` while the process is down, opening or closing. */
  handle: Handle | undefined
  /** While false, no new steps of workloads start. */
  hasLoad = true
  readonly #deps: ApplicationDeps
  readonly #options: OpenOptions
  #code!: ProcessCode
  #runningStepCount = 0

  constructor(deps: ApplicationDeps, options: OpenOptions) {
    this.#deps = deps
    this.#options = options
    this.#start()
  }

  get isIdle(): boolean {
    return this.#runningStepCount === 0
  }

  /** Closes the database under load, and opens it again in the same process. */
  async reopen(): Promise<void> {
    const { handle } = this
    if (handle === undefined) return

    this.handle = undefined
    await handle.close()
    await handle.sleepUpTo(maxRestartDelayMs)
    await this.#open()
  }

  #start(): void {
    const { machine, random } = this.#deps
    const pid = machine.nextId()
    this.process = new SimulatedProcess(pid, machine.clock, random.fork(`process ${pid}`))
    this.#code = loadProcessCode(createPlatform(machine, this.process))

    this.process.exitListeners.add(() => {
      this.handle = undefined
      this.#runningStepCount = 0
      machine.clock.after(randomBelow(random, maxRestartDelayMs), () => this.#start())
    })
    void this.#open()
  }

  async #open(): Promise<void> {
    const { machine, workloads } = this.#deps
    while (this.handle === undefined) {
      try {
        const db = await inRequest(machine, ({ checkContext }) =>
          this.#code.open(dataDirectory, { ...this.#options, onSweepError: () => checkContext('onSweepError') }),
        )
        this.handle = new Handle(machine, this.process, this.#code, db)
      } catch (error) {
        machine.logger.info(`process ${this.process.pid} cannot open the database: ${error}`)
        if (machine.isHealthy || !mayBeFault(error)) machine.reportViolation(`open failed: ${inspect(error)}`)
        await sleep(this.process.clock, openRetryMs)
      }
    }

    machine.logger.info(`${this.handle.name} is open`)
    for (const workload of workloads) void this.#run(workload, this.handle)
  }

  async #run(workload: KvWorkload, handle: Handle): Promise<void> {
    workload.start?.(handle)
    while (handle.isOpen) {
      if (this.hasLoad) {
        this.#runningStepCount++
        await workload.step(handle)
        this.#runningStepCount--
      }
      await handle.sleepUpTo(workload.maxPauseMs * this.#deps.processCount)
    }
  }
}
