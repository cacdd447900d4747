import type { Clock, Region, RegionHeartbeat, RegionId } from '@stratakv/core'
import { type RegionHeartbeatResult, RegionsInfo } from '@stratakv/pd-scheduler/internal'
import type { HealthHistory } from './health/health-history.ts'
import type { Metadata } from './metadata.ts'
import { decodeRegion, metadataKeys, type PersistedValues } from './persisted-values.ts'
import { RegionSaver } from './region-saver.ts'

export interface RegionCacheDeps {
  readonly clock: Clock
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly health: Pick<HealthHistory, 'onRegionRemoved'>
}

/** The regions that PD knows, in memory and on disk. Changes are saved within a few seconds. */
export class RegionCache {
  readonly regions = new RegionsInfo()
  readonly #saver: RegionSaver
  readonly #health: RegionCacheDeps['health']

  /** Loads the saved regions. @throws PD_METADATA_VALUE */
  constructor({ clock, metadata, values, health }: RegionCacheDeps) {
    this.#saver = new RegionSaver(metadata, clock)
    this.#health = health
    for (const region of values.decodeAll(metadataKeys.regionPrefix, decodeRegion)) this.regions.restore(region)
  }

  /** @throws StaleRegionError */
  report(heartbeat: RegionHeartbeat): RegionHeartbeatResult {
    const result = this.regions.report(heartbeat)
    if (result.needsPersist) this.#saver.save(heartbeat.region)
    for (const { region } of result.removed) {
      this.#saver.remove(region.id)
      this.#health.onRegionRemoved(region.id)
    }
    return result
  }

  /** Drops a region from memory only. Returns false if it is unknown. */
  drop(id: RegionId): boolean {
    this.#health.onRegionRemoved(id)
    return this.regions.remove(id)
  }

  /** Durably puts the regions into the cache, in place of all that they overlap, even newer ones. */
  async replace(regions: readonly Region[]): Promise<void> {
    for (const region of regions) {
      const overlapping = this.regions.scan(region.startKey, region.endKey, 0).map((state) => state.region.id)
      for (const id of [region.id, ...overlapping]) if (this.drop(id)) this.#saver.remove(id)
      this.regions.restore(region)
      this.#saver.save(region)
    }
    await this.flush()
  }

  /** Resolves when the changes so far are durable. */
  flush(): Promise<void> {
    return this.#saver.flush()
  }
}
