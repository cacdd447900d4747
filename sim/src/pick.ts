import { randomBelow, type SeededRandom } from '@stratakv/core'

/** One of `items`, which must not be empty. */
export function pick<T>(random: SeededRandom, items: readonly T[]): T {
  return items[randomBelow(random, items.length)]!
}
