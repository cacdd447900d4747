import {
  type AdmissionRejection,
  type Clock,
  type Instant,
  InvalidArgumentError,
  type MaybePromise,
  type Timer,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** Options of {@link WriteRateLimiter}. */
export interface WriteRateLimiterOptions {
  /** Maximum time that a write may wait before it is rejected. */
  readonly maxWaitMs: number
}

/**
 * The outcome of {@link WriteRateLimiter.acquire}. With `'charged'`, the write may proceed. It gets `'deadline'` if it
 * would wait beyond its deadline, and a rejection if it would wait longer than `maxWaitMs`.
 */
export type AcquireResult = 'charged' | 'deadline' | AdmissionRejection

interface Waiter {
  readonly bytes: number
  readonly timer: Timer
  readonly settle: (result: AcquireResult) => void
}

/**
 * Upper bound on the retry delay given to clients. A longer delay is not useful, because the rate limit has usually
 * changed after this much time.
 */
const maxRetryAfterMs = 5_000

/** Creates the rejection for a write that would have to wait for `waitMs`. */
export function rejectionFor(waitMs: number): AdmissionRejection {
  return { retryAfterMs: Math.min(maxRetryAfterMs, Math.ceil(waitMs)) }
}

/**
 * Bucket capacity, expressed as time at the current rate. It allows a small burst after an idle period, and absorbs
 * timer imprecision.
 */
const burstMs = 20

/**
 * A FIFO token bucket for writes. A write of any size may start while the balance is not negative. It may overdraw the
 * balance, and the next write waits until the balance has been refilled to zero. It has no limit until you set
 * `bytesPerSecond`.
 */
export class WriteRateLimiter {
  readonly #clock: Clock
  readonly #maxWaitMs: number
  #bytesPerSecond = Number.POSITIVE_INFINITY
  /** The token balance in bytes. Negative when overdrawn. */
  #balanceBytes = 0
  #lastRefillAt: Instant
  /** The waiting writes, oldest first. A write that times out is removed immediately. */
  readonly #queue = new Set<Waiter>()
  #queuedBytes = 0
  #releaseTimer: Timer | undefined

  constructor(deps: { readonly clock: Clock }, options: WriteRateLimiterOptions) {
    checkArgument('deps', deps, is.having({ clock: is.clock }))
    checkArgument('options', options, is.object<WriteRateLimiterOptions>({ maxWaitMs: is.nonNegative }))
    this.#clock = deps.clock
    this.#maxWaitMs = options.maxWaitMs
    this.#lastRefillAt = deps.clock.now()
  }

  /** The rate. `Infinity` means no limit, and setting it releases all waiting writes. */
  get bytesPerSecond(): number {
    return this.#bytesPerSecond
  }

  set bytesPerSecond(rate: number) {
    if (!(rate >= 0)) throw new InvalidArgumentError('bytesPerSecond', `must be at least 0, got ${rate}`)
    this.#refill()
    // A deficit carries over to the new rate, but the balance is reset after an unlimited period.
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) this.#balanceBytes = 0
    this.#bytesPerSecond = rate
    this.#releaseTimer?.cancel()
    this.#releaseWaiters()
  }

  /** How long a write arriving now would have to wait. */
  get waitMs(): number {
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) return 0
    this.#refill()
    return Math.max(0, ((this.#queuedBytes - this.#balanceBytes) / this.#bytesPerSecond) * 1000)
  }

  /**
   * Charges a write when it is its turn. Returns a promise, which never rejects, only if the write has to wait.
   * @param deadline on the limiter's clock, or `Infinity` for none
   */
  acquire(bytes: number, deadline: Instant): MaybePromise<AcquireResult> {
    const { waitMs } = this
    if (waitMs === 0 && this.#queue.size === 0) {
      this.consume(bytes)
      return 'charged'
    }

    const now = this.#clock.now()
    if (now + waitMs > deadline) return 'deadline'
    const maxWaitMs = this.#maxWaitMs
    if (waitMs > maxWaitMs) return rejectionFor(waitMs)

    return new Promise((resolve) => {
      const isDeadlineFirst = deadline - now <= maxWaitMs
      const onTimeout = () => waiter.settle(isDeadlineFirst ? 'deadline' : rejectionFor(this.waitMs))
      const settle = (result: AcquireResult) => {
        this.#queue.delete(waiter)
        this.#queuedBytes -= bytes
        waiter.timer.cancel()
        resolve(result)
      }

      const timer = this.#clock.after(isDeadlineFirst ? deadline - now : maxWaitMs, onTimeout)
      const waiter: Waiter = { bytes, timer, settle }
      this.#queue.add(waiter)
      this.#queuedBytes += bytes
      if (this.#queue.size === 1) this.#scheduleRelease()
    })
  }

  /** Takes tokens from the bucket without waiting. A negative `bytes` returns tokens to it. */
  consume(bytes: number): void {
    this.#refill()
    if (this.#bytesPerSecond < Number.POSITIVE_INFINITY) this.#balanceBytes -= bytes
  }

  #refill(): void {
    const now = this.#clock.now()
    const refillBytes = (this.#bytesPerSecond * (now - this.#lastRefillAt)) / 1000
    this.#lastRefillAt = now
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) return
    this.#balanceBytes = Math.min((this.#bytesPerSecond * burstMs) / 1000, this.#balanceBytes + refillBytes)
  }

  #releaseWaiters(): void {
    this.#releaseTimer = undefined
    this.#refill()
    for (const waiter of this.#queue) {
      if (this.#balanceBytes < 0 && this.#bytesPerSecond < Number.POSITIVE_INFINITY) break
      this.consume(waiter.bytes)
      waiter.settle('charged')
    }
    if (this.#queue.size > 0) this.#scheduleRelease()
  }

  #scheduleRelease(): void {
    const deficitMs = (-this.#balanceBytes / this.#bytesPerSecond) * 1000
    this.#releaseTimer = this.#clock.after(Math.max(1, Math.ceil(deficitMs)), () => this.#releaseWaiters())
  }
}
