import { setMaxListeners } from 'node:events'
import { CallAbortedError } from '@stratakv/client'
import { type Clock, KiB, type Timer, yieldToEventLoop } from '@stratakv/core'

/** The capacity for writes in flight. With more, their garbage outlives the young generation, and the heap grows. */
export const maxWeight = 128
/** A write weighs 1, and 1 more for every so many bytes. */
const bytesPerWeight = KiB(32)
/** How much of what waits starts in each iteration of the event loop. */
const weightPerIteration = 32
/** If no write has ended for this long, those in flight stop counting. They may be waiting for a lock whose holder waits here. */
const stallMs = 1000

/** One call's share of a {@link WriteLimiter}. */
export class WriteSlot {
  readonly weight: number
  /** The limiter's generation in which the slot was taken. -1 while it is not held. */
  generation = -1

  constructor(sizeBytes = 0) {
    this.weight = 1 + Math.floor(sizeBytes / bytesPerWeight)
  }
}

/**
 * Bounds the writes in flight. Further ones wait in call order, and start a few at a time.
 *
 * A call takes its slot only when it is the next one for its keys, so that those of one busy key leave room for others. But by
 * then it uses several kilobytes. While any call waits for a slot, new ones therefore wait in a backlog before they begin.
 */
export class WriteLimiter {
  readonly #clock: Clock
  readonly #waiting = new Fifo<() => void>()
  readonly #backlog = new Fifo<() => void>()
  #usedWeight = 0
  #generation = 0
  #isScheduled = false
  #stallTimer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** True if new calls must use `defer`. */
  get isBusy(): boolean {
    return this.#waiting.length + this.#backlog.length > 0
  }

  /** Calls `begin`, which must not throw, after the calls that are in the backlog. @throws CallAbortedError */
  defer<T>(begin: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    this.#schedule()
    if (signal === undefined) return new Promise((resolve) => this.#backlog.push(() => resolve(begin())))
    return this.#enqueue(this.#backlog, begin, signal)
  }

  /** Resolves when the slot is held. `undefined` if there is nothing to wait for. @throws CallAbortedError */
  acquire(slot: WriteSlot, signal: AbortSignal | undefined): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#usedWeight < maxWeight / 2) return void this.take(slot)
    this.#schedule()
    return this.#enqueue(this.#waiting, () => this.take(slot), signal)
  }

  /** Holds the slot at once, even beyond the capacity. */
  take(slot: WriteSlot): void {
    if (slot.generation === this.#generation) return
    slot.generation = this.#generation
    this.#usedWeight += slot.weight
  }

  /** Does nothing unless the slot is held. */
  release(slot: WriteSlot): void {
    if (slot.generation !== this.#generation) return
    slot.generation = -1
    this.#usedWeight -= slot.weight
    if (this.isBusy) this.#schedule()
  }

  #enqueue<T>(queue: Fifo<() => void>, run: () => T | Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      const abort = () => reject(new CallAbortedError(signal!.reason))
      if (signal?.aborted) return abort()
      // Many calls may share one signal.
      if (signal !== undefined) setMaxListeners(0, signal)
      signal?.addEventListener('abort', abort)
      queue.push(() => {
        signal?.removeEventListener('abort', abort)
        if (!signal?.aborted) resolve(run())
      })
    })
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    void yieldToEventLoop(this.#clock).then(() => this.#startWaiting())
  }

  #startWaiting(): void {
    this.#isScheduled = false
    if (this.#usedWeight < maxWeight) {
      this.#stallTimer?.cancel()
      this.#stallTimer = undefined
    }
    const limit = Math.min(maxWeight, this.#usedWeight + weightPerIteration)
    while (this.#usedWeight < limit && this.#waiting.length > 0) this.#waiting.shift()()
    const beginCount = this.#waiting.length > 0 ? 0 : Math.min(weightPerIteration, this.#backlog.length)
    for (let count = 0; count < beginCount && this.#usedWeight < maxWeight; count++) this.#backlog.shift()()
    if (!this.isBusy) return
    if (this.#usedWeight < maxWeight) this.#schedule()
    else this.#stallTimer ??= this.#clock.after(stallMs, () => this.#forgetHolders())
  }

  #forgetHolders(): void {
    this.#generation++
    this.#usedWeight = 0
    this.#schedule()
  }
}

/** `Array.prototype.shift` takes linear time on a large array. */
class Fifo<T> {
  #newest: T[] = []
  /** In reverse order. */
  #oldest: T[] = []

  get length(): number {
    return this.#newest.length + this.#oldest.length
  }

  push(item: T): void {
    this.#newest.push(item)
  }

  shift(): T {
    if (this.#oldest.length === 0) {
      this.#oldest = this.#newest.reverse()
      this.#newest = []
    }
    return this.#oldest.pop()!
  }
}
