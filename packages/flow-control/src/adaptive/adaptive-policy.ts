import { type CompactionBacklog, checkArgument, type Instant, is } from '@stratakv/core'
import {
  type FlowAction,
  type FlowDecision,
  type FlowObservation,
  type FlowPolicy,
  flowObservationCheck,
} from '../flow-policy.ts'
import { ClientDemand } from './client-demand.ts'
import { CompactionEstimator } from './compaction-estimator.ts'

export interface AdaptiveThresholds {
  /** Throttling starts at this compaction backlog, measured in L0 files. Pending work at deeper levels is included. */
  readonly throttleStartFiles: number
  /** Target peak L0 file count. Must be below the engine's write-stop trigger. */
  readonly maxLevel0Files: number
}

const unlimited = Number.POSITIVE_INFINITY
/** Minimum write rate limit, as in TiKV. */
const minBytesPerSecond = 16 * 1024
/**
 * Width of the slowdown ramp, in L0 files. The rate limit starts to drop when L0 is half a file below `maxLevel0Files`.
 * When L0 has grown by about this many more files, just before the engine would stop writes, the limit has dropped to
 * `minSlowdownRatio` of its normal value.
 */
const slowdownFiles = 2
const minSlowdownRatio = 0.08
/** Fraction of `throttleStartFiles` below which the backlog counts as small. */
const smallBacklogRatio = 0.75
/**
 * Fraction by which the rate limit grows per second while the backlog stays small. A small backlog means that
 * compaction has spare capacity.
 */
const growthPerSecond = 0.03
/** Minimum factor by which the limit must change for the change to be reported as a `FlowAction`. */
const minReportedChange = 1.25

interface LsmTree {
  readonly cf: string
  readonly estimator: CompactionEstimator
}

const adaptiveThresholdsCheck = is.object<AdaptiveThresholds>({
  throttleStartFiles: is.nonNegative,
  maxLevel0Files: is.nonNegative,
})

/**
 * Limits client writes to the measured compaction throughput. A feedback correction adjusts the limit so that the L0
 * file count peaks at its target just before each L0 compaction. Both the throughput and the peak are measured, so the
 * policy needs no knowledge of the disk or the shape of the LSM tree.
 *
 * L0 is allowed to get fairly full, because LevelDB and RocksDB do less work per file when they compact many L0 files
 * together.
 */
export class AdaptivePolicy implements FlowPolicy {
  readonly name = 'adaptive'
  /** May be replaced at any time. */
  thresholds: AdaptiveThresholds
  readonly #demand = new ClientDemand()
  readonly #trees: LsmTree[] = []
  #limit = unlimited
  #lastObservedAt: Instant = 0
  /** The client write rate just before throttling began. */
  #unthrottledBytesPerSecond = 0
  /** Multiplier for the limit; above 1 when the backlog has been small for some time. */
  #growthFactor = 1
  #reportedLimit = unlimited

  constructor(thresholds: AdaptiveThresholds) {
    checkArgument('thresholds', thresholds, adaptiveThresholdsCheck)
    this.thresholds = thresholds
  }

  observe(observation: FlowObservation): FlowDecision {
    checkArgument('observation', observation, flowObservationCheck)
    const { backlogs, now } = observation
    const elapsedMs = now - this.#lastObservedAt
    this.#lastObservedAt = now
    this.#demand.observe(observation)
    for (const [index, backlog] of backlogs.entries()) {
      const estimator = this.#estimatorFor(index, backlog)
      estimator.observe(observation, backlog, this.#limit < unlimited)
    }
    const previousLimit = this.#limit
    if (this.#shouldUnthrottle) this.#limit = unlimited
    else {
      if (previousLimit === unlimited) this.#unthrottledBytesPerSecond = this.#demand.bytesPerSecond
      this.#growthFactor = this.#isBacklogBelow(smallBacklogRatio)
        ? this.#growthFactor * (1 + (growthPerSecond * elapsedMs) / 1000)
        : 1
      this.#limit = Math.min(...this.#trees.map((tree) => this.#limitFor(tree)))
    }
    return { limits: { bytesPerSecond: this.#limit, discardRatio: 0 }, actions: this.#actions(previousLimit) }
  }

  #estimatorFor(index: number, { columnFamilies }: CompactionBacklog): CompactionEstimator {
    this.#trees[index] ??= {
      cf: columnFamilies[0]!,
      estimator: new CompactionEstimator(this.thresholds.throttleStartFiles * smallBacklogRatio),
    }
    return this.#trees[index].estimator
  }

  get #shouldUnthrottle(): boolean {
    if (this.#demand.isIdle) return true
    return this.#limit === unlimited
      ? this.#isBacklogBelow(1)
      : this.#isBacklogBelow(smallBacklogRatio) && this.#demand.isSatisfied
  }

  #isBacklogBelow(ratio: number): boolean {
    const limitFiles = this.thresholds.throttleStartFiles * ratio
    return this.#trees.every(({ estimator }) => Math.max(estimator.level0Files, estimator.backlogFiles) < limitFiles)
  }

  #limitFor({ estimator }: LsmTree): number {
    const { throttleStartFiles, maxLevel0Files } = this.thresholds
    const { compactedBytesPerSecond, fractionalLevel0Files, lastPeakFiles } = estimator
    if (compactedBytesPerSecond === undefined) {
      // Until compaction throughput has been measured, scale the unthrottled write rate by the remaining L0 headroom,
      // so that clients slow down as L0 fills up.
      const headroom = (maxLevel0Files + 1 - fractionalLevel0Files) / (maxLevel0Files + 1 - throttleStartFiles)
      return Math.max(
        minBytesPerSecond,
        this.#unthrottledBytesPerSecond * Math.min(1, Math.max(minSlowdownRatio, headroom)),
      )
    }
    const correction = 1 + (maxLevel0Files - lastPeakFiles) / maxLevel0Files
    const slowdown = Math.min(
      1,
      Math.max(minSlowdownRatio, (maxLevel0Files + 1.5 - fractionalLevel0Files) / slowdownFiles),
    )
    return Math.max(minBytesPerSecond, compactedBytesPerSecond * correction * slowdown * this.#growthFactor)
  }

  #actions(previousLimit: number): FlowAction[] {
    const changeRatio = this.#limit === previousLimit ? 1 : this.#limit / this.#reportedLimit
    if (changeRatio < minReportedChange && changeRatio > 1 / minReportedChange) return []
    this.#reportedLimit = this.#limit
    const { cf, estimator } = this.#trees.reduce((worst, tree) =>
      tree.estimator.backlogFiles > worst.estimator.backlogFiles ? tree : worst,
    )
    const backlog = `${estimator.level0Files} files at level 0, compaction backlog equivalent to ${Math.round(estimator.backlogFiles)} files`
    if (previousLimit === unlimited) return [{ action: 'begin', cause: backlog, cf }]
    if (this.#limit < unlimited) return [{ action: changeRatio > 1 ? 'faster' : 'slower', cause: backlog, cf }]
    return [{ action: 'end', cause: `write demand is within compaction throughput: ${backlog}`, cf }]
  }
}
