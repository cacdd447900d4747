import { type Clock, type Instant, sleep, type Timer } from '@stratakv/core'

export interface ProcessClockOptions {
  /** Speed of this machine's monotonic clock: 1.01 runs one percent fast. */
  readonly rate: number
  /** Offset of this machine's wall clock from the simulation's wall clock. Positive means ahead. */
  readonly wallOffsetMs: number
}

/**
 * The clock of one process, derived from the simulation's global clock. All events, including disk and network
 * completions, reach a process through its timers, so the clock controls the process: nothing runs while it is paused
 * or after `kill`.
 */
export class ProcessClock implements Clock {
  readonly #globalClock: Clock
  readonly #rate: number
  readonly #startedAt: Instant
  #wallOffsetMs: number
  #state: 'running' | 'paused' | 'killed' = 'running'
  /** Timers that became due during a pause, in order. */
  #dueCallbacks: (() => void)[] = []
  /** The global time at which the current suspension began, and the total duration of the earlier ones. */
  #suspendedAt: Instant | undefined
  #suspendedMs = 0

  constructor(globalClock: Clock, options: ProcessClockOptions) {
    this.#globalClock = globalClock
    this.#rate = options.rate
    this.#wallOffsetMs = options.wallOffsetMs
    this.#startedAt = globalClock.now()
  }

  get isKilled(): boolean {
    return this.#state === 'killed'
  }

  now(): Instant {
    return ((this.#suspendedAt ?? this.#globalClock.now()) - this.#startedAt - this.#suspendedMs) * this.#rate
  }

  unixMs(): number {
    return this.#globalClock.unixMs() + this.#wallOffsetMs
  }

  stepWallClock(ms: number): void {
    this.#wallOffsetMs += ms
  }

  after(delayMs: number, callback: () => void): Timer {
    let isCancelled = false
    const dueAt = this.now() + delayMs
    const suspendedMs = this.#suspendedMs
    const run = () => {
      if (isCancelled || this.#state === 'killed') return
      const leftMs = suspendedMs === this.#suspendedMs ? 0 : dueAt - this.now()
      if (this.#state === 'paused') this.#dueCallbacks.push(run)
      else if (leftMs > 1e-6) timer = this.#globalClock.after(leftMs / this.#rate, run)
      else callback()
    }
    let timer = this.#state === 'killed' ? undefined : this.#globalClock.after(delayMs / this.#rate, run)
    return {
      cancel() {
        isCancelled = true
        timer?.cancel()
      },
    }
  }

  /**
   * Delivers an event to the process: immediately if it is running, on resume if it is paused, and never if it was
   * killed.
   */
  deliver(event: () => void): void {
    if (this.#state === 'running') event()
    else this.after(0, event)
  }

  /** Like SIGSTOP: time continues, but the process does not run. */
  pause(): void {
    if (this.#state === 'running') this.#state = 'paused'
  }

  /** Like the suspension of a machine: the process does not run and its monotonic clock stops, but not its wall clock. */
  suspend(): void {
    this.pause()
    this.#suspendedAt ??= this.#globalClock.now()
  }

  resume(): void {
    if (this.#state !== 'paused') return
    this.#suspendedMs += this.#globalClock.now() - (this.#suspendedAt ?? this.#globalClock.now())
    this.#suspendedAt = undefined
    this.#state = 'running'
    const due = this.#dueCallbacks
    this.#dueCallbacks = []
    for (const run of due) this.#globalClock.after(0, run)
  }

  /** Like SIGKILL: pending timers never fire. */
  kill(): void {
    this.#state = 'killed'
    this.#dueCallbacks = []
  }

  /** Resolves once the process is running. Never resolves if the process is killed. */
  async waitUntilRunning(): Promise<void> {
    while (this.#state !== 'running') await sleep(this, 0)
  }
}
