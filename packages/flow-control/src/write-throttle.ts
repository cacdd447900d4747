import {
  type Clock,
  type FlowControlFactors,
  isPromise,
  StrataError,
  systemRandom,
  type Telemetry,
} from '@stratakv/core'
import { checkArgument, embeddedClock, is } from '@stratakv/core/internal'
import { AdaptivePolicy } from './adaptive/adaptive-policy.ts'
import { adaptiveThresholds } from './adaptive/adaptive-thresholds.ts'
import { FlowController, type RecordedFlowAction } from './controller/flow-controller.ts'
import { checkSignals, readBacklogs } from './signals/signals-check.ts'
import { defaultFlowThresholds } from './thresholds.ts'

/** The settings of a {@link WriteThrottle}. */
export interface WriteThrottleOptions {
  /** A write that would wait longer than this is rejected, which bounds the queue. Default: 60,000. */
  readonly maxWaitMs?: number
  /** Called when throttling starts or ends, and when the rate limit changes by a quarter or more. Must not throw. */
  readonly onAction?: (action: RecordedFlowAction) => void
  /** Receives TiKV's flow control metrics. Default: none. */
  readonly telemetry?: Telemetry
  /** Default: the system clock, with timers that let the process exit unless a write is waiting. */
  readonly clock?: Clock
}

/** A write was rejected because it would have waited for longer than `maxWaitMs`. */
export class WriteThrottledError extends StrataError {
  readonly code = 'FLOW_CONTROL_THROTTLED'
  /** How long to wait before retrying. */
  readonly retryAfterMs: number
  constructor(retryAfterMs: number) {
    super(`write rejected because compaction is behind; retry after ${retryAfterMs} ms`)
    this.retryAfterMs = retryAfterMs
  }
}

const writeBytesCheck = is.number(0, Number.MAX_SAFE_INTEGER)
const optionsCheck = is.options<WriteThrottleOptions>({
  maxWaitMs: is.nonNegative,
  onAction: is.function,
  telemetry: is.telemetry,
  clock: is.clock,
})

/**
 * Flow control for an application's own database: a {@link FlowController} with the {@link AdaptivePolicy} and its default
 * thresholds. Call {@link WriteThrottle.wait} before each write.
 *
 * @example
 * ```ts
 * import { WriteThrottle } from '@stratakv/flow-control'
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
 * const throttle = new WriteThrottle(signals)
 * await throttle.wait(4096) // before each write
 * throttle.close()
 * ```
 */
export class WriteThrottle implements Disposable {
  readonly #clock: Clock
  readonly #controller: FlowController
  /** Set if the last reading of the signals failed. */
  #failure: { readonly error: unknown } | undefined

  /**
   * @param signals from `levelSignals`, `rocksdbSignals`, or your own implementation
   * @throws InvalidArgumentError when an option, a threshold or a metric is unknown or invalid
   */
  constructor(signals: FlowControlFactors, options: WriteThrottleOptions = {}) {
    checkSignals('signals', signals)
    checkArgument('options', options, optionsCheck)
    const { maxWaitMs = 60_000, clock = embeddedClock(), ...observers } = options
    this.#clock = clock
    const policy = new AdaptivePolicy(
      adaptiveThresholds(defaultFlowThresholds.l0FilesThreshold, signals.stallThresholds),
    )
    this.#controller = new FlowController(
      { ...observers, signals: this.#guard(signals), clock, random: systemRandom() },
      policy,
      {
        maxWaitMs,
      },
    )
  }

  /** The signals are read by a timer, which has no caller to throw to. */
  #guard(signals: FlowControlFactors): FlowControlFactors {
    return {
      stallThresholds: signals.stallThresholds,
      get rangeDeletionCount() {
        return signals.rangeDeletionCount
      },
      backlogs: () => {
        this.#failure = undefined
        try {
          return readBacklogs('signals', signals)
        } catch (error) {
          this.#failure = { error }
          return []
        }
      },
    }
  }

  /** The current write rate limit; `Infinity` while compaction keeps up. */
  get bytesPerSecond(): number {
    return this.#controller.limits.bytesPerSecond
  }

  /**
   * Resolves when a write may start: at once while compaction keeps up, and otherwise in arrival order.
   *
   * @param writeBytes the size of the write's keys and values. An estimate is enough if it is proportional to the size.
   * @throws {@link WriteThrottledError} when the write would wait for longer than `maxWaitMs`
   * @throws InvalidArgumentError when the signals last reported an invalid backlog. Their own errors are rethrown.
   */
  async wait(writeBytes: number): Promise<void> {
    checkArgument('writeBytes', writeBytes, writeBytesCheck)
    if (this.#failure !== undefined) throw this.#failure.error
    const charged = this.#controller.charge(writeBytes, Number.POSITIVE_INFINITY, 'normal')
    const result = isPromise(charged) ? await charged.finally(this.#clock.keepAlive?.()) : charged
    if (typeof result === 'object') throw new WriteThrottledError(result.retryAfterMs)
  }

  /** Lets all waiting and later writes proceed, and stops reading the signals. Idempotent. */
  close(): void {
    this.#controller.close()
    this.#failure = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }
}
