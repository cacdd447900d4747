import { randomBelow } from '@stratakv/core'
import { isRegionInRanges } from '../key-ranges.ts'
import { createTransferPlan, leaderTargets } from '../leader-eviction.ts'
import { isSchedulingDenied } from '../placement/region-label.ts'
import { sampleRegions } from '../region-sampling.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { allKeysJson, parseKeyRanges } from '../scheduler-settings.ts'
import { canBeLeaderTarget } from '../store-filters.ts'

const name = 'shuffle-leader-scheduler'
const shuffleIntervalMs = 10
const idleIntervalMs = 500

/** Continuously transfers leaders to random stores. For tests that need frequent leader changes. */
export const shuffleLeaderScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(input): SchedulerInstance {
    const settings = { name, ranges: input.ranges ?? [allKeysJson] }
    const ranges = parseKeyRanges(name, settings.ranges)

    return {
      name,
      kind: 'leader',
      settings,
      plan(view, { random }) {
        const targets = view.stores.filter(canBeLeaderTarget)
        const target = targets.length === 0 ? undefined : targets[randomBelow(random, targets.length)]
        if (target === undefined)
          return { plans: [], explanation: 'no store can accept leaders', nextRunMs: idleIntervalMs }

        for (const state of sampleRegions(view.regions.followersOn(target.id), view, random)) {
          if (
            !isRegionInRanges(state.region, ranges) ||
            view.hasOperator(state.region.id) ||
            !view.hasLeaderStream(state)
          )
            continue
          if (isSchedulingDenied(state.region, view.labels)) continue
          if (!leaderTargets(view, state).some(({ id }) => id === target.id)) continue
          return {
            plans: [createTransferPlan(state, target.id, 'shuffle-leader')],
            nextRunMs: shuffleIntervalMs,
            hasFixedInterval: true,
          }
        }

        return {
          plans: [],
          explanation: `store ${target.id} has no follower that can become the leader`,
          nextRunMs: idleIntervalMs,
        }
      },
    }
  },
}
