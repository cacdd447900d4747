import { below, type Random } from '@stratakv/core'

/** The outcome of an unsynced change in a power failure. Only a data write can be torn (partially persisted). */
export type Fate = 'kept' | 'lost' | 'torn'

/**
 * Picks outcomes for `count` unsynced changes, oldest first. Independent picks would make the simple cases very rare,
 * so this first chooses one of four modes: all lost, all kept, a prefix kept and the next change torn, or each picked
 * independently.
 */
export function fates(count: number, random: Random): Fate[] {
  if (count === 0) return []
  switch (below(random, 4)) {
    case 0:
      return new Array<Fate>(count).fill('lost')
    case 1:
      return new Array<Fate>(count).fill('kept')
    case 2: {
      const keptCount = below(random, count + 1)
      return Array.from({ length: count }, (_, index) =>
        index < keptCount ? 'kept' : index === keptCount ? 'torn' : 'lost',
      )
    }
    default:
      return Array.from({ length: count }, () => (['kept', 'lost', 'torn'] as const)[below(random, 3)]!)
  }
}
