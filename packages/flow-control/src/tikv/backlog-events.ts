import type { CompactionBacklog } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'

/** An event that TiKV would receive from RocksDB or the GC worker. */
export type BacklogEvent =
  | { readonly type: 'flush' | 'level0-compaction' | 'compaction'; readonly tree: CompactionBacklog }
  | { readonly type: 'range-deletion-begins' | 'range-deletion-ends' }

type BacklogState = Pick<FlowObservation, 'backlogs' | 'isDeletingRange'>

/** The name of an LSM tree, which is the name of its first column family. */
export function treeName(tree: CompactionBacklog): string {
  return tree.columnFamilies[0]!
}

/**
 * Infers the events between two observations. Multiple flushes are reported as one, as are multiple compactions. A tree
 * seen for the first time has no events.
 */
export function backlogEvents(before: BacklogState | undefined, after: BacklogState): BacklogEvent[] {
  const wasDeletingRange = before?.isDeletingRange ?? false
  const events: BacklogEvent[] = []
  // A range deletion makes the backlog jump. The deletion's begin event is emitted before all other events and its end
  // event after them, so that the jump is not attributed to client writes.
  if (after.isDeletingRange && !wasDeletingRange) events.push({ type: 'range-deletion-begins' })
  for (const tree of after.backlogs) {
    const old = before?.backlogs.find((other) => treeName(other) === treeName(tree))
    if (old !== undefined) events.push(...treeEvents(old, tree))
  }
  if (wasDeletingRange && !after.isDeletingRange) events.push({ type: 'range-deletion-ends' })
  return events
}

function* treeEvents(before: CompactionBacklog, tree: CompactionBacklog): Generator<BacklogEvent> {
  // A concurrent compaction can mask the new L0 file, so a drop in the memtable count also indicates a flush.
  if (tree.level0Files > before.level0Files || tree.immutableMemtables < before.immutableMemtables) {
    yield { type: 'flush', tree }
  }
  if (tree.level0Files < before.level0Files) yield { type: 'level0-compaction', tree }
  if (tree.pendingCompactionBytes !== before.pendingCompactionBytes) yield { type: 'compaction', tree }
}
