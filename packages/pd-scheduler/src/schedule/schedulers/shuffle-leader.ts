import { below } from '@stratakv/core'
import { InvalidSchedulerError } from '../../errors.ts'
import type { ClusterScheduler, SchedulerType } from '../cluster-scheduler.ts'
import { allKeysJson, keyRangesOf } from '../key-range-json.ts'
import { isWithin } from '../key-ranges.ts'
import { followersThatCaughtUp, transferPlan } from '../leader-eviction.ts'
import { mayTakeLead } from '../placement/permitted-moves.ts'
import { isSchedulingDenied } from '../placement/region-label.ts'
import { drawRegions } from '../region-draw.ts'
import { mayLead } from '../store-choice.ts'

const name = 'shuffle-leader-scheduler'
const shuffleMs = 10
const idleMs = 500

/** Continuously transfers leaders to random stores. For tests that need frequent leader changes. */
export const shuffleLeaderScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(given): ClusterScheduler {
    const settings = { name, ranges: given.ranges ?? [allKeysJson] }
    const ranges = keyRangesOf(settings.ranges)
    if (ranges === undefined) throw new InvalidSchedulerError(name, 'ranges should be a list of key ranges')
    return {
      name,
      kind: 'leader',
      settings,
      plan(view, { random }) {
        const targets = view.stores.filter(mayLead)
        const target = targets.length === 0 ? undefined : targets[below(random, targets.length)]
        if (target === undefined) return { plans: [], held: 'no store can accept leaders', nextMs: idleMs }
        for (const state of drawRegions(view.regions.followersOn(target.id), view, random)) {
          if (!isWithin(state.region, ranges) || view.hasOperator(state.region.id) || !view.isHeard(state)) continue
          if (view.store(state.leader!.storeId)?.isLeaderTransferPaused) continue
          if (isSchedulingDenied(state.region, view.labels) || !mayTakeLead(state, target.id, view)) continue
          if (!followersThatCaughtUp(state).includes(target.id)) continue
          return { plans: [transferPlan(state, target.id, 'shuffle-leader')], nextMs: shuffleMs, isPaced: true }
        }
        return { plans: [], held: `store ${target.id} has no follower that can become the leader`, nextMs: idleMs }
      },
    }
  },
}
