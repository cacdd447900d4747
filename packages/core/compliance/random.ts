import { type Random, randomBelow, randomFraction } from '../src/random.ts'
import type { TestApi } from './test-api.ts'

/** Tells `randomCompliance` how to create the implementation under test. */
export interface RandomComplianceOptions {
  /** Called once for each test. */
  create(): Random | Promise<Random>
  /**
   * True if all instances from `create` produce the same sequence. If false (the default), their sequences must differ.
   */
  readonly repeatable?: boolean
}

/**
 * Compliance suite for {@link Random}. The statistical checks allow seven standard deviations, so a uniform source
 * fails about one run in 10^11, while a biased source fails reliably.
 */
export function randomCompliance(t: TestApi, options: RandomComplianceOptions): void {
  const { describe, it, expect } = t
  const drawCount = 32_768

  describe('random compliance', () => {
    it('returns integers in [0, 2^32)', async () => {
      const random = await options.create()
      for (let draw = 0; draw < 10_000; draw++) {
        const drawn = random.uint32()
        if (!Number.isInteger(drawn) || drawn < 0 || drawn >= 2 ** 32) expect(drawn).toBe('an unsigned 32-bit integer')
      }
    })

    it('sets every bit half of the time', async () => {
      const random = await options.create()
      const setCounts = new Array<number>(32).fill(0)
      for (let draw = 0; draw < drawCount; draw++) {
        const drawn = random.uint32()
        for (let bit = 0; bit < 32; bit++) setCounts[bit]! += (drawn >>> bit) & 1
      }
      // The standard deviation of one count is 90.5.
      for (const [bit, count] of setCounts.entries()) {
        expect([bit, Math.abs(count - drawCount / 2) < 650]).toEqual([bit, true])
      }
    })

    it('shows no correlation between consecutive numbers', async () => {
      const random = await options.create()
      // The top bits of two consecutive numbers form one of four combinations, which must be equally frequent.
      const pairCounts = [0, 0, 0, 0]
      let previousBit = random.uint32() >>> 31
      for (let draw = 0; draw < drawCount; draw++) {
        const bit = random.uint32() >>> 31
        pairCounts[previousBit * 2 + bit]!++
        previousBit = bit
      }
      for (const count of pairCounts) expect(Math.abs(count - drawCount / 4) < 650).toBe(true)
    })

    it('repeats its sequence only if it is repeatable', async () => {
      const [firstSource, secondSource] = [await options.create(), await options.create()]
      const draws = (random: Random) => Array.from({ length: 64 }, () => random.uint32())
      const first = draws(firstSource)
      const second = draws(secondSource)
      if (options.repeatable) expect(second).toEqual(first)
      else expect(first.some((drawn, index) => drawn !== second[index])).toBe(true)
      expect(draws(firstSource).some((drawn, index) => drawn !== first[index])).toBe(true)
    })

    it('produces uniform fractions and bounded integers', async () => {
      const random = await options.create()
      const counts = new Array<number>(10).fill(0)
      let sum = 0
      for (let draw = 0; draw < drawCount; draw++) {
        counts[randomBelow(random, 10)]!++
        sum += randomFraction(random)
      }
      // Standard deviations: 54 for a count, 0.0016 for the mean.
      for (const count of counts) expect(Math.abs(count - drawCount / 10) < 400).toBe(true)
      expect(Math.abs(sum / drawCount - 0.5) < 0.012).toBe(true)
    })
  })
}
