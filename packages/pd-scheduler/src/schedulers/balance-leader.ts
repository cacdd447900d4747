import type { SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { AdaptiveLeaderBalancer } from './balance-leader-adaptive.ts'
import { BatchedLeaderBalancer } from './balance-leader-batches.ts'
import { balanceLeaderSchedulerName, balanceLeaderSettings } from './balance-leader-settings.ts'

/** Balances leaders across the stores, with the algorithm selected by `schedule.leader-balance`. */
export const balanceLeaderScheduler: SchedulerType = {
  name: balanceLeaderSchedulerName,
  isDefault: true,
  create(input): SchedulerInstance {
    const settings = balanceLeaderSettings(input)
    const adaptive = new AdaptiveLeaderBalancer(settings.ranges)
    const batched = new BatchedLeaderBalancer(settings)
    return {
      name: balanceLeaderSchedulerName,
      kind: 'leader',
      settings: settings.json,
      maxRunning: Number.POSITIVE_INFINITY,
      // The option can change at run time.
      plan: (view, context) => (view.config.leaderBalance === 'adaptive' ? adaptive : batched).plan(view, context),
    }
  },
}
