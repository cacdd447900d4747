import type { SchedulerType } from '../scheduler.ts'
import { createUnhealthyStoreEvictor, type EvictionPolicy } from '../unhealthy-stores.ts'

const name = 'evict-full-store-scheduler'

// A store reports no available space while it rejects new data. Only the store knows its reserve.
const diskFullPolicy: EvictionPolicy = {
  desc: 'evict-full-store',
  selectUnhealthy(stores) {
    const up = stores.filter(({ state }) => state === 'Up')
    // An in-memory store reports a capacity of 0, so its free space is unknown.
    const full = up.filter(({ capacityBytes, availableBytes }) => capacityBytes > 0 && availableBytes === 0)
    // If all stores are full, for example because they share a disk, moving leaders does not help.
    return full.length < up.length ? full : []
  },
  isHealthy: ({ availableBytes }) => availableBytes > 0,
  describe: (id) => `store ${id} is out of disk space`,
  idleMessage: 'no store needs eviction for lack of disk space',
}

/**
 * Evicts leaders from a store that is out of disk space. Such a store rejects writes to the regions that it leads. As a
 * follower, it only falls behind. PD has no such scheduler.
 */
export const evictFullStoreScheduler: SchedulerType = {
  name,
  isDefault: true,
  create: (settings) => createUnhealthyStoreEvictor(name, settings, diskFullPolicy),
}
