import { randomBelow } from '@stratakv/core'
import { hashKey } from '@stratakv/mvcc'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { createLatches, type LatchTicket } from '../src/latches.ts'
import { bytes } from './memory-kv.ts'

describe('latches', () => {
  it('acquires free keys immediately, including no keys and duplicates', () => {
    const latches = createLatches(16)
    const never = () => expect.unreachable()
    expect(latches.acquire([], never).held).toBe(true)
    const ticket = latches.acquire([bytes('a'), bytes('a')], never)
    expect(ticket.held).toBe(true)
    expect(latches.heldSlotCount()).toBe(1)
    ticket.release()
    ticket.release()
    expect(ticket.held).toBe(false)
    expect(latches.heldSlotCount()).toBe(0)
  })

  it('serves the waiters of a key in FIFO order', () => {
    const latches = createLatches(1024)
    const order: string[] = []
    const tickets = ['first', 'second', 'third'].map((name) => latches.acquire([bytes('k')], () => order.push(name)))
    expect(tickets.map((ticket) => ticket.held)).toEqual([true, false, false])
    tickets[0]!.release()
    tickets[1]!.release()
    expect(order).toEqual(['second', 'third'])
  })

  it('lets a waiter leave the middle of a queue', () => {
    const latches = createLatches(1024)
    const order: string[] = []
    const tickets = ['a', 'b', 'c', 'd'].map((name) => latches.acquire([bytes('k')], () => order.push(name)))
    tickets[2]!.release()
    tickets[3]!.release()
    tickets[0]!.release()
    expect(order).toEqual(['b'])
    const delayed = latches.acquire([bytes('k')], () => order.push('e'))
    tickets[1]!.release()
    expect(order).toEqual(['b', 'e'])
    delayed.release()
    expect(latches.heldSlotCount()).toBe(0)
  })

  it('wakes a waiter once, even if the previously woken one releases its last key', () => {
    const latches = createLatches(1 << 20)
    const [low, high] = [bytes('a'), bytes('b')].sort(
      (left, right) => (hashKey(left) % 2 ** 20) - (hashKey(right) % 2 ** 20),
    ) as [Uint8Array, Uint8Array]
    const holder = latches.acquire([low, high], () => expect.unreachable())
    let toldCount = 0
    const early: LatchTicket = latches.acquire([high], () => early.release())
    const both = latches.acquire([low, high], () => toldCount++)
    holder.release()
    expect(early.held).toBe(false)
    expect(both.held).toBe(true)
    expect(toldCount).toBe(1)
    both.release()
    expect(latches.heldSlotCount()).toBe(0)
  })

  it('rounds slots up to a power of two', () => {
    const one = createLatches(1)
    one.acquire([bytes('a')], () => {})
    expect(one.acquire([bytes('b')], () => {}).held).toBe(false)
    expect(() => createLatches(0)).toThrow('latch slot count')
  })

  for (const seed of [1, 2, 3, 4]) {
    for (const slotCount of [1, 4, 64, 524_288]) {
      it(`matches the reference implementation: seed ${seed}, ${slotCount} slots`, () =>
        runAgainstReference(seed, slotCount))
    }
  }
})

describe('the hash of a key', () => {
  it('depends only on the bytes', () => {
    const padded = bytes('xxkey').subarray(2)
    expect(hashKey(padded)).toBe(hashKey(bytes('key')))
    expect(hashKey(bytes('key'))).not.toBe(hashKey(bytes('kez')))
    expect(hashKey(new Uint8Array(4))).not.toBe(hashKey(new Uint8Array(5)))
  })

  it('spreads keys that differ little over the low bits', () => {
    const slots = new Map<number, number>()
    const keyCount = 65_536
    for (let index = 0; index < keyCount; index++) {
      const slot = hashKey(bytes(`t_account_${String(index).padStart(9, '0')}`)) & 0xfff
      slots.set(slot, (slots.get(slot) ?? 0) + 1)
    }
    // This makes 16 keys for each slot. If slots were chosen at random, the fullest of 4096 would have about 34.
    expect(slots.size).toBe(4096)
    expect(Math.max(...slots.values())).toBeLessThan(45)
  })
})

