import { type Random, randomBelow } from '@stratakv/core'

/** The outcome of an unsynced change in a power failure. Only a data write can be torn (partially persisted). */
export type WriteOutcome = 'kept' | 'lost' | 'torn'

/**
 * Picks outcomes for `count` unsynced changes, oldest first. If each outcome were picked independently, simple cases
 * such as "all lost" would almost never occur. So this function first chooses one of four modes: all lost, all kept, a
 * prefix kept and the next change torn, or each picked independently.
 */
export function pickOutcomes(count: number, random: Random): WriteOutcome[] {
  if (count === 0) return []
  switch (randomBelow(random, 4)) {
    case 0:
      return new Array<WriteOutcome>(count).fill('lost')
    case 1:
      return new Array<WriteOutcome>(count).fill('kept')
    case 2: {
      const keptCount = randomBelow(random, count + 1)
      return Array.from({ length: count }, (_, index) =>
        index < keptCount ? 'kept' : index === keptCount ? 'torn' : 'lost',
      )
    }
    default:
      return Array.from({ length: count }, () => (['kept', 'lost', 'torn'] as const)[randomBelow(random, 3)]!)
  }
}
