import type { Clock, Instant, KvEngine, Region, RegionId } from '@stratakv/core'
import { dataEndKey, dataKey } from '../keys.ts'

export interface SpaceReclaimerDeps {
  readonly engine: KvEngine
  readonly clock: Clock
}

/** Minimum time between two compactions of a region, however many keys are deleted. */
const cooldownMs = 60_000

interface DeletedKeys {
  region: Region
  keyCount: number
}

/**
 * Counts the deleted keys of each region, and manually compacts the region with the most deletes. The engine's own
 * compaction eventually frees that space, but possibly too late for a nearly full disk.
 */
export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDeps
  readonly #deletedKeys = new Map<RegionId, DeletedKeys>()
  readonly #cooldownUntil = new Map<RegionId, Instant>()

  constructor(deps: SpaceReclaimerDeps) {
    this.#deps = deps
  }

  /** @param keyCount number of deleted keys, or Infinity for a range delete */
  recordDeletes(region: Region, keyCount: number): void {
    const existing = this.#deletedKeys.get(region.id)
    if (existing === undefined) this.#deletedKeys.set(region.id, { region, keyCount })
    else {
      existing.region = region
      existing.keyCount += keyCount
    }
  }

  /** Compacts the region with the most deleted keys, if there is any. */
  async reclaim(): Promise<void> {
    const { engine, clock } = this.#deps
    if (engine.compactRange === undefined) return
    let candidate: DeletedKeys | undefined
    for (const deletedKeys of this.#deletedKeys.values()) {
      if (clock.now() < (this.#cooldownUntil.get(deletedKeys.region.id) ?? 0)) continue
      if (candidate === undefined || deletedKeys.keyCount > candidate.keyCount) candidate = deletedKeys
    }
    if (candidate === undefined) return
    const { id, startKey, endKey } = candidate.region
    this.#deletedKeys.delete(id)
    this.#cooldownUntil.set(id, clock.now() + cooldownMs)
    for (const cf of ['default', 'write'] as const) await engine.compactRange(cf, dataKey(startKey), dataEndKey(endKey))
  }
}
