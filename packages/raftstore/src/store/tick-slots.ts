import type { Instant, RegionId } from '@stratakv/core'

/**
 * Target number of replicas per slot. Sending heartbeats for a hundred regions occupies the event loop for a few
 * milliseconds.
 */
const replicasPerSlot = 100
/** Maximum number of slots. With more, the timer overhead would outweigh the benefit of staggering. */
const maxSlotCount = 16

/**
 * Staggers the ticks of many replicas over the tick interval. Otherwise a store with thousands of regions would send
 * thousands of heartbeats in one burst, and delay every client.
 *
 * Invariant: two ticks of a replica are at least a tick interval apart. Leases depend on this, because a follower that
 * ticks too fast would vote for another leader while the lease is still valid.
 */
export class TickSlots {
  readonly #tickMs: number
  /** The time of each slot's last tick. After the slots are resized, it is the slot's staggered start time. */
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
   * Marks the slots that are due as ticked.
   * @returns a predicate that selects the regions in those slots; `undefined` if no slot is due
   */
  take(now: Instant): ((id: RegionId) => boolean) | undefined {
    /** One bit for each slot. */
    let due = 0
    for (const [slot, tickedAt] of this.#tickedAt.entries()) {
      if (now < tickedAt + this.#tickMs) continue
      due |= 1 << slot
      this.#tickedAt[slot] = now
    }
    const slotCount = this.#tickedAt.length
    return due === 0 ? undefined : (id) => ((due >> (id % slotCount)) & 1) === 1
  }

  /**
   * Adds slots if the replica count requires it. After a resize, every slot waits at least a full interval for its next
   * tick, so some ticks are delayed once. Slots are never removed, because a fluctuating replica count would then cause
   * that delay repeatedly.
   */
  growSlots(replicaCount: number, now: Instant): void {
    let slotCount = 1
    while (slotCount < maxSlotCount && replicaCount >= 2 * slotCount * replicasPerSlot) slotCount *= 2
    if (slotCount <= this.#tickedAt.length) return
    this.#tickedAt = Array.from({ length: slotCount }, (_, slot) => now + (slot * this.#tickMs) / slotCount)
  }
}
