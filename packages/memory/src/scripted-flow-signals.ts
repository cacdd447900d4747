import {
  assert,
  type ColumnFamily,
  checkArgument,
  columnFamilies,
  type EngineBrakes,
  engineBrakesCheck,
  type FlowSignals,
  is,
  type TreeDebt,
} from '@stratakv/core'

export interface ScriptedFlowSignalsOptions {
  /** The column families of each tree. Default: each column family has a tree of its own, as in TiKV. */
  readonly trees?: readonly (readonly ColumnFamily[])[]
  /** Default: the engine never brakes. */
  readonly brakes?: EngineBrakes
}

/** {@link FlowSignals} of an engine that does not exist. A test decides what it owes. */
export interface ScriptedFlowSignals extends FlowSignals {
  /** As many removals of ranges as the test wants to be under way. */
  rangeDeletionCount: number
  /** Sets the debt of the tree that has `cf`. Numbers that are left out stay as they are. */
  owe(cf: ColumnFamily, debt: Partial<Omit<TreeDebt, 'columnFamilies'>>): void
  /** From now on there are no debts, as if the engine were closed. */
  close(): void
}

const scriptedFlowSignalsOptionsCheck = is.options<ScriptedFlowSignalsOptions>({
  trees: is.arrayOf(is.arrayOf(is.columnFamily)),
  brakes: engineBrakesCheck,
})

/** Makes {@link FlowSignals} for tests of what slows clients down. At first no tree has a debt. */
export function scriptedFlowSignals(options: ScriptedFlowSignalsOptions = {}): ScriptedFlowSignals {
  checkArgument('options', options, scriptedFlowSignalsOptionsCheck)
  const trees = options.trees ?? columnFamilies.map((cf) => [cf])
  const isComplete = columnFamilies.every((cf) => trees.flat().filter((name) => name === cf).length === 1)
  assert(isComplete, 'each column family is in exactly one tree')
  let debts: readonly TreeDebt[] = trees.map((tree) => ({
    columnFamilies: tree,
    waitingMemtables: 0,
    level0Files: 0,
    pendingCompactionBytes: 0,
  }))
  return {
    brakes: options.brakes ?? {},
    rangeDeletionCount: 0,
    debts: () => debts,
    owe(cf, change) {
      debts = debts.map((debt) => (debt.columnFamilies.includes(cf) ? { ...debt, ...change } : debt))
    },
    close() {
      debts = []
    },
  }
}
