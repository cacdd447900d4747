import { type HttpHandler, jsonAnswer, type TreeDebt, textAnswer } from '@stratakv/core'
import type { FlowController, FlowLimits, RecordedFlowStep } from '@stratakv/flow-control'

/** The current write limits; `null` means unlimited. */
export interface FlowLimitsReport {
  readonly bytes_per_second: number | null
  /** Fraction of commands that are randomly rejected, from 0 to 1. */
  readonly refused_share: number
}

/** The compaction backlog of one LSM tree. */
export interface TreeDebtReport {
  readonly column_families: readonly string[]
  readonly waiting_memtables: number
  readonly level0_files: number
  readonly pending_compaction_bytes: number
}

export interface FlowStepReport extends FlowLimitsReport {
  readonly time: string
  readonly action: string
  readonly cause: string
  readonly column_family: string
  readonly debts: readonly TreeDebtReport[]
}

/** The body of `GET /flow-control`. */
export interface FlowReport extends FlowLimitsReport {
  /** `null` if flow control is disabled. */
  readonly policy: string | null
  readonly debts: readonly TreeDebtReport[]
  /** The last 1,000 steps, the newest last. */
  readonly steps: readonly FlowStepReport[]
}

/**
 * Serves the state and history of flow control at `GET /flow-control`. `controller` is `undefined` if the engine
 * reports no compaction backlog.
 */
export function flowHttp(controller: FlowController | undefined): HttpHandler {
  return ({ method, path }) => {
    if (path !== '/flow-control') return undefined
    if (method !== 'GET' && method !== 'HEAD') return textAnswer(405, 'method not allowed: use GET\n')
    return jsonAnswer(200, reportOf(controller))
  }
}

function reportOf(controller: FlowController | undefined): FlowReport {
  if (controller === undefined) return { policy: null, bytes_per_second: null, refused_share: 0, debts: [], steps: [] }
  return {
    policy: controller.policy?.name ?? null,
    ...limitsReport(controller.limits),
    debts: controller.debts.map(debtReport),
    steps: controller.steps.map(stepReport),
  }
}

function stepReport({ unixMs, action, cause, cf, limits, debts }: RecordedFlowStep): FlowStepReport {
  const time = new Date(unixMs).toISOString()
  return { time, action, cause, column_family: cf, ...limitsReport(limits), debts: debts.map(debtReport) }
}

function limitsReport({ bytesPerSecond, refusedShare }: FlowLimits): FlowLimitsReport {
  const isUnlimited = bytesPerSecond === Number.POSITIVE_INFINITY
  return { bytes_per_second: isUnlimited ? null : Math.round(bytesPerSecond), refused_share: refusedShare }
}

function debtReport(debt: TreeDebt): TreeDebtReport {
  return {
    column_families: debt.columnFamilies,
    waiting_memtables: debt.waitingMemtables,
    level0_files: debt.level0Files,
    pending_compaction_bytes: debt.pendingCompactionBytes,
  }
}
