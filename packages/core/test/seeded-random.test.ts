import { InvalidArgumentError, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'

const draws = (random: { uint32(): number }, count = 8) => Array.from({ length: count }, () => random.uint32())

describe('seededRandom', () => {
  it('produces a stable sequence, which recorded seeds rely on', () => {
    expect(draws(seededRandom(0), 4)).toEqual([3537168312, 3408869669, 1568621095, 512711364])
    expect(draws(seededRandom(1), 4)).toEqual([1859756884, 2932928853, 1348694823, 1395335378])
    expect(draws(seededRandom(2 ** 53 - 1), 4)).toEqual([953100580, 2647916238, 1413619168, 1018684593])
    expect(draws(seededRandom(1).fork('disk'), 4)).toEqual([2260656694, 3102097945, 3479543222, 3665481784])
  })

  it('matches a bigint reference implementation', () => {
    // The generator is xoshiro128**.
    const state = initialState(7n)
    const reference = () => {
      const result = (rotate((state[1]! * 5n) % word, 7n) * 9n) % word
      const shifted = (state[1]! << 9n) % word
      state[2]! ^= state[0]!
      state[3]! ^= state[1]!
      state[1]! ^= state[2]!
      state[0]! ^= state[3]!
      state[2]! ^= shifted
      state[3] = rotate(state[3]!, 11n)
      return Number(result)
    }
    expect(draws(seededRandom(7), 1_000)).toEqual(Array.from({ length: 1_000 }, reference))
  })

  it('differs for nearby seeds, including in their high bits', () => {
    const seeds = [0, 1, 2, 3, 2 ** 32, 2 ** 32 + 1, 2 ** 33, 2 ** 52, 2 ** 53 - 1]
    const firsts = seeds.map((seed) => draws(seededRandom(seed), 2).join())
    expect(new Set(firsts).size).toBe(seeds.length)
  })

  // Regression test: the first number used to depend only on the upper half of the seed.
  it('has a uniform first number across small seeds', () => {
    const seedCount = 4_000
    const firsts = Array.from({ length: seedCount }, (_, seed) => seededRandom(seed).uint32())

    for (const twoBits of [0b00, 0b01, 0b10, 0b11]) {
      const deviation = (matches: number[]) => Math.abs(matches.length - seedCount / 4)
      expect(deviation(firsts.filter((first) => first >>> 30 === twoBits)), 'highest bits').toBeLessThan(200)
      expect(deviation(firsts.filter((first) => (first & 0b11) === twoBits)), 'lowest bits').toBeLessThan(200)
    }
  })

  it('forks by name, regardless of earlier draws', () => {
    const random = seededRandom(5)
    const before = draws(random.fork('disk'))
    draws(random, 100)
    expect(draws(random.fork('disk'))).toEqual(before)
    expect(draws(random.fork('network'))).not.toEqual(before)
    expect(draws(seededRandom(6).fork('disk'))).not.toEqual(before)
    expect(draws(random.fork('disk').fork('disk'))).not.toEqual(before)
  })

  it('rejects seeds that are not non-negative safe integers', () => {
    for (const seed of [-1, 0.5, 2 ** 53, Number.NaN]) expect(() => seededRandom(seed)).toThrow(InvalidArgumentError)
  })
})

const word = 1n << 32n

function rotate(value: bigint, by: bigint): bigint {
  return ((value << by) | (value >> (32n - by))) % word
}

/** Expands each half of the seed with SplitMix32, and combines them into four words that are not all zero. */
function initialState(seed: bigint): bigint[] {
  const chain = (start: bigint) => {
    let at = start
    return () => {
      at = (at + 0x9e3779b9n) % word
      let mixed = ((at ^ (at >> 16n)) * 0x21f0aaadn) % word
      mixed = ((mixed ^ (mixed >> 15n)) * 0x735a2d97n) % word
      return mixed ^ (mixed >> 15n)
    }
  }
  const low = chain(seed % word)
  const high = chain((seed / word) ^ 0x5bd1e995n)
  const words = Array.from({ length: 4 }, () => low() ^ high())
  words[3]! |= 1n
  return words
}
