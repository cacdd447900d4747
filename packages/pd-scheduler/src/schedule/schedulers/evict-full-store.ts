import { MiB } from '@stratakv/core'
import type { SchedulerType } from '../cluster-scheduler.ts'
import { createUnhealthyStoreEvictor, type EvictionPolicy } from '../unhealthy-stores.ts'

const name = 'evict-full-store-scheduler'

/**
 * A store with less free space rejects writes: the default of `storage.reserve-space`. A store that reserves more
 * reports 0 available bytes at that point.
 */
const fullBytes = MiB(64)
/** Twice the threshold, so that a single compaction does not make the store flap between full and recovered. */
const recoveredBytes = MiB(128)

const diskFull: EvictionPolicy = {
  reason: 'evict-full-store',
  unhealthy(stores) {
    const up = stores.filter(({ state }) => state === 'Up')
    // A store without a disk, as in memory, reports no capacity. Nothing is known about its space.
    const full = up.filter(({ capacityBytes, availableBytes }) => capacityBytes > 0 && availableBytes < fullBytes)
    // If all stores are full, for example because they share a disk, moving leaders does not help.
    return full.length < up.length ? full : []
  },
  isHealthy: ({ availableBytes }) => availableBytes >= recoveredBytes,
  describe: (id) => `store ${id} is out of disk space`,
  idleMessage: 'no store needs eviction for lack of disk space',
}

/**
 * Evicts leaders from a store that is out of disk space. Such a store rejects writes as a leader, but does no harm as a
 * follower. PD has no such scheduler.
 */
export const evictFullStoreScheduler: SchedulerType = {
  name,
  isDefault: true,
  create: (settings) => createUnhealthyStoreEvictor(name, settings, diskFull),
}
