import {
  type AdmissionRejection,
  type AdmissionRequest,
  type Clock,
  type CompactionBacklog,
  type FlowControlFactors,
  type Instant,
  type MaybePromise,
  noTelemetry,
  type Random,
  randomFraction,
  type Telemetry,
  type Timer,
  type WriteAdmission,
  type WritePurpose,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import {
  type FlowAction,
  type FlowLimits,
  type FlowPolicy,
  flowPolicyCheck,
  noLimits,
  observationIntervalMs,
} from '../flow-policy.ts'
import { checkSignals } from '../signals/signals-check.ts'
import { createFlowMetrics } from './flow-metrics.ts'
import { rejectionFor, WriteRateLimiter } from './write-rate-limiter.ts'

/** A policy action, with the resulting limits. */
export interface RecordedFlowAction extends FlowAction {
  /** Wall clock, milliseconds since the Unix epoch. */
  readonly unixMs: number
  readonly limits: FlowLimits
  readonly backlogs: readonly CompactionBacklog[]
}

/** The components that a {@link FlowController} uses. */
export interface FlowControllerDeps {
  /** The engine's flow control factors: its compaction backlog and its in-flight range deletions. */
  readonly signals: FlowControlFactors
  readonly clock: Clock
  readonly random: Random
  /** Default: none. */
  readonly telemetry?: Telemetry
  /** Called for each policy action. Must not throw. */
  readonly onAction?: (action: RecordedFlowAction) => void
}

/** The settings of a {@link FlowController}. */
export interface FlowControllerOptions {
  /**
   * Maximum time that a write may wait for the rate limiter. A write that would wait longer is rejected, which releases
   * its latches. In a node, it must be at most 10,000. Default: 1,000.
   */
  readonly maxWaitMs?: number
}

const minRetryAfterMs = 100
const maxRecordedActions = 1_000
const metricsIntervalMs = 1_000

const flowControllerDepsCheck = is.having<FlowControllerDeps>({
  signals: is.implementing('FlowControlFactors', 'backlogs'),
  clock: is.clock,
  random: is.random,
  telemetry: is.optional(is.telemetry),
  onAction: is.optional(is.function),
})
const optionsCheck = is.options<FlowControllerOptions>({ maxWaitMs: is.nonNegative })

/**
 * Monitors the engine's compaction backlog and throttles clients according to a {@link FlowPolicy}.
 *
 * Writes wait in arrival order for up to a second by default. Commands that would wait longer are rejected before they acquire
 * latches. Rejecting sooner would only add latency, because TiKV's clients back off for one to two seconds.
 *
 * @example
 * ```ts
 * import { systemClock, systemRandom } from '@stratakv/core'
 * import { FlowController, tikvPolicy } from '@stratakv/flow-control'
 *
 * const backlog = {
 *   columnFamilies: ['default'],
 *   immutableMemtables: 0,
 *   level0Files: 0,
 *   pendingCompactionBytes: 0,
 * }
 * const signals = {
 *   stallThresholds: { pendingCompactionBytes: { slow: 1e9, stop: 2e9 } },
 *   rangeDeletionCount: 0,
 *   backlogs: () => [backlog],
 * }
 *
 * const clock = systemClock()
 * const policy = tikvPolicy({ softPendingCompactionBytesLimit: 5e8 })
 * const flow = new FlowController({ signals, clock, random: systemRandom() }, policy)
 * if (flow.admit({ isHighPriority: false }) === 'admitted')
 *   console.log(await flow.charge(4096, clock.now() + 500, 'normal')) // charged
 * flow.close()
 * ```
 */
export class FlowController implements WriteAdmission {
  readonly #deps: FlowControllerDeps
  readonly #maxWaitMs: number
  readonly #limiter: WriteRateLimiter
  readonly #metrics: ReturnType<typeof createFlowMetrics>
  readonly #actions: RecordedFlowAction[] = []
  #policy: FlowPolicy | undefined
  /**
   * Invariants: the limiter has the same rate, and limits that restrict nothing are the object `noLimits`, which `admit`
   * recognizes by identity. Only `#apply` sets this field.
   */
  #limits: FlowLimits = noLimits
  /** Bytes charged before the last observation. */
  #writtenBytes = 0
  /** Bytes of client writes charged to the rate limiter since the last observation. Refunds can make it negative. */
  #chargedBytes = 0
  /** True if a write has been delayed or rejected since the last observation. */
  #wasLimitReached = false
  #reportedAt: Instant
  #bytesSinceReport = 0
  #timer: Timer | undefined

  /** @param policy the initial policy; `undefined` disables flow control */
  constructor(deps: FlowControllerDeps, policy: FlowPolicy | undefined, options: FlowControllerOptions = {}) {
    checkArgument('deps', deps, flowControllerDepsCheck)
    checkSignals('deps.signals', deps.signals)
    checkArgument('options', options, optionsCheck)
    if (policy !== undefined) checkArgument('policy', policy, flowPolicyCheck)
    this.#deps = deps
    this.#maxWaitMs = options.maxWaitMs ?? 1_000
    this.#limiter = new WriteRateLimiter(deps, { maxWaitMs: this.#maxWaitMs })
    this.#metrics = createFlowMetrics(deps.telemetry ?? noTelemetry())
    this.#policy = policy
    this.#reportedAt = deps.clock.now()
    this.#schedule()
  }

  /** The active policy. It may be replaced while writes are waiting. A new policy starts without limits. */
  get policy(): FlowPolicy | undefined {
    return this.#policy
  }

  set policy(policy: FlowPolicy | undefined) {
    if (policy !== undefined) checkArgument('policy', policy, flowPolicyCheck)
    this.#policy = policy
    const wasThrottled = this.#limits !== noLimits
    this.#apply(noLimits)
    if (!wasThrottled) return
    const { clock } = this.#deps
    const cause = policy === undefined ? 'flow control was disabled' : `the policy is now ${policy.name}`
    this.#record({
      action: 'end',
      cause,
      cf: 'default',
      unixMs: clock.unixMs(),
      limits: noLimits,
      backlogs: this.backlogs,
    })
  }

  get limits(): FlowLimits {
    return this.#limits
  }

  /** Total bytes charged to the rate limiter since the controller was created, minus refunds. */
  get writtenBytes(): number {
    return this.#writtenBytes + this.#chargedBytes
  }

  /** The engine's current compaction backlog. */
  get backlogs(): readonly CompactionBacklog[] {
    return this.#deps.signals.backlogs()
  }

  /** The last 1,000 policy actions, oldest first. */
  get actions(): readonly RecordedFlowAction[] {
    return this.#actions
  }

  /** Always admits a high-priority write, as TiKV does. `charge` still throttles it. */
  admit(request: Pick<AdmissionRequest, 'isHighPriority'>): 'admitted' | AdmissionRejection {
    if (request.isHighPriority || this.#limits === noLimits) return 'admitted'
    const { waitMs } = this.#limiter
    if (waitMs <= this.#maxWaitMs && !this.#shouldDiscard()) return 'admitted'
    this.#wasLimitReached = true
    return rejectionFor(Math.max(minRetryAfterMs, waitMs))
  }

  charge(
    writeBytes: number,
    deadline: Instant,
    purpose: WritePurpose,
  ): MaybePromise<'charged' | 'deadline' | AdmissionRejection> {
    if (purpose === 'release') {
      this.#limiter.consume(writeBytes)
      this.#chargedBytes += writeBytes
      return 'charged'
    }
    const result = this.#limiter.acquire(writeBytes, deadline)
    if (result === 'charged') {
      this.#chargedBytes += writeBytes
      return result
    }
    this.#wasLimitReached = true
    return this.#awaitCharge(writeBytes, result)
  }

  refund(writeBytes: number): void {
    this.#limiter.consume(-writeBytes)
    this.#chargedBytes -= writeBytes
  }

  /** Lets all waiting writes proceed and stops monitoring the engine. Idempotent. */
  close(): void {
    this.policy = undefined
    this.#timer?.cancel()
  }

  async #awaitCharge(
    writeBytes: number,
    result: MaybePromise<'charged' | 'deadline' | AdmissionRejection>,
  ): Promise<'charged' | 'deadline' | AdmissionRejection> {
    const settled = await result
    if (settled === 'charged') this.#chargedBytes += writeBytes
    return settled
  }

  #shouldDiscard(): boolean {
    const { discardRatio } = this.#limits
    return discardRatio > 0 && randomFraction(this.#deps.random) < discardRatio
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.after(observationIntervalMs, () => {
      this.#schedule()
      this.#observe()
    })
  }

  #observe(): void {
    const { signals, clock } = this.#deps
    const now = clock.now()
    const backlogs = signals.backlogs()

    const chargedBytes = this.#chargedBytes
    const wasLimitReached = this.#wasLimitReached
    this.#writtenBytes += chargedBytes
    this.#chargedBytes = 0
    this.#wasLimitReached = false
    this.#bytesSinceReport += chargedBytes

    if (this.#policy !== undefined && backlogs.length > 0) {
      const isDeletingRange = signals.rangeDeletionCount > 0
      const { limits, actions } = this.#policy.observe({
        now,
        backlogs,
        isDeletingRange,
        chargedBytes,
        wasLimitReached,
      })
      this.#apply(limits)
      for (const action of actions) this.#record({ ...action, unixMs: clock.unixMs(), limits, backlogs })
    }

    if (now - this.#reportedAt < metricsIntervalMs) return
    this.#metrics.report(backlogs, this.#limits, (this.#bytesSinceReport / (now - this.#reportedAt)) * 1000)
    this.#reportedAt = now
    this.#bytesSinceReport = 0
  }

  #apply(limits: FlowLimits): void {
    this.#limits = limits.bytesPerSecond === Number.POSITIVE_INFINITY && limits.discardRatio === 0 ? noLimits : limits
    if (limits.bytesPerSecond !== this.#limiter.bytesPerSecond) this.#limiter.bytesPerSecond = limits.bytesPerSecond
  }

  #record(action: RecordedFlowAction): void {
    if (this.#actions.length === maxRecordedActions) this.#actions.shift()
    this.#actions.push(action)
    this.#metrics.count(action)
    this.#deps.onAction?.(action)
  }
}
