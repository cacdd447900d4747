import type { BatchDecodeError } from './batch-decode-error.ts'

export const batchHeaderBytes = 16
/** Size of a CRC32. One follows the entries, if there are any, and one ends every batch. */
export const batchChecksumBytes = 4
/**
 * Maximum size of the uncompressed entries of one batch. Their offsets are 32-bit, and TiKV's Raft Engine has the same
 * limit.
 */
export const maxBatchEntriesBytes = 2 ** 31 - 1
/** The shortest footer has an item count of 0 and a checksum. */
const minFooterBytes = 1 + batchChecksumBytes

/** How a log batch is compressed. */
export type BatchCompression = 'none' | 'lz4'

/** Compression types as stored on disk. Do not renumber. */
export const compressionTypes: Readonly<Record<BatchCompression, number>> = { none: 0, lz4: 1 }

export interface BatchHeader {
  /** Size of the whole batch with header and checksums. */
  readonly totalBytes: number
  readonly compression: BatchCompression
  /** Offset of the footer from the start of the batch. The stored entries, if any, and their checksum precede it. */
  readonly footerOffset: number
  /** Upper bound on the size of the uncompressed entries. No entry may end past it. */
  readonly maxEntriesBytes: number
}

/**
 * Decodes the batch header at offset `at` of `bytes`. Headers have no checksum, so a well-formed header may still be
 * corrupt. A header can be trusted only after the checksum of the footer that it points to has been verified.
 */
export function decodeBatchHeader(bytes: Uint8Array, at: number): BatchHeader | BatchDecodeError {
  const available = bytes.length - at
  if (available < batchHeaderBytes) {
    return {
      errorKind: 'short',
      offset: Math.max(available, 0),
      detail: `truncated batch header: ${available} of 16 bytes`,
    }
  }

  const totalBytes = readUint56(bytes, at)
  const type = bytes[at + 7]!
  if (type > 1) return { errorKind: 'compression', offset: 7, detail: `unknown compression type ${type}` }
  if (!(totalBytes >= batchHeaderBytes + minFooterBytes && totalBytes <= Number.MAX_SAFE_INTEGER)) {
    return { errorKind: 'length', offset: 0, detail: `invalid batch length ${totalBytes}` }
  }

  const footerOffset = bytes[at + 8]! * 2 ** 56 + readUint56(bytes, at + 9)
  const entriesBytes = footerOffset - batchHeaderBytes
  const isPlausible = entriesBytes === 0 || entriesBytes > batchChecksumBytes
  if (!(isPlausible && footerOffset >= batchHeaderBytes && footerOffset <= totalBytes - minFooterBytes)) {
    return {
      errorKind: 'footer-offset',
      offset: 8,
      detail: `invalid footer offset ${footerOffset} in a batch of ${totalBytes} bytes`,
    }
  }

  const compression = type === compressionTypes.lz4 ? 'lz4' : 'none'
  return {
    totalBytes,
    compression,
    footerOffset,
    maxEntriesBytes:
      compression === 'lz4' && entriesBytes > 0
        ? maxBatchEntriesBytes
        : Math.min(Math.max(entriesBytes - batchChecksumBytes, 0), maxBatchEntriesBytes),
  }
}

/** Reads seven bytes, big-endian. Values above 2^53 are rounded. */
function readUint56(bytes: Uint8Array, at: number): number {
  const high = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!
  const low = ((bytes[at + 3]! << 24) | (bytes[at + 4]! << 16) | (bytes[at + 5]! << 8) | bytes[at + 6]!) >>> 0
  return high * 2 ** 32 + low
}
