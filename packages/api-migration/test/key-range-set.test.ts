import { emptyBytes, type KeyRange, randomBelow, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { KeyRangeSet } from '../src/key-range-set.ts'

/**
 * Keys are single bytes here, so that a set of numbers can serve as the reference. The empty end sorts after all of
 * them.
 */
const keyCount = 24

function rangeOf(start: number, end: number): KeyRange {
  return {
    start: start === 0 ? emptyBytes : Uint8Array.of(start),
    end: end === keyCount ? emptyBytes : Uint8Array.of(end),
  }
}

const numbersIn = (ranges: readonly KeyRange[]) =>
  ranges.flatMap(({ start, end }) => {
    const [first, last] = [start[0] ?? 0, end[0] ?? keyCount]
    return Array.from({ length: last - first }, (_, at) => first + at)
  })

describe('a set of key ranges', () => {
  it('matches a set of numbers after random changes', () => {
    const random = seededRandom(20)
    for (let round = 0; round < 50; round++) {
      const ranges = new KeyRangeSet()
      const numbers = new Set<number>()
      for (let change = 0; change < 12; change++) {
        const start = randomBelow(random, keyCount)
        const end = start + randomBelow(random, keyCount - start + 1)
        const isAdded = randomBelow(random, 3) > 0
        if (isAdded) ranges.add(rangeOf(start, end))
        else ranges.remove(rangeOf(start, end))
        // An end of 0 would be empty, which means "unbounded".
        if (end === 0) continue
        for (let key = start; key < end; key++) {
          if (isAdded) numbers.add(key)
          else numbers.delete(key)
        }
        const all = Array.from({ length: keyCount }, (_, key) => key)
        expect(numbersIn(ranges.ranges)).toEqual(all.filter((key) => numbers.has(key)))
        expect(numbersIn(ranges.gaps(rangeOf(3, 20)))).toEqual(
          all.filter((key) => key >= 3 && key < 20 && !numbers.has(key)),
        )
        expect(all.filter((key) => key > 0 && ranges.has(Uint8Array.of(key)))).toEqual(
          all.filter((key) => key > 0 && numbers.has(key)),
        )
      }
    }
  })

  it('merges adjacent ranges', () => {
    const ranges = new KeyRangeSet([rangeOf(2, 4), rangeOf(6, 8), rangeOf(4, 6)])
    expect(ranges.ranges).toEqual([rangeOf(2, 8)])
    ranges.add(rangeOf(0, keyCount))
    expect(ranges.ranges).toEqual([rangeOf(0, keyCount)])
    expect(ranges.gaps(rangeOf(0, keyCount))).toEqual([])
  })
})
