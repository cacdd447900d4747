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

/**
 * What follows the last readable batch of a file.
 *
 * - `zeros`: space that was never written.
 * - `recycled`: stale batches from before the file was recycled.
 * - `batches`: valid batches resume at `resumesAt`, so the bytes before them are corrupt.
 * - `unreadable`: anything else, such as a torn write.
 */
export type FileTail =
  | { readonly kind: 'zeros' | 'recycled' | 'unreadable' }
  | { readonly kind: 'batches'; readonly resumesAt: number }

/** Examines the rest of a file, starting at the `offset` where the scan found no batch. */
export async function examineTail(deps: LogToolContext, scan: LogFileScan, offset: number): Promise<FileTail> {
  const search = new BatchSearch(deps, scan, offset)
  let isAllZeros = true
  for (let at = offset; at < scan.sizeBytes; at += windowBytes) {
    // Read one extra header length, because a header may straddle the end of the window.
    const window = await scan.read(at, windowBytes + batchHeaderBytes)
    const windowLength = Math.min(windowBytes, window.length)
    for (let position = 0; position < windowLength; position++) {
      if (window[position] !== 0) isAllZeros = false
      if (!isPlausibleHeader(window, position)) continue
      const header = decodeBatchHeader(window, position)
      if ('errorKind' in header) continue
      if (await search.isCurrentBatchAt(header, at + position)) return { kind: 'batches', resumesAt: at + position }
    }
  }
  if (isAllZeros) return { kind: 'zeros' }
  return { kind: search.hasStaleBatch ? 'recycled' : 'unreadable' }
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
    const { sizeBytes, signature: fileSignature, header } = this.#scan
    const footerBytes = totalBytes - footerOffset
    if (totalBytes > sizeBytes - offset) return false
    const isBuffered = this.#scan.isInWindow(offset + footerOffset, footerBytes)
    const costBytes = footerBytes + (isBuffered ? 0 : readCostBytes)
    if (costBytes > this.#budgetBytes) return false
    this.#budgetBytes -= costBytes
    const footer = await this.#scan.readUnbuffered(offset + footerOffset, footerBytes)
    const end = footer.length - batchChecksumBytes
    const storedChecksum = new DataView(footer.buffer, footer.byteOffset).getUint32(end, true)
    const signature = (storedChecksum ^ this.#deps.checksum.crc32(footer.subarray(0, end))) >>> 0
    const isStale = header.version === 2 && signature > 0 && signature < fileSignature
    if (signature !== fileSignature && !isStale) return false
    if (this.#reader.readItems(footer, signature, maxEntriesBytes, noopVisitor) !== undefined) return false
    if (signature === fileSignature) return true
    this.hasStaleBatch = true
    return false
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
