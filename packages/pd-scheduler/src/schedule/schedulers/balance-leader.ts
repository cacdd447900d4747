import type { ClusterScheduler, SchedulerType } from '../cluster-scheduler.ts'
import { AdaptiveLeaderBalance } from './balance-leader-adaptive.ts'
import { BatchedLeaderBalance } from './balance-leader-batches.ts'
import { balanceLeaderName, balanceLeaderSettings } from './balance-leader-settings.ts'

/** Balances leaders across the stores, with the algorithm selected by `schedule.leader-balance`. */
export const balanceLeaderScheduler: SchedulerType = {
  name: balanceLeaderName,
  isDefault: true,
  create(given): ClusterScheduler {
    const settings = balanceLeaderSettings(given)
    const adaptive = new AdaptiveLeaderBalance(settings.ranges)
    const batched = new BatchedLeaderBalance(settings)
    return {
      name: balanceLeaderName,
      kind: 'leader',
      settings: settings.json,
      maxRunning: Number.POSITIVE_INFINITY,
      // The option can change at run time.
      plan: (view, context) => (view.config.leaderBalance === 'adaptive' ? adaptive : batched).plan(view, context),
    }
  },
}
