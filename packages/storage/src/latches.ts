import { assert } from '@stratakv/core/internal'
import { hashKey } from '@stratakv/mvcc'

/** One command's request for the latches of its keys. */
export interface LatchTicket {
  /** True when the latches of all keys are held. */
  readonly held: boolean
  /**
   * Releases the latches acquired so far and stops waiting for the rest. The next waiters are woken synchronously.
   * Idempotent.
   */
  release(): void
}

/** Locks that serialize commands with overlapping keys. No method blocks: the latches only queue the waiters. */
export interface Latches {
  /**
   * Acquires the latches of all `keys`, which may be unsorted and contain duplicates. If all latches are free, the
   * ticket is `held` on return. Otherwise `onAcquired` is called once, from the `release` call that frees the last
   * required latch. `onAcquired` must not throw.
   */
  acquire(keys: readonly Uint8Array[], onAcquired: () => void): LatchTicket
  /** Number of slots that are held. */
  heldSlotCount(): number
}

/** The ticket that holds a slot, and the FIFO queue of waiters, linked by `Ticket.next`. */
interface Slot {
  holder: Ticket
  head: Ticket | undefined
  tail: Ticket | undefined
}

interface Ticket extends LatchTicket {
  held: boolean
  released: boolean
  /** Ascending, without duplicates. */
  readonly slots: readonly number[]
  /** Slots `[0, acquiredCount)` are held. The ticket is queued for `slots[acquiredCount]`. */
  acquiredCount: number
  /** The next ticket in the same wait queue. A ticket is in at most one queue. */
  next: Ticket | undefined
  /**
   * Cleared on release. V8 links each outgrown table of a Map to its successor and keeps its entries, so released tickets
   * survive until a full collection, and would keep their commands alive with them.
   */
  onAcquired: (() => void) | undefined
}

/**
 * Creates latches. Keys share a slot if the low bits of their hashes match, so commands on different keys may wait for
 * each other. This is rare, because there are far more slots than commands in flight.
 *
 * Tickets acquire their slots in ascending order, so they cannot deadlock.
 *
 * @param slotCount `storage.scheduler-concurrency`, rounded up to a power of two. Free slots use no memory.
 */
export function createLatches(slotCount: number): Latches {
  assert(Number.isInteger(slotCount) && slotCount >= 1 && slotCount <= 2 ** 30, 'latch slot count must be in [1, 2^30]')
  const mask = 2 ** Math.ceil(Math.log2(slotCount)) - 1
  const slots = new Map<number, Slot>()

  function slotsOf(keys: readonly Uint8Array[]): readonly number[] {
    if (keys.length === 1) return [hashKey(keys[0]!) & mask]
    const unique: number[] = []
    for (const index of new Int32Array(keys.map((key) => hashKey(key) & mask)).sort())
      if (index !== unique.at(-1)) unique.push(index)
    return unique
  }

  /** Acquires slots in order. At the first one that is not free, enqueues the ticket. */
  function advance(ticket: Ticket): void {
    for (; ticket.acquiredCount < ticket.slots.length; ticket.acquiredCount++) {
      const index = ticket.slots[ticket.acquiredCount]!
      const slot = slots.get(index)
      if (slot === undefined) {
        slots.set(index, { holder: ticket, head: undefined, tail: undefined })
        continue
      }
      if (slot.tail === undefined) slot.head = ticket
      else slot.tail.next = ticket
      slot.tail = ticket
      return
    }
    ticket.held = true
  }

  function dequeue(ticket: Ticket): void {
    const slot = slots.get(ticket.slots[ticket.acquiredCount]!)
    assert(slot !== undefined, 'waiting for a latch that is not held')
    let previous: Ticket | undefined
    for (let waiter = slot.head; waiter !== ticket; waiter = waiter.next) {
      assert(waiter !== undefined, 'latch waiter is not in its queue')
      previous = waiter
    }
    if (previous === undefined) slot.head = ticket.next
    else previous.next = ticket.next
    if (slot.tail === ticket) slot.tail = previous
    ticket.next = undefined
  }

  function release(ticket: Ticket): void {
    if (ticket.released) return
    ticket.released = true
    ticket.onAcquired = undefined
    if (!ticket.held) dequeue(ticket)
    ticket.held = false

    // Transfer every slot before waking any waiter, so that callbacks see a consistent table.
    const successors: Ticket[] = []
    for (let position = 0; position < ticket.acquiredCount; position++) {
      const index = ticket.slots[position]!
      const slot = slots.get(index)
      assert(slot?.holder === ticket, 'latch released by a ticket that does not hold it')
      const successor = slot.head
      if (successor === undefined) {
        slots.delete(index)
        continue
      }

      slot.head = successor.next
      if (slot.head === undefined) slot.tail = undefined
      successor.next = undefined
      slot.holder = successor
      successor.acquiredCount++
      successors.push(successor)
    }
    for (const successor of successors) advance(successor)

    // Determine which tickets to wake before calling any callback, because a woken command may finish synchronously
    // and wake other tickets itself.
    const granted = successors.filter((successor) => successor.held)
    for (const successor of granted) successor.onAcquired?.()
  }

  return {
    acquire(keys, onAcquired) {
      const ticket: Ticket = {
        held: false,
        released: false,
        slots: slotsOf(keys),
        acquiredCount: 0,
        next: undefined,
        onAcquired,
        release: () => release(ticket),
      }
      advance(ticket)
      return ticket
    },
    heldSlotCount: () => slots.size,
  }
}
