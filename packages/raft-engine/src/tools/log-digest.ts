import { type Checksum, RaftLogCorruptionError } from '@stratakv/core'
import { decodeGroupMarkerItem, type LogItem } from './item-list.ts'

const encoder = new TextEncoder()

/**
 * A checksum of a log's contents. Two logs with the same items in the same order have the same digest, whatever their
 * format version or compression.
 */
export class LogDigest {
  readonly #checksum: Checksum
  #crc64 = 0n
  #itemCount = 0

  constructor(checksum: Checksum) {
    this.#checksum = checksum
  }

  get value(): string {
    return `${this.#itemCount} items, ${this.#crc64.toString(16).padStart(16, '0')}`
  }

  /** Adds the items of a batch, except atomic group markers. `entryData` holds the batch's uncompressed entries. */
  addBatch(items: readonly LogItem[], entryData: Uint8Array): void {
    for (const item of items) {
      if (decodeGroupMarkerItem(item) === undefined) this.#add(item, entryData)
    }
  }

  #add(item: LogItem, entryData: Uint8Array): void {
    this.#itemCount++
    switch (item.type) {
      case 'entries': {
        const endOffsets = [...item.ends].map((end) => end - item.begin)
        this.#update(encoder.encode(`entries ${item.regionId} ${item.firstIndex} ${endOffsets};`))
        this.#update(entryData.subarray(item.begin, item.ends.at(-1)))
        break
      }
      case 'put':
        this.#update(encoder.encode(`put ${item.regionId} ${item.key.length} ${item.value.length};`))
        this.#update(item.key)
        this.#update(item.value)
        break
      case 'delete':
        this.#update(encoder.encode(`delete ${item.regionId} ${item.key.length};`))
        this.#update(item.key)
        break
      case 'compact':
        this.#update(encoder.encode(`compact ${item.regionId} ${item.index};`))
        break
      case 'clean':
        this.#update(encoder.encode(`clean ${item.regionId};`))
        break
    }
  }

  #update(bytes: Uint8Array): void {
    this.#crc64 = this.#checksum.crc64(bytes, this.#crc64)
  }
}

/** Returns `entryData` if the entries of a batch were decoded successfully. Otherwise throws RaftLogCorruptionError. */
export function unwrapEntries(
  entryData: Uint8Array | { readonly detail: string },
  path: string,
  offset: number,
): Uint8Array {
  if (entryData instanceof Uint8Array) return entryData
  throw new RaftLogCorruptionError(path, offset, entryData.detail)
}
