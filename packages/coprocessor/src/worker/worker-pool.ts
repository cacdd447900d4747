import { type Clock, type Instant, MiB, ServerIsBusyError, type Timer } from '@stratakv/core'
import type { WorkerLimits, WorkerProgram } from './protocol.ts'
import { WorkerProcess } from './worker-process.ts'

const defaultLimits: WorkerLimits = { maxStepMs: 20_000, maxMemoryBytes: MiB(512) }
const maxWorkerCount = 3
/** One statement, or all long ones together, leave a worker for the others. */
const maxSharedCount = maxWorkerCount - 1
/** A statement is long once its requests have had workers for this long in total. */
const timeSliceMs = 200
/** Further requests are told to retry. TiDB sends 15 at a time for one statement. */
const maxWaitingCount = 256
const idleTimeoutMs = 30_000

export interface WorkerRequest {
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** Equal for the requests of one statement, such as its start timestamp. Default: the request is a statement of its own. */
  readonly statementId?: unknown
  /** Such requests go last, and have one worker at most. */
  readonly isLowPriority?: boolean
}

/** Exists while it has requests in the pool. */
interface Statement {
  requestCount: number
  /** The time for which its requests have had workers, without those that have one now. */
  usedMs: number
}

interface Turn {
  readonly statement: Statement
  readonly isLowPriority: boolean
  resolve(worker: WorkerProcess): void
  reject(error: unknown): void
}

interface RunningTurn {
  readonly worker: WorkerProcess
  readonly startedAt: Instant
  readonly sliceTimer: Timer
  isPreempted: boolean
}

/**
 * Lends worker processes to requests. It starts them on demand, and ends idle ones. A worker runs one request to its end,
 * because it is killed if that exceeds a limit. Statements take turns nevertheless:
 * - The next request is that of the statement which has used the least time.
 * - Long statements leave one worker free.
 * - If a statement turns out to be long on that worker while a short one waits, its request is killed and starts over.
 */
export class WorkerPool {
  readonly #clock: Clock
  readonly #program: WorkerProgram
  readonly #limits: WorkerLimits
  /** All processes that have not exited. */
  readonly #workers = new Set<WorkerProcess>()
  readonly #idle = new Map<WorkerProcess, Timer>()
  readonly #statements = new Map<unknown, Statement>()
  readonly #waiting = new Set<Turn>()
  /** Oldest first. */
  readonly #running = new Map<Turn, RunningTurn>()
  #closeReason: Error | undefined

  constructor(clock: Clock, program: WorkerProgram, limits = defaultLimits) {
    this.#clock = clock
    this.#program = program
    this.#limits = limits
  }

