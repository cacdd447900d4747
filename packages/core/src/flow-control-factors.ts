import { type Check, is } from './arguments.ts'

/**
 * The pending flush and compaction work of one LSM tree. A large backlog causes write stalls. Once the engine has
 * caught up, it has no immutable memtables and no pending compaction bytes. A few level-0 files may remain, because a
 * level-0 compaction starts only once several files have accumulated.
 */
export interface CompactionBacklog {
  /**
   * The column families whose data is in this tree; at least one. Each column family is in exactly one tree. A `KvEngine`
   * reports those of `ColumnFamily`, and an application's own database may have any.
   */
  readonly columnFamilies: readonly string[]
  /** Immutable memtables waiting to be flushed. 0 if the engine does not report them. */
  readonly immutableMemtables: number
  /** SST files at level 0. Reads have to check each of them, and compaction has to merge them into level 1. */
  readonly level0Files: number
  /** Estimated bytes that compaction must rewrite to bring every level down to its target size. */
  readonly pendingCompactionBytes: number
}

/** The backlog sizes at which an engine delays writes (`slow`) and stops them until the backlog shrinks (`stop`). */
export interface WriteStallThreshold {
  readonly slow: number
  readonly stop: number
}

/** Per-tree write stall thresholds. An omitted threshold means that the engine does not stall on that metric. */
export interface WriteStallThresholds {
  readonly immutableMemtables?: WriteStallThreshold
  readonly level0Files?: WriteStallThreshold
  readonly pendingCompactionBytes?: WriteStallThreshold
  /**
   * True if the engine limits its write rate from `slow` on, as RocksDB does, so that flow control must stay below `slow`.
   * Default: false, as in LevelDB, which only delays each write by a millisecond.
   */
  readonly isSlowdownSevere?: boolean
}

/**
 * Reports an engine's compaction backlog, so that flow control can throttle clients before the engine stalls all
 * writes. All calls are synchronous and cheap enough to poll ten times a second.
 */
export interface FlowControlFactors {
  readonly stallThresholds: WriteStallThresholds
  /**
   * Returns the backlog of each tree, in a stable order. If the engine cannot read its statistics synchronously, it
   * reads them in the background, so the values may be as old as the previous call. Empty once the engine is closed.
   */
  backlogs(): readonly CompactionBacklog[]
  /**
   * Number of in-flight `deleteRange` calls. A range deletion can make `pendingCompactionBytes` jump without any
   * increase in client writes.
   */
  readonly rangeDeletionCount: number
}

const hasBothLevels = is.object<WriteStallThreshold>({ slow: is.number(1), stop: is.number(1) })
const writeStallThresholdCheck: Check = (value) => {
  const threshold = value as WriteStallThreshold
  return hasBothLevels(value) ?? is.having({ stop: is.number(threshold.slow) })(value)
}
/** Run-time check for arguments of type {@link WriteStallThresholds}. */
export const writeStallThresholdsCheck = is.object<WriteStallThresholds>({
  immutableMemtables: is.optional(writeStallThresholdCheck),
  level0Files: is.optional(writeStallThresholdCheck),
  pendingCompactionBytes: is.optional(writeStallThresholdCheck),
  isSlowdownSevere: is.optional(is.boolean),
})
