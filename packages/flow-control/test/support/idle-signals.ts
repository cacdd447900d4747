import { columnFamilies, type FlowControlFactors } from '@stratakv/core'

/** An engine without a backlog. */
export function idleSignals(): FlowControlFactors {
  const backlog = { columnFamilies, immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
  return { stallThresholds: {}, rangeDeletionCount: 0, backlogs: () => [backlog] }
}
