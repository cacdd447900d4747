import { maxTimestamp, type Timestamp } from '@stratakv/core'
import type { Change, ChangeBatch } from './change.ts'
import { ChangeSorter } from './change-sorter.ts'

/** The resolved timestamp of one span of the subscribed range. */
export interface Progress {
  /**
   * All changes up to this timestamp have arrived. Once the span is registered with a {@link ChangeMerger}, only the
   * merger updates this field.
   */
  resolved: Timestamp
}

export interface MergedChangesOptions {
  readonly from: Timestamp
  readonly maxBytes: number
  readonly maxBatchSize: number
}

/**
 * Merges the changes of all regions into commit order. A change is emitted once no region can deliver an earlier one.
 *
 * A lagging region or a slow consumer delays all changes. Memory still stays within `maxBytes`: the newest changes are
 * dropped, and `cutoffTs` records the timestamp above which changes must be fetched again. Incoming changes above
 * `cutoffTs` are discarded until the consumer has caught up to `cutoffTs`.
 */
export class MergedChanges {
  readonly #options: MergedChangesOptions
  readonly #parts = new Set<Progress>()
  readonly #sorter = new ChangeSorter()
  #checkpoint: Timestamp
  #ceiling: Timestamp = maxTimestamp
  /**
   * Cached minimum resolved timestamp; undefined when it must be recomputed. Computing it per message would be too slow
   * with thousands of regions.
   */
  #frontier: Timestamp | undefined

  constructor(options: MergedChangesOptions) {
    this.#options = options
    this.#checkpoint = options.from
  }

  /** Changes above this timestamp are discarded. `maxTimestamp` if there is no cutoff. */
  get ceiling(): Timestamp {
    return this.#ceiling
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
    const { firstTimestamp } = this.#sorter
    return firstTimestamp < maxTimestamp && firstTimestamp > this.frontier ? firstTimestamp : undefined
  }

  /** The minimum resolved timestamp of all regions. */
  get frontier(): Timestamp {
    if (this.#frontier === undefined) {
      let lowest = maxTimestamp
      for (const { resolved } of this.#parts) if (resolved < lowest) lowest = resolved
      this.#frontier = lowest
    }
    return this.#frontier
  }

  /** True if the streams should be paused: the buffer is more than half full and has changes ready for the consumer. */
  get isFull(): boolean {
    return this.#sorter.bytes > this.#options.maxBytes / 2 && this.#sorter.firstTimestamp <= this.frontier
  }

  /** Replaces `oldSpans` with `newSpans`, which cover the same keys. */
  replace(old: readonly Progress[], parts: readonly Progress[]): void {
    for (const part of old) this.#parts.delete(part)
    for (const part of parts) this.#parts.add(part)
    this.#frontier = undefined
  }

  /** Advances the span's resolved timestamp. An older timestamp is ignored. */
  advance(part: Progress, timestamp: Timestamp): void {
    if (timestamp <= part.resolved) return
    if (part.resolved === this.#frontier) this.#frontier = undefined
    part.resolved = timestamp
  }

  /** Returns false if the change is above `cutoffTs` and was discarded. */
  add(change: Change): boolean {
    if (change.timestamp > this.#ceiling) return false
    // A resubscribed region may repeat changes that the consumer already has.
    if (change.timestamp > this.#checkpoint) this.#sorter.add(change)
    return true
  }

  /**
   * Drops the newest changes if memory is over the limit, and returns whether it did. The resolved timestamps of all
   * spans are then capped at the new `cutoffTs`.
   */
  shrink(): boolean {
    const { maxBytes } = this.#options
    if (this.#sorter.bytes <= maxBytes) return false
    const ceiling = this.#sorter.dropNewest(maxBytes / 2)
    if (ceiling === undefined) return false
    this.#ceiling = ceiling
    this.#frontier = undefined
    for (const part of this.#parts) if (part.resolved > ceiling) part.resolved = ceiling
    return true
  }

  /** Clears the cutoff if the consumer has caught up to `cutoffTs`, and returns whether it did. */
  liftCeiling(): boolean {
    if (this.#checkpoint < this.#ceiling) return false
    this.#ceiling = maxTimestamp
    return true
  }

  /** Returns the next changes in commit order, or `undefined` if there are none and the checkpoint has not advanced. */
  take(): ChangeBatch | undefined {
    const { frontier } = this
    const changes = this.#sorter.take(frontier, this.#options.maxBatchSize)
    const isDrained = changes.length === 0 || this.#sorter.firstTimestamp > frontier
    const checkpoint = isDrained ? frontier : changes[changes.length - 1]!.timestamp
    if (checkpoint <= this.#checkpoint) return undefined
    this.#checkpoint = checkpoint
    return { changes, checkpoint }
  }
}
