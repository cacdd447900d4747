import { compareBytes, maxTimestamp, type Timestamp } from '@stratakv/core'
import type { Change } from './change.ts'

/** What one change takes in memory beside its key and value, in bytes: four objects and a place in a list. */
const changeOverheadBytes = 300

function sizeOf({ key, value }: Change): number {
  return changeOverheadBytes + key.length + (value?.length ?? 0)
}

/** Changes that cannot be handed out yet. They come from many regions in any order, some of them twice, and leave in commit order. */
export class CommitOrder {
  #changes: Change[] = []
  /** This many changes at the beginning are in order. */
  #sortedCount = 0
  #bytes = 0
  #first: Timestamp = maxTimestamp

  get bytes(): number {
    return this.#bytes
  }

  /** The lowest timestamp of all changes here. `maxTimestamp` when there are none. */
  get firstTimestamp(): Timestamp {
    return this.#first
  }

  add(change: Change): void {
    const changes = this.#changes
    const last = changes[changes.length - 1]
    if (this.#sortedCount === changes.length && (last === undefined || last.timestamp < change.timestamp)) {
      this.#sortedCount++
    }
    changes.push(change)
    this.#bytes += sizeOf(change)
    if (change.timestamp < this.#first) this.#first = change.timestamp
  }

  /**
   * Removes the changes up to and including `timestamp` and returns them in order, each once. At `maxCount` it stops, but never between two
   * changes with the same timestamp.
   */
  take(timestamp: Timestamp, maxCount: number): Change[] {
    if (this.#first > timestamp) return []
    this.#sort()
    const changes = this.#changes
    const taken: Change[] = []
    let at = 0
    for (; at < changes.length; at++) {
      const change = changes[at]!
      if (change.timestamp > timestamp) break
      const last = taken[taken.length - 1]
      if (taken.length >= maxCount && last!.timestamp !== change.timestamp) break
      this.#bytes -= sizeOf(change)
      if (last === undefined || compareChanges(last, change) !== 0) taken.push(change)
    }
    this.#keep(changes.slice(at))
    return taken
  }

  /**
   * Drops the newest changes until the others take at most `maxBytes`. Changes with the same timestamp stay or go together, and those with the
   * lowest timestamp stay in any case, so that the caller always gets on. Returns the timestamp of the newest change that is left, or `undefined`
   * when none was dropped.
   */
  dropNewest(maxBytes: number): Timestamp | undefined {
    this.#sort()
    const changes = this.#changes
    let keptCount = 0
    let keptBytes = 0
    for (let at = 0, bytes = 0; at < changes.length; ) {
      const { timestamp } = changes[at]!
      for (; at < changes.length && changes[at]!.timestamp === timestamp; at++) bytes += sizeOf(changes[at]!)
      if (keptCount > 0 && bytes > maxBytes) break
      keptCount = at
      keptBytes = bytes
    }
    if (keptCount === changes.length) return undefined
    this.#bytes = keptBytes
    this.#keep(changes.slice(0, keptCount))
    return this.#changes[keptCount - 1]!.timestamp
  }

  #sort(): void {
    // Most of the list is in order already, and the engine's sort then takes little more than one pass.
    if (this.#sortedCount < this.#changes.length) this.#changes.sort(compareChanges)
    this.#sortedCount = this.#changes.length
  }

  #keep(changes: Change[]): void {
    this.#changes = changes
    this.#sortedCount = changes.length
    this.#first = changes[0]?.timestamp ?? maxTimestamp
  }
}

function compareChanges(left: Change, right: Change): number {
  if (left.timestamp !== right.timestamp) return left.timestamp < right.timestamp ? -1 : 1
  if (left.startTimestamp !== right.startTimestamp) return left.startTimestamp < right.startTimestamp ? -1 : 1
  if (left.kind !== right.kind) return left.kind < right.kind ? -1 : 1
  return compareBytes(left.key, right.key)
}
