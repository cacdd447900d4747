import { maxTimestamp, type Timestamp } from '@stratakv/core'
import type { Change, ChangeBatch } from './change.ts'
import { CommitOrder } from './commit-order.ts'

/** Something that changes come from. */
export interface Progress {
  /** Every change up to here has arrived. Only {@link MergedChanges} changes it, once it knows the part. */
  resolved: Timestamp
}

export interface MergedChangesOptions {
  readonly from: Timestamp
  readonly bytesMax: number
  readonly batchCountMax: number
}

/**
 * Puts the changes of all regions into commit order. A change is handed out when no region can bring an earlier one any more.
 *
 * A region that is behind holds back the changes of all others, and so does a caller who does not ask. Memory stays within `bytesMax` all the
 * same: the newest changes are dropped, and the `ceiling` tells from which timestamp on changes have to be read again. Until the caller has
 * everything up to the ceiling, changes above it are not kept.
 */
export class MergedChanges {
  readonly #options: MergedChangesOptions
  readonly #parts = new Set<Progress>()
  readonly #order = new CommitOrder()
  #taken: Timestamp
  #ceiling: Timestamp = maxTimestamp
  /** Absent: to be computed anew. There can be thousands of regions, and messages with one change each. */
  #frontier: Timestamp | undefined

  constructor(options: MergedChangesOptions) {
    this.#options = options
    this.#taken = options.from
  }

  /** Changes above this timestamp are not kept. `maxTimestamp`: all are. */
  get ceiling(): Timestamp {
    return this.#ceiling
  }

  /** The caller has every change up to here. */
  get taken(): Timestamp {
    return this.#taken
  }

  get bytes(): number {
    return this.#order.bytes
  }

  /** The earliest change that waits for a region which is behind. `undefined`: none does. */
  get blocked(): Timestamp | undefined {
    const { firstTimestamp } = this.#order
    return firstTimestamp < maxTimestamp && firstTimestamp > this.frontier ? firstTimestamp : undefined
  }

  /** Every change up to here has arrived, from all regions. */
  get frontier(): Timestamp {
    if (this.#frontier === undefined) {
      let lowest = maxTimestamp
      for (const { resolved } of this.#parts) if (resolved < lowest) lowest = resolved
      this.#frontier = lowest
    }
    return this.#frontier
  }

  /** True when so much waits for the caller that the stores should send no more. */
  get isFull(): boolean {
    return this.#order.bytes > this.#options.bytesMax / 2 && this.#order.firstTimestamp <= this.frontier
  }

  /** Replaces parts by others that cover the same keys. */
  replace(old: readonly Progress[], parts: readonly Progress[]): void {
    for (const part of old) this.#parts.delete(part)
    for (const part of parts) this.#parts.add(part)
    this.#frontier = undefined
  }

  /** Every change of this part up to `timestamp` has arrived. An earlier timestamp than before is ignored. */
  advance(part: Progress, timestamp: Timestamp): void {
    if (timestamp <= part.resolved) return
    if (part.resolved === this.#frontier) this.#frontier = undefined
    part.resolved = timestamp
  }

  /** False: the change is above the ceiling and was not kept. */
  add(change: Change): boolean {
    if (change.timestamp > this.#ceiling) return false
    // A region that is read again repeats what the caller has.
    if (change.timestamp > this.#taken) this.#order.add(change)
    return true
  }

  /** True: the newest changes were dropped. All parts then count as read up to the new ceiling at most. */
  shrink(): boolean {
    const { bytesMax } = this.#options
    if (this.#order.bytes <= bytesMax) return false
    const ceiling = this.#order.dropNewest(bytesMax / 2)
    if (ceiling === undefined) return false
    this.#ceiling = ceiling
    this.#frontier = undefined
    for (const part of this.#parts) if (part.resolved > ceiling) part.resolved = ceiling
    return true
  }

  /** True: the caller has everything up to the ceiling, so there is none any more. */
  liftCeiling(): boolean {
    if (this.#taken < this.#ceiling) return false
    this.#ceiling = maxTimestamp
    return true
  }

  /** The next changes in commit order. `undefined`: nothing is new, not even the checkpoint. */
  take(): ChangeBatch | undefined {
    const { frontier } = this
    const changes = this.#order.take(frontier, this.#options.batchCountMax)
    const isAll = changes.length === 0 || this.#order.firstTimestamp > frontier
    const checkpoint = isAll ? frontier : changes[changes.length - 1]!.timestamp
    if (checkpoint <= this.#taken) return undefined
    this.#taken = checkpoint
    return { changes, checkpoint }
  }
}
