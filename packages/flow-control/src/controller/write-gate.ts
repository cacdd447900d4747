import type { AdmissionRefusal, Clock, Instant, MaybePromise, Timer } from '@stratakv/core'

export interface WriteGateOptions {
  /** A write is refused instead of waiting longer than this. It keeps its latches while it waits. */
  readonly maxWaitMs: number
}

type Verdict = 'charged' | 'deadline' | AdmissionRefusal

interface Waiting {
  readonly bytes: number
  readonly timer: Timer
  readonly end: (verdict: Verdict) => void
}

/** Clients are not sent away for longer than this. By then, the speed is mostly another. */
const maxRetryAfterMs = 5_000

/** Refuses a write that would have to wait for `waitMs`. */
export function refusalFor(waitMs: number): AdmissionRefusal {
  return { retryAfterMs: Math.min(maxRetryAfterMs, Math.ceil(waitMs)) }
}

/** Bytes that may pass at once after a pause, as time at the present speed. Timers are not more exact than this. */
const burstMs = 20

/**
 * Lets writes pass at a given speed, in the order in which they came. A write of any size may begin while nothing is owed. What it takes is
 * owed afterwards, and the next write waits for that.
 */
export class WriteGate {
  readonly #clock: Clock
  readonly #maxWaitMs: number
  #bytesPerSecond = Number.POSITIVE_INFINITY
  /** Bytes that may pass now. Below 0, they are owed. */
  #creditBytes = 0
  #creditAt: Instant
  /** Oldest first. Those that have given up are removed at once. */
  readonly #queue = new Set<Waiting>()
  #queuedBytes = 0
  #next: Timer | undefined

  constructor(deps: { readonly clock: Clock }, options: WriteGateOptions) {
    this.#clock = deps.clock
    this.#maxWaitMs = options.maxWaitMs
    this.#creditAt = deps.clock.now()
  }

  get bytesPerSecond(): number {
    return this.#bytesPerSecond
  }

  /** `Infinity`: everything passes at once. */
  set bytesPerSecond(speed: number) {
    this.#earn()
    // What is owed at the old speed is still owed, but after a time without a limit nothing is.
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) this.#creditBytes = 0
    this.#bytesPerSecond = speed
    this.#next?.cancel()
    this.#release()
  }

  /** How long a write that comes now would have to wait. */
  get waitMs(): number {
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) return 0
    this.#earn()
    return Math.max(0, ((this.#queuedBytes - this.#creditBytes) / this.#bytesPerSecond) * 1000)
  }

  pass(bytes: number, deadline: Instant): MaybePromise<Verdict> {
    const { waitMs } = this
    if (waitMs === 0 && this.#queue.size === 0) {
      this.take(bytes)
      return 'charged'
    }
    const now = this.#clock.now()
    if (now + waitMs > deadline) return 'deadline'
    const maxWaitMs = this.#maxWaitMs
    if (waitMs > maxWaitMs) return refusalFor(waitMs)
    return new Promise((resolve) => {
      const isDeadline = deadline - now <= maxWaitMs
      const giveUp = () => waiting.end(isDeadline ? 'deadline' : refusalFor(this.waitMs))
      const end = (verdict: Verdict) => {
        this.#queue.delete(waiting)
        this.#queuedBytes -= bytes
        waiting.timer.cancel()
        resolve(verdict)
      }
      const timer = this.#clock.after(isDeadline ? deadline - now : maxWaitMs, giveUp)
      const waiting: Waiting = { bytes, timer, end }
      this.#queue.add(waiting)
      this.#queuedBytes += bytes
      if (this.#queue.size === 1) this.#schedule()
    })
  }

  /** Takes bytes without waiting. A negative number gives them back. */
  take(bytes: number): void {
    this.#earn()
    if (this.#bytesPerSecond < Number.POSITIVE_INFINITY) this.#creditBytes -= bytes
  }

  #earn(): void {
    const now = this.#clock.now()
    const earned = (this.#bytesPerSecond * (now - this.#creditAt)) / 1000
    this.#creditAt = now
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) return
    this.#creditBytes = Math.min((this.#bytesPerSecond * burstMs) / 1000, this.#creditBytes + earned)
  }

  #release(): void {
    this.#next = undefined
    this.#earn()
    for (const waiting of this.#queue) {
      if (this.#creditBytes < 0 && this.#bytesPerSecond < Number.POSITIVE_INFINITY) break
      this.take(waiting.bytes)
      waiting.end('charged')
    }
    if (this.#queue.size > 0) this.#schedule()
  }

  #schedule(): void {
    const owedMs = (-this.#creditBytes / this.#bytesPerSecond) * 1000
    this.#next = this.#clock.after(Math.max(1, Math.ceil(owedMs)), () => this.#release())
  }
}
