/** A cached block. The key in the map is made of its file's slot and its offset. */
interface CachedBlock {
  readonly slot: number
  readonly bytes: Uint8Array
}

/** Cache of the blocks that were read last. An entry is mostly read together with its neighbours, which lie in the same block. */
export class BlockCache {
  readonly #maxBytes: number
  /** The block that was used longest ago comes first. */
  readonly #blocks = new Map<number, CachedBlock>()
  #heldBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  get(slot: number, offset: number): Uint8Array | undefined {
    const key = keyOf(slot, offset)
    const block = this.#blocks.get(key)
    if (block === undefined) return undefined
    this.#blocks.delete(key)
    this.#blocks.set(key, block)
    return block.bytes
  }

  /** A block larger than the cache is not kept. */
  put(slot: number, offset: number, bytes: Uint8Array): void {
    if (bytes.length > this.#maxBytes) return
    const key = keyOf(slot, offset)
    this.#remove(key)
    this.#blocks.set(key, { slot, bytes })
    this.#heldBytes += bytes.length
    for (const oldest of this.#blocks.keys()) {
      if (this.#heldBytes <= this.#maxBytes) break
      this.#remove(oldest)
    }
  }

  /** To be called when a file is removed, because its slot will get another file. */
  dropFile(slot: number): void {
    for (const [key, block] of this.#blocks) if (block.slot === slot) this.#remove(key)
  }

  clear(): void {
    this.#blocks.clear()
    this.#heldBytes = 0
  }

  #remove(key: number): void {
    const block = this.#blocks.get(key)
    if (block === undefined) return
    this.#blocks.delete(key)
    this.#heldBytes -= block.bytes.length
  }
}

/** A number that is unique for slot and offset. Offsets are below 2^32 and slots are small, so it stays far below 2^53. */
function keyOf(slot: number, offset: number): number {
  return slot * 2 ** 32 + offset
}
