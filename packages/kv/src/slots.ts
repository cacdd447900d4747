import { type Clock, type Timer, yieldToEventLoop } from '@stratakv/core'
import { inBackground } from '@stratakv/core/internal'
import { Fifo } from './fifo.ts'
import type { Write } from './write.ts'

/** How much of what waits starts in each iteration of the event loop. */
const weightPerIteration = 32
/**
 * Slots only limit load. If none has become free for this long, their holders cause no load: they wait for a store that is
 * down, or for a slow function. They then lose their slots, so that the other writes need not wait for that too.
 */
const maxHoldMs = 1000

/** A semaphore that grants its capacity to writes by their weight, in the order in which they ask. */
export class Slots {
  readonly #clock: Clock
  readonly #capacity: number
  readonly #onTaken: ((write: Write) => void) | undefined
  readonly #waiting = new Fifo<Write>()
  readonly #holders = new Set<Write>()
  /** The sum of the weights of `#holders`. */
  #usedWeight = 0
  #isGrantScheduled = false
  #holdTimer: Timer | undefined

  /** @param onTaken is called synchronously, and so in the order of the grants */
  constructor(clock: Clock, capacity: number, onTaken?: (write: Write) => void) {
    this.#clock = clock
    this.#capacity = capacity
    this.#onTaken = onTaken
  }

  /** Resolves when the write holds a slot or is aborted. `undefined` if there is nothing to wait for. */
  acquire(write: Write): Promise<void> | undefined {
    if (write.signal?.aborted) return undefined
    // The second half is granted a few at a time, so that a burst does not block the event loop.
    if (this.#waiting.first === undefined && this.#usedWeight < this.#capacity / 2) return void this.take(write)

    this.#waiting.push(write)
    this.#scheduleGrant()
    return write.suspend()
  }

  /** Takes a slot at once, even beyond the capacity. Idempotent. */
  take(write: Write): void {
    if (this.#holders.has(write)) return
    this.#holders.add(write)
    this.#usedWeight += write.weight
    this.#onTaken?.(write)
  }

  /** Idempotent. */
  release(write: Write): void {
    if (!this.#holders.delete(write)) return
    this.#usedWeight -= write.weight
    if (this.#usedWeight >= this.#capacity) return

    this.#holdTimer?.cancel()
    this.#holdTimer = undefined
    this.#scheduleGrant()
  }

  #scheduleGrant(): void {
    if (this.#isGrantScheduled || this.#waiting.first === undefined) return
    this.#isGrantScheduled = true
    void inBackground(() => yieldToEventLoop(this.#clock).then(() => this.#grant()))
  }

  #grant(): void {
    this.#isGrantScheduled = false
    const limit = Math.min(this.#capacity, this.#usedWeight + weightPerIteration)
    while (this.#usedWeight < limit) {
      const write = this.#waiting.shift()
      if (write === undefined) return
      if (write.state === 'ended') continue
      this.take(write)
      write.resume?.()
    }

    if (this.#usedWeight < this.#capacity) this.#scheduleGrant()
    else this.#holdTimer ??= this.#clock.after(maxHoldMs, () => this.#releaseAll())
  }

  #releaseAll(): void {
    for (const write of this.#holders) this.release(write)
  }
}
