import { inspect } from 'node:util'
import { UndeterminedCommitError } from '@stratakv/client'
import { AssertionError, ClosedError, InvalidArgumentError, randomBelow, StrataError, sleep } from '@stratakv/core'
import type { Database, Key, Subspace } from '@stratakv/kv'
import type { Job, ListenOptions, Queue } from '@stratakv/kv/queue'
import type { Machine, Outcome } from '../world/machine.ts'
import type { ProcessCode } from '../world/process-code.ts'
import type { SimulatedProcess } from '../world/simulated-process.ts'
import { inRequest, type Request } from './request.ts'

/** An open database in one process, as the workloads use it. */
export class Handle {
  readonly machine: Machine
  readonly process: SimulatedProcess
  readonly db: Database
  readonly name: string
  readonly #code: ProcessCode
  #isClosing = false

  constructor(machine: Machine, process: SimulatedProcess, code: ProcessCode, db: Database) {
    this.machine = machine
    this.process = process
    this.db = db
    this.name = `handle ${machine.nextId()} of process ${process.pid}`
    this.#code = code
  }

  get isOpen(): boolean {
    return this.process.isAlive && !this.#isClosing
  }

  randomBelow(limit: number): number {
    return randomBelow(this.process.random, limit)
  }

  sleepUpTo(maxMs: number): Promise<void> {
    return sleep(this.process.clock, this.randomBelow(maxMs))
  }

  subspace<Value, K extends Key = Key>(request: Request, prefix: Key): Subspace<Value, K> {
    return this.db.subspace<Value, K>(prefix, { codec: request.codec() })
  }

  queue<Payload>(request: Request, name: string): Queue<Payload> {
    return new this.#code.Queue(this.subspace<Payload>(request, ['queues', name]))
  }

  /** Calls `run` at once in a new request, and checks its error. It never resolves if the process is killed first. */
  async call(run: (request: Request) => Promise<unknown>): Promise<Outcome> {
    let outcome: Outcome = 'done'
    try {
      await inRequest(this.machine, run)
    } catch (error) {
      this.#checkError(error)
      outcome = error instanceof UndeterminedCommitError ? 'unknown' : 'failed'
    }

    this.machine.recordCall(this.process.pid, outcome)
    return outcome
  }

  /** Starts a consumer, and checks the context of its callbacks. */
  listen<Payload>(name: string, options: ListenOptions, handler: (job: Job<Payload>) => unknown): void {
    inRequest(this.machine, (request) => {
      const checkedHandler = (job: Job<Payload>) => {
        request.checkContext('the queue handler')
        this.machine.count('job deliveries')
        return handler(job)
      }
      const onError = (error: unknown, jobId?: string) => {
        request.checkContext('onError')
        if (jobId === undefined) this.#checkError(error)
      }

      const timing = { visibilityTimeoutMs: 1000, backoffMs: 10, maxInterruptions: 100 }
      this.queue<Payload>(request, name).listen(checkedHandler, { ...timing, ...options, onError })
    })
  }

  async close(): Promise<void> {
    this.#isClosing = true
    await this.call(() => this.db.close())
  }

  #checkError(error: unknown): void {
    const { machine } = this
    machine.logger.debug(`${this.name}: ${error}`)

    const isExpected = error instanceof ClosedError ? this.#isClosing : !machine.isHealthy && mayBeFault(error)
    if (isExpected) return
    const when = machine.isHealthy ? 'without a fault' : 'during a fault'
    machine.reportViolation(`${this.name} got an unexpected error ${when}: ${inspect(error)}`)
  }
}

/** False for an error that only a bug explains. */
export function mayBeFault(error: unknown): boolean {
  return error instanceof StrataError && !(error instanceof AssertionError || error instanceof InvalidArgumentError)
}
