import { ownerOfRegion } from '@stratakv/api-v2'
import type { Region, RegionId } from '@stratakv/core'
import type { Store } from '@stratakv/server'
import type { Owner } from './key-owner.ts'

export interface OwnedRegion {
  readonly region: Region
  readonly owner: Owner
}

/**
 * The keyspace of each region on this store. A region's ID and version determine its range, so an entry is true for
 * requests of its version even if the replica has been removed since.
 */
export class RegionOwners {
  readonly #byId = new Map<RegionId, OwnedRegion>()
  #sizeAfterCleanup = 0

  get(id: RegionId): OwnedRegion | undefined {
    return this.#byId.get(id)
  }

  track(store: Pick<Store, 'regions' | 'observe'>): void {
    for (const region of store.regions) this.#set(region)
    store.observe({
      onRegionChange: (change) => {
        this.#set(change.region)
        if (change.type === 'split') for (const region of change.created) this.#set(region)
        if (change.type === 'merge') this.#byId.delete(change.source.id)
        // The removal of a replica is not reported, but each replica that arrives brings a chance to forget others.
        if (change.type === 'snapshot') this.#forgetRemoved(store)
      },
    })
  }

  #forgetRemoved(store: Pick<Store, 'regions'>): void {
    if (this.#byId.size < 2 * this.#sizeAfterCleanup + 1024) return
    // The store lists the new replica only after it has reported it.
    void Promise.resolve().then(() => {
      const present = new Set(store.regions.map(({ id }) => id))
      for (const id of this.#byId.keys()) if (!present.has(id)) this.#byId.delete(id)
      this.#sizeAfterCleanup = this.#byId.size
    })
  }

  #set(region: Region): void {
    this.#byId.set(region.id, { region, owner: ownerOfRegion(region) })
  }
}
