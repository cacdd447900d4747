import {
  type AdmissionRejection,
  type Clock,
  type CompactionBacklog,
  checkArgument,
  type FlowSignals,
  type Instant,
  is,
  type MaybePromise,
  noTelemetry,
  type Random,
  randomFraction,
  type Telemetry,
  type Timer,
  type WriteAdmission,
  type WritePurpose,
  writePurposeCheck,
} from '@stratakv/core'
import {
  type FlowLimits,
  type FlowPolicy,
  type FlowStep,
  flowPolicyCheck,
  noLimits,
  observationIntervalMs,
} from '../flow-policy.ts'
import { flowMetrics } from './flow-metrics.ts'
import { rejectionFor, WriteRateLimiter } from './write-rate-limiter.ts'

/** A policy action, with the resulting limits. */
export interface RecordedFlowStep extends FlowStep {
  /** Wall clock, milliseconds since the Unix epoch. */
  readonly unixMs: number
  readonly limits: FlowLimits
  readonly backlogs: readonly CompactionBacklog[]
}

export interface FlowControllerDeps {
  readonly signals: FlowSignals
  readonly clock: Clock
  readonly random: Random
  /** Default: none. */
  readonly telemetry?: Telemetry
  /** Called for each policy action. Must not throw. */
  readonly onStep?: (step: RecordedFlowStep) => void
}

/** Maximum time that a write may wait for the rate limiter. After that it is rejected, which releases its latches. */
const maxWaitMs = 1_000
/**
 * Maximum wait under sustained overload, that is, once writes have been queuing for {@link overloadAfterMs}. Commands
 * that would wait longer are rejected.
 */
const standingWaitMs = 100
const standingAfterMs = 1_000
const maxRecordedSteps = 1_000
const metricsIntervalMs = 1_000

const flowControllerDepsCheck = is.having<FlowControllerDeps>({
  signals: is.implementing('FlowSignals', 'backlogs'),
  clock: is.clock,
  random: is.random,
  telemetry: is.optional(is.telemetry),
  onStep: is.optional(is.function),
})

/**
 * Monitors the engine's compaction backlog and throttles clients according to a {@link FlowPolicy}.
 *
 * A short burst may wait for up to a second. Under sustained overload, queuing only adds latency without adding
 * throughput, so commands are rejected early, before they acquire latches, and admitted ones wait for at most 0.1 s.
 */
export class FlowController implements WriteAdmission {
  readonly #deps: FlowControllerDeps
  readonly #limiter: WriteRateLimiter
  readonly #metrics: ReturnType<typeof flowMetrics>
  readonly #steps: RecordedFlowStep[] = []
  #policy: FlowPolicy | undefined
  #limits: FlowLimits = noLimits
  #writtenBytes = 0
  /** Bytes charged since the last observation. */
  #chargedBytes = 0
  #wasLimitReached = false
  /** Last time at which a write did not have to wait. */
  #freeAt: Instant
  #reportedAt: Instant
  #bytesSinceReport = 0
  #timer: Timer | undefined

  /** @param policy the initial policy; `undefined` disables flow control */
  constructor(deps: FlowControllerDeps, policy: FlowPolicy | undefined) {
    checkArgument('deps', deps, flowControllerDepsCheck)
    if (policy !== undefined) checkArgument('policy', policy, flowPolicyCheck)
    this.#deps = deps
    this.#limiter = new WriteRateLimiter(deps, { maxWaitMs })
    this.#metrics = flowMetrics(deps.telemetry ?? noTelemetry())
    this.#policy = policy
    this.#freeAt = deps.clock.now()
    this.#reportedAt = this.#freeAt
    this.#schedule()
  }

  /** The active policy. It may be replaced while writes are waiting. A new policy starts without limits. */
  get policy(): FlowPolicy | undefined {
    return this.#policy
  }

