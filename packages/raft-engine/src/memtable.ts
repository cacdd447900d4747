import { compareBytes, type LogIndex, type RaftLogValue, type RaftLogValueRange, type RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type BlockLocation, EntryLocations } from './entry-locations.ts'
import type { LiveCounts } from './live-counts.ts'

/**
 * A key-value pair of a region, and the slot of the file that holds it. Immutable: overwriting the key creates a new
 * object.
 */
export interface StoredValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly slot: number
}

/**
 * Consecutive entries from one batch item. The first entry starts at offset `begin` in the block, and `ends` holds the
 * end offset of each entry.
 */
export interface EntryRun {
  readonly firstIndex: LogIndex
  readonly count: number
  readonly begin: number
  readonly ends: ArrayLike<number>
}

/**
 * Converts a key to a string with one character per byte, which is fast to hash and preserves byte order. Most keys are
 * a single byte.
 */
function keyToString(key: Uint8Array): string {
  return key.length === 1 ? String.fromCharCode(key[0]!) : String.fromCharCode(...key)
}

/** Approximate heap overhead of a value, for the memory usage metric. */
const valueOverheadBytes = 200
/** Approximate heap overhead of a region, excluding its entries and values. */
const regionOverheadBytes = 400

/**
 * The in-memory index of one region: the locations of its Raft log entries, and its key-value pairs ("values").
 *
 * Invariants: the first `rewriteCount` entries are in the rewrite queue, all others in the append queue. Within each
 * queue, a later entry is never in an older file. Every entry and value is counted in the `liveCount` of its file.
 */
export class MemTable {
  readonly id: RegionId
  locations = new EntryLocations()
  /** Number of entries in the rewrite queue. They are always the first entries of the log. */
  rewriteCount = 0
  /**
   * True if rewrite files may hold data of this region, live or dead. If a command in the append queue deletes such
   * data, a tombstone must be written to the rewrite queue before the append files are purged. Otherwise the old data
   * would reappear after a restart.
   */
  mayHaveRewrites = false
  /** Keys deleted since the last purge. Each needs a tombstone in the rewrite queue. */
  readonly pendingDeletes = new KeySet()
  /** True if a log compaction still needs a tombstone in the rewrite queue. */
  #hasPendingCompaction = false
  /**
   * Slot of the file that holds the first batch of the region's latest atomic group. That file must not be purged while
   * the group is live, because recovery ignores a group whose first batch is missing.
   */
  #pinnedSlot: number | undefined
  #firstIndex: LogIndex = 0
  readonly #values = new Map<string, StoredValue>()
  readonly #counts: LiveCounts

  constructor(id: RegionId, counts: LiveCounts) {
    this.id = id
    this.#counts = counts
  }

  get firstIndex(): LogIndex | undefined {
    return this.locations.count === 0 ? undefined : this.#firstIndex
  }

  get lastIndex(): LogIndex | undefined {
    return this.locations.count === 0 ? undefined : this.#firstIndex + this.locations.count - 1
  }

  /** Returns the position in `locations` of the entry at `index`, which must exist. */
  positionOf(index: LogIndex): number {
    return index - this.#firstIndex
  }

