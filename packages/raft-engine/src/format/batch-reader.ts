import { type Checksum, CompressedBlockError, type Compressor, emptyBytes } from '@stratakv/core'
import { VarintCursor, varintOverflow, varintUnsafe } from '@stratakv/core/internal'
import type { BatchDecodeError, BatchDecodeErrorKind } from './batch-decode-error.ts'
import { type BatchCompression, batchChecksumBytes, maxBatchEntriesBytes } from './batch-header.ts'
import { commandTypes, itemTypes, keyOperations, type LogItemVisitor } from './log-items.ts'

/** Size of the uncompressed-length prefix of an LZ4 block. */
const rawLengthBytes = 4
const initialEndOffsetCapacity = 64
/** Maximum length of the end-offset array that is kept for reuse by the next batch. */
const maxRetainedEndOffsets = 1 << 16

/** Reads the items of one batch at a time. */
export class BatchReader {
  readonly #checksum: Checksum
  readonly #cursor = new VarintCursor()
  #endOffsets = new Uint32Array(initialEndOffsetCapacity)
  /** End offset of the last decoded entry within the batch's uncompressed entries. */
  #entriesEnd = 0
  #byteStringStart = 0

  constructor(checksum: Checksum) {
    this.#checksum = checksum
  }

  /**
   * Passes the items of a batch to `visitor`. The whole batch is validated first, so a malformed batch is never
   * partially applied.
   *
   * @param footer the bytes from the start of the batch's footer to the end of the batch
   * @param signature the value that is XORed into the footer checksums of this file; see `batchSignature`
   * @param maxEntriesBytes upper bound on the size of the uncompressed entries, derived from the batch header
   */
  readItems(
    footer: Uint8Array,
    signature: number,
    maxEntriesBytes: number,
    visitor: LogItemVisitor,
  ): BatchDecodeError | undefined {
    const itemsEnd = footer.length - batchChecksumBytes
    if (itemsEnd < 1)
      return { errorKind: 'short', offset: footer.length, detail: `truncated footer of ${footer.length} bytes` }
    const stored = readU32(footer, itemsEnd)
    const computed = (this.#checksum.crc32(footer.subarray(0, itemsEnd)) ^ signature) >>> 0
    if (stored !== computed) return checksumMismatch('items', itemsEnd, stored, computed)
    const error = this.#decodeItems(footer, itemsEnd, maxEntriesBytes, undefined)
    if (error === undefined) this.#decodeItems(footer, itemsEnd, maxEntriesBytes, visitor)
    if (this.#endOffsets.length > maxRetainedEndOffsets) this.#endOffsets = new Uint32Array(initialEndOffsetCapacity)
    // Do not keep a reference to the footer.
    this.#cursor.reset(emptyBytes, 0, 0)
    return error
  }

  /** Reads all items. Without a visitor, only validates them. */
  #decodeItems(
    footer: Uint8Array,
    itemsEnd: number,
    maxEntriesBytes: number,
    visitor: LogItemVisitor | undefined,
  ): BatchDecodeError | undefined {
    const cursor = this.#cursor
    cursor.reset(footer, 0, itemsEnd)
    this.#entriesEnd = 0
    const itemCount = cursor.next()
    if (itemCount < 0) return this.#varintError(itemCount, 'length', 'the item count')
    for (let item = 0; item < itemCount; item++) {
      const error = this.#decodeItem(maxEntriesBytes, visitor)
      if (error !== undefined) return error
    }
    if (cursor.at !== itemsEnd) {
      return this.#createError('trailing', `${itemsEnd - cursor.at} trailing bytes after ${itemCount} items`)
    }
    return undefined
  }

  #decodeItem(maxEntriesBytes: number, visitor: LogItemVisitor | undefined): BatchDecodeError | undefined {
    const cursor = this.#cursor
    const regionId = cursor.next()
    if (regionId < 0) return this.#varintError(regionId, 'region', 'a region id')
    const type = this.#readByte()
    switch (type) {
      case itemTypes.entries:
        return this.#decodeEntries(regionId, maxEntriesBytes, visitor)
      case itemTypes.command:
        return this.#decodeCommand(regionId, visitor)
      case itemTypes.keyValue:
        return this.#decodeKeyValue(regionId, visitor)
      case -1:
        return this.#truncatedError('an item type')
      default:
        return this.#createError('item-type', `unknown item type ${type}`)
    }
  }

