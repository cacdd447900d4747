import { checkArgument, is } from './arguments.ts'
import type { Random } from './random.ts'

/**
 * A deterministic random number generator that produces the same sequence on every machine. Not cryptographically
 * secure.
 */
export interface SeededRandom extends Random {
  readonly seed: number
  /**
   * Derives an independent generator from this seed and `name`. Use one generator per test component (disk, network,
   * workload), so that drawing more numbers in one component does not change the sequences of the others.
   */
  fork(name: string): SeededRandom
}

/**
 * Creates a random number generator that repeats its sequence for the same seed.
 *
 * It is a xoshiro128** 1.1 generator (Blackman and Vigna, https://prng.di.unimi.it/xoshiro128starstar.c), with its
 * state initialized from `seed` by a 32-bit SplitMix. `seed` is an integer in [0, 2^53). The period is 2^128 - 1.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { randomBelow, seededRandom } from '@stratakv/core'
 *
 * const draw = (seed: number) => randomBelow(seededRandom(seed), 1000)
 * assert.equal(draw(7), draw(7))
 * ```
 */
export function seededRandom(seed: number): SeededRandom {
  checkArgument('seed', seed, is.unsigned)

  // Make every state word depend on every bit of the seed. The first output is computed from a single state word, so
  // small seeds would otherwise start with similar output. This matters because tests use many small seeds and draw
  // only a few numbers from each.
  const low = splitMix32(seed % 2 ** 32)
  const high = splitMix32(Math.floor(seed / 2 ** 32) ^ 0x5bd1e995)
  let s0 = low() ^ high()
  let s1 = low() ^ high()
  let s2 = low() ^ high()
  // The state must not be all zeros, which would produce only zeros.
  let s3 = (low() ^ high()) | 1

  return {
    seed,
    fork: (name) => seededRandom(hash53(name, seed)),
    uint32() {
      const scrambled = Math.imul(s1, 5)
      const result = Math.imul((scrambled << 7) | (scrambled >>> 25), 9) >>> 0

      const shifted = s1 << 9
      s2 ^= s0
      s3 ^= s1
      s1 ^= s2
      s0 ^= s3
      s2 ^= shifted
      s3 = (s3 << 11) | (s3 >>> 21)
      return result
    },
  }
}

function splitMix32(start: number): () => number {
  let state = start | 0
  return () => {
    state = (state + 0x9e3779b9) | 0
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad)
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97)
    return mixed ^ (mixed >>> 15)
  }
}

/**
 * A 53-bit hash of a name and a seed: two FNV-1a hashes of the UTF-16 code units, mixed by SplitMix so that similar
 * names get very different hashes.
 */
function hash53(name: string, seed: number): number {
  let low = (0x811c9dc5 ^ (seed % 2 ** 32)) | 0
  let high = (0x01000193 ^ Math.floor(seed / 2 ** 32)) | 0
  for (let index = 0; index < name.length; index++) {
    const codeUnit = name.charCodeAt(index)
    low = Math.imul(low ^ codeUnit, 0x01000193)
    high = Math.imul(high ^ codeUnit, 0x01000193) ^ (low >>> 13)
  }
  const lowMixed = splitMix32(low)() >>> 0
  const highMixed = splitMix32(high)() >>> 0
  return (highMixed % 2 ** 21) * 2 ** 32 + lowMixed
}
