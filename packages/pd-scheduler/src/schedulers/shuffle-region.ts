import { randomBelow, type StoreId } from '@stratakv/core'
import * as v from 'valibot'
import { isRegionInRanges } from '../key-ranges.ts'
import { sampleRegions } from '../region-sampling.ts'
import type { RegionState } from '../regions/region-state.ts'
import { createMovePeerPlan, replicaTargets } from '../replica-move.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { allKeysJson, parseKeyRanges, parseSetting } from '../scheduler-settings.ts'

const name = 'shuffle-region-scheduler'
const shuffleIntervalMs = 10
const idleIntervalMs = 500
const roles = ['leader', 'follower', 'learner']
const rolesSchema = v.array(
  v.picklist(roles, ({ input }) => `invalid role:${input}`),
  'roles should be a list',
)

/**
 * Continuously moves replicas to random stores. For tests that need frequent replica moves. The `roles` setting selects
 * which replicas may move.
 */
export const shuffleRegionScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(input): SchedulerInstance {
    const settings = { ranges: input.ranges ?? [allKeysJson], roles: input.roles ?? roles }
    const ranges = parseKeyRanges(name, settings.ranges)
    const allowed = parseSetting(name, rolesSchema, settings.roles)
    const isAllowed = ({ region, leader }: RegionState, id: StoreId) => {
      const peer = region.peers.find(({ storeId }) => storeId === id)
      return allowed.includes(peer?.id === leader?.id ? 'leader' : peer?.role === 'learner' ? 'learner' : 'follower')
    }

    return {
      name,
      kind: 'region',
      settings,
      plan(view, { random }) {
        const stores = view.stores.filter(({ state }) => state === 'Up')
        const source = stores.length === 0 ? undefined : stores[randomBelow(random, stores.length)]
        if (source === undefined) return { plans: [], explanation: 'no store is up', nextRunMs: idleIntervalMs }

        for (const list of [view.regions.followersOn(source.id), view.regions.leadersOn(source.id)]) {
          for (const state of sampleRegions(list, view, random)) {
            if (!isRegionInRanges(state.region, ranges) || !isAllowed(state, source.id)) continue
            const targets = replicaTargets(view, state, source)
            if (targets.length === 0) continue
            const target = targets[randomBelow(random, targets.length)]!
            const plan = createMovePeerPlan(view, state, source, target, { desc: 'shuffle-region', kind: 'region' })
            return { plans: [plan], nextRunMs: shuffleIntervalMs, hasFixedInterval: true }
          }
        }

        return {
          plans: [],
          explanation: `store ${source.id} has no replica that could move`,
          nextRunMs: idleIntervalMs,
        }
      },
    }
  },
}
