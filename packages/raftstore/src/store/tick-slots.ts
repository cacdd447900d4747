import type { Instant, RegionId } from '@stratakv/core'

/** Replicas that may have their ticks in the same moment. Heartbeats to a hundred regions take a few milliseconds of the event loop. */
const replicasPerSlot = 100
/** With more slots, the timer would cost more than it evens out. */
const maxSlotCount = 16

/**
 * Spreads the ticks of many replicas over the time between two ticks. If all of them had their ticks at once, a store with thousands of regions
 * would send thousands of heartbeats in one moment, and every client would wait for that.
 *
 * Invariant: two ticks of a replica are at least a tick interval apart. Leases rest on this: a follower that counts too fast would vote for
 * another leader while the lease still holds.
 */
export class TickSlots {
  readonly #tickMs: number
  /** When each slot last had its tick, or is taken to have had it. */
  #tickedAt: Instant[]

  constructor(tickMs: number, now: Instant) {
    this.#tickMs = tickMs
    this.#tickedAt = [now]
  }

  /** When the next slot is due. */
  get dueAt(): Instant {
    return Math.min(...this.#tickedAt) + this.#tickMs
  }

  /**
   * Gives a tick to the slots that are due.
   * @returns tells which regions belong to them; `undefined` when none is due
   */
  take(now: Instant): ((id: RegionId) => boolean) | undefined {
    const due = new Set<number>()
    for (const [slot, tickedAt] of this.#tickedAt.entries()) {
      if (now < tickedAt + this.#tickMs) continue
      due.add(slot)
      this.#tickedAt[slot] = now
    }
    const slotCount = this.#tickedAt.length
    return due.size === 0 ? undefined : (id) => due.has(id % slotCount)
  }

  /**
   * Makes more slots if there are many replicas. Every slot then waits for a whole tick at least, so some ticks come late once. There are never
   * fewer slots again: a number that goes up and down would delay ticks each time.
   */
  spread(replicaCount: number, now: Instant): void {
    let slotCount = 1
    while (slotCount < maxSlotCount && replicaCount >= 2 * slotCount * replicasPerSlot) slotCount *= 2
    if (slotCount <= this.#tickedAt.length) return
    this.#tickedAt = Array.from({ length: slotCount }, (_, slot) => now + (slot * this.#tickMs) / slotCount)
  }
}
