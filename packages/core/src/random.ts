import { assert } from './assert.ts'

/** The only source of random numbers in StrataKV, so that tests can replace it. */
export interface Random {
  /** Uniform over [0, 2^32). */
  uint32(): number
}

/** A random number, uniform over [0, 1) with 32 bits of resolution. */
export function randomFraction(random: Random): number {
  return random.uint32() / 2 ** 32
}

/**
 * Returns a uniform random integer in [0, bound). `bound` is an integer in [1, 2^32]. Uses rejection sampling to avoid
 * modulo bias.
 */
export function randomBelow(random: Random, bound: number): number {
  assert(Number.isInteger(bound) && bound >= 1 && bound <= 2 ** 32, 'the bound must be from 1 to 2^32')
  const unbiasedLimit = 2 ** 32 - (2 ** 32 % bound)
  for (;;) {
    const value = random.uint32()
    if (value < unbiasedLimit) return value % bound
  }
}
