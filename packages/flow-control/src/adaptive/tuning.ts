/** The state of one LSM tree, from which the limit is derived. */
export interface Level0State {
  /** `maxLevel0Files` of the thresholds, plus `Tuning.extraFiles`. */
  readonly targetFiles: number
  /** Peak L0 file count before the last L0 compaction. */
  readonly lastPeakFiles: number
  /** Files that still fit until L0 is one and a half files above its target, counting the memtable. May be negative. */
  readonly freeFiles: number
}

/** How quickly the adaptive policy adapts, and how much of L0 it keeps in reserve. */
export interface Tuning {
  /** Minimum busy time that the samples must span before a throughput is reported. */
  readonly minBusyMs: number
  /** The throughput is measured over two L0 compactions, or as many more as it takes to span this time. */
  readonly minWindowMs: number
  /** Compaction throughput is assumed to be at least this fraction of the client write rate. */
  readonly minCompactedRatio: number
  /** Fraction by which the limit grows per second while the backlog is small, so that compaction has spare capacity. */
  readonly growthPerSecond: number
  /** How far the target is above `maxLevel0Files`. */
  readonly extraFiles: number
  /** The limit, as a multiple of the measured compaction throughput. */
  rateFactor(state: Level0State): number
}

/**
 * Width of the slowdown ramp, in L0 files. Over the last of its free files, the limit falls in proportion to their
 * number, down to `minSlowdownRatio` of its normal value.
 */
const slowdownFiles = 2
export const minSlowdownRatio = 0.08
/** The last resort before the engine stops writes, as a fraction of the normal rate. */
export const tricklingRatio = 0.02

/** How far the standalone limit stays above the measured throughput, and how strongly it reacts to a low peak. */
const overcommitRatio = 1.1
const peakGain = 5

/**
 * For a database whose writes all pass through flow control. LevelDB rewrites much of levels 1 and 2 after each L0
 * compaction, however many files that took, so throughput is nearly proportional to the number of files. The limit
 * therefore stays above the measured throughput, which fills L0 a little early, and the slowdown ramp spreads the last
 * two files over the remaining time. On a fast disk, L0 is compacted every second, and the estimate has to keep pace.
 */
export const standaloneTuning: Tuning = {
  minBusyMs: 500,
  minWindowMs: 2_000,
  minCompactedRatio: 1,
  growthPerSecond: 1,
  extraFiles: 1,
  rateFactor({ targetFiles, lastPeakFiles, freeFiles }) {
    // A low peak means that the limit was not needed. With small writes, LevelDB's own slowdown keeps the peak low.
    const correction = Math.max(overcommitRatio, 1 + (peakGain * (targetFiles - lastPeakFiles)) / targetFiles)
    // If a compaction takes far longer than usual, even the end of the ramp would fill the last half of the memtable.
    const floor = Math.max(tricklingRatio, minSlowdownRatio * Math.min(1, 1.5 * (freeFiles + 0.5)))
    const headroom = freeFiles / slowdownFiles
    return Math.min(correction, overcommitRatio * Math.max(floor, headroom))
  },
}

/**
 * For a store in a cluster. It applies writes as a follower that this policy cannot delay, and its own followers compact
 * at other times than it does. So it keeps a reserve, and avoids bursts: L0 peaks at the target, before the ramp.
 */
export const replicatedTuning: Tuning = {
  minBusyMs: 5_000,
  minWindowMs: 30_000,
  minCompactedRatio: 0.7,
  growthPerSecond: 0.03,
  extraFiles: 0,
  rateFactor({ targetFiles, lastPeakFiles, freeFiles }) {
    const correction = 1 + (targetFiles - lastPeakFiles) / targetFiles
    return correction * Math.max(minSlowdownRatio, Math.min(1, freeFiles / slowdownFiles))
  },
}
