import type { CompactionBacklog, Instant } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { FlowAction, FlowDecision, FlowObservation, FlowPolicy } from '../flow-policy.ts'
import { formatBytes } from '../format-bytes.ts'
import { ClientDemand } from './client-demand.ts'
import { CompactionEstimator } from './compaction-estimator.ts'
import { FlushEstimator } from './flush-estimator.ts'
import { PendingBytesLimit } from './pending-bytes-limit.ts'
import { minSlowdownRatio, replicatedTuning, standaloneTuning, type Tuning, tricklingRatio } from './tuning.ts'

// A feedback loop: `FlowController` samples the engine ten times per second, and enforces the rate that `observe`
// returns.
//
// 1. Update the estimates of client demand, and of each LSM tree's compaction and flush throughput.
// 2. Decide whether to throttle. Throttling starts when a backlog reaches `throttleStartFiles` or memtables queue up.
//    It ends when clients are idle, or when the backlogs are small and clients are satisfied with the limit. The gap
//    between these conditions keeps it from flapping.
// 3. Compute two limits for each tree: its compaction throughput, scaled by the room in L0, and its flush throughput,
//    scaled by the room for memtables. Until compaction has been measured, the earlier write rate stands in for it.
// 4. Independently of steps 2 and 3, compute a limit from each tree's pending compaction bytes.
// 5. Return the lowest of these limits, which is at least `minBytesPerSecond`.
//
// Compaction can process only what clients were allowed to write, so a limit that is too low would confirm itself. The
// compaction limit therefore keeps growing while the backlog is small.

/** The backlog at which an {@link AdaptivePolicy} starts to throttle, and the one that it stays below. */
export interface AdaptiveThresholds {
  /** Throttling starts at this compaction backlog, measured in L0 files. Pending work at deeper levels is included. */
  readonly throttleStartFiles: number
  /** Target peak L0 file count. L0 may exceed it by up to two files, so keep it that far below the engine's write-stop trigger. */
  readonly maxLevel0Files: number
  /**
   * The number of immutable memtables to stay below: at most the number at which the engine stalls. Omit it if the
   * engine does not report them.
   */
  readonly stallMemtables?: number
  /**
   * The pending compaction bytes to stay below: at most those at which the engine stalls. Throttling starts at half of
   * them. Omit it if the engine does not report them.
   */
  readonly stallPendingBytes?: number
}

/** The settings of an {@link AdaptivePolicy}. */
export interface AdaptivePolicyOptions {
  /**
   * True for a store in a cluster, where some writes bypass flow control and followers must keep up. The policy then keeps
   * more of L0 in reserve and changes the limit more slowly, which costs throughput. Default: false.
   */
  readonly isReplicated?: boolean
}

const unlimited = Number.POSITIVE_INFINITY
/** Minimum write rate limit, as in TiKV. */
const minBytesPerSecond = 16 * 1024
/**
 * The limit equals the flush throughput when the memtables are this far from `stallMemtables`, and falls to
 * `minSlowdownRatio` of it at `minMemtableHeadroom`. In between, a flush is always running, and the next memtable is ready when it ends.
 */
const targetMemtableHeadroom = 1.5
const minMemtableHeadroom = 0.5
/** Fraction of `throttleStartFiles` below which the backlog counts as small. */
const smallBacklogRatio = 0.75
/** Keeps the limit finite, and is enough to rise from `minBytesPerSecond` to the speed of any disk. */
const maxGrowthFactor = 1e6
/** Minimum factor by which the limit must change for the change to be reported as a `FlowAction`. */
const minReportedChange = 1.25

interface LsmTree {
  readonly cf: string
  readonly estimator: CompactionEstimator
  readonly flushes: FlushEstimator
  readonly pending: PendingBytesLimit
}

const adaptiveThresholdsCheck = is.object<AdaptiveThresholds>({
  throttleStartFiles: is.nonNegative,
  maxLevel0Files: is.nonNegative,
  stallMemtables: is.optional(is.number(2)),
  stallPendingBytes: is.optional(is.number(1)),
})
const optionsCheck = is.options<AdaptivePolicyOptions>({ isReplicated: is.boolean })

