import type { Instant, RegionEpoch, RegionId, RegionOperator, StoreId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type OperatorMove, operatorBrief, operatorMoves } from './operator-brief.ts'
import type { OperatorKind, OperatorPlan } from './operator-plan.ts'
import {
  checkStep,
  formatStep,
  isStepFinished,
  type OperatorStep,
  stepCommand,
  stepConfVerDelta,
  stepTimeoutMs,
} from './operator-step.ts'
import type { RegionState } from './regions/region-state.ts'

export type OperatorStatus = 'running' | 'success' | 'timeout' | 'cancelled' | 'replaced'

/** A snapshot of a running or recently finished operator, for display. */
export interface OperatorRecord {
  readonly regionId: RegionId
  readonly desc: string
  /** A short description of the change. */
  readonly brief: string
  readonly moves: readonly OperatorMove[]
  readonly kind: OperatorKind
  readonly status: OperatorStatus
  /** Empty while the operator is running and after it has succeeded. */
  readonly failureReason: string
  readonly epoch: RegionEpoch
  readonly sizeMiB: number
  /** The steps, formatted as in PD. */
  readonly steps: readonly string[]
  /** Index of the current step in `steps`; `steps.length` when all are done. */
  readonly stepIndex: number
  readonly startedAt: Instant
  readonly startedUnixMs: number
  readonly finishedAt: Instant | undefined
}

/** An operator starts as `running`, and finishes exactly once. */
type Lifecycle =
  | { readonly status: 'running'; readonly failureReason: ''; readonly finishedAt: undefined }
  | {
      readonly status: Exclude<OperatorStatus, 'running'>
      readonly failureReason: string
      readonly finishedAt: Instant
    }

/** Resend intervals of unfinished steps. Fast steps, which move no data, are resent sooner. */
const fastStepResendMs = 2000
const slowStepResendMs = 5000

/**
 * Drives one region to the placement in a plan. It does no I/O: it accepts heartbeats and the current time, and returns
 * the commands to send.
 */
export class Operator {
  readonly plan: OperatorPlan
  readonly steps: readonly OperatorStep[]
  readonly startedAt: Instant
  readonly startedUnixMs: number
  readonly sizeMiB: number
  /** The other operator of a merge. If one of the two fails, so does the other. */
  partner: Operator | undefined
  #state: RegionState
  /** Heartbeats have shown all steps before this one to be finished. It never decreases. */
  #stepIndex = 0
  #stepStartedAt: Instant
  /** When the current step was last sent, if it has been. */
  #sentAt: Instant | undefined
  #lifecycle: Lifecycle = { status: 'running', failureReason: '', finishedAt: undefined }

  constructor(plan: OperatorPlan, steps: readonly OperatorStep[], now: Instant, unixMs: number) {
    this.plan = plan
    this.steps = steps
    this.#state = plan.state
    this.sizeMiB = plan.state.approximateSizeMiB
    this.startedAt = now
    this.startedUnixMs = unixMs
    this.#stepStartedAt = now
  }

  get regionId(): RegionId {
    return this.plan.state.region.id
  }

  get status(): OperatorStatus {
    return this.#lifecycle.status
  }

  get failureReason(): string {
    return this.#lifecycle.failureReason
  }

  get finishedAt(): Instant | undefined {
    return this.#lifecycle.finishedAt
  }

