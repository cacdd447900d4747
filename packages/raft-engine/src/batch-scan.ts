import { type Checksum, type File, MiB } from '@stratakv/core'
import type { BatchDecodeError } from './format/batch-decode-error.ts'
import { type BatchHeader, batchHeaderBytes, decodeBatchHeader } from './format/batch-header.ts'
import type { FileHeader } from './format/file-header.ts'
import { isPadding, paddingEnd } from './format/padding.ts'

/** Maximum size of one read during a sequential scan. */
const maxReadBytes = MiB(1)

/** The batches of a file, located by their headers. The footers are packed into shared buffers. */
export interface BatchScan {
  readonly batches: readonly ScannedBatch[]
  /** Why the scan stopped before the end of the file, or undefined if it reached the end. */
  readonly error: ScanError | undefined
  readonly fileBytes: number
}

export interface ScannedBatch {
  /** Offset in the file. */
  readonly offset: number
  readonly header: BatchHeader
  /** The encoded footer: the item count, the items and their checksum. */
  readonly footer: Uint8Array
  /** True if the checksum of the batch's entries block was checked and does not match. */
  readonly isBlockCorrupt: boolean
}

export interface ScanError {
  /** End offset of the last valid batch. */
  readonly offset: number
  readonly detail: string
}

export interface ScanOptions {
  readonly minReadBytes: number
  /** If set, the checksums of entries blocks are verified too. Required for a file whose last writes may be torn. */
  readonly blockChecksum: Checksum | undefined
}

/**
 * Scans the batches of a file. Trusts the batch headers and checks only that their lengths are plausible. Footers are
 * verified later, during replay.
 */
export async function scanBatches(file: File, header: FileHeader, options: ScanOptions): Promise<BatchScan> {
  const fileBytes = await file.sizeBytes()
  const readAhead = new ReadAheadBuffer(file, fileBytes, options.minReadBytes)
  const footers = new FooterBuffer()
  const batches: ScannedBatch[] = []
  let offset = header.lengthBytes
  let error: ScanError | undefined

  while (offset < fileBytes) {
    const start =
      peekBatchStart(readAhead, offset) ?? (await readBatchStart(readAhead, offset, header.alignmentBytes, fileBytes))
    if ('detail' in start) {
      error = { offset, detail: start.detail }
      break
    }
    const { header: batch, offset: batchOffset } = start
    if (batchOffset + batch.totalBytes > fileBytes) {
      error = {
        offset,
        detail: `truncated batch: expected ${batch.totalBytes} bytes, found ${fileBytes - batchOffset}`,
      }
      break
    }

    let isBlockCorrupt = false
    const blockBytes = batch.footerOffset - batchHeaderBytes
    if (options.blockChecksum !== undefined && blockBytes > 0) {
      const blockStart = batchOffset + batchHeaderBytes
      const block = readAhead.peek(blockStart, blockBytes) ?? (await readAhead.load(blockStart, blockBytes))
      isBlockCorrupt = !isBlockValid(block, options.blockChecksum)
    }

    const footerBytes = batch.totalBytes - batch.footerOffset
    const footerStart = batchOffset + batch.footerOffset
    // Await only if the bytes have to be read. A file can have a million batches, and one microtask per batch would add
    // up to 100 ms.
    const footer = readAhead.peek(footerStart, footerBytes) ?? (await readAhead.load(footerStart, footerBytes))
    if (footer.length < footerBytes) {
      error = { offset, detail: 'file was truncated during the scan' }
      break
    }

    batches.push({ offset: batchOffset, header: batch, footer: footers.add(footer), isBlockCorrupt })
    offset = batchOffset + batch.totalBytes
  }
  return { batches, error, fileBytes }
}

/** Verifies the block's checksum, which follows the stored bytes in little-endian order. */
function isBlockValid(block: Uint8Array, checksum: Checksum): boolean {
  const bodyBytes = block.length - 4
  if (bodyBytes <= 0) return false
  const view = new DataView(block.buffer, block.byteOffset + bodyBytes, 4)
  return checksum.crc32(block.subarray(0, bodyBytes)) === view.getUint32(0, true)
}

