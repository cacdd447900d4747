import {
  type ColumnFamily,
  type CompactionBacklog,
  columnFamilies,
  type FlowControlFactors,
  type WriteStallThresholds,
} from '@stratakv/core'
import { assert, checkArgument, is, writeStallThresholdsCheck } from '@stratakv/core/internal'

/** The LSM trees and write stall thresholds of the imitated engine. */
export interface ScriptedFlowControlFactorsOptions {
  /** The column families of each LSM tree. Default: one tree per column family, as in TiKV. */
  readonly trees?: readonly (readonly ColumnFamily[])[]
  /** Default: no write stall thresholds. */
  readonly stallThresholds?: WriteStallThresholds
}

/** Fake {@link FlowControlFactors} whose compaction backlog is set by a test. */
export interface ScriptedFlowControlFactors extends FlowControlFactors {
  /** The number of in-flight range deletions to report. */
  rangeDeletionCount: number
  /** Sets the compaction backlog of the tree that contains `cf`. Omitted fields keep their values. */
  setBacklog(cf: ColumnFamily, backlog: Partial<Omit<CompactionBacklog, 'columnFamilies'>>): void
  /** Stops reporting backlogs, as if the engine were closed. */
  close(): void
}

const scriptedFlowControlFactorsOptionsCheck = is.options<ScriptedFlowControlFactorsOptions>({
  trees: is.arrayOf(is.arrayOf(is.columnFamily)),
  stallThresholds: writeStallThresholdsCheck,
})

/** Creates {@link FlowControlFactors} for flow control tests. Initially no tree has a backlog. */
export function scriptedFlowControlFactors(
  options: ScriptedFlowControlFactorsOptions = {},
): ScriptedFlowControlFactors {
  checkArgument('options', options, scriptedFlowControlFactorsOptionsCheck)
  const trees = options.trees ?? columnFamilies.map((cf) => [cf])
  const isComplete = columnFamilies.every((cf) => trees.flat().filter((name) => name === cf).length === 1)
  assert(isComplete, 'each column family must be in exactly one tree')

  let backlogs: readonly CompactionBacklog[] = trees.map((tree) => ({
    columnFamilies: tree,
    immutableMemtables: 0,
    level0Files: 0,
    pendingCompactionBytes: 0,
  }))
  return {
    stallThresholds: options.stallThresholds ?? {},
    rangeDeletionCount: 0,
    backlogs: () => backlogs,
    setBacklog(cf, change) {
      backlogs = backlogs.map((backlog) => (backlog.columnFamilies.includes(cf) ? { ...backlog, ...change } : backlog))
    },
    close() {
      backlogs = []
    },
  }
}
