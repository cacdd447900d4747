import { type Random, randomBelow } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { randomFraction } from '../src/random.ts'

/** Returns these numbers in order, and throws when they run out. */
function scripted(...numbers: readonly number[]): Random & { leftCount(): number } {
  const left = [...numbers]
  return {
    uint32() {
      const next = left.shift()
      if (next === undefined) throw new Error('drawn more often than expected')
      return next
    },
    leftCount: () => left.length,
  }
}

describe('below', () => {
  it('is the remainder of a draw', () => {
    expect(randomBelow(scripted(0), 10)).toBe(0)
    expect(randomBelow(scripted(27), 10)).toBe(7)
    expect(randomBelow(scripted(2 ** 32 - 1), 2 ** 32)).toBe(2 ** 32 - 1)
    expect(randomBelow(scripted(2 ** 32 - 1), 1)).toBe(0)
  })

  it('redraws values that would cause modulo bias', () => {
    // 2^32 = 1431655765 * 3 + 1: only the very last number is rejected for a bound of 3.
    expect(randomBelow(scripted(2 ** 32 - 2), 3)).toBe(2)
    const random = scripted(2 ** 32 - 1, 2 ** 32 - 1, 4)
    expect(randomBelow(random, 3)).toBe(1)
    expect(random.leftCount()).toBe(0)
    // The worst bound: nearly half of all draws are rejected.
    const half = 2 ** 31 + 1
    expect(randomBelow(scripted(half, 2 ** 32 - 1, half - 1), half)).toBe(half - 1)
  })

  it('maps equally many draws to each result', () => {
    // The number of accepted draws is a multiple of the bound. The first draw beyond them is rejected.
    for (const bound of [1, 2, 3, 5, 7, 12, 40]) {
      const acceptedCount = 2 ** 32 - (2 ** 32 % bound)
      expect(acceptedCount % bound).toBe(0)
      expect(randomBelow(scripted(acceptedCount - 1), bound)).toBe(bound - 1)
      if (acceptedCount < 2 ** 32) expect(randomBelow(scripted(acceptedCount, 0), bound)).toBe(0)
    }
  })

  it('rejects invalid bounds', () => {
    for (const bound of [0, -1, 1.5, Number.NaN, 2 ** 32 + 1]) {
      expect(() => randomBelow(scripted(1), bound)).toThrow('the bound must be')
    }
  })
})

describe('fraction', () => {
  it('is in [0, 1)', () => {
    expect(randomFraction(scripted(0))).toBe(0)
    expect(randomFraction(scripted(2 ** 31))).toBe(0.5)
    expect(randomFraction(scripted(2 ** 32 - 1))).toBeLessThan(1)
  })
})
