import type { StoreId } from '@stratakv/core'
import type { StoreStateName } from '@stratakv/pd-scheduler'
import { SlowStoreDetector, slowScores } from '@stratakv/pd-scheduler/internal'
import type { ClusterRegistry } from './cluster-registry.ts'
import type { PersistOptions } from './schedule/persist-options.ts'
import type { ServingTime } from './serving-time.ts'
import { isStoreReachable, type StoreRecord, storeStateName } from './stores.ts'

export interface StoreStatusDeps {
  readonly cluster: ClusterRegistry
  readonly servingTime: ServingTime
  readonly settings: PersistOptions
}

/** The state of each store now, as its heartbeats show it. */
export class StoreStatus {
  /** Takes serving times. */
  readonly slowStores = new SlowStoreDetector()
  readonly #deps: StoreStatusDeps

  constructor(deps: StoreStatusDeps) {
    this.#deps = deps
  }

  /** The stores that are not tombstones, sorted by id. */
  all(): readonly StoreRecord[] {
    return this.#deps.cluster.stores.all({ includeTombstones: false })
  }

  get(id: StoreId): StoreRecord | undefined {
    return this.#deps.cluster.stores.get(id)
  }

  stateName(record: StoreRecord): StoreStateName {
    const { servingTime, settings } = this.#deps
    return storeStateName(record, servingTime.elapsedMs(), settings.current.maxStoreDownTimeMs)
  }

  isReachable(id: StoreId): boolean {
    const record = this.get(id)
    return record !== undefined && isStoreReachable(record, this.#deps.servingTime.elapsedMs())
  }

  slowScore({ stats }: StoreRecord): number {
    return stats === undefined ? slowScores.healthy : this.slowStores.scoreOf(stats, this.#deps.servingTime.elapsedMs())
  }
}
