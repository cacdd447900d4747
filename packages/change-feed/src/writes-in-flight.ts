import { is, type Region, type Timestamp } from '@stratakv/core'

/**
 * The writes of this store that choose their commit timestamps themselves: async commits, one-phase commits and raw writes with versions.
 * While such a write is under way, the region's data does not show it yet.
 */
export interface WritesInFlight {
  /** From this call on, no write that chooses its timestamp takes one at or below `timestamp`. */
  raise(timestamp: Timestamp): void
  /** All writes to the region that are under way will commit above this timestamp. `undefined`: none is under way. */
  lowest(region: Region): Timestamp | undefined
}

export const writesInFlightCheck = is.implementing('WritesInFlight', 'raise', 'lowest')
