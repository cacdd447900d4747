import { randomBelow, type SeededRandom } from '@stratakv/core'

/** Returns a random element of `items`, which must not be empty. */
export function pick<T>(random: SeededRandom, items: readonly T[]): T {
  return items[randomBelow(random, items.length)]!
}