interface Claim {
  readonly id: number
  readonly slots: readonly number[]
  ticket: LatchTicket
  notified: boolean
}

/** Reference implementation: one list per slot, with the holder first. */
class NaiveLatches {
  readonly lines = new Map<number, number[]>()
  readonly claims = new Map<number, { slots: readonly number[]; at: number }>()

  acquire(id: number, slots: readonly number[]): void {
    this.claims.set(id, { slots, at: 0 })
    this.#advance(id)
  }

  held(id: number): boolean {
    const claim = this.claims.get(id)
    return claim !== undefined && claim.at === claim.slots.length
  }

  release(id: number): void {
    const { slots } = this.claims.get(id)!
    this.claims.delete(id)
    const successors: number[] = []
    for (const slot of slots) {
      const line = this.lines.get(slot) ?? []
      const at = line.indexOf(id)
      if (at < 0) continue
      line.splice(at, 1)
      if (at === 0 && line[0] !== undefined) successors.push(line[0])
    }
    for (const successor of successors) this.#advance(successor)
  }

  #advance(id: number): void {
    const claim = this.claims.get(id)!
    for (; claim.at < claim.slots.length; claim.at++) {
      const slot = claim.slots[claim.at]!
      const line = this.lines.get(slot) ?? []
      this.lines.set(slot, line)
      if (!line.includes(id)) line.push(id)
      if (line[0] !== id) return
    }
  }
}

function runAgainstReference(seed: number, slotCount: number): void {
  const random = seededRandom(seed)
  const latches = createLatches(slotCount)
  const reference = new NaiveLatches()
  const live = new Map<number, Claim>()
  const mask = slotCount - 1

  function check(): void {
    const differing = [...live.values()].filter((claim) => claim.ticket.held !== reference.held(claim.id))
    const heldSlots = [...live.values()].flatMap((claim) => (claim.ticket.held ? claim.slots : []))
    expect([differing.length, heldSlots.length]).toEqual([0, new Set(heldSlots).size])
  }

  for (let id = 0; id < 300; id++) {
    const keys = drawKeys(random)
    const slots = [...new Set(keys.map((key) => hashKey(key) & mask))].sort((left, right) => left - right)
    const claim: Claim = { id, slots, notified: false, ticket: undefined as unknown as LatchTicket }
    claim.ticket = latches.acquire(keys, () => {
      expect(claim.notified).toBe(false)
      claim.notified = true
    })
    live.set(id, claim)
    reference.acquire(id, slots)
    const waited = !claim.ticket.held
    check()
    expect(waited && claim.notified).toBe(false)
    // Some finish, some cancel while they wait.
    while (live.size > 0 && randomBelow(random, 3) > 0) {
      const candidates = [...live.values()]
      const leaving = candidates[randomBelow(random, candidates.length)]!
      if (!leaving.ticket.held && randomBelow(random, 4) > 0) continue
      live.delete(leaving.id)
      leaving.ticket.release()
      reference.release(leaving.id)
      check()
    }
  }
  // Let every holder finish. No waiter may remain.
  while (live.size > 0) {
    const holder = [...live.values()].find((claim) => claim.ticket.held)
    expect(holder, 'deadlock: every ticket is waiting').toBeDefined()
    live.delete(holder!.id)
    holder!.ticket.release()
    reference.release(holder!.id)
    check()
  }
  expect(latches.heldSlotCount()).toBe(0)
}

function drawKeys(random: SeededRandom): Uint8Array[] {
  return Array.from({ length: 1 + randomBelow(random, 4) }, () => bytes(`key-${randomBelow(random, 12)}`))
}