/**
 * Limits client writes to the measured compaction throughput. A feedback correction adjusts the limit so that the L0
 * file count peaks at its target just before each L0 compaction. Both the throughput and the peak are measured, so the
 * policy needs no knowledge of the disk or the shape of the LSM tree.
 *
 * L0 is allowed to get fairly full, because LevelDB and RocksDB do less work per file when they compact many L0 files
 * together. If memtables queue up, writes are also limited to the measured flush throughput. Pending
 * compaction bytes lower the limit as they approach `stallPendingBytes`. Each of the three signals is enough alone.
 *
 * @example
 * ```ts
 * import { AdaptivePolicy, adaptiveThresholds } from '@stratakv/flow-control'
 *
 * const stalls = { pendingCompactionBytes: { slow: 1e9, stop: 2e9 } }
 * const policy = new AdaptivePolicy(adaptiveThresholds(20, stalls))
 *
 * const backlog = {
 *   columnFamilies: ['default'],
 *   immutableMemtables: 0,
 *   level0Files: 0,
 *   pendingCompactionBytes: 9e8,
 * }
 * const writes = { chargedBytes: 4096, wasLimitReached: false, isDeletingRange: false }
 * const { actions } = policy.observe({ now: 0, backlogs: [backlog], ...writes })
 * console.log(actions[0]?.action) // begin
 * ```
 */
export class AdaptivePolicy implements FlowPolicy {
  readonly name = 'adaptive'
  /** May be replaced at any time. */
  thresholds: AdaptiveThresholds
  readonly #tuning: Tuning
  readonly #demand = new ClientDemand()
  readonly #trees: LsmTree[] = []
  /** The limit for L0 files and memtables. Step 2 counts as throttling exactly while it is finite. */
  #limit = unlimited
  #lastObservedAt: Instant = 0
  /** The client write rate just before throttling began. */
  #unthrottledBytesPerSecond = 0
  /** Multiplier for the limit; above 1 when the backlog has been small for some time. */
  #growthFactor = 1
  /** The limit at the last `FlowAction`. The returned limit is within a factor of `minReportedChange` of it. */
  #reportedLimit = unlimited

  constructor(thresholds: AdaptiveThresholds, options: AdaptivePolicyOptions = {}) {
    checkArgument('thresholds', thresholds, adaptiveThresholdsCheck)
    checkArgument('options', options, optionsCheck)
    this.#tuning = options.isReplicated ? replicatedTuning : standaloneTuning
    this.thresholds = thresholds
  }

