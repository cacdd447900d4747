import { type Clock, MiB, ServerIsBusyError, type Timer } from '@stratakv/core'
import type { WorkerLimits, WorkerProgram } from './protocol.ts'
import { WorkerProcess } from './worker-process.ts'

const defaultLimits: WorkerLimits = { maxStepMs: 20_000, maxMemoryBytes: MiB(512) }
/** With two, a single long request does not hold up the others. */
const maxWorkerCount = 2
/** Further requests are told to retry. TiDB sends 15 at a time for one statement. */
const maxWaitingCount = 256
const idleTimeoutMs = 30_000

/** Lends worker processes to requests, in the order of their arrival. It starts them on demand, and ends idle ones. */
export class WorkerPool {
  readonly #clock: Clock
  readonly #program: WorkerProgram
  readonly #limits: WorkerLimits
  /** All processes that have not exited. */
  readonly #workers = new Set<WorkerProcess>()
  readonly #idle = new Map<WorkerProcess, Timer>()
  readonly #waiting = new Set<{ resolve(worker: WorkerProcess): void; reject(error: unknown): void }>()
  #closeReason: Error | undefined

  constructor(clock: Clock, program: WorkerProgram, limits = defaultLimits) {
    this.#clock = clock
    this.#program = program
    this.#limits = limits
  }

  /**
   * Calls `run` with a worker of its own, which is killed at the timeout or on cancellation.
   * @throws ServerIsBusyError then, or if too many requests wait, or if the pool is closed
   */
  async use<T>(
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
    run: (worker: WorkerProcess) => Promise<T>,
  ): Promise<T> {
    const cancelled = () => new ServerIsBusyError('the request was cancelled')
    if (this.#closeReason !== undefined) throw this.#closeReason
    if (signal.aborted) throw cancelled()
    if (this.#waiting.size >= maxWaitingCount)
      throw new ServerIsBusyError('too many requests wait for a coprocessor worker')

    let worker: WorkerProcess | undefined
    let abort: (reason: Error) => void
    const acquired = new Promise<WorkerProcess>((resolve, reject) => {
      const waiter = {
        resolve(granted: WorkerProcess) {
          worker = granted
          resolve(granted)
        },
        reject,
      }
      this.#waiting.add(waiter)
      abort = (reason) => (this.#waiting.delete(waiter) ? reject(reason) : worker?.kill(reason))
    })
    const cancel = () => abort(cancelled())
    const timer = this.#clock.after(Math.max(0, timeoutMs), () => abort(new ServerIsBusyError('deadline is exceeded')))
    signal.addEventListener('abort', cancel)

    try {
      this.#dispatch()
      return await run(await acquired)
    } finally {
      timer.cancel()
      signal.removeEventListener('abort', cancel)
      if (worker !== undefined) this.#release(worker)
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

  #dispatch(): void {
    for (const waiter of this.#waiting) {
      const idle = [...this.#idle.keys()].findLast(({ isReusable }) => isReusable)
      if (idle === undefined && this.#workers.size >= maxWorkerCount) return
      this.#waiting.delete(waiter)
      if (idle !== undefined) this.#removeIdle(idle)
      try {
        waiter.resolve(idle ?? this.#start())
      } catch (error) {
        waiter.reject(error)
      }
    }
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

  #release(worker: WorkerProcess): void {
    const stop = () => worker.kill()
    if (worker.isReusable) this.#idle.set(worker, this.#clock.after(idleTimeoutMs, stop))
    else stop()
    this.#dispatch()
  }

  #removeIdle(worker: WorkerProcess): void {
    this.#idle.get(worker)?.cancel()
    this.#idle.delete(worker)
  }
}
