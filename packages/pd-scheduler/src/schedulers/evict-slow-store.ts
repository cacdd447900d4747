import type { SchedulerType } from '../scheduler.ts'
import { slowScores } from '../slow-store-detector.ts'
import { createUnhealthyStoreEvictor, type EvictionPolicy } from '../unhealthy-stores.ts'

const name = 'evict-slow-store-scheduler'

const slowStorePolicy: EvictionPolicy = {
  desc: 'evict-slow-store',
  selectUnhealthy(stores) {
    const up = stores.filter(({ state }) => state === 'Up')
    const slow = up.filter(({ slowScore }) => slowScore >= slowScores.slow)
    // If half of the stores are slow, the likely cause is the load, and eviction would not help.
    return slow.length === 1 || slow.length < up.length / 2 ? slow : []
  },
  isHealthy: ({ slowScore }) => slowScore <= slowScores.healthy,
  // Several times as long as it takes to notice a relapse, which then affects few regions.
  rampUpMs: 30_000,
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
