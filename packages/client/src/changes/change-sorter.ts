import { compareBytes, maxTimestamp, type Timestamp } from '@stratakv/core'
import type { Change } from './change.ts'
import type { SpillFile } from './spill-file.ts'

/** Memory overhead of one change beyond its key and value, in bytes: four objects and an array slot. */
const changeOverheadBytes = 300

function sizeOf({ key, value }: Change): number {
  return changeOverheadBytes + key.length + (value?.length ?? 0)
}

/**
 * Buffers changes that cannot be emitted yet. They arrive from many regions out of order, sometimes duplicated, and are
 * emitted in commit order. The newest can be moved to a file, from which they return when their turn comes.
 */
export class ChangeSorter {
  /** The sorted changes, the oldest last, so that taking some does not move the others. */
  #sorted: Change[] = []
  /** The changes that have arrived since the last sort. */
  #added: Change[] = []
  #bytes = 0
  #minTimestamp: Timestamp = maxTimestamp

  readonly #file: SpillFile
  readonly #maxBytes: number

  /** @param maxBytes the memory limit that the caller enforces with `spill` and `dropNewest` */
  constructor(file: SpillFile, maxBytes: number) {
    this.#file = file
    this.#maxBytes = maxBytes
  }

  /** Memory in use. */
  get bytes(): number {
    return this.#bytes
  }

  /** The lowest buffered timestamp, or `maxTimestamp` if the buffer is empty. */
  get minTimestamp(): Timestamp {
    const spilled = this.#file.minTimestamp
    return spilled !== undefined && spilled < this.#minTimestamp ? spilled : this.#minTimestamp
  }

  add(change: Change): void {
    this.#added.push(change)
    this.#bytes += sizeOf(change)
    if (change.timestamp < this.#minTimestamp) this.#minTimestamp = change.timestamp
  }

  /**
   * Removes and returns the changes up to and including `limitTs`, sorted and deduplicated. Stops at `maxCount` or
   * earlier, but never between two changes with the same timestamp.
   */
  take(limitTs: Timestamp, maxCount: number): Change[] {
    if (this.minTimestamp > limitTs) return []
    const timestamp = this.#loadSpilled(limitTs)
    const changes = this.#sort()
    const taken: Change[] = []
    for (; changes.length > 0; changes.pop()) {
      const change = changes.at(-1)!
      if (change.timestamp > timestamp) break
      const last = taken[taken.length - 1]
      if (taken.length >= maxCount && last!.timestamp !== change.timestamp) break
      this.#bytes -= sizeOf(change)
      if (last === undefined || compareChanges(last, change) !== 0) taken.push(change)
      // A raw batch may write a key twice with one timestamp, and the store keeps the second value.
      else taken[taken.length - 1] = change
    }
    this.#minTimestamp = changes.at(-1)?.timestamp ?? maxTimestamp
    return taken
  }

  /**
   * Drops the newest changes until the rest fit in `maxBytes`. Changes with the same timestamp are kept or dropped
   * together, and those with the lowest timestamp are always kept, which guarantees progress. Returns the newest
   * remaining timestamp, or `undefined` if nothing was dropped.
   */
  dropNewest(maxBytes: number): Timestamp | undefined {
    return this.#removeNewest(maxBytes, () => true)
  }

  /** Like `dropNewest`, but moves the changes to the file. Does nothing if the file has no room. */
  spill(maxBytes: number): void {
    this.#removeNewest(maxBytes, (changes) => this.#file.write(this.#splitIntoBlocks(changes)))
  }

  /** Merging needs a block of each spill in memory, so blocks are small compared with the limit. */
  *#splitIntoBlocks(changes: readonly Change[]): Iterable<readonly Change[]> {
    const blockBytes = Math.max(4096, this.#maxBytes / 256)
    for (let start = 0, end = 0; start < changes.length; start = end) {
      for (let bytes = 0; end < changes.length && bytes < blockBytes; end++) bytes += sizeOf(changes[end]!)
      yield changes.slice(start, end)
    }
  }

  /** Loads the file's oldest changes if they are due. Returns the timestamp up to which all changes are in memory. */
  #loadSpilled(limitTs: Timestamp): Timestamp {
    const file = this.#file
    const isDue = () => file.minTimestamp !== undefined && file.minTimestamp <= this.#minTimestamp
    // Loading ahead spreads the cost of sorting over many changes.
    const targetBytes = isDue() ? this.#maxBytes / 2 : 0
    while (isDue() || (file.minTimestamp !== undefined && this.#bytes < targetBytes))
      for (const change of file.takeBlock()) this.add(change)
    return file.minTimestamp !== undefined && file.minTimestamp <= limitTs ? file.minTimestamp - 1n : limitTs
  }

  #removeNewest(maxBytes: number, accept: (changes: readonly Change[]) => boolean): Timestamp | undefined {
    const changes = this.#sort().toReversed()
    let keptCount = 0
    let keptBytes = 0
    for (let index = 0, bytes = 0; index < changes.length;) {
      const { timestamp } = changes[index]!
      for (; index < changes.length && changes[index]!.timestamp === timestamp; index++)
        bytes += sizeOf(changes[index]!)
      if (keptCount > 0 && bytes > maxBytes) break
      keptCount = index
      keptBytes = bytes
    }
    if (keptCount === changes.length || !accept(changes.slice(keptCount))) return undefined
    this.#bytes = keptBytes
    this.#sorted = this.#sorted.slice(-keptCount)
    return this.#sorted[0]!.timestamp
  }

  #sort(): Change[] {
    if (this.#added.length === 0) return this.#sorted
    // Most changes are in order already, so the built-in sort needs little more than one pass. It is stable.
    this.#sorted = this.#sorted.reverse().concat(this.#added).sort(compareChanges).reverse()
    this.#added = []
    return this.#sorted
  }
}

function compareChanges(left: Change, right: Change): number {
  if (left.timestamp !== right.timestamp) return left.timestamp < right.timestamp ? -1 : 1
  if (left.startTimestamp !== right.startTimestamp) return left.startTimestamp < right.startTimestamp ? -1 : 1
  if (left.kind !== right.kind) return left.kind < right.kind ? -1 : 1
  return compareBytes(left.key, right.key)
}
