import { assert } from '@stratakv/core'

/** An entry's location occupies five 32-bit words. */
const wordsPerRow = 5
/** Minimum capacity. Most regions have only a few entries. */
const minRowCount = 8
/** Set in the length of an entry if its block is compressed. Lengths are below 2^31. */
const compressedBit = 0x8000_0000

/** The location of a block in a file. A block holds the entries of one batch. */
export interface BlockLocation {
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
export class EntryRows {
  #words = new Uint32Array(0)
  #capacity = 0
  #head = 0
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
  pushRun(block: BlockLocation, begin: number, ends: ArrayLike<number>, count: number): void {
    const needed = this.#count + count
    if (needed > this.#capacity) this.#resize(nextPowerOfTwo(needed))
    const words = this.#words
    const mask = this.#capacity - 1
    const compressed = block.isCompressed ? compressedBit : 0
    let position = this.#head + this.#count
    let entryBegin = begin
    for (let entry = 0; entry < count; entry++) {
      const end = ends[entry]!
      const at = (position++ & mask) * wordsPerRow
      words[at] = block.slot
      words[at + 1] = block.offset
      words[at + 2] = block.storedBytes
      words[at + 3] = entryBegin
      words[at + 4] = (end - entryBegin) | compressed
      entryBegin = end
    }
    this.#count = needed
  }

  replace(row: number, block: BlockLocation, entryOffset: number, entryBytes: number): void {
    const at = this.#at(row)
    const words = this.#words
    words[at] = block.slot
    words[at + 1] = block.offset
    words[at + 2] = block.storedBytes
    words[at + 3] = entryOffset
    words[at + 4] = block.isCompressed ? entryBytes | compressedBit : entryBytes
  }

  slot(row: number): number {
    return this.#words[this.#at(row)]!
  }

  blockOffset(row: number): number {
    return this.#words[this.#at(row) + 1]!
  }

  storedBytes(row: number): number {
    return this.#words[this.#at(row) + 2]!
  }

  entryOffset(row: number): number {
    return this.#words[this.#at(row) + 3]!
  }

  entryBytes(row: number): number {
    return this.#words[this.#at(row) + 4]! & ~compressedBit
  }

  isCompressed(row: number): boolean {
    return this.#words[this.#at(row) + 4]! >= compressedBit
  }

  dropFirst(count: number): void {
    assert(count <= this.#count, 'cannot drop more entries than exist')
    this.#head = this.#capacity === 0 ? 0 : (this.#head + count) & (this.#capacity - 1)
    this.#count -= count
    // Shrink only at 1/8 occupancy, so that alternating appends and compactions do not resize the buffer every time.
    if (this.#count <= this.#capacity / 8) this.#resize(nextPowerOfTwo(this.#count * 2))
  }

  /** Drops the entries at `position` and above. */
  truncate(row: number): void {
    assert(row <= this.#count, 'truncation point must be in range')
    this.#count = row
  }

  /** Appends all locations in `next` and returns `this`. */
  appendRows(next: EntryRows): EntryRows {
    const needed = this.#count + next.#count
    if (needed > this.#capacity) this.#resize(nextPowerOfTwo(needed))
    for (let row = 0; row < next.#count; row++) {
      const from = next.#at(row)
      this.#count++
      this.#words.set(next.#words.subarray(from, from + wordsPerRow), this.#at(this.#count - 1))
    }
    return this
  }

  #at(row: number): number {
    return ((this.#head + row) & (this.#capacity - 1)) * wordsPerRow
  }

  /** `minCapacity` must be a power of two. */
  #resize(minCapacity: number): void {
    const capacity = Math.max(minRowCount, minCapacity)
    if (capacity === this.#capacity) return
    const words = new Uint32Array(capacity * wordsPerRow)
    const headWords = this.#head * wordsPerRow
    const firstWords = Math.min(this.#count, this.#capacity - this.#head) * wordsPerRow
    words.set(this.#words.subarray(headWords, headWords + firstWords))
    words.set(this.#words.subarray(0, this.#count * wordsPerRow - firstWords), firstWords)
    this.#words = words
    this.#capacity = capacity
    this.#head = 0
  }
}

/** Rounds `count` up to a power of two. Returns 1 for 0. */
function nextPowerOfTwo(count: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(1, count)))
}
