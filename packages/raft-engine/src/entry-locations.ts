import { assert, checksInvariants } from '@stratakv/core/internal'

/** An entry's location occupies five 32-bit words. */
const wordsPerEntry = 5
/** Minimum capacity. Most regions have only a few entries. */
const minEntryCapacity = 8
/** Set in the length of an entry if its block is compressed. Lengths are below 2^31. */
const compressedBit = 0x8000_0000

/** The location of a block in a file. A block holds the entries of one batch. */
export interface BlockLocation {
  /** Index of the file in the `FileTable`. */
  readonly slot: number
  /** Offset in the file, in bytes. */
  readonly offset: number
  /** Size on disk, including the trailing checksum. */
  readonly storedBytes: number
  readonly isCompressed: boolean
}

/**
 * The location of each entry of a region (Raft Engine's `EntryIndex` queue), stored as a ring buffer in one typed
 * array. Each location takes 20 bytes, and the array may be twice as large as needed. Entries are addressed by
 * position: the region's first entry is at position 0.
 */
export class EntryLocations {
  #words = new Uint32Array(0)
  /** In entries. Invariant: 0 or a power of two, so that a mask wraps positions around. */
  #capacity = 0
  /** Where position 0 is in the ring. */
  #head = 0
  /** Invariant: at most `#capacity`. */
  #count = 0

  get count(): number {
    return this.#count
  }

  /** Allocated size of the ring buffer. */
  get memoryBytes(): number {
    return this.#words.byteLength
  }

  /**
   * Appends the locations of `count` consecutive entries in `block`. The first entry starts at offset `begin` in the
   * block, and `ends` holds the end offset of each entry.
   */
  pushEntries(block: BlockLocation, begin: number, ends: ArrayLike<number>, count: number): void {
    const needed = this.#count + count
    if (needed > this.#capacity) this.#resize(nextPowerOfTwo(needed))
    const words = this.#words
    const mask = this.#capacity - 1
    const compressed = block.isCompressed ? compressedBit : 0
    let position = this.#head + this.#count
    let entryBegin = begin
    for (let entry = 0; entry < count; entry++) {
      const end = ends[entry]!
      const at = (position++ & mask) * wordsPerEntry
      words[at] = block.slot
      words[at + 1] = block.offset
      words[at + 2] = block.storedBytes
      words[at + 3] = entryBegin
      words[at + 4] = (end - entryBegin) | compressed
      entryBegin = end
    }
    this.#count = needed
  }

  replace(position: number, block: BlockLocation, entryOffset: number, entryBytes: number): void {
    const at = this.#wordOffset(position)
    const words = this.#words
    words[at] = block.slot
    words[at + 1] = block.offset
    words[at + 2] = block.storedBytes
    words[at + 3] = entryOffset
    words[at + 4] = block.isCompressed ? entryBytes | compressedBit : entryBytes
  }

  slot(position: number): number {
    return this.#words[this.#wordOffset(position)]!
  }

  blockOffset(position: number): number {
    return this.#words[this.#wordOffset(position) + 1]!
  }

  storedBytes(position: number): number {
    return this.#words[this.#wordOffset(position) + 2]!
  }

  entryOffset(position: number): number {
    return this.#words[this.#wordOffset(position) + 3]!
  }

  entryBytes(position: number): number {
    return this.#words[this.#wordOffset(position) + 4]! & ~compressedBit
  }

  isCompressed(position: number): boolean {
    return this.#words[this.#wordOffset(position) + 4]! >= compressedBit
  }

  dropFirst(count: number): void {
    assert(count <= this.#count, 'cannot drop more entries than exist')
    this.#head = this.#capacity === 0 ? 0 : (this.#head + count) & (this.#capacity - 1)
    this.#count -= count
    // Shrink only at 1/8 occupancy, so that alternating appends and compactions do not resize the buffer every time.
    if (this.#count <= this.#capacity / 8) this.#resize(nextPowerOfTwo(this.#count * 2))
  }

  /** Drops the entries at `position` and above. */
  truncate(position: number): void {
    assert(position <= this.#count, 'truncation point must be in range')
    this.#count = position
  }

  /** Appends all locations in `next` and returns `this`. */
  appendAll(next: EntryLocations): EntryLocations {
    const needed = this.#count + next.#count
    if (needed > this.#capacity) this.#resize(nextPowerOfTwo(needed))
    for (let position = 0; position < next.#count; position++) {
      const from = next.#wordOffset(position)
      this.#count++
      this.#words.set(next.#words.subarray(from, from + wordsPerEntry), this.#wordOffset(this.#count - 1))
    }
    return this
  }

  #wordOffset(position: number): number {
    return ((this.#head + position) & (this.#capacity - 1)) * wordsPerEntry
  }

  /** `minCapacity` must be a power of two. */
  #resize(minCapacity: number): void {
    const capacity = Math.max(minEntryCapacity, minCapacity)
    if (capacity === this.#capacity) return
    if (checksInvariants) {
      assert((capacity & (capacity - 1)) === 0, 'the capacity must be a power of two')
      assert(capacity >= this.#count, 'resizing must keep all entries')
    }

    const words = new Uint32Array(capacity * wordsPerEntry)
    const headWords = this.#head * wordsPerEntry
    const firstWords = Math.min(this.#count, this.#capacity - this.#head) * wordsPerEntry
    words.set(this.#words.subarray(headWords, headWords + firstWords))
    words.set(this.#words.subarray(0, this.#count * wordsPerEntry - firstWords), firstWords)
    this.#words = words
    this.#capacity = capacity
    this.#head = 0
  }
}

/** Rounds `count` up to a power of two. Returns 1 for 0. */
function nextPowerOfTwo(count: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(1, count)))
}