  /** Total duration; 0 while the operator is running. */
  get durationMs(): number {
    return (this.#lifecycle.finishedAt ?? this.startedAt) - this.startedAt
  }

  /** The current step; `undefined` when all are done. */
  get step(): OperatorStep | undefined {
    return this.steps[this.#stepIndex]
  }

  /** The region as last reported. */
  get state(): RegionState {
    return this.#state
  }

  get isRunning(): boolean {
    return this.#lifecycle.status === 'running'
  }

  /**
   * Advances to the first unfinished step after a region heartbeat.
   * @returns the duration in ms of each step that has just finished
   */
  advance(state: RegionState, now: Instant): number[] {
    this.#state = state
    const stepDurationsMs: number[] = []
    for (let step = this.step; step !== undefined && isStepFinished(step, state); step = this.step) {
      stepDurationsMs.push(now - this.#stepStartedAt)
      this.#stepIndex++
      this.#stepStartedAt = now
      this.#sentAt = undefined
    }
    if (this.step === undefined) this.finish('success', '', now)
    return stepDurationsMs
  }

  /** Returns why the operator must be canceled given the last heartbeat, or `undefined` if it can continue. */
  checkStale(): string | undefined {
    const { step } = this
    if (step === undefined) return undefined
    const initialEpoch = this.plan.state.region.epoch
    const expectedDelta = this.steps
      .slice(0, this.#stepIndex + 1)
      .reduce((sum, each) => sum + stepConfVerDelta(each), 0)
    if (this.#state.region.epoch.confVer - initialEpoch.confVer > expectedDelta) return 'conf_ver changed unexpectedly'
    const isMerge = this.plan.finalStep?.type === 'merge-into' || this.plan.finalStep?.type === 'merge-from'
    // PrepareMerge increments the source region's version.
    const allowedVersionDelta = step.type === 'merge-into' ? 1 : 0
    if (isMerge && this.#state.region.epoch.version > initialEpoch.version + allowedVersionDelta)
      return 'the region version changed unexpectedly'
    return checkStep(step, this.#state)
  }

  /** Gives the current step more time, but no more than a step that starts now has. */
  extendTimeout(durationMs: number, now: Instant): void {
    this.#stepStartedAt = Math.min(now, this.#stepStartedAt + durationMs)
  }

  isTimedOut(now: Instant): boolean {
    return this.step !== undefined && now - this.#stepStartedAt >= stepTimeoutMs(this.step, this.sizeMiB)
  }

  needsResend(now: Instant): boolean {
    const { step } = this
    if (step === undefined) return false
    const waitMs = step.type === 'add-learner' || step.type === 'add-peer' ? slowStepResendMs : fastStepResendMs
    return this.#sentAt === undefined || now - this.#sentAt >= waitMs
  }

  /** The command to send to the leader now, if there is one. */
  nextCommand(now: Instant): RegionOperator | undefined {
    const { step } = this
    const { region, leader } = this.#state
    // The merge step waits until the target region has finished all its other steps.
    if (step === undefined || leader === undefined || (step.type === 'merge-into' && !this.#isPartnerReady()))
      return undefined
    const command = stepCommand(step, this.#state)
    if (command === undefined) return undefined
    this.#sentAt = now
    return { regionId: region.id, epoch: region.epoch, targetPeer: leader, step: command }
  }

  finish(status: Exclude<OperatorStatus, 'running'>, failureReason: string, now: Instant): void {
    assert(this.isRunning, 'an operator must finish only once')
    this.#lifecycle = { status, failureReason, finishedAt: now }
  }

  /** Returns the stores that have yet to gain a peer, and those that have yet to lose one. */
  pendingPeerChanges(): { readonly gained: readonly StoreId[]; readonly lost: readonly StoreId[] } {
    const { voters, learners = [] } = this.plan
    const targetStores = [...voters, ...learners]
    const currentStores = this.#state.region.peers.map(({ storeId }) => storeId)
    return {
      gained: targetStores.filter((id) => !currentStores.includes(id)),
      lost: currentStores.filter((id) => !targetStores.includes(id)),
    }
  }

  /** Store of the leader when all steps are done. */
  finalLeaderStore(): StoreId | undefined {
    let leader = this.#state.leader?.storeId
    for (const step of this.steps.slice(this.#stepIndex)) if (step.type === 'transfer-leader') leader = step.to
    return leader
  }

  record(): OperatorRecord {
    return {
      regionId: this.regionId,
      desc: this.plan.desc,
      brief: operatorBrief(this.plan),
      moves: operatorMoves(this.plan),
      kind: this.plan.kind,
      status: this.#lifecycle.status,
      failureReason: this.#lifecycle.failureReason,
      epoch: this.plan.state.region.epoch,
      sizeMiB: this.sizeMiB,
      steps: this.steps.map((step) => formatStep(step, this.regionId)),
      stepIndex: this.#stepIndex,
      startedAt: this.startedAt,
      startedUnixMs: this.startedUnixMs,
      finishedAt: this.#lifecycle.finishedAt,
    }
  }

  #isPartnerReady(): boolean {
    return this.partner?.step?.type === 'merge-from'
  }
}
