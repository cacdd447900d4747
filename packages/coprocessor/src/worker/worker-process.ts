import { type ChildProcess, spawn } from 'node:child_process'
import { AssertionError, packPairs, type RangeScan } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import { CoprocessorError } from '../errors.ts'
import type { ScanCounts, TaskPlan, TaskResult } from '../executor/scan-loop.ts'
import type { Dialect } from '../expression/evaluation.ts'
import type { WorkerCommand, WorkerLimits, WorkerMessage, WorkerProgram, WorkerReply } from './protocol.ts'

const maxErrorOutputLength = 1000

function workerFailed(detail: string): CoprocessorError {
  return new CoprocessorError('COPROCESSOR_WORKER_FAILED', `the coprocessor's worker process failed: ${detail}`)
}

function limitExceeded(limit: string): CoprocessorError {
  const message = `the request needs more than ${limit} in StrataKV's coprocessor. Use smaller values, or let TiDB evaluate the expression: see mysql.expr_pushdown_blacklist`
  return new CoprocessorError('COPROCESSOR_LIMIT_EXCEEDED', message)
}

/**
 * The store's end of a worker process. A thread would not do: its limits leave out buffers, it cannot be stopped in native code,
 * and some failed allocations in it abort the whole process. Await each call before the next one.
 */
export class WorkerProcess {
  /** Never rejects. */
  readonly exited: Promise<void>
  readonly #child: ChildProcess
  readonly #limits: WorkerLimits
  #pending: { resolve(reply: WorkerReply): void; reject(error: unknown): void } | undefined
  #failure: Error | undefined
  #residentBytes = 0

  constructor(program: WorkerProgram, limits: WorkerLimits) {
    const child = spawn(process.execPath, [...program.execArgv, '-'], {
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
      serialization: 'advanced',
      // The store's preloaded modules and its inspector port are not for the worker.
      env: { ...process.env, NODE_OPTIONS: '' },
      windowsHide: true,
    })
    this.#child = child
    this.#limits = limits

    // The streams are missing if the store has run out of file descriptors.
    let exceededLimit = ''
    let errorOutput = ''
    child.stdout?.on('data', (text) => {
      exceededLimit += text
    })
    child.stderr?.on('data', (text) => {
      errorOutput = (errorOutput + text).slice(0, maxErrorOutputLength)
    })
    // A write fails only if the process has ended, and `close` then tells why.
    child.stdin?.on('error', () => {}).end(program.script)

    child.on('message', ({ reply, residentBytes }: WorkerMessage) => {
      this.#residentBytes = residentBytes
      if (reply.type === 'failed') this.#pending?.reject(new CoprocessorError(reply.code, reply.message))
      else this.#pending?.resolve(reply)
    })
    child.on('error', (error) => this.kill(workerFailed(error.message)))
    this.exited = new Promise((resolve) => {
      child.on('close', (code, signal) => {
        this.kill(exceededLimit ? limitExceeded(exceededLimit) : workerFailed(`${signal ?? code} ${errorOutput}`))
        resolve()
      })
    })
  }

  /** False if it has ended, or has kept so much memory that the next request would have too little. */
  get isReusable(): boolean {
    return this.#failure === undefined && this.#residentBytes < this.#limits.maxMemoryBytes / 2
  }

  /** Starts a request. @throws CoprocessorError */
  async parse(request: Request, dialect: Dialect): Promise<TaskPlan> {
    const reply = await this.#call({ type: 'parse', request, dialect, limits: this.#limits })
    if (reply.type !== 'parsed') throw new AssertionError('a worker replied out of turn')
    return reply.plan
  }

  /** Runs the request on the pairs of `scan`, which is charged for its result. @throws CoprocessorError, or as `scan` does */
  async run(scan: Pick<RangeScan, 'next' | 'charge' | 'suspend'>): Promise<TaskResult & ScanCounts> {
    let chargedBytes = 0
    for (let command: WorkerCommand = { type: 'run' }; ;) {
      scan.suspend()
      const reply = await this.#call(command)
      if (reply.type === 'done') {
        scan.charge(reply.result.data.length - chargedBytes)
        return reply.result
      }

      if (reply.type !== 'read') throw new AssertionError('a worker replied out of turn')
      scan.charge(reply.heldBytes - chargedBytes)
      chargedBytes = reply.heldBytes
      // The buffer of `nextBatch` can be much larger than its pairs.
      command = { type: 'batch', batch: packPairs(await scan.next(reply.limit)) }
    }
  }

  /** The current call and all later ones reject with the first `reason`. */
  kill(reason: Error = workerFailed('it was stopped')): void {
    this.#failure ??= reason
    this.#pending?.reject(this.#failure)
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL')
  }

  #call(command: WorkerCommand): Promise<WorkerReply> {
    return new Promise<WorkerReply>((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure
      this.#pending = { resolve, reject }
      if (this.#child.connected) this.#child.send(command, () => {})
    }).finally(() => {
      this.#pending = undefined
    })
  }
}
