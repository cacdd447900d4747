import type { RegionId, Timestamp } from '@stratakv/core'

/** A prewrite whose locks are not applied yet. */
export interface PrewriteInFlight {
  /** Call it when the write is applied or has failed. Idempotent. */
  release(): void
}

interface Entry {
  readonly closedTs: Timestamp
  readonly waiters: (() => void)[]
}

/**
 * Tracks prewrites from the moment that they choose their `Lock.closedTs` until their locks are visible. Two-phase commit
 * has no memory locks, so a backup or a change feed could otherwise pass a timestamp at which the locks may still commit.
 */
export class PrewritesInFlight {
  readonly #byRegion = new Map<RegionId, Set<Entry>>()

  /** @param closedTs the prewrite's keys will commit above it */
  begin(regionId: RegionId, closedTs: Timestamp): PrewriteInFlight {
    const entry: Entry = { closedTs, waiters: [] }
    const entries = this.#byRegion.get(regionId) ?? new Set()
    this.#byRegion.set(regionId, entries.add(entry))
    return {
      release: () => {
        if (!entries.delete(entry)) return
        if (entries.size === 0) this.#byRegion.delete(regionId)
        for (const wake of entry.waiters) wake()
      },
    }
  }

  /** All prewrites in flight to the region commit above the result. `undefined` if there are none. */
  minClosedTs(regionId: RegionId): Timestamp | undefined {
    let lowest: Timestamp | undefined
    for (const { closedTs } of this.#byRegion.get(regionId) ?? [])
      if (lowest === undefined || closedTs < lowest) lowest = closedTs
    return lowest
  }

  /** Resolves when the region's current prewrites that could commit at or below `timestamp` have ended. */
  async awaitBelow(regionId: RegionId, timestamp: Timestamp): Promise<void> {
    const earlier = [...(this.#byRegion.get(regionId) ?? [])].filter(({ closedTs }) => closedTs < timestamp)
    await Promise.all(earlier.map(({ waiters }) => new Promise<void>((resolve) => waiters.push(resolve))))
  }
}
