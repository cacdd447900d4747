import { balanceRegions, describeRegionBalance } from '../balance.ts'
import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'

const idleIntervalMs = 500

/** Balances the replica counts of the stores. */
export const balanceRegionScheduler: SchedulerType = {
  name: 'balance-region-scheduler',
  isDefault: true,
  create: (settings): SchedulerInstance => ({
    name: 'balance-region-scheduler',
    kind: 'region',
    settings,
    plan(view, { random }) {
      const plan = balanceRegions(view, random)
      if (plan === undefined) return { plans: [], explanation: describeRegionBalance(view), nextRunMs: idleIntervalMs }
      return { plans: [plan], nextRunMs: 0 }
    },
  }),
}