  #decodeEntries(
    regionId: number,
    maxEntriesBytes: number,
    visitor: LogItemVisitor | undefined,
  ): BatchDecodeError | undefined {
    const cursor = this.#cursor
    const count = cursor.next()
    if (count < 0) return this.#varintError(count, 'length', 'an entry count')
    if (count === 0) return undefined

    const firstIndex = cursor.next()
    if (firstIndex < 0) return this.#varintError(firstIndex, 'index', 'an index')
    // Compare by subtraction, because a sum above 2^53 would be rounded.
    if (firstIndex > Number.MAX_SAFE_INTEGER - (count - 1)) {
      return this.#createError('index', `index overflow: ${count} entries starting at ${firstIndex}`)
    }

    // Each end offset occupies at least one byte, which bounds the allocation that a corrupt count can cause.
    if (count > cursor.end - cursor.at) return this.#truncatedError(`the end offsets of ${count} entries`)
    if (count > this.#endOffsets.length)
      this.#endOffsets = new Uint32Array(Math.max(count, this.#endOffsets.length * 2))

    const ends = this.#endOffsets
    const begin = this.#entriesEnd
    let previous = begin
    for (let entry = 0; entry < count; entry++) {
      const end = cursor.next()
      if (end < previous || end > maxEntriesBytes) {
        if (end < 0) return this.#varintError(end, 'entry-end', "an entry's end offset")
        return this.#createError(
          'entry-end',
          `entry end offset ${end} is not between ${previous} and ${maxEntriesBytes}`,
        )
      }
      ends[entry] = end
      previous = end
    }

    this.#entriesEnd = previous
    visitor?.entries(regionId, firstIndex, count, begin, ends)
    return undefined
  }

  #decodeCommand(regionId: number, visitor: LogItemVisitor | undefined): BatchDecodeError | undefined {
    const type = this.#readByte()
    switch (type) {
      case commandTypes.clean:
        visitor?.clean(regionId)
        return undefined
      case commandTypes.compact: {
        const index = this.#cursor.next()
        if (index < 0 && index !== varintUnsafe) return this.#varintError(index, 'index', 'an index')
        visitor?.compact(regionId, index === varintUnsafe ? Number.MAX_SAFE_INTEGER : index)
        return undefined
      }
      case -1:
        return this.#truncatedError('a command type')
      default:
        return this.#createError('command-type', `unknown command type ${type}`)
    }
  }

  #decodeKeyValue(regionId: number, visitor: LogItemVisitor | undefined): BatchDecodeError | undefined {
    const operation = this.#readByte()
    // Validate the operation before reading the key. TiKV's Raft Engine is more lenient: it accepts operation 0 and
    // ignores the item.
    if (operation !== keyOperations.put && operation !== keyOperations.delete) {
      if (operation < 0) return this.#truncatedError('a key operation')
      return this.#createError('key-operation', `unknown key operation ${operation}`)
    }

    const cursor = this.#cursor
    const keyError = this.#skipBytes('a key')
    if (keyError !== undefined) return keyError
    const keyBegin = this.#byteStringStart
    const keyEnd = cursor.at
    if (operation === keyOperations.delete) {
      visitor?.delete(regionId, cursor.bytes.subarray(keyBegin, keyEnd))
      return undefined
    }

    const valueError = this.#skipBytes('a value')
    if (valueError !== undefined) return valueError
    visitor?.put(
      regionId,
      cursor.bytes.subarray(keyBegin, keyEnd),
      cursor.bytes.subarray(this.#byteStringStart, cursor.at),
    )
    return undefined
  }

  /** Skips a length-prefixed byte string. On success, the string occupies `[#byteStringStart, cursor.at)`. */
  #skipBytes(what: string): BatchDecodeError | undefined {
    const cursor = this.#cursor
    const length = cursor.next()
    if (length < 0) return this.#varintError(length, 'length', `the length of ${what}`)
    if (length > cursor.end - cursor.at) return this.#truncatedError(`${what} of ${length} bytes`)
    this.#byteStringStart = cursor.at
    cursor.at += length
    return undefined
  }

  /** The next byte, or -1 at the end. */
  #readByte(): number {
    const cursor = this.#cursor
    return cursor.at < cursor.end ? cursor.bytes[cursor.at++]! : -1
  }

  #varintError(result: number, unsafeIntegerKind: BatchDecodeErrorKind, what: string): BatchDecodeError {
    if (result === varintOverflow) return this.#createError('varint', `${what} exceeds 64 bits`)
    if (result === varintUnsafe) return this.#createError(unsafeIntegerKind, `${what} exceeds 2^53 - 1`)
    return this.#truncatedError(what)
  }

  #truncatedError(what: string): BatchDecodeError {
    return this.#createError('short', `unexpected end of items while reading ${what}`)
  }

  #createError(errorKind: BatchDecodeErrorKind, detail: string): BatchDecodeError {
    return { errorKind, offset: this.#cursor.at, detail }
  }
}

/**
 * Verifies and decompresses the entries of a batch. `stored` is everything between header and footer, including the
 * trailing checksum. For uncompressed entries, the result is a view of `stored`.
 */
export function readEntriesBlock(
  stored: Uint8Array,
  compression: BatchCompression,
  checksum: Checksum,
  compressor: Pick<Compressor, 'decompress'>,
): Uint8Array | BatchDecodeError {
  const end = stored.length - batchChecksumBytes
  if (end < 1)
    return { errorKind: 'short', offset: stored.length, detail: `truncated entries block of ${stored.length} bytes` }

  const block = stored.subarray(0, end)
  const expected = readU32(stored, end)
  const computed = checksum.crc32(block)
  if (expected !== computed) return checksumMismatch('entries', end, expected, computed)
  if (compression === 'none') return block

  if (end <= rawLengthBytes) return { errorKind: 'lz4', offset: end, detail: `truncated LZ4 block of ${end} bytes` }
  const rawLength = readU32(block, 0)
  if (rawLength > maxBatchEntriesBytes) {
    return { errorKind: 'lz4', offset: 0, detail: `uncompressed length ${rawLength} is too large` }
  }
  try {
    return compressor.decompress(block.subarray(rawLengthBytes), rawLength)
  } catch (error) {
    if (!(error instanceof CompressedBlockError)) throw error
    return { errorKind: 'lz4', offset: rawLengthBytes + (error.offset ?? 0), detail: error.message }
  }
}

function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
}

function checksumMismatch(what: string, offset: number, stored: number, computed: number): BatchDecodeError {
  const hex = (value: number) => value.toString(16).padStart(8, '0')
  return {
    errorKind: 'checksum',
    offset,
    detail: `checksum mismatch in the ${what}: stored ${hex(stored)}, computed ${hex(computed)}`,
  }
}
