import type { SchedulerType } from '../scheduler.ts'
import { balanceHotRegionScheduler } from './balance-hot-region.ts'
import { balanceLeaderScheduler } from './balance-leader.ts'
import { balanceRegionScheduler } from './balance-region.ts'
import { evictFullStoreScheduler } from './evict-full-store.ts'
import { evictLeaderScheduler } from './evict-leader.ts'
import { evictSlowStoreScheduler } from './evict-slow-store.ts'
import { grantHotRegionScheduler } from './grant-hot-region.ts'
import { grantLeaderScheduler } from './grant-leader.ts'
import { labelScheduler } from './label.ts'
import { scatterRangeScheduler } from './scatter-range.ts'
import { shuffleHotRegionScheduler } from './shuffle-hot-region.ts'
import { shuffleLeaderScheduler } from './shuffle-leader.ts'
import { shuffleRegionScheduler } from './shuffle-region.ts'

/** All built-in scheduler types. */
export const schedulerTypes: readonly SchedulerType[] = [
  balanceHotRegionScheduler,
  balanceLeaderScheduler,
  balanceRegionScheduler,
  evictFullStoreScheduler,
  evictLeaderScheduler,
  evictSlowStoreScheduler,
  grantHotRegionScheduler,
  grantLeaderScheduler,
  labelScheduler,
  scatterRangeScheduler,
  shuffleHotRegionScheduler,
  shuffleLeaderScheduler,
  shuffleRegionScheduler,
]

/** Schedulers of PD 6.1 that are not implemented. */
export const unsupportedSchedulerTypes = ['random-merge-scheduler', 'split-bucket-scheduler']

/** Finds the type of a built-in scheduler from the scheduler's name. */
export function findBuiltInType(name: string): SchedulerType | undefined {
  return schedulerTypes.find((type) => name === type.name || name.startsWith(`${type.name}-`))
}
