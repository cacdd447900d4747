import { is } from './arguments.ts'
import type { ColumnFamily } from './column-family.ts'

/**
 * What one LSM tree of an engine owes: work that it has put off, and that slows it down when there is too much of it. When the engine has
 * caught up, no memtables and no bytes are left. A few tables can stay at level 0, because engines compact only when there are several.
 */
export interface TreeDebt {
  /** The column families whose data is in this tree. Each column family is in exactly one tree. */
  readonly columnFamilies: readonly ColumnFamily[]
  /** Full memtables that are not written to a table yet. 0 if the engine cannot tell. */
  readonly waitingMemtables: number
  /** Tables at level 0. Reads look into each of them, and compaction has to merge them into level 1. */
  readonly level0Files: number
  /** Estimate of the bytes that compaction has to rewrite until every level has its proper size. */
  readonly pendingCompactionBytes: number
}

/** Where an engine slows its writers down by itself (`slow`), and where it lets them wait until the debt is smaller (`stop`). */
export interface BrakeLine {
  readonly slow: number
  readonly stop: number
}

/** The lines of each tree. Absent: the engine does not brake for this kind of debt. */
export interface EngineBrakes {
  readonly waitingMemtables?: BrakeLine
  readonly level0Files?: BrakeLine
  readonly pendingCompactionBytes?: BrakeLine
}

/**
 * What an engine says about its debt, so that somebody can slow down the clients before the engine has to slow down every write. All calls
 * are synchronous and cheap enough to be made ten times a second.
 */
export interface FlowSignals {
  readonly brakes: EngineBrakes
  /**
   * The debt of each tree, always in the same order. It may be as old as the call before, if the engine cannot answer synchronously. Empty
   * when the engine is closed.
   */
  debts(): readonly TreeDebt[]
  /**
   * Number of calls of `deleteRange` that have begun and not ended. They can make the estimate of pending bytes jump, although no client has
   * written more.
   */
  readonly rangeDeletionCount: number
}

/** Run-time check for arguments of type {@link TreeDebt}. */
export const treeDebtCheck = is.having<TreeDebt>({
  columnFamilies: is.arrayOf(is.columnFamily),
  waitingMemtables: is.anyNumber,
  level0Files: is.anyNumber,
  pendingCompactionBytes: is.anyNumber,
})
const brakeLineCheck = is.having<BrakeLine>({ slow: is.anyNumber, stop: is.anyNumber })
/** Run-time check for arguments of type {@link EngineBrakes}. */
export const engineBrakesCheck = is.having<EngineBrakes>({
  waitingMemtables: is.optional(brakeLineCheck),
  level0Files: is.optional(brakeLineCheck),
  pendingCompactionBytes: is.optional(brakeLineCheck),
})
