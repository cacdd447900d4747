import type { CompactionBacklog, Instant } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'
import type { Tuning } from './tuning.ts'

/** Cumulative counters at the time an L0 compaction finished. */
interface Sample {
  readonly busyMs: number
  readonly chargedBytes: number
  readonly compactedBytes: number
}

/**
 * Bounds of the estimation window. The window spans a whole number of L0 compactions. It covers at least two of them
 * (three samples) and at least `Tuning.minWindowMs`, but older samples are dropped once the rest span `maxWindowMs`.
 */
const minSampleCount = 3
const maxWindowMs = 300_000
/**
 * The estimate is capped at this multiple of the throughput between the oldest sample and now. That throughput keeps
 * falling while a compaction takes longer than earlier ones, so the cap eventually lowers the estimate.
 */
const overdueFactor = 2

/** The phases of an estimator, in order. */
type Phase =
  /** There is no earlier observation to compare with. */
  | 'new'
  /** The next L0 file cannot be measured, because some of its data may have been written before the first observation. */
  | 'first-file'
  /** Each new L0 file measures the bytes that clients write per file. */
  | 'measuring'

/**
 * Estimates the write throughput that one LSM tree's compaction can sustain. The backlog is expressed in L0 files: the
 * pending work at all levels is converted to that unit. Unlike the actual L0 file count, which changes in large jumps,
 * this backlog grows smoothly while clients write and shrinks while compaction runs.
 */
export class CompactionEstimator {
  /** Files at level 0. */
  level0Files = 0
  /** The compaction backlog, in L0 files. */
  backlogFiles = 0
  /** Peak L0 file count before the last L0 compaction. */
  lastPeakFiles = 0
  readonly #busyThresholdFiles: number
  readonly #tuning: Tuning
  #phase: Phase = 'new'
  /** Peak L0 file count since the last L0 compaction. Invariant: it is at least `level0Files`. */
  #peakFiles = 0
  /** Bytes that clients write per new L0 file; 0 until measured. */
  #bytesPerFile = 0
  #bytesSinceFlush = 0
  /** Bytes that compaction must write for each new L0 file; 0 until measured. */
  #compactionBytesPerFile = 0
  /**
   * Number of L0 files that the engine's pending compaction bytes do not include yet. Engines include L0 files in that
   * metric only once there are enough files to trigger a compaction.
   */
  #uncountedFiles = 0
  /** As the engine last reported them. */
  #rawPendingBytes = 0
  /** What range deletions have added. Invariant: it is at most `#rawPendingBytes`. */
  #ignoredBytes = 0
  #lastObservedAt: Instant = 0
  /** Time during which compaction was saturated. */
  #busyMs = 0
  /** Client bytes written during `busyMs`. */
  #chargedBytes = 0
  /** Compaction progress during `busyMs`, as the bytes of client writes whose backlog it has cleared. */
  #compactedBytes = 0
  /** Oldest first, and never empty. */
  readonly #samples: Sample[] = [{ busyMs: 0, chargedBytes: 0, compactedBytes: 0 }]

  /**
   * @param busyThresholdFiles the backlog at which compaction is assumed to be saturated. With a smaller backlog,
   * compaction may be idle at times, so the measured throughput would understate its capacity
   */
  constructor(busyThresholdFiles: number, tuning: Tuning) {
    this.#tuning = tuning
    this.#busyThresholdFiles = busyThresholdFiles
  }

