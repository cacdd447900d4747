import type { Instant } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'

/** Number of recent flushes from which the throughput is estimated. */
const windowFlushCount = 4

/**
 * Estimates the write throughput that one LSM tree's flushes can sustain. Flushes rather than compactions are the
 * bottleneck on a slow disk with large values, which RocksDB writes to blob files and rarely rewrites.
 */
export class FlushEstimator {
  /** Memtables that wait for a flush. */
  count = 0
  /** Bytes that clients write per memtable; 0 until measured. */
  #bytesPerMemtable = 0
  #activeBytes = 0
  #lastObservedAt: Instant | undefined
  /** How long the running flush has taken so far. */
  #runningMs = 0
  /** Oldest first. One flush writes all memtables that were waiting when it started. */
  readonly #flushes: { readonly count: number; readonly durationMs: number }[] = []

  observe({ now, chargedBytes }: Pick<FlowObservation, 'now' | 'chargedBytes'>, count: number): void {
    const before = this.count
    if (before > 0) this.#runningMs += now - (this.#lastObservedAt ?? now)
    this.#lastObservedAt = now
    this.#activeBytes += chargedBytes
    this.count = count
    if (count > before) {
      // While nothing was waiting, a memtable may have been filled and flushed between two observations.
      if (before > 0) {
        const bytes = this.#activeBytes / (count - before)
        this.#bytesPerMemtable = this.#bytesPerMemtable === 0 ? bytes : 0.7 * this.#bytesPerMemtable + 0.3 * bytes
      }
      this.#activeBytes = 0
    } else if (count < before) {
      this.#flushes.push({ count: before - count, durationMs: this.#runningMs })
      if (this.#flushes.length > windowFlushCount) this.#flushes.shift()
      this.#runningMs = 0
    }
  }

  /** `count`, plus the fraction of the active memtable that is filled. Unlike `count`, it grows smoothly. */
  get fractionalCount(): number {
    return this.count + (this.#bytesPerMemtable === 0 ? 0 : Math.min(1, this.#activeBytes / this.#bytesPerMemtable))
  }

  /**
   * Flush throughput, as the client write rate that it can sustain; `undefined` until memtables have queued up once. It
   * falls while a flush takes longer than the earlier ones.
   */
  get flushedBytesPerSecond(): number | undefined {
    if (this.#bytesPerMemtable === 0) return undefined
    const sum = (field: 'count' | 'durationMs') => this.#flushes.reduce((total, flush) => total + flush[field], 0)
    const measured = sum('durationMs') > 0 ? sum('count') / sum('durationMs') : Number.POSITIVE_INFINITY
    // The running flush has not even written the waiting memtables yet, less the one that filled up meanwhile.
    const upperBound = this.#runningMs > 0 ? Math.max(1, this.count - 1) / this.#runningMs : Number.POSITIVE_INFINITY
    return 1000 * this.#bytesPerMemtable * Math.min(measured, upperBound)
  }
}
