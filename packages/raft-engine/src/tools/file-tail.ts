import { type BatchHeader, batchChecksumBytes, batchHeaderBytes, decodeBatchHeader } from '../format/batch-header.ts'
import { BatchReader } from '../format/batch-reader.ts'
import { noopVisitor } from './item-list.ts'
import type { LogFileScan } from './log-file-scan.ts'
import type { LogToolContext } from './tool-deps.ts'

/** Size of one read while the tail is searched for valid batches. */
const windowBytes = 1024 * 1024
/**
 * Read budget of the search, as a multiple of the tail size. A limit is needed because random bytes can look like the
 * headers of long batches.
 */
const searchBudgetFactor = 4
/** Fixed cost that each unbuffered read charges to the search budget. */
const readCostBytes = 4096
/** Maximum size of a footer that is recognized without its batch header. The search takes quadratic time. */
const maxLoneFooterBytes = 16 * 1024

/**
 * What follows the last readable batch of a file.
 *
 * - `zeros`: space that was never written.
 * - `recycled`: stale batches from before the file was recycled.
 * - `batches`: valid batches resume at `resumesAt`, so the bytes before them are corrupt.
 * - `unreadable`: anything else, such as a torn write.
 */
export type FileTail =
  { readonly kind: 'zeros' | 'recycled' | 'unreadable' } | { readonly kind: 'batches'; readonly resumesAt: number }

/** Examines the rest of a file, starting at the `offset` where the scan found no batch. */
export async function examineTail(deps: LogToolContext, scan: LogFileScan, offset: number): Promise<FileTail> {
  const search = new BatchSearch(deps, scan, offset)
  /** The offset after the last byte that is not zero. */
  let dataEnd = offset
  for (let at = offset; at < scan.sizeBytes; at += windowBytes) {
    // Read one extra header length, because a header may straddle the end of the window.
    const window = await scan.read(at, windowBytes + batchHeaderBytes)
    const windowLength = Math.min(windowBytes, window.length)
    for (let position = 0; position < windowLength; position++) {
      if (window[position] !== 0) dataEnd = at + position + 1
      if (!isPlausibleHeader(window, position)) continue
      const header = decodeBatchHeader(window, position)
      if ('errorKind' in header) continue
      if (await search.isCurrentBatchAt(header, at + position)) return { kind: 'batches', resumesAt: at + position }
    }
  }
  if (dataEnd === offset) return { kind: 'zeros' }
  if (search.hasStaleBatch) return { kind: 'recycled' }
  const signature = await search.lastFooterSignature(offset, dataEnd)
  const isStale = signature === undefined ? await isStaleFragment(scan, offset) : signature !== scan.signature
  return { kind: isStale ? 'recycled' : 'unreadable' }
}

/**
 * Judges a tail without a recognizable footer. New batches can overwrite any part of a recycled file's last batch, so
 * what remains of it need not be decodable. A torn or damaged batch differs in that it still begins with its header.
 */
async function isStaleFragment(scan: LogFileScan, offset: number): Promise<boolean> {
  const mayBeRecycled = scan.header.version === 2 && scan.file.queue === 'append' && scan.file.seq > 1
  const start = await scan.read(offset, batchHeaderBytes)
  // A header begins with the three highest bytes of the batch's length.
  const hasHeader =
    start.length < batchHeaderBytes ? start.subarray(0, 3).every((byte) => byte === 0) : isPlausibleHeader(start, 0)
  return mayBeRecycled && !hasHeader
}

class BatchSearch {
  readonly #deps: LogToolContext
  readonly #scan: LogFileScan
  readonly #reader: BatchReader
  #budgetBytes: number
  /** True if a batch signed with a lower file sequence number was found, which means that the file was recycled. */
  hasStaleBatch = false

  constructor(deps: LogToolContext, scan: LogFileScan, offset: number) {
    this.#deps = deps
    this.#scan = scan
    this.#reader = new BatchReader(deps.checksum)
    this.#budgetBytes = searchBudgetFactor * (scan.sizeBytes - offset)
  }

  /** True if a current (not stale) batch of this file starts at `offset`. */
  async isCurrentBatchAt({ totalBytes, footerOffset, maxEntriesBytes }: BatchHeader, offset: number): Promise<boolean> {
    const { sizeBytes, signature: fileSignature } = this.#scan
    const footerBytes = totalBytes - footerOffset
    if (totalBytes > sizeBytes - offset) return false
    const isBuffered = this.#scan.isInWindow(offset + footerOffset, footerBytes)
    const costBytes = footerBytes + (isBuffered ? 0 : readCostBytes)
    if (costBytes > this.#budgetBytes) return false
    this.#budgetBytes -= costBytes
    const footer = await this.#scan.readUnbuffered(offset + footerOffset, footerBytes)
    const signature = this.#signatureOf(footer, maxEntriesBytes)
    if (signature === fileSignature) return true
    this.hasStaleBatch ||= signature !== undefined
    return false
  }

  /**
   * The signature of the footer that the bytes `[start, dataEnd)` end with, if any. A footer is all that identifies a
   * batch whose header is overwritten or damaged.
   */
  async lastFooterSignature(start: number, dataEnd: number): Promise<number | undefined> {
    const from = Math.max(start, dataEnd - maxLoneFooterBytes)
    // The checksum may end with zeros.
    const to = Math.min(this.#scan.sizeBytes, dataEnd + batchChecksumBytes - 1)
    const bytes = await this.#scan.readUnbuffered(from, to - from)
    for (let end = dataEnd - from; end <= bytes.length; end++) {
      for (let at = end - batchChecksumBytes - 1; at >= 0; at--) {
        const signature = this.#signatureOf(bytes.subarray(at, end), 2 ** 32 - 1)
        if (signature !== undefined) return signature
      }
    }
    return undefined
  }

  /** The signature of a valid footer, current or stale; `undefined` if the bytes are neither. */
  #signatureOf(footer: Uint8Array, maxEntriesBytes: number): number | undefined {
    const { signature: fileSignature, header } = this.#scan
    const end = footer.length - batchChecksumBytes
    const storedChecksum = new DataView(footer.buffer, footer.byteOffset, footer.length).getUint32(end, true)
    const signature = (storedChecksum ^ this.#deps.checksum.crc32(footer.subarray(0, end))) >>> 0
    const isStale = header.version === 2 && signature > 0 && signature < fileSignature
    if (signature !== fileSignature && !isStale) return undefined
    return this.#reader.readItems(footer, signature, maxEntriesBytes, noopVisitor) === undefined ? signature : undefined
  }
}

/** A fast check that rules out most offsets: the header must describe a non-empty batch smaller than 4 GiB. */
function isPlausibleHeader(bytes: Uint8Array, at: number): boolean {
  return (
    bytes[at] === 0 &&
    bytes[at + 1] === 0 &&
    bytes[at + 2] === 0 &&
    bytes[at + 8] === 0 &&
    bytes[at + 9] === 0 &&
    bytes[at + 10] === 0 &&
    bytes[at + 11] === 0 &&
    bytes[at + 7]! <= 1 &&
    (bytes[at + 3]! | bytes[at + 4]! | bytes[at + 5]! | bytes[at + 6]!) !== 0
  )
}
