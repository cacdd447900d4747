import type { SchedulerType } from '../cluster-scheduler.ts'
import { evictFromUnwellStores, type StoreTrouble } from '../unwell-stores.ts'

const name = 'evict-slow-store-scheduler'

/** Slow score thresholds, as in PD 6.1: a store is evicted at the maximum score and has recovered at the minimum. */
const evictScore = 100
const suspectScore = 80
const wellScore = 1

const slowness: StoreTrouble = {
  reason: 'evict-slow-store',
  ill(stores) {
    // If several stores are slow, the cause is the load or the network, and eviction would not help.
    const suspects = stores.filter(({ state, slowScore }) => state === 'Up' && slowScore >= suspectScore)
    return suspects.length === 1 ? suspects.filter(({ slowScore }) => slowScore >= evictScore) : []
  },
  isWell: ({ slowScore }) => slowScore <= wellScore,
  describe: (id) => `store ${id} is slow`,
  none: 'no store needs eviction for slowness',
}

/**
 * Evicts leaders from a store whose disk has become slow. Each write waits for its leader's disk, but only for the
 * faster half of the followers. Enabled by default, as in later PD versions.
 */
export const evictSlowStoreScheduler: SchedulerType = {
  name,
  isDefault: true,
  create: (settings) => evictFromUnwellStores(name, settings, slowness),
}
