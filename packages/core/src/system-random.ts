import type { Random } from './random.ts'

/** Number of values fetched at once from the platform's cryptographic RNG, because each call to it is expensive. */
const bufferLength = 256

/**
 * Returns the system's random number generator. No other source file may use the platform's RNG directly, so that tests
 * can replace it.
 */
export function systemRandom(): Random {
  const buffer = new Uint32Array(bufferLength)
  let next = bufferLength
  return {
    uint32() {
      if (next === bufferLength) {
        crypto.getRandomValues(buffer)
        next = 0
      }
      return buffer[next++]!
    },
  }
}
