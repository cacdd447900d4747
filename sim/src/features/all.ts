import { configurationFeatures } from './configuration.ts'
import type { Feature } from './feature.ts'
import { pdFaultFeatures } from './pd-faults.ts'
import { schedulingFeatures } from './scheduling.ts'
import { storeFaultFeatures } from './store-faults.ts'
import { workloadFeatures } from './workloads.ts'

/** Where two features set the same option, the later one wins. */
export const allFeatures: readonly Feature[] = [
  ...configurationFeatures,
  ...workloadFeatures,
  ...schedulingFeatures,
  ...storeFaultFeatures,
  ...pdFaultFeatures,
]
