import { randomBelow } from '@stratakv/core'
import * as v from 'valibot'
import { hottestRegions } from '../flow/hottest-regions.ts'
import { jsonInteger } from '../json-validation.ts'
import { createMovePeerPlan, replicaTargets } from '../replica-move.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { parseSetting } from '../scheduler-settings.ts'

const name = 'shuffle-hot-region-scheduler'
const intervalMs = 1000

/** Continuously moves the leaders of hot regions to random stores. For testing. */
export const shuffleHotRegionScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(input): SchedulerInstance {
    const limit = parseSetting(name, v.optional(jsonInteger('limit should be a positive integer', 1), 1), input.limit)

    return {
      name,
      kind: 'hot-region',
      settings: { name, limit },
      maxRunning: limit,
      plan(view, { random }) {
        const hot = hottestRegions(view)
        const start = hot.length === 0 ? 0 : randomBelow(random, hot.length)
        for (const state of [...hot.slice(start), ...hot.slice(0, start)]) {
          const source = view.store(state.leader?.storeId ?? 0)
          const targets = source === undefined ? [] : replicaTargets(view, state, source)
          if (source === undefined || targets.length === 0) continue

          const target = targets[randomBelow(random, targets.length)]!
          const descriptor = { desc: 'random-move-hot-leader', kind: 'hot-region' } as const
          return {
            plans: [createMovePeerPlan(view, state, source, target, descriptor)],
            nextRunMs: intervalMs,
            hasFixedInterval: true,
          }
        }

        return {
          plans: [],
          pendingOperatorCount: 0,
          explanation: 'no hot region can move to another store now',
          nextRunMs: intervalMs,
        }
      },
    }
  },
}