  set policy(policy: FlowPolicy | undefined) {
    this.#policy = policy
    const wasLimited = this.#limits !== noLimits
    this.#apply(noLimits)
    if (!wasLimited) return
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

  /** Total bytes charged since the controller was created, minus refunds. */
  get writtenBytes(): number {
    return this.#writtenBytes + this.#chargedBytes
  }

  /** The engine's current compaction backlog. */
  get backlogs(): readonly CompactionBacklog[] {
    return this.#deps.signals.backlogs()
  }

  /** The last 1,000 policy actions, oldest first. */
  get steps(): readonly RecordedFlowStep[] {
    return this.#steps
  }

  admit(): 'go' | AdmissionRejection {
    if (this.#limits === noLimits) return 'go'
    const { waitMs } = this.#limiter
    const now = this.#deps.clock.now()
    if (waitMs === 0) this.#freeAt = now
    const isStanding = now - this.#freeAt > standingAfterMs
    const isTooLong = waitMs > (isStanding ? standingWaitMs : maxWaitMs)
    if (!isTooLong && !this.#shouldDiscard()) return 'go'
    this.#wasLimitReached = true
    return rejectionFor(Math.max(standingWaitMs, waitMs))
  }

  charge(
    writeBytes: number,
    deadline: Instant,
    purpose: WritePurpose,
  ): MaybePromise<'charged' | 'deadline' | AdmissionRejection> {
    checkArgument('writeBytes', writeBytes, is.anyNumber)
    checkArgument('deadline', deadline, is.anyNumber)
    checkArgument('purpose', purpose, writePurposeCheck)
    if (purpose === 'release') {
      this.#limiter.take(writeBytes)
      this.#chargedBytes += writeBytes
      return 'charged'
    }
    const verdict = this.#limiter.acquire(writeBytes, deadline)
    if (verdict === 'charged') {
      this.#chargedBytes += writeBytes
      return verdict
    }
    this.#wasLimitReached = true
    return this.#awaitCharge(writeBytes, verdict)
  }

  refund(writeBytes: number): void {
    checkArgument('writeBytes', writeBytes, is.anyNumber)
    this.#limiter.take(-writeBytes)
    this.#chargedBytes -= writeBytes
  }

  /** Releases all waiting writes and stops monitoring the engine. Idempotent. */
  close(): void {
    this.policy = undefined
    this.#timer?.cancel()
  }

  async #awaitCharge(
    writeBytes: number,
    verdict: MaybePromise<'charged' | 'deadline' | AdmissionRejection>,
  ): Promise<'charged' | 'deadline' | AdmissionRejection> {
    const found = await verdict
    if (found === 'charged') this.#chargedBytes += writeBytes
    return found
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
      const { limits, steps } = this.#policy.observe({ now, backlogs, isDeletingRange, chargedBytes, wasLimitReached })
      this.#apply(limits)
      for (const step of steps) this.#record({ ...step, unixMs: clock.unixMs(), limits, backlogs })
    }
    if (now - this.#reportedAt < metricsIntervalMs) return
    this.#metrics.report(backlogs, this.#limits, (this.#bytesSinceReport / (now - this.#reportedAt)) * 1000)
    this.#reportedAt = now
    this.#bytesSinceReport = 0
  }

  #apply(limits: FlowLimits): void {
    if (this.#limits === noLimits) this.#freeAt = this.#deps.clock.now()
    this.#limits = limits.bytesPerSecond === Number.POSITIVE_INFINITY && limits.discardRatio === 0 ? noLimits : limits
    if (limits.bytesPerSecond !== this.#limiter.bytesPerSecond) this.#limiter.bytesPerSecond = limits.bytesPerSecond
  }

  #record(step: RecordedFlowStep): void {
    if (this.#steps.length === maxRecordedSteps) this.#steps.shift()
    this.#steps.push(step)
    this.#metrics.count(step)
    this.#deps.onStep?.(step)
  }
}
