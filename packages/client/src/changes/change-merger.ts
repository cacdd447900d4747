import { maxTimestamp, type Timestamp } from '@stratakv/core'
import type { Change, ChangeBatch } from './change.ts'
import { ChangeSorter } from './change-sorter.ts'
import { SpillFile } from './spill-file.ts'

/** The resolved timestamp of one span of the subscribed range. */
export interface SpanProgress {
  /**
   * All changes up to this timestamp have arrived. Once the span is registered with a {@link ChangeMerger}, only the
   * merger updates this field.
   */
  resolvedTs: Timestamp
}

export interface ChangeMergerOptions {
  readonly from: Timestamp
  readonly maxBytes: number
  readonly maxSpillBytes: number
  readonly maxBatchSize: number
}

/**
 * Merges the changes of all regions into commit order. A change is emitted once no region can deliver an earlier one.
 *
 * A lagging region or a slow consumer delays all changes. Memory still stays within `maxBytes`: the newest changes go
 * to a temporary file. If that is full too, they are dropped, and `cutoffTs` records the timestamp above which changes must be fetched again. Incoming changes above
 * `cutoffTs` are discarded until the consumer has caught up to `cutoffTs`.
 */
export class ChangeMerger {
  readonly #options: ChangeMergerOptions
  readonly #spans = new Set<SpanProgress>()
  readonly #file: SpillFile
  readonly #sorter: ChangeSorter
  #checkpoint: Timestamp
  #cutoffTs: Timestamp = maxTimestamp
  /**
   * Cached minimum resolved timestamp; undefined when it must be recomputed. Computing it per message would be too slow
   * with thousands of regions.
   */
  #frontier: Timestamp | undefined

  constructor(options: ChangeMergerOptions) {
    this.#options = options
    this.#checkpoint = options.from
    this.#file = new SpillFile(options.maxSpillBytes)
    this.#sorter = new ChangeSorter(this.#file, options.maxBytes)
  }

  close(): void {
    this.#file.clear()
  }

  /** Changes above this timestamp are discarded. `maxTimestamp` if there is no cutoff. */
  get cutoffTs(): Timestamp {
    return this.#cutoffTs
  }

  /** The consumer has received all changes up to this timestamp. */
  get checkpoint(): Timestamp {
    return this.#checkpoint
  }

  get bytes(): number {
    return this.#sorter.bytes
  }

  /** Timestamp of the earliest change that is blocked by a lagging region, if any. */
  get blockedTs(): Timestamp | undefined {
    const { minTimestamp } = this.#sorter
    return minTimestamp < maxTimestamp && minTimestamp > this.frontier ? minTimestamp : undefined
  }

  /** The minimum resolved timestamp of all regions. */
  get frontier(): Timestamp {
    if (this.#frontier === undefined) {
      let lowest = maxTimestamp
      for (const { resolvedTs } of this.#spans) if (resolvedTs < lowest) lowest = resolvedTs
      this.#frontier = lowest
    }
    return this.#frontier
  }

  /** True if the streams should be paused: the buffer is more than half full and has changes ready for the consumer. */
  get isFull(): boolean {
    return this.#sorter.bytes > this.#options.maxBytes / 2 && this.#sorter.minTimestamp <= this.frontier
  }

  /** Replaces `oldSpans` with `newSpans`, which cover the same keys. */
  replace(oldSpans: readonly SpanProgress[], newSpans: readonly SpanProgress[]): void {
    for (const span of oldSpans) this.#spans.delete(span)
    for (const span of newSpans) this.#spans.add(span)
    this.#frontier = undefined
  }

  /** Advances the span's resolved timestamp. An older timestamp is ignored. */
  advance(span: SpanProgress, timestamp: Timestamp): void {
    if (timestamp <= span.resolvedTs) return
    if (span.resolvedTs === this.#frontier) this.#frontier = undefined
    span.resolvedTs = timestamp
  }

  /** Returns false if the change is above `cutoffTs` and was discarded. */
  add(change: Change): boolean {
    if (change.timestamp > this.#cutoffTs) return false
    // A resubscribed region may repeat changes that the consumer already has.
    if (change.timestamp > this.#checkpoint) this.#sorter.add(change)
    return true
  }

  /**
   * Spills or drops the newest changes if memory is over the limit, and returns whether it dropped any. The resolved timestamps of all
   * spans are then capped at the new `cutoffTs`.
   */
  shrink(): boolean {
    const { maxBytes } = this.#options
    if (this.#sorter.bytes > maxBytes) this.#sorter.spill(maxBytes / 2)
    if (this.#sorter.bytes <= maxBytes) return false
    const cutoffTs = this.#sorter.dropNewest(maxBytes / 2)
    if (cutoffTs === undefined) return false
    // The file may hold changes that are older than all those in memory, but the cutoff must never rise.
    if (cutoffTs >= this.#cutoffTs) return true
    this.#cutoffTs = cutoffTs
    this.#frontier = undefined
    for (const span of this.#spans) if (span.resolvedTs > cutoffTs) span.resolvedTs = cutoffTs
    return true
  }

  /** Clears the cutoff if the consumer has caught up to `cutoffTs`, and returns whether it did. */
  tryClearCutoff(): boolean {
    if (this.#checkpoint < this.#cutoffTs) return false
    this.#cutoffTs = maxTimestamp
    return true
  }

  /** Returns the next changes in commit order, or `undefined` if there are none and the checkpoint has not advanced. */
  take(): ChangeBatch | undefined {
    const { frontier } = this
    const changes = this.#sorter.take(frontier, this.#options.maxBatchSize)
    const isDrained = changes.length === 0 || this.#sorter.minTimestamp > frontier
    const checkpoint = isDrained ? frontier : changes[changes.length - 1]!.timestamp
    if (checkpoint <= this.#checkpoint) return undefined
    this.#checkpoint = checkpoint
    return { changes, checkpoint }
  }
}
