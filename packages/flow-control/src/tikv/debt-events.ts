import type { TreeDebt } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'

/** An event that TiKV would receive from RocksDB or the GC worker. */
export type DebtEvent =
  | { readonly type: 'flush' | 'level0-compaction' | 'compaction'; readonly tree: TreeDebt }
  | { readonly type: 'range-deletion-begins' | 'range-deletion-ends' }

type Seen = Pick<FlowObservation, 'debts' | 'isDeletingRange'>

/** A tree is named by the first of its column families. */
export function treeName(tree: TreeDebt): string {
  return tree.columnFamilies[0]!
}

/**
 * Infers the events between two observations. Multiple flushes are reported as one, as are multiple compactions. A tree
 * seen for the first time has no events.
 */
export function debtEvents(before: Seen | undefined, after: Seen): DebtEvent[] {
  const wasDeletingRange = before?.isDeletingRange ?? false
  const events: DebtEvent[] = []
  // A range deletion makes the backlog jump. Its events enclose the jump, so that the jump is not attributed to
  // clients.
  if (after.isDeletingRange && !wasDeletingRange) events.push({ type: 'range-deletion-begins' })
  for (const tree of after.debts) {
    const old = before?.debts.find((other) => treeName(other) === treeName(tree))
    if (old !== undefined) events.push(...treeEvents(old, tree))
  }
  if (wasDeletingRange && !after.isDeletingRange) events.push({ type: 'range-deletion-ends' })
  return events
}

function* treeEvents(before: TreeDebt, tree: TreeDebt): Generator<DebtEvent> {
  // A compaction can hide the new file at level 0, but then there is still one memtable less.
  if (tree.level0Files > before.level0Files || tree.waitingMemtables < before.waitingMemtables) {
    yield { type: 'flush', tree }
  }
  if (tree.level0Files < before.level0Files) yield { type: 'level0-compaction', tree }
  if (tree.pendingCompactionBytes !== before.pendingCompactionBytes) yield { type: 'compaction', tree }
}
