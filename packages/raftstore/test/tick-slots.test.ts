import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { TickSlots } from '../src/store/tick-slots.ts'

const tickMs = 1000

describe('tick slots', () => {
  it('tick all replicas of a small store together', () => {
    const slots = new TickSlots(tickMs, 0)
    const replicasForTwoSlots = 200
    slots.growSlots(replicasForTwoSlots - 1, 0)
    expect(slots.dueAt).toBe(tickMs)
    expect(slots.take(tickMs - 1)).toBe(undefined)
    const isDue = slots.take(tickMs)!
    expect([1, 2, 3, 16].every(isDue)).toBe(true)
    expect(slots.dueAt).toBe(2 * tickMs)
  })

  it('spread the ticks of many replicas over the interval', () => {
    const slots = new TickSlots(tickMs, 0)
    const replicaCount = 3000
    const maxSlotCount = 16
    slots.growSlots(replicaCount, 0)
    const replicasPerSlot: number[] = []
    for (let now = slots.dueAt; now < 2 * tickMs; now = slots.dueAt) {
      const isDue = slots.take(now)!
      replicasPerSlot.push(Array.from({ length: replicaCount }, (_, id) => id).filter(isDue).length)
    }
    expect(replicasPerSlot).toHaveLength(maxSlotCount)
    expect(Math.max(...replicasPerSlot)).toBe(Math.ceil(replicaCount / maxSlotCount))
  })

  it('never fire less than an interval apart, for any replica count and delays', async () => {
    const step = fc.record({
      lateMs: fc.integer({ min: 0, max: 3000 }),
      replicaCount: fc.integer({ min: 0, max: 5000 }),
    })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const slots = new TickSlots(tickMs, 0)
        const tickedAt = new Map<number, number>()
        let now = 0
        for (const { lateMs, replicaCount } of steps) {
          now = Math.max(now, slots.dueAt) + lateMs
          const isDue = slots.take(now)!
          for (let id = 0; id < 32; id++) {
            if (!isDue(id)) continue
            expect(now - (tickedAt.get(id) ?? 0)).toBeGreaterThanOrEqual(tickMs)
            tickedAt.set(id, now)
          }
          slots.growSlots(replicaCount, now)
        }
      }),
    )
  })
})
