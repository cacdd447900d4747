import type { Clock, Instant, KvEngine, Region, RegionId } from '@stratakv/core'
import { dataEndKey, dataKey } from '../keys.ts'

export interface SpaceReclaimerDeps {
  readonly engine: KvEngine
  readonly clock: Clock
}

/** Minimum time between two compactions of a region, however many keys are deleted. */
const cooldownMs = 60_000

interface Garbage {
  region: Region
  keyCount: number
}

/**
 * Counts the deleted keys of each region, and manually compacts the region with the most deletes. The engine's own
 * compaction eventually frees that space, but possibly too late for a nearly full disk.
 */
export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  readonly #garbage = new Map<RegionId, Garbage>()
  readonly #cooldownUntil = new Map<RegionId, Instant>()

  constructor(deps: SpaceReclaimerDeps) {
    this.#deps = deps
  }

  /** @param keyCount number of deleted keys, or Infinity for a range delete */
  deleted(region: Region, keyCount: number): void {
    const known = this.#garbage.get(region.id)
    if (known === undefined) this.#garbage.set(region.id, { region, keyCount })
    else {
      known.region = region
      known.keyCount += keyCount
    }
  }

  /** Compacts the region with the most deleted keys, if there is any. */
  async reclaim(): Promise<void> {
    const { engine, clock } = this.#deps
    if (engine.compactRange === undefined) return
    let worst: Garbage | undefined
    for (const garbage of this.#garbage.values()) {
      if (clock.now() < (this.#cooldownUntil.get(garbage.region.id) ?? 0)) continue
      if (worst === undefined || garbage.keyCount > worst.keyCount) worst = garbage
    }
    if (worst === undefined) return
    const { id, startKey, endKey } = worst.region
    this.#garbage.delete(id)
    this.#cooldownUntil.set(id, clock.now() + cooldownMs)
    for (const cf of ['default', 'write'] as const) await engine.compactRange(cf, dataKey(startKey), dataEndKey(endKey))
  }
}
