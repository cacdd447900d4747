import { evictLeaders, maxConcurrentEvictions } from '../leader-eviction.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { allKeysJson, parseKeyRanges } from '../scheduler-settings.ts'

const name = 'label-scheduler'
const idleIntervalMs = 500

/**
 * Moves leaders off stores with a label that has the property `reject-leader`
 * (`pd-ctl config set label-property reject-leader KEY VALUE`).
 */
export const labelScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(input): SchedulerInstance {
    const settings = { name, ranges: input.ranges ?? [allKeysJson] }
    const ranges = parseKeyRanges(name, settings.ranges)
    return {
      name,
      kind: 'leader',
      settings,
      maxRunning: maxConcurrentEvictions,
      plan(view, context) {
        const stores = view.stores.filter(({ isLeaderRejected }) => isLeaderRejected).map(({ id }) => ({ id, ranges }))
        if (stores.length > 0) return evictLeaders(view, stores, 'label-reject-leader', context)
        return {
          plans: [],
          explanation: 'no store has a label with the property reject-leader',
          nextRunMs: idleIntervalMs,
        }
      },
    }
  },
}
