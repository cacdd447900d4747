import type { Random } from './random.ts'

/** Number of values fetched at once from the platform's cryptographic RNG, because each call to it is expensive. */
const blockLength = 256

/**
 * Returns the system's random number generator. No other source file may use the platform's RNG directly, so that tests
 * can replace it.
 */
export function systemRandom(): Random {
  const block = new Uint32Array(blockLength)
  let next = blockLength
  return {
    uint32() {
      if (next === blockLength) {
        crypto.getRandomValues(block)
        next = 0
      }
      return block[next++]!
    },
  }
}
