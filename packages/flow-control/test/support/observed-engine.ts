import type { ColumnFamily, TreeDebt } from '@stratakv/core'
import type { FlowDecision, FlowPolicy } from '@stratakv/flow-control'

type Debt = Partial<Omit<TreeDebt, 'columnFamilies'>>

export const treeDebt = (debt: Debt = {}, ...columnFamilies: ColumnFamily[]): TreeDebt => ({
  columnFamilies: columnFamilies.length > 0 ? columnFamilies : ['default'],
  waitingMemtables: 0,
  level0Files: 0,
  pendingCompactionBytes: 0,
  ...debt,
})

/** An engine whose backlog a test changes, and a policy that observes each change. */
export class ObservedEngine {
  readonly #policy: FlowPolicy
  readonly #trees = new Map<ColumnFamily, TreeDebt>()
  isDeletingRange = false
  nowMs = 5_000

  /** Each column family has a tree of its own. */
  constructor(policy: FlowPolicy, ...families: ColumnFamily[]) {
    this.#policy = policy
    for (const cf of families.length > 0 ? families : (['default'] as const)) this.#trees.set(cf, treeDebt({}, cf))
    this.wait(0)
  }

  /** Lets time pass in which clients write, and nothing else happens. */
  wait(elapsedMs: number, chargedBytes = 0): FlowDecision {
    this.nowMs += elapsedMs
    return this.#policy.observe({
      now: this.nowMs,
      debts: [...this.#trees.values()],
      isDeletingRange: this.isDeletingRange,
      chargedBytes,
      wasLimitReached: false,
    })
  }

  /** Changes the backlog of one tree, 100 ms later. */
  owe(debt: Debt, cf: ColumnFamily = 'default'): FlowDecision {
    this.#trees.set(cf, { ...this.#trees.get(cf)!, ...debt })
    return this.wait(100)
  }

  /** A flush: one file more at level 0. */
  flush(waitingMemtables: number, cf: ColumnFamily = 'default'): FlowDecision {
    return this.owe({ waitingMemtables, level0Files: this.#trees.get(cf)!.level0Files + 1 }, cf)
  }

  deleteRange(isDeletingRange: boolean, debt: Debt = {}): FlowDecision {
    this.isDeletingRange = isDeletingRange
    return this.owe(debt)
  }
}

/** The steps of a decision, without their causes. */
export const actions = ({ steps }: FlowDecision) => steps.map(({ action }) => action)
