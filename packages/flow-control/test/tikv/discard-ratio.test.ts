import { GiB, MiB } from '@stratakv/core'
import { tikvPolicy } from '@stratakv/flow-control'
import { describe, expect, it } from 'vitest'
import { actionNames, ObservedEngine } from '../support/observed-engine.ts'

/** Observes each value of pending bytes in order, and returns the last decision. */
function observePending(engine: ObservedEngine, ...counts: readonly number[]) {
  return counts.map((pendingCompactionBytes) => engine.setBacklog({ pendingCompactionBytes })).at(-1)!
}

// The policy compares the geometric mean of the pending bytes with the limits, by default 192 GiB and 1 TiB. The
// target ratio rises from 0 to 1 between them, on a log scale.

/** The highest ratio with which discarding starts. */
const initialRatio = 0.01
/** The ratio after one compaction: two fifths of the way to the target. */
const stepTowards = (target: number, ratio: number) => ratio + (2 / 5) * (target - ratio)

describe('the discard ratio of tikv-6.1', () => {
  it('follows the average of pending bytes', () => {
    const engine = new ObservedEngine(tikvPolicy())
    // Left over from before the start.
    expect(observePending(engine, GiB(1000)).limits.discardRatio).toBe(0)
    // Below the limit for the first time, but the average is not.
    expect(observePending(engine, GiB(100))).toEqual({
      limits: { bytesPerSecond: Number.POSITIVE_INFINITY, discardRatio: initialRatio },
      actions: [
        {
          action: 'discard_more',
          cause: 'pending compaction bytes average 316 GiB, soft limit 192 GiB',
          cf: 'default',
        },
      ],
    })

    const averageGiB = Math.cbrt(1000 * 100 * 1000)
    const target = Math.log(averageGiB / 192) / Math.log(1024 / 192)
    expect(observePending(engine, GiB(1000)).limits.discardRatio).toBeCloseTo(stepTowards(target, initialRatio), 6)

    // The average falls to 100 GiB.
    const { limits, actions } = observePending(engine, GiB(1))
    expect(limits.discardRatio).toBe(0)
    expect(actions).toMatchObject([{ action: 'discard_none' }])
  })

  it('goes two fifths of the way to its target at each compaction', () => {
    const limits = { softPendingCompactionBytesLimit: GiB(1), hardPendingCompactionBytesLimit: GiB(16) }
    const engine = new ObservedEngine(tikvPolicy(limits))
    observePending(engine, MiB(1))
    // The first record is old by then, and is replaced by the third.
    engine.wait(400_000)
    // 4 GiB is halfway between the limits. Each value differs by a byte, so that it counts as a compaction.
    const target = 0.5
    const ratios = [0, 1, 2, 3].map((more) => observePending(engine, GiB(4) + more).limits.discardRatio)

    expect(ratios[0], 'while the first record keeps the average low').toBe(0)
    expect(ratios[1]).toBe(initialRatio)
    expect(ratios[2]).toBeCloseTo(stepTowards(target, initialRatio), 4)
    expect(ratios[3]).toBeCloseTo(stepTowards(target, stepTowards(target, initialRatio)), 4)
  })

  it('flow control ignores the jump in pending compaction bytes after a large range deletion', () => {
    const engine = new ObservedEngine(tikvPolicy())
    observePending(engine, GiB(1000), GiB(100), GiB(1000), GiB(1))
    expect(actionNames(engine.setRangeDeletion('begins'))).toEqual([])
    expect(observePending(engine, GiB(2), GiB(10_000_000)).limits.discardRatio).toBe(0)
    // Bug of TiKV 6.1: it checks only the current value, which is low. The average is still above the soft limit.
    const end = engine.setRangeDeletion('ends', { pendingCompactionBytes: GiB(100) })
    expect(end.limits.discardRatio).toBe(0)
    expect(end.actions).toEqual([
      {
        action: 'pending_bytes_jump',
        cause: 'ignoring 100 GiB of pending compaction bytes after a range deletion',
        cf: 'default',
      },
    ])
    expect(observePending(engine, GiB(101)).limits.discardRatio).toBe(0)
    // Now the average is low too, and everything counts again.
    expect(observePending(engine, MiB(1)).limits.discardRatio).toBe(0)
    expect(observePending(engine, GiB(1_000_000_000)).limits.discardRatio).toBe(initialRatio)
  })

  it('flow control resumes after a range deletion that began with no pending compaction bytes', () => {
    const engine = new ObservedEngine(tikvPolicy())
    engine.setRangeDeletion('begins')
    observePending(engine, GiB(10), GiB(500), GiB(600))
    expect(actionNames(engine.setRangeDeletion('ends'))).toEqual(['pending_bytes_jump'])
    // Bug of TiKV 6.1: it waits until the average is 0 again.
    expect(observePending(engine, GiB(50), GiB(20)).limits.discardRatio).toBe(0)
    expect(observePending(engine, GiB(5000), GiB(5001), GiB(5002)).limits.discardRatio).toBeGreaterThan(0)
  })

  it('flow control still throttles writes after a sample of zero pending compaction bytes', () => {
    const engine = new ObservedEngine(tikvPolicy())
    // On a log scale, an unclamped 0 would make every later average negative infinity.
    observePending(engine, 1, 0)
    expect(observePending(engine, GiB(1e10), GiB(1e10) * 2, GiB(1e10)).limits.discardRatio).toBeGreaterThan(0)
  })

  it('survives a range deletion exactly at the soft limit', () => {
    const soft = 2 ** 30
    const engine = new ObservedEngine(tikvPolicy({ softPendingCompactionBytesLimit: soft }))
    observePending(engine, soft)
    engine.setRangeDeletion('begins')
    expect(actionNames(engine.setRangeDeletion('ends'))).toEqual(['pending_bytes_jump'])
  })

  it('is 1 at most, and soon, if both limits are the same', () => {
    const limit = GiB(1)
    const policy = tikvPolicy({ softPendingCompactionBytesLimit: limit, hardPendingCompactionBytesLimit: limit })
    const engine = new ObservedEngine(policy)
    observePending(engine, 1)
    const shares = Array.from({ length: 60 }, (_, at) => observePending(engine, limit * 1000 + at).limits.discardRatio)
    expect(Math.max(...shares)).toBeLessThanOrEqual(1)
    expect(shares.at(-1)).toBeCloseTo(1)
  })

  it('is determined by the tree with the largest backlog', () => {
    const engine = new ObservedEngine(tikvPolicy(), 'default', 'write')
    observePending(engine, GiB(100), GiB(900), GiB(901))
    const before = observePending(engine, GiB(902), GiB(903), GiB(904), GiB(905), GiB(906)).limits.discardRatio
    expect(before).toBeGreaterThan(0)
    expect(engine.setBacklog({ pendingCompactionBytes: 5 }, 'write')).toMatchObject({
      limits: { discardRatio: before },
      actions: [],
    })
  })

  it('ends when the engine is idle without a backlog', () => {
    const engine = new ObservedEngine(tikvPolicy())
    observePending(engine, GiB(1), ...Array.from({ length: 100 }, (_, at) => GiB(900) + at))
    expect(observePending(engine, 0).limits.discardRatio).toBeGreaterThan(0)
    const idleMs = 10_000
    expect(engine.wait(idleMs - 1).limits.discardRatio).toBeGreaterThan(0)
    expect(engine.wait(1)).toMatchObject({ limits: { discardRatio: 0 }, actions: [{ action: 'discard_none' }] })
    expect(observePending(engine, GiB(1)).actions).toEqual([])
  })
})