  /**
   * The L0 file count, plus the fraction of the next file that is in the memtable. Unlike the plain count, it does not
   * jump at a flush.
   */
  get fractionalLevel0Files(): number {
    return this.level0Files + (this.#bytesPerFile === 0 ? 0 : Math.min(1, this.#bytesSinceFlush / this.#bytesPerFile))
  }

  /**
   * Updates the estimate. `isThrottled` is true while clients are throttled; that time counts as busy even if
   * compaction is idle.
   */
  observe(
    { now, chargedBytes, isDeletingRange }: Pick<FlowObservation, 'now' | 'chargedBytes' | 'isDeletingRange'>,
    { level0Files, pendingCompactionBytes }: CompactionBacklog,
    isThrottled: boolean,
  ): void {
    const filesBefore = this.level0Files
    const backlogBefore = this.backlogFiles
    const pendingBefore = this.#rawPendingBytes - this.#ignoredBytes
    const elapsedMs = now - this.#lastObservedAt

    this.#lastObservedAt = now
    this.level0Files = level0Files
    this.#bytesSinceFlush += chargedBytes
    const pendingBytes = this.#withoutDeletedRanges(pendingCompactionBytes, isDeletingRange)

    const addedFiles = level0Files - filesBefore
    if (this.#phase === 'new') this.#phase = 'first-file'
    else if (addedFiles < 0) this.#uncountedFiles = 0
    else if (addedFiles > 0) this.#onFilesAdded(addedFiles, pendingBytes - pendingBefore)
    this.backlogFiles = this.#backlogOf(pendingBytes)

    const isBusy = isThrottled || backlogBefore >= this.#busyThresholdFiles
    if (isBusy && this.#bytesPerFile > 0) {
      this.#busyMs += elapsedMs
      this.#chargedBytes += chargedBytes
      this.#compactedBytes += chargedBytes - (this.backlogFiles - backlogBefore) * this.#bytesPerFile
    }

    if (addedFiles >= 0) {
      this.#peakFiles = Math.max(this.#peakFiles, level0Files)
      return
    }
    this.#recordSample()
    this.lastPeakFiles = this.#peakFiles
    this.#peakFiles = level0Files
  }

  /**
   * Compaction throughput, as the client write rate that it can sustain; `undefined` until measured.
   *
   * A long compaction reduces the backlog only when it finishes, so the throughput is measured between the ends of
   * compactions. If the running compaction takes much longer than earlier ones, the estimate is lowered.
   */
  get compactedBytesPerSecond(): number | undefined {
    const [first, last] = [this.#samples[0]!, this.#samples.at(-1)!]
    const { minBusyMs, minCompactedRatio } = this.#tuning
    if (last.busyMs - first.busyMs < minBusyMs) return undefined
    const until = (end: Sample) => throughputBetween(first, end, minCompactedRatio)
    return Math.min(until(last), overdueFactor * until(this.#currentSample))
  }

  /**
   * Pending compaction bytes, excluding those added by range deletions, which should not throttle clients. TiKV ignores
   * them too: see `src/storage/txn/flow_controller.rs`.
   */
  #withoutDeletedRanges(pendingBytes: number, isDeletingRange: boolean): number {
    if (isDeletingRange) this.#ignoredBytes += Math.max(0, pendingBytes - this.#rawPendingBytes)
    this.#ignoredBytes = Math.min(this.#ignoredBytes, pendingBytes)
    this.#rawPendingBytes = pendingBytes
    return pendingBytes - this.#ignoredBytes
  }

  #backlogOf(pendingBytes: number): number {
    if (this.#compactionBytesPerFile === 0) return this.fractionalLevel0Files
    return (
      this.fractionalLevel0Files - this.level0Files + this.#uncountedFiles + pendingBytes / this.#compactionBytesPerFile
    )
  }

  #onFilesAdded(count: number, addedBytes: number): void {
    if (this.#phase === 'measuring')
      this.#bytesPerFile = movingAverage(this.#bytesPerFile, this.#bytesSinceFlush / count)
    this.#phase = 'measuring'
    this.#bytesSinceFlush = 0
    this.#uncountedFiles += count
    if (addedBytes <= this.#compactionBytesPerFile / 4) return
    this.#compactionBytesPerFile = movingAverage(this.#compactionBytesPerFile, addedBytes / this.#uncountedFiles)
    this.#uncountedFiles = 0
  }

  get #currentSample(): Sample {
    return { busyMs: this.#busyMs, chargedBytes: this.#chargedBytes, compactedBytes: this.#compactedBytes }
  }

  #recordSample(): void {
    const last = this.#currentSample
    this.#samples.push(last)
    const canDropOldest = () => {
      const windowMs = last.busyMs - this.#samples[1]!.busyMs
      return windowMs >= maxWindowMs || (windowMs >= this.#tuning.minWindowMs && this.#samples.length > minSampleCount)
    }
    while (this.#samples.length > 2 && canDropOldest()) this.#samples.shift()
  }
}

function throughputBetween(from: Sample, to: Sample, minCompactedRatio: number): number {
  const chargedBytes = to.chargedBytes - from.chargedBytes
  const compactedBytes = to.compactedBytes - from.compactedBytes
  // The engine did accept all of `chargedBytes`, so assume that compaction kept up with at least `minCompactedRatio`
  // of them. Even if the backlog grew by all of `chargedBytes`, most of that growth is work at deeper levels that can
  // be deferred.
  return (Math.max(chargedBytes * minCompactedRatio, compactedBytes) / (to.busyMs - from.busyMs)) * 1000
}

/** Exponential moving average; the first sample is used as is. */
function movingAverage(average: number, sample: number): number {
  return average === 0 ? sample : average * 0.7 + sample * 0.3
}
