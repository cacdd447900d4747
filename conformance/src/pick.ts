import { type Random, randomBelow } from '@stratakv/core'

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[randomBelow(random, items.length)]!
}