  get memoryBytes(): number {
    let bytes = regionOverheadBytes + this.locations.memoryBytes
    for (const { key, value } of this.#values.values()) bytes += valueOverheadBytes + key.length + value.length
    return bytes
  }

  /** Appends entries, which must not leave a gap. (`PendingLogRanges` validates this before the write.) */
  append(block: BlockLocation, run: EntryRun): void {
    if (this.locations.count === 0) this.#firstIndex = run.firstIndex
    const position = run.firstIndex - this.#firstIndex
    assert(position >= 0 && position <= this.locations.count, 'append must start within or directly after the log')
    this.#truncate(position)
    this.locations.pushEntries(block, run.begin, run.ends, run.count)
    this.#counts.add(block.slot, run.count)
  }

  /** Drops the entries below `index` and returns how many there were. */
  compactTo(index: LogIndex): number {
    const dropCount = Math.min(this.locations.count, index - this.#firstIndex)
    if (dropCount <= 0) return 0
    this.#subtractLiveCounts(0, dropCount)
    this.locations.dropFirst(dropCount)
    this.#firstIndex += dropCount
    this.rewriteCount = Math.max(0, this.rewriteCount - dropCount)
    return dropCount
  }

  /** Records that a compaction tombstone must be written to the rewrite queue. */
  markCompactionTombstonePending(): void {
    this.#hasPendingCompaction = true
  }

  /**
   * Returns the index for the pending tombstone (a `compact` command in the rewrite queue) and clears the flag. Returns
   * undefined if no tombstone is pending. For an empty log, returns the maximum index: the rewrite queue may still hold
   * overwritten entries with indexes above the compaction index, and the tombstone must cover them too.
   */
  takeCompactionTombstone(): LogIndex | undefined {
    if (!this.#hasPendingCompaction) return undefined
    this.#hasPendingCompaction = false
    return this.firstIndex ?? Number.MAX_SAFE_INTEGER
  }

  /** Drops the entries at `index` and above. */
  truncateFrom(index: LogIndex): void {
    this.#truncate(Math.max(0, index - this.#firstIndex))
  }

  /** Drops all entries and keeps the key-value pairs. */
  dropEntries(): void {
    this.#truncate(0)
  }

  get(key: Uint8Array): StoredValue | undefined {
    return this.#values.get(keyToString(key))
  }

  storedValues(): Iterable<StoredValue> {
    return this.#values.values()
  }

  values({ start, end, reverse }: RaftLogValueRange): RaftLogValue[] {
    const found = [...this.#values.values()]
      .filter(
        ({ key }) =>
          (start === undefined || compareBytes(key, start) >= 0) && (end === undefined || compareBytes(key, end) < 0),
      )
      .sort((left, right) => compareBytes(left.key, right.key))
      .map(({ key, value }): RaftLogValue => [key, value])
    return reverse === true ? found.reverse() : found
  }

  /** Stores a value, taking ownership of its bytes. */
  put(stored: StoredValue): void {
    const mapKey = keyToString(stored.key)
    const replaced = this.#values.get(mapKey)
    if (replaced !== undefined) this.#counts.subtract(replaced.slot, 1)
    this.#values.set(mapKey, stored)
    this.#counts.add(stored.slot, 1)
  }

  /** Stores a copy of the value. The key is copied only if the memtable does not have it yet. */
  putCopy(key: Uint8Array, value: Uint8Array, slot: number): void {
    this.put({ key: this.get(key)?.key ?? new Uint8Array(key), value: new Uint8Array(value), slot })
  }

  delete(key: Uint8Array): void {
    const mapKey = keyToString(key)
    const removed = this.#values.get(mapKey)
    if (removed === undefined) return
    this.#values.delete(mapKey)
    this.#counts.subtract(removed.slot, 1)
  }

  /** Drops everything and updates the files' live counts. The object must not be used afterwards. */
  clear(): void {
    this.dropEntries()
    for (const { slot } of this.#values.values()) this.#counts.subtract(slot, 1)
    this.#values.clear()
    this.unpin()
  }

  /**
   * Merges a newer memtable of the same region, whose values and entries take precedence. `newer` must not be used
   * afterwards.
   */
  mergeNewer(newer: MemTable): void {
    const firstIndex = newer.firstIndex
    if (firstIndex !== undefined) {
      const position = firstIndex - this.#firstIndex
      assert(
        this.locations.count === 0 || position >= this.locations.count,
        'overwritten entries must already be truncated',
      )
      // There is a gap between old and new entries, so the old ones had been compacted.
      if (position > this.locations.count) this.dropEntries()
      if (this.locations.count === 0) this.#firstIndex = firstIndex
      this.locations = this.locations.count === 0 ? newer.locations : this.locations.appendAll(newer.locations)
    }
    for (const stored of newer.#values.values()) {
      this.delete(stored.key)
      this.#values.set(keyToString(stored.key), stored)
      this.pendingDeletes.delete(stored.key)
    }
  }

  /**
   * Updates the locations of entries to their copies in the rewrite queue. An entry is updated only if it is still at
   * the location it was copied from and all earlier entries are already in the rewrite queue. The copies of all other
   * entries count as garbage.
   * @param from the old location of each entry in `run`
   * @returns the number of entries updated
   */
  rewriteEntries(block: BlockLocation, run: EntryRun, from: readonly SourceLocation[]): number {
    let begin = run.begin
    let movedCount = 0
    for (let at = 0; at < run.count; at++) {
      const end = run.ends[at]!
      const position = run.firstIndex + at - this.#firstIndex
      if (position >= 0) {
        const old = from[at]!
        const canMove =
          position < this.locations.count &&
          position <= this.rewriteCount &&
          this.locations.slot(position) === old.slot &&
          this.locations.blockOffset(position) === old.blockOffset
        // This entry was overwritten during the rewrite, and so were all later entries.
        if (!canMove) break

        this.#counts.subtract(old.slot, 1)
        this.locations.replace(position, block, begin, end - begin)
        this.rewriteCount = Math.max(this.rewriteCount, position + 1)
        movedCount++
      }
      begin = end
    }

    this.#counts.add(block.slot, movedCount)
    this.#counts.addDead('rewrite', run.count - movedCount)
    return movedCount
  }

  /**
   * Updates the location of a value to its copy in the rewrite queue, unless the value was overwritten or deleted after
   * it was copied.
   */
  rewriteValue(copied: StoredValue, slot: number): void {
    if (this.#values.get(keyToString(copied.key)) === copied) this.put({ ...copied, slot })
    else this.#counts.addDead('rewrite', 1)
  }

  /**
   * Counts `count` rewritten entries and values as garbage, because a `clean` command removed the region during the
   * rewrite.
   */
  recordRewriteGarbage(count: number): void {
    this.#counts.addDead('rewrite', count)
  }

  /** Prevents purging the file in which the region's latest atomic group begins. */
  pin(slot: number): void {
    this.unpin()
    this.#counts.add(slot, 1)
    this.#pinnedSlot = slot
  }

  unpin(): void {
    if (this.#pinnedSlot !== undefined) this.#counts.subtract(this.#pinnedSlot, 1)
    this.#pinnedSlot = undefined
  }

  #truncate(position: number): void {
    if (position >= this.locations.count) return
    this.#subtractLiveCounts(position, this.locations.count)
    this.locations.truncate(position)
    this.rewriteCount = Math.min(this.rewriteCount, position)
  }

  /** Subtracts the entries at positions `[from, to)` from the live counts of their files. */
  #subtractLiveCounts(from: number, to: number): void {
    let runStart = from
    for (let position = from + 1; position <= to; position++) {
      if (position < to && this.locations.slot(position) === this.locations.slot(runStart)) continue
      this.#counts.subtract(this.locations.slot(runStart), position - runStart)
      runStart = position
    }
  }
}

class KeySet {
  readonly #keys = new Map<string, Uint8Array>()

  add(key: Uint8Array): void {
    this.#keys.set(keyToString(key), key)
  }

  delete(key: Uint8Array): void {
    if (this.#keys.size > 0) this.#keys.delete(keyToString(key))
  }

  /** Returns all keys and empties the set. */
  take(): Uint8Array[] {
    if (this.#keys.size === 0) return []
    const keys = [...this.#keys.values()]
    this.#keys.clear()
    return keys
  }
}

/** The old location of a rewritten entry. */
export interface SourceLocation {
  readonly slot: number
  readonly blockOffset: number
}
