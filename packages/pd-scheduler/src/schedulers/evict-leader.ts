import { evictLeaders, maxConcurrentEvictions } from '../leader-eviction.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { parseRequestedStoreId, parseStoreRanges, withoutStore, withStore } from '../store-ranges.ts'

const name = 'evict-leader-scheduler'

/**
 * Keeps stores free of leaders, for example before they are restarted. One scheduler covers several stores, as in PD:
 * the settings map each store to the key ranges from which its leaders are evicted.
 */
export const evictLeaderScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(settings): SchedulerInstance {
    const stores = parseStoreRanges(name, settings)
    return {
      name,
      kind: 'leader',
      settings,
      maxRunning: maxConcurrentEvictions,
      pausedStores: stores.map(({ id }) => id),
      plan: (view, context) => evictLeaders(view, stores, 'evict-leader', context),
    }
  },
  change: (current, request, view) => withStore(current, parseRequestedStoreId(name, request, view), request.ranges),
  withoutStore,
}
