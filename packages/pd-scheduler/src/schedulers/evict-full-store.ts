import { MiB } from '@stratakv/core'
import type { SchedulerType } from '../scheduler.ts'
import { createUnhealthyStoreEvictor, type EvictionPolicy } from '../unhealthy-stores.ts'

const name = 'evict-full-store-scheduler'

/**
 * Free space below which a store counts as full. It equals the default of `storage.reserve-space`, below which a store
 * rejects writes. A store with a larger reserve reports 0 available bytes once it reaches that reserve.
 */
const fullThresholdBytes = MiB(64)
/**
 * Free space at which a full store counts as recovered. It is twice the full threshold, so that a single compaction
 * does not make the store flap.
 */
const recoveredThresholdBytes = MiB(128)

const diskFullPolicy: EvictionPolicy = {
  desc: 'evict-full-store',
  selectUnhealthy(stores) {
    const up = stores.filter(({ state }) => state === 'Up')
    // An in-memory store reports a capacity of 0, so its free space is unknown.
    const full = up.filter(
      ({ capacityBytes, availableBytes }) => capacityBytes > 0 && availableBytes < fullThresholdBytes,
    )
    // If all stores are full, for example because they share a disk, moving leaders does not help.
    return full.length < up.length ? full : []
  },
  isHealthy: ({ availableBytes }) => availableBytes >= recoveredThresholdBytes,
  describe: (id) => `store ${id} is out of disk space`,
  idleMessage: 'no store needs eviction for lack of disk space',
}

/**
 * Evicts leaders from a store that is out of disk space. Such a store rejects writes to the regions that it leads, but
 * does no harm as a follower. PD has no such scheduler.
 */
export const evictFullStoreScheduler: SchedulerType = {
  name,
  isDefault: true,
  create: (settings) => createUnhealthyStoreEvictor(name, settings, diskFullPolicy),
}
