import { columnFamilies, type FlowSignals } from '@stratakv/core'

/** An engine without a backlog. */
export function quietSignals(): FlowSignals {
  const debt = { columnFamilies, waitingMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
  return { brakes: {}, rangeDeletionCount: 0, debts: () => [debt] }
}
