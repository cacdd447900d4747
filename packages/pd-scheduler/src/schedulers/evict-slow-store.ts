import type { SchedulerType } from '../scheduler.ts'
import { createUnhealthyStoreEvictor, type EvictionPolicy } from '../unhealthy-stores.ts'

const name = 'evict-slow-store-scheduler'

/**
 * Slow score thresholds, as in PD 6.1: a store's leaders are evicted at `evictScore`, unless another store has reached
 * `suspectScore`. The store counts as recovered at `recoveredScore`.
 */
const evictScore = 100
const suspectScore = 80
const recoveredScore = 1

const slowStorePolicy: EvictionPolicy = {
  desc: 'evict-slow-store',
  selectUnhealthy(stores) {
    // If several stores are slow, the likely cause is the load or the network, and eviction would not help.
    const suspects = stores.filter(({ state, slowScore }) => state === 'Up' && slowScore >= suspectScore)
    return suspects.length === 1 ? suspects.filter(({ slowScore }) => slowScore >= evictScore) : []
  },
  isHealthy: ({ slowScore }) => slowScore <= recoveredScore,
  describe: (id) => `store ${id} is slow`,
  idleMessage: 'no store needs eviction for slowness',
}

/**
 * Evicts leaders from a store whose disk has become slow. A slow follower does less harm than a slow leader: every
 * write waits for the leader's disk, but only for enough followers to form a quorum. Enabled by default, as in PD
 * versions after 6.1.
 */
export const evictSlowStoreScheduler: SchedulerType = {
  name,
  isDefault: true,
  create: (settings) => createUnhealthyStoreEvictor(name, settings, slowStorePolicy),
}