  /**
   * Calls `run` with a worker of its own, which is killed at the timeout or on cancellation. Calls it again if the request
   * was preempted.
   * @throws ServerIsBusyError at the timeout or on cancellation, or if too many requests wait, or if the pool is closed
   */
  async use<T>(request: WorkerRequest, run: (worker: WorkerProcess) => Promise<T>): Promise<T> {
    const { timeoutMs, signal, statementId = request, isLowPriority = false } = request
    const cancelled = () => new ServerIsBusyError('the request was cancelled')
    if (signal.aborted) throw cancelled()
    if (this.#waiting.size >= maxWaitingCount)
      throw new ServerIsBusyError('too many requests wait for a coprocessor worker')

    const statement = this.#statements.get(statementId) ?? { requestCount: 0, usedMs: 0 }
    this.#statements.set(statementId, statement)
    statement.requestCount++
    const turn: Turn = { statement, isLowPriority, resolve() {}, reject() {} }
    let abortReason: Error | undefined
    const abort = (reason: Error) => {
      abortReason = reason
      if (this.#waiting.delete(turn)) turn.reject(reason)
      else this.#running.get(turn)?.worker.kill(reason)
    }
    const cancel = () => abort(cancelled())
    const timer = this.#clock.after(Math.max(0, timeoutMs), () => abort(new ServerIsBusyError('deadline is exceeded')))
    signal.addEventListener('abort', cancel)

    try {
      for (;;) {
        const refusal = this.#closeReason ?? abortReason
        if (refusal !== undefined) throw refusal
        try {
          return await run(await this.#acquire(turn))
        } catch (error) {
          if (!this.#running.get(turn)?.isPreempted) throw error
        } finally {
          this.#release(turn)
        }
      }
    } finally {
      timer.cancel()
      signal.removeEventListener('abort', cancel)
      if (--statement.requestCount === 0) this.#statements.delete(statementId)
    }
  }

  /** Fails all requests, and resolves when the processes have exited. Idempotent. */
  async close(): Promise<void> {
    this.#closeReason ??= new ServerIsBusyError('the store is shutting down')
    for (const { reject } of this.#waiting) reject(this.#closeReason)
    this.#waiting.clear()
    for (const worker of this.#workers) worker.kill(this.#closeReason)
    await Promise.all([...this.#workers].map(({ exited }) => exited))
  }

  #acquire(turn: Turn): Promise<WorkerProcess> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(Object.assign(turn, { resolve, reject }))
      this.#dispatch()
    })
  }

  #dispatch(): void {
    for (let turn = this.#nextTurn(); turn !== undefined; turn = this.#nextTurn()) {
      const idle = [...this.#idle.keys()].findLast(({ isReusable }) => isReusable)
      if (idle === undefined && this.#workers.size >= maxWorkerCount) {
        this.#preemptFor(turn)
        return
      }
      this.#waiting.delete(turn)
      if (idle !== undefined) this.#removeIdle(idle)
      try {
        const worker = idle ?? this.#start()
        // A timer can fire a little early.
        const sliceTimer = this.#clock.after(timeSliceMs + 1, () => this.#onSliceEnd())
        this.#running.set(turn, { worker, startedAt: this.#clock.now(), sliceTimer, isPreempted: false })
        turn.resolve(worker)
      } catch (error) {
        turn.reject(error)
      }
    }
  }

  /** The waiting request that may run next. Among equals, that is the oldest. */
  #nextTurn(): Turn | undefined {
    const running = [...this.#running.keys()]
    const longCount = running.filter((turn) => this.#isLong(turn)).length
    const mayRun = (turn: Turn) =>
      running.filter(({ statement }) => statement === turn.statement).length < maxSharedCount &&
      (!this.#isLong(turn) || longCount < maxSharedCount) &&
      (!turn.isLowPriority || running.every(({ isLowPriority }) => !isLowPriority))
    return [...this.#waiting]
      .filter(mayRun)
      .sort(
        (left, right) =>
          Number(left.isLowPriority) - Number(right.isLowPriority) ||
          this.#usedMs(left.statement) - this.#usedMs(right.statement),
      )[0]
  }

  /** The newest request loses the least work. The others keep running, so that every request ends some time. */
  #preemptFor(turn: Turn): void {
    const long = [...this.#running].filter(([each]) => this.#isLong(each))
    if (this.#isLong(turn) || long.length <= maxSharedCount) return
    const [, newest] = long.at(-1)!
    newest.isPreempted = true
    newest.worker.kill()
  }

  /** Starts a spare worker, so that a short request does not have to wait for that. */
  #onSliceEnd(): void {
    this.#dispatch()
    if (this.#closeReason !== undefined || this.#idle.size > 0 || this.#workers.size >= maxWorkerCount) return
    try {
      this.#addIdle(this.#start())
    } catch {
      // The next request tries again, and gets the error.
    }
  }

  #isLong({ statement, isLowPriority }: Turn): boolean {
    return isLowPriority || this.#usedMs(statement) >= timeSliceMs
  }

  #usedMs(statement: Statement): number {
    let { usedMs } = statement
    for (const [turn, { startedAt }] of this.#running)
      if (turn.statement === statement) usedMs += this.#clock.now() - startedAt
    return usedMs
  }

  #start(): WorkerProcess {
    const worker = new WorkerProcess(this.#program, this.#limits)
    this.#workers.add(worker)
    void worker.exited.then(() => {
      this.#workers.delete(worker)
      this.#removeIdle(worker)
      this.#dispatch()
    })
    return worker
  }

  #release(turn: Turn): void {
    const running = this.#running.get(turn)
    if (running === undefined) return
    const { worker, startedAt, sliceTimer } = running
    sliceTimer.cancel()
    this.#running.delete(turn)
    turn.statement.usedMs += this.#clock.now() - startedAt
    if (worker.isReusable) this.#addIdle(worker)
    else worker.kill()
    this.#dispatch()
  }

  #addIdle(worker: WorkerProcess): void {
    this.#idle.set(
      worker,
      this.#clock.after(idleTimeoutMs, () => worker.kill()),
    )
  }

  #removeIdle(worker: WorkerProcess): void {
    this.#idle.get(worker)?.cancel()
    this.#idle.delete(worker)
  }
}
