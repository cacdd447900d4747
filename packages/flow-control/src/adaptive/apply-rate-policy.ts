import type { CompactionBacklog, WriteStallThresholds } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'
import { AdaptivePolicy } from './adaptive-policy.ts'
import { adaptiveThresholds } from './adaptive-thresholds.ts'

/** The limit starts at this many files below the most that L0 should have. */
const reserveFiles = 2

/**
 * Limits the rate at which a store applies what other stores replicate to it, so that its engine does not stall. The
 * limit starts only close to a stall, where the flow control of a leader with an equal disk seldom lets it get.
 */
export class ApplyRatePolicy {
  readonly #policy: AdaptivePolicy
  #limit = Number.POSITIVE_INFINITY

  constructor(stallThresholds: WriteStallThresholds) {
    const none = Number.MAX_SAFE_INTEGER
    const maxMemtables = Math.max(1, (stallThresholds.immutableMemtables?.slow ?? none) - 1)
    this.#policy = new AdaptivePolicy(adaptiveThresholds(none, stallThresholds, maxMemtables, none))
  }

  /**
   * Returns the limit in bytes per second, or `Infinity`.
   * @param observation its `chargedBytes` are all writes to the engine, as a leader and as a follower
   */
  observe(observation: FlowObservation): number {
    const { bytesPerSecond } = this.#policy.observe(observation).limits
    // Once started, it lasts until demand has fallen. Otherwise each compaction would release a burst.
    if (this.#limit < Number.POSITIVE_INFINITY || observation.backlogs.some((backlog) => this.#isNearStall(backlog)))
      this.#limit = bytesPerSecond
    return this.#limit
  }

  #isNearStall({ level0Files, immutableMemtables, pendingCompactionBytes }: CompactionBacklog): boolean {
    const none = Number.POSITIVE_INFINITY
    const { maxLevel0Files, stallMemtables = none, stallPendingBytes = none } = this.#policy.thresholds
    return (
      level0Files >= maxLevel0Files - reserveFiles ||
      immutableMemtables > stallMemtables / 2 ||
      pendingCompactionBytes > stallPendingBytes / 2
    )
  }
}