interface BatchStart {
  readonly offset: number
  readonly header: BatchHeader
}

/** Decodes the batch header at `offset` without I/O. Returns undefined if it is not buffered or is invalid. */
function peekBatchStart(readAhead: ReadAheadBuffer, offset: number): BatchStart | undefined {
  const bytes = readAhead.peek(offset, batchHeaderBytes)
  if (bytes === undefined) return undefined
  const header = decodeBatchHeader(bytes, 0)
  return 'errorKind' in header ? undefined : { offset, header }
}

/** Reads the batch header at `offset`, skipping any alignment padding that begins there. */
async function readBatchStart(
  readAhead: ReadAheadBuffer,
  offset: number,
  alignmentBytes: number,
  fileBytes: number,
): Promise<BatchStart | { readonly detail: string }> {
  const first = await readBatchHeader(readAhead, offset, fileBytes)
  if (!('errorKind' in first)) return { offset, header: first }
  const at = paddingEnd(offset, alignmentBytes)
  if (at === undefined || at >= fileBytes) return { detail: first.detail }
  if (!isPadding(await readAhead.load(offset, at - offset))) return { detail: first.detail }
  const second = await readBatchHeader(readAhead, at, fileBytes)
  return 'errorKind' in second ? { detail: second.detail } : { offset: at, header: second }
}

async function readBatchHeader(
  readAhead: ReadAheadBuffer,
  offset: number,
  fileBytes: number,
): Promise<BatchHeader | BatchDecodeError> {
  const bytes = await readAhead.load(offset, Math.min(batchHeaderBytes, fileBytes - offset))
  return decodeBatchHeader(bytes, 0)
}

/** A read-ahead buffer. The read size doubles while reads are sequential. */
class ReadAheadBuffer {
  readonly #file: File
  readonly #fileBytes: number
  readonly #minReadBytes: number
  #readBytes: number
  #bytes = new Uint8Array(0)
  #offset = 0

  constructor(file: File, fileBytes: number, minReadBytes: number) {
    this.#file = file
    this.#fileBytes = fileBytes
    this.#minReadBytes = minReadBytes
    this.#readBytes = minReadBytes
  }

  /** Returns the given range if it is already buffered. The result is valid until the next `load`. */
  peek(offset: number, lengthBytes: number): Uint8Array | undefined {
    const at = offset - this.#offset
    return at >= 0 && at + lengthBytes <= this.#bytes.length ? this.#bytes.subarray(at, at + lengthBytes) : undefined
  }

  /**
   * Reads a range, which must be within the file. Returns fewer bytes if the file was truncated. The result is valid
   * until the next `load`.
   */
  async load(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const buffered = this.peek(offset, lengthBytes)
    if (buffered !== undefined) return buffered
    const at = offset - this.#offset
    const isSequential = at >= 0 && at <= this.#bytes.length
    this.#readBytes = isSequential ? Math.min(maxReadBytes, this.#readBytes * 2) : this.#minReadBytes
    const bufferBytes = Math.min(Math.max(lengthBytes, this.#readBytes), this.#fileBytes - offset)
    const bytes = new Uint8Array(bufferBytes)
    const readBytes = await this.#file.readAt(bytes, offset)
    this.#bytes = bytes.subarray(0, readBytes)
    this.#offset = offset
    return this.#bytes.subarray(0, lengthBytes)
  }
}

/**
 * Copies footers into shared buffers. A file may have a million footers, and the overhead of one typed array allocation
 * each would exceed the size of the footers themselves.
 */
class FooterBuffer {
  #bytes = new Uint8Array(0)
  #used = 0

  add(footer: Uint8Array): Uint8Array {
    if (this.#used + footer.length > this.#bytes.length) {
      this.#bytes = new Uint8Array(Math.max(MiB(1), footer.length))
      this.#used = 0
    }
    const copy = this.#bytes.subarray(this.#used, this.#used + footer.length)
    copy.set(footer)
    this.#used += footer.length
    return copy
  }
}
