import { type Checksum, type Compressor, emptyBytes, type MaybePromise, RaftLogCorruptionError } from '@stratakv/core'
import type { BlockCache } from './block-cache.ts'
import type { BlockLocation } from './entry-locations.ts'
import { readEntriesBlock } from './format/batch-reader.ts'
import type { FileTable } from './log-file.ts'

export interface BlockReaderDeps {
  readonly files: FileTable
  readonly checksum: Checksum
  readonly compressor: Compressor
  readonly cache: BlockCache
}

/** Reads whole entry blocks, because the checksum covers the entire block. */
export class BlockReader {
  readonly #deps: BlockReaderDeps

  constructor(deps: BlockReaderDeps) {
    this.#deps = deps
  }

  /** Returns synchronously on a cache hit. The bytes are shared and must not be modified. */
  read(location: BlockLocation): MaybePromise<Uint8Array> {
    return this.#deps.cache.get(location.slot, location.offset) ?? this.#load(location)
  }

  /**
   * Like `read`, but does not fill the cache. For blocks that are read only once.
   * @param buffer used for the read if it is large enough, so the result may be a view of it
   */
  async readOnce(location: BlockLocation, buffer?: Uint8Array): Promise<Uint8Array> {
    return this.#deps.cache.get(location.slot, location.offset) ?? (await this.#fetch(location, buffer))
  }

  async #load(location: BlockLocation): Promise<Uint8Array> {
    const block = await this.#fetch(location)
    // A compressor may return a view of a larger buffer, which the cache would keep alive without counting it.
    const bytes = location.isCompressed && block.length < block.buffer.byteLength ? new Uint8Array(block) : block
    this.#deps.cache.put(location.slot, location.offset, bytes)
    return bytes
  }

  /**
   * Reads a block from disk. The caller must pin the file with `LogFile.acquire` before awaiting anything, so
   * that a purge cannot remove the file during the read.
   */
  async #fetch(
    { slot, offset, storedBytes, isCompressed }: BlockLocation,
    buffer: Uint8Array = emptyBytes,
  ): Promise<Uint8Array> {
    // An empty block is not stored: all its entries are empty.
    if (storedBytes === 0) return emptyBytes
    const file = this.#deps.files.at(slot)
    const stored = storedBytes <= buffer.length ? buffer.subarray(0, storedBytes) : new Uint8Array(storedBytes)
    const readBytes = await file.handle.readAt(stored, offset)
    if (readBytes < storedBytes) {
      throw new RaftLogCorruptionError(
        file.path,
        offset,
        `truncated block: expected ${storedBytes} bytes, read ${readBytes}`,
      )
    }
    const block = readEntriesBlock(stored, isCompressed ? 'lz4' : 'none', this.#deps.checksum, this.#deps.compressor)
    if (!(block instanceof Uint8Array)) throw new RaftLogCorruptionError(file.path, offset, block.detail)
    return block
  }
}
