import type { CompactionBacklog } from '@stratakv/core'
import type { FlowController, FlowLimits, RecordedFlowAction } from '@stratakv/flow-control'

/** The current write limits; `null` means unlimited. */
export interface FlowLimitsReport {
  readonly bytes_per_second: number | null
  /** The discard ratio: the fraction of commands that are randomly rejected, from 0 to 1. */
  readonly rejected_ratio: number
}

/** The compaction backlog of one LSM tree. */
export interface TreeBacklogReport {
  readonly column_families: readonly string[]
  /** Number of immutable memtables. */
  readonly waiting_memtables: number
  readonly level0_files: number
  readonly pending_compaction_bytes: number
}

export interface FlowActionReport extends FlowLimitsReport {
  readonly time: string
  readonly action: string
  readonly cause: string
  readonly column_family: string
  readonly backlogs: readonly TreeBacklogReport[]
}

/** The body of `GET /flow-control`. */
export interface FlowReport extends FlowLimitsReport {
  /** `null` if flow control is disabled. */
  readonly policy: string | null
  readonly backlogs: readonly TreeBacklogReport[]
  /** The last 1,000 adjustments of the limits, oldest first. */
  readonly steps: readonly FlowActionReport[]
}

/** @param controller `undefined` if the engine reports no compaction backlog */
export function flowReport(controller: FlowController | undefined): FlowReport {
  if (controller === undefined)
    return { policy: null, bytes_per_second: null, rejected_ratio: 0, backlogs: [], steps: [] }
  return {
    policy: controller.policy?.name ?? null,
    ...limitsReport(controller.limits),
    backlogs: controller.backlogs.map(backlogReport),
    steps: controller.actions.map(actionReport),
  }
}

function actionReport({ unixMs, action, cause, cf, limits, backlogs }: RecordedFlowAction): FlowActionReport {
  const time = new Date(unixMs).toISOString()
  return { time, action, cause, column_family: cf, ...limitsReport(limits), backlogs: backlogs.map(backlogReport) }
}

function limitsReport({ bytesPerSecond, discardRatio }: FlowLimits): FlowLimitsReport {
  const isUnlimited = bytesPerSecond === Number.POSITIVE_INFINITY
  return { bytes_per_second: isUnlimited ? null : Math.round(bytesPerSecond), rejected_ratio: discardRatio }
}

function backlogReport(backlog: CompactionBacklog): TreeBacklogReport {
  return {
    column_families: backlog.columnFamilies,
    waiting_memtables: backlog.immutableMemtables,
    level0_files: backlog.level0Files,
    pending_compaction_bytes: backlog.pendingCompactionBytes,
  }
}
