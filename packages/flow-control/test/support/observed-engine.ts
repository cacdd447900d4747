import type { ColumnFamily, CompactionBacklog } from '@stratakv/core'
import type { FlowDecision, FlowPolicy } from '@stratakv/flow-control'

type Backlog = Partial<Omit<CompactionBacklog, 'columnFamilies'>>

export const treeBacklog = (backlog: Backlog = {}, ...columnFamilies: ColumnFamily[]): CompactionBacklog => ({
  columnFamilies: columnFamilies.length > 0 ? columnFamilies : ['default'],
  immutableMemtables: 0,
  level0Files: 0,
  pendingCompactionBytes: 0,
  ...backlog,
})

/** An engine whose backlog a test changes, and a policy that observes each change. */
export class ObservedEngine {
  readonly #policy: FlowPolicy
  readonly #trees = new Map<ColumnFamily, CompactionBacklog>()
  isDeletingRange = false
  nowMs = 5_000

  /** Each column family has a tree of its own. */
  constructor(policy: FlowPolicy, ...families: ColumnFamily[]) {
    this.#policy = policy
    for (const cf of families.length > 0 ? families : (['default'] as const)) this.#trees.set(cf, treeBacklog({}, cf))
    this.wait(0)
  }

  /** Lets time pass in which clients write, and nothing else happens. */
  wait(elapsedMs: number, chargedBytes = 0): FlowDecision {
    this.nowMs += elapsedMs
    return this.#policy.observe({
      now: this.nowMs,
      backlogs: [...this.#trees.values()],
      isDeletingRange: this.isDeletingRange,
      chargedBytes,
      wasLimitReached: false,
    })
  }

  /** Changes the backlog of one tree, 100 ms later. */
  setBacklog(backlog: Backlog, cf: ColumnFamily = 'default'): FlowDecision {
    this.#trees.set(cf, { ...this.#trees.get(cf)!, ...backlog })
    return this.wait(100)
  }

  /** A flush: one file more at level 0, and `immutableMemtables` still waiting. */
  flush(immutableMemtables: number, cf: ColumnFamily = 'default'): FlowDecision {
    return this.setBacklog({ immutableMemtables, level0Files: this.#trees.get(cf)!.level0Files + 1 }, cf)
  }

  /** Begins or ends a range deletion, 100 ms later. */
  setRangeDeletion(phase: 'begins' | 'ends', backlog: Backlog = {}): FlowDecision {
    this.isDeletingRange = phase === 'begins'
    return this.setBacklog(backlog)
  }
}

/** The names of the actions of a decision. */
export const actionNames = ({ actions }: FlowDecision) => actions.map(({ action }) => action)