  observe(observation: FlowObservation): FlowDecision {
    const { backlogs, now } = observation
    const elapsedMs = now - this.#lastObservedAt
    this.#lastObservedAt = now
    this.#demand.observe(observation)
    for (const [index, backlog] of backlogs.entries()) {
      const tree = this.#treeFor(index, backlog)
      tree.estimator.observe(observation, backlog, this.#limit < unlimited)
      tree.flushes.observe(observation, backlog.immutableMemtables)
      tree.pending.observe(observation, {
        pendingBytes: backlog.pendingCompactionBytes,
        stallBytes: this.thresholds.stallPendingBytes ?? unlimited,
        clientBytesPerSecond: this.#demand.bytesPerSecond,
      })
    }

    const previousLimit = this.#limit
    if (this.#shouldUnthrottle) this.#limit = unlimited
    else {
      if (previousLimit === unlimited) this.#unthrottledBytesPerSecond = this.#demand.bytesPerSecond
      this.#growthFactor = this.#isBacklogBelow(smallBacklogRatio)
        ? Math.min(maxGrowthFactor, this.#growthFactor * (1 + (this.#tuning.growthPerSecond * elapsedMs) / 1000))
        : 1
      this.#limit = Math.min(
        ...this.#trees.flatMap((tree) => [this.#compactionLimitFor(tree), this.#flushLimitFor(tree)]),
      )
    }

    const pendingLimit = this.#demand.isIdle
      ? unlimited
      : Math.min(...this.#trees.map(({ pending }) => pending.bytesPerSecond))
    const bytesPerSecond = Math.min(this.#limit, Math.max(minBytesPerSecond, pendingLimit))
    return { limits: { bytesPerSecond, discardRatio: 0 }, actions: this.#actions(bytesPerSecond) }
  }

  #treeFor(index: number, { columnFamilies }: CompactionBacklog): LsmTree {
    this.#trees[index] ??= {
      cf: columnFamilies[0]!,
      estimator: new CompactionEstimator(this.thresholds.throttleStartFiles * smallBacklogRatio, this.#tuning),
      flushes: new FlushEstimator(),
      pending: new PendingBytesLimit(),
    }
    return this.#trees[index]
  }

  get #shouldUnthrottle(): boolean {
    if (this.#demand.isIdle) return true
    if (this.#trees.some((tree) => this.#hasFlushBacklog(tree))) return false
    return this.#limit === unlimited
      ? this.#isBacklogBelow(1)
      : this.#isBacklogBelow(smallBacklogRatio) && this.#demand.isSatisfied
  }

  #isBacklogBelow(ratio: number): boolean {
    return this.#trees.every((tree) => this.#isTreeBelow(tree, ratio))
  }

  #isTreeBelow({ estimator }: LsmTree, ratio: number): boolean {
    return Math.max(estimator.level0Files, estimator.backlogFiles) < this.thresholds.throttleStartFiles * ratio
  }

  /** One immutable memtable is normal. A second one means that a memtable has filled up faster than it is flushed. */
  #hasFlushBacklog({ flushes }: LsmTree): boolean {
    const { stallMemtables } = this.thresholds
    if (stallMemtables === undefined) return false
    // If the second one is a stall already, and there has been one, writes are paced during every flush.
    return flushes.count >= (stallMemtables < 3 && flushes.flushedBytesPerSecond !== undefined ? 1 : 2)
  }

  #flushLimitFor({ flushes }: LsmTree): number {
    const { stallMemtables } = this.thresholds
    const rate = flushes.flushedBytesPerSecond ?? (flushes.count >= 2 ? this.#unthrottledBytesPerSecond : undefined)
    if (stallMemtables === undefined || rate === undefined || flushes.count === 0) return unlimited

    const headroom = stallMemtables - flushes.fractionalCount
    // With only two memtables there is none to spare, so the target is that the active one is half full.
    const factor =
      stallMemtables < 3
        ? 2 * headroom
        : (headroom - minMemtableHeadroom) / (targetMemtableHeadroom - minMemtableHeadroom)
    return Math.max(minBytesPerSecond, rate * Math.max(minSlowdownRatio, factor))
  }

  #compactionLimitFor(tree: LsmTree): number {
    const { estimator } = tree
    // A column family that is hardly written has no throughput to measure, and must not hold back the others.
    const isThrottledByOthers = this.#trees.length > 1 && this.#isTreeBelow(tree, smallBacklogRatio)
    if (isThrottledByOthers && estimator.compactedBytesPerSecond === undefined) return unlimited
    const { throttleStartFiles } = this.thresholds
    const { compactedBytesPerSecond, fractionalLevel0Files, lastPeakFiles } = estimator
    const targetFiles = this.thresholds.maxLevel0Files + this.#tuning.extraFiles
    const freeFiles = targetFiles + 1.5 - fractionalLevel0Files
    if (compactedBytesPerSecond === undefined) {
      // Until compaction throughput has been measured, scale the unthrottled write rate by the square of the remaining
      // L0 headroom. The headroom then shrinks as 1 / time, so it lasts whether compaction takes a second or a minute.
      const headroom = Math.min(1, Math.max(0, freeFiles) / Math.max(1, targetFiles + 1.5 - throttleStartFiles))
      return Math.max(minBytesPerSecond, this.#unthrottledBytesPerSecond * Math.max(tricklingRatio, headroom ** 2))
    }
    const factor = this.#tuning.rateFactor({ targetFiles, lastPeakFiles, freeFiles })
    return Math.max(minBytesPerSecond, compactedBytesPerSecond * factor * this.#growthFactor)
  }

  #actions(limit: number): FlowAction[] {
    const previousLimit = this.#reportedLimit
    const changeRatio = limit === previousLimit ? 1 : limit / previousLimit
    if (changeRatio < minReportedChange && changeRatio > 1 / minReportedChange) return []
    this.#reportedLimit = limit

    const { cf, cause } = this.#describeBacklog(limit)
    if (previousLimit === unlimited) return [{ action: 'begin', cause, cf }]
    if (limit < unlimited) return [{ action: changeRatio > 1 ? 'faster' : 'slower', cause, cf }]
    return [{ action: 'end', cause: `write demand is within compaction throughput: ${cause}`, cf }]
  }

  #describeBacklog(limit: number): Omit<FlowAction, 'action'> {
    if (limit < this.#limit) {
      const { cf, pending } = this.#trees.find(({ pending }) => pending.bytesPerSecond <= limit)!
      return { cf, cause: `${formatBytes(pending.pendingBytes)} of pending compaction bytes` }
    }

    const { cf, estimator, flushes } = this.#trees.reduce((worst, tree) =>
      tree.estimator.backlogFiles > worst.estimator.backlogFiles ? tree : worst,
    )
    const memtables = flushes.count > 1 ? `${flushes.count} memtables wait for a flush, ` : ''
    const cause = `${memtables}${estimator.level0Files} files at level 0, compaction backlog equivalent to ${Math.round(estimator.backlogFiles)} files`
    return { cf, cause }
  }
}
