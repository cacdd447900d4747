/** A cached block, keyed by the slot of its file (the file's index in the `FileTable`) and its offset in that file. */
interface CachedBlock {
  readonly slot: number
  readonly bytes: Uint8Array
}

/** LRU cache of entry blocks. An entry is usually read together with its neighbors in the same block. */
export class BlockCache {
  readonly #maxBytes: number
  /** In LRU order: the least recently used block is first. */
  readonly #blocks = new Map<number, CachedBlock>()
  #usedBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get(slot: number, offset: number): Uint8Array | undefined {
    const key = cacheKey(slot, offset)
    const block = this.#blocks.get(key)
    if (block === undefined) return undefined
    this.#blocks.delete(key)
    this.#blocks.set(key, block)
    return block.bytes
  }

  /** A block larger than the cache is not cached. */
  put(slot: number, offset: number, bytes: Uint8Array): void {
    if (bytes.length > this.#maxBytes) return
    const key = cacheKey(slot, offset)
    this.#remove(key)
    this.#blocks.set(key, { slot, bytes })
    this.#usedBytes += bytes.length
    for (const oldest of this.#blocks.keys()) {
      if (this.#usedBytes <= this.#maxBytes) break
      this.#remove(oldest)
    }
  }

  /** Must be called when a file is removed, because its slot will be reused. */
  dropFile(slot: number): void {
    for (const [key, block] of this.#blocks) if (block.slot === slot) this.#remove(key)
  }

  clear(): void {
    this.#blocks.clear()
    this.#usedBytes = 0
  }

  #remove(key: number): void {
    const block = this.#blocks.get(key)
    if (block === undefined) return
    this.#blocks.delete(key)
    this.#usedBytes -= block.bytes.length
  }
}

/**
 * Combines slot and offset into a unique number. Offsets are below 2^32 and slots are small, so the result is a safe
 * integer.
 */
function cacheKey(slot: number, offset: number): number {
  return slot * 2 ** 32 + offset
}
