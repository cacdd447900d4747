import { compareBytes, randomBelow } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { GcRound } from '../../src/gc/gc-round.ts'

const seeds = Array.from({ length: 100 }, (_, index) => 40 + index)

describe('a pass over all keys', () => {
  it.each(seeds)('visits each key at the highest safe point, whenever that advances, seed %i', (seed) => {
    const random = seededRandom(seed)
    const keys = Array.from({ length: 1 + randomBelow(random, 12) }, (_, index) => Uint8Array.of(index + 1))
    const round = new GcRound(1n)
    const doneAt = new Map<Uint8Array, bigint>()
    let visitCount = 0
    let raiseCount = 0
    while (!round.isDone) {
      if (randomBelow(random, 8) === 0 && raiseCount < 5) {
        raiseCount++
        round.advanceSafePoint(round.safePoint + 1n)
      }
      const { start, end } = round.remaining
      const inside = keys.filter(
        (key) => compareBytes(key, start) >= 0 && (end.length === 0 || compareBytes(key, end) < 0),
      )
      const batch = inside.slice(0, 1 + randomBelow(random, 3))
      for (const key of batch) doneAt.set(key, round.safePoint)
      visitCount += batch.length
      const next = inside[batch.length]
      if (next === undefined) round.finishPass()
      else round.moveTo(next)
    }
    expect(keys.map((key) => doneAt.get(key))).toEqual(keys.map(() => round.safePoint))
    expect(visitCount).toBeLessThanOrEqual(keys.length * (raiseCount + 1))
  })
})
