import { configurationFeatures } from './configuration.ts'
import { delayFeatures } from './delays.ts'
import { diskSpaceFeature } from './disk-space.ts'
import type { Feature } from './feature.ts'
import { gcFeature } from './gc.ts'
import { learnersFeature } from './learners.ts'
import { pdFaultFeatures } from './pd-faults.ts'
import { pdFormationFeature } from './pd-formation.ts'
import { pdMembershipFeature } from './pd-membership.ts'
import { schedulingFeatures } from './scheduling.ts'
import { storeFaultFeatures } from './store-faults.ts'
import { workloadFeatures } from './workloads.ts'

/** If two features set the same option, the later feature wins. */
export const allFeatures: readonly Feature[] = [
  ...configurationFeatures,
  ...workloadFeatures,
  learnersFeature,
  gcFeature,
  ...schedulingFeatures,
  ...delayFeatures,
  diskSpaceFeature,
  ...storeFaultFeatures,
  ...pdFaultFeatures,
  pdMembershipFeature,
  pdFormationFeature,
]
