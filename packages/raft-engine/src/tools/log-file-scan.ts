import { emptyBytes, type File } from '@stratakv/core'
import type { BatchDecodeError } from '../format/batch-decode-error.ts'
import { type BatchHeader, batchHeaderBytes, decodeBatchHeader } from '../format/batch-header.ts'
import { BatchReader, readEntriesBlock } from '../format/batch-reader.ts'
import { batchSignature } from '../format/batch-writer.ts'
import { decodeFileHeader, type FileHeader, type HeaderDecodeError, maxFileHeaderBytes } from '../format/file-header.ts'
import type { LogItemVisitor } from '../format/log-items.ts'
import { isPadding, paddingEnd } from '../format/padding.ts'
import { SyncMarkers, syncMarkerBytes } from '../format/sync-marker.ts'
import type { LogFile } from './log-listing.ts'
import type { LogToolContext } from './tool-deps.ts'

/** Size of one buffered read. A larger batch is read in a single read of its exact size. */
const windowBytes = 1024 * 1024

/** A batch of a file. `bytes` is immutable, but retains the whole read buffer that it came from. */
export interface ScannedBatch {
  readonly offset: number
  readonly header: BatchHeader
  readonly bytes: Uint8Array
}

/** Why a scan stopped: end of file, corrupt header, or corrupt batch. */
export type ScanStop =
  | { readonly kind: 'end' }
  | { readonly kind: 'header'; readonly offset: 0; readonly error: HeaderDecodeError }
  | { readonly kind: 'batch'; readonly offset: number; readonly error: BatchDecodeError }

/** Read-only sequential scan over the batches of a log file. Needs memory for the largest batch. */
export class LogFileScan {
  readonly #deps: LogToolContext
  readonly #handle: File
  readonly #reader: BatchReader
  readonly #markers: SyncMarkers
  /** The read buffer. It begins at file offset `#windowOffset`. */
  #window: Uint8Array = emptyBytes
  #windowOffset = 0
  #offset = 0
  #stop: ScanStop | undefined
  readonly file: LogFile
  /** Size of the file when it was opened. */
  readonly sizeBytes: number
  /** The file header, or a version 1 placeholder if the header is corrupt. */
  readonly header: FileHeader

  private constructor(deps: LogToolContext, file: LogFile, handle: File, sizeBytes: number, headerBytes: Uint8Array) {
    this.#deps = deps
    this.#handle = handle
    this.#reader = new BatchReader(deps.checksum)
    this.#markers = new SyncMarkers(deps.checksum)
    this.file = file
    this.sizeBytes = sizeBytes
    const header = decodeFileHeader(headerBytes)
    if ('errorKind' in header) {
      this.header = { version: 1, lengthBytes: 0, alignmentBytes: 0 }
      this.#stop = { kind: 'header', offset: 0, error: header }
    } else {
      this.header = header
      this.#offset = header.lengthBytes
    }
  }

  static async open(deps: LogToolContext, file: LogFile): Promise<LogFileScan> {
    const handle = await deps.fs.open(file.path, 'read')
    try {
      const headerBytes = new Uint8Array(maxFileHeaderBytes)
      const length = await handle.readAt(headerBytes, 0)
      return new LogFileScan(deps, file, handle, await handle.sizeBytes(), headerBytes.subarray(0, length))
    } catch (error) {
      await handle.close()
      throw error
    }
  }

  /** Offset of the next batch, or the offset at which the scan stopped. */
  get offset(): number {
    return this.#offset
  }

  /** Why the scan has stopped. Undefined until then. */
  get stop(): ScanStop | undefined {
    return this.#stop
  }

  /** The signature of the file's batches. */
  get signature(): number {
    return batchSignature(this.header.version, this.file.seq)
  }

  /** Reads the next batch and passes its items to the visitor. Returns `undefined` when the scan has stopped; see `stop`. */
  async next(visitor: LogItemVisitor): Promise<ScannedBatch | undefined> {
    if (this.#stop !== undefined) return undefined
    await this.#skipSyncMarkers()
    const error = await this.#skipPadding()
    if (error !== undefined || this.#offset === this.sizeBytes) return this.#stopScan(error)
    const header = decodeBatchHeader(await this.read(this.#offset, batchHeaderBytes), 0)
    if ('errorKind' in header) return this.#stopScan(header)
    if (header.totalBytes > this.sizeBytes - this.#offset) {
      const remainingBytes = this.sizeBytes - this.#offset
      return this.#stopScan({
        errorKind: 'short',
        offset: remainingBytes,
        detail: `truncated batch: ${remainingBytes} of ${header.totalBytes} bytes`,
      })
    }
    const bytes = await this.read(this.#offset, header.totalBytes)
    const footer = bytes.subarray(header.footerOffset)
    const itemError = this.#reader.readItems(footer, this.signature, header.maxEntriesBytes, visitor)
    if (itemError !== undefined) return this.#stopScan({ ...itemError, offset: header.footerOffset + itemError.offset })
    const batch = { offset: this.#offset, header, bytes }
    this.#offset += header.totalBytes
    return batch
  }

  /** Resumes the scan after a corrupt range. */
  resumeAt(offset: number): void {
    this.#offset = offset
    this.#stop = undefined
  }

  /** Verifies and decompresses the entries of a batch. */
  decodeEntries({ bytes, header }: ScannedBatch): Uint8Array | BatchDecodeError {
    if (header.footerOffset === batchHeaderBytes) return emptyBytes
    return readEntriesBlock(
      bytes.subarray(batchHeaderBytes, header.footerOffset),
      header.compression,
      this.#deps.checksum,
      this.#deps.compressor,
    )
  }

  /**
   * Reads `length` bytes at `offset`, or fewer at the end of the file. Later reads do not overwrite the returned bytes.
   */
  async read(offset: number, length: number): Promise<Uint8Array> {
    const readLength = Math.min(length, Math.max(this.sizeBytes - offset, 0))
    if (!this.isInWindow(offset, readLength)) {
      const window = new Uint8Array(Math.min(Math.max(readLength, windowBytes), this.sizeBytes - offset))
      this.#window = window.subarray(0, await this.#handle.readAt(window, offset))
      this.#windowOffset = offset
    }
    return this.#window.subarray(offset - this.#windowOffset, offset - this.#windowOffset + readLength)
  }

  /** Returns true if the given range is in the read buffer. */
  isInWindow(offset: number, length: number): boolean {
    return offset >= this.#windowOffset && offset + length <= this.#windowOffset + this.#window.length
  }

  /** Like {@link read}, but does not replace the read buffer, so that the scan can continue without rereading. */
  async readUnbuffered(offset: number, length: number): Promise<Uint8Array> {
    if (this.isInWindow(offset, length)) return this.read(offset, length)
    const bytes = new Uint8Array(Math.min(length, Math.max(this.sizeBytes - offset, 0)))
    return bytes.subarray(0, await this.#handle.readAt(bytes, offset))
  }

  close(): Promise<void> {
    return this.#handle.close()
  }

  /** Markers are valid only at their offset, so the tools that rewrite a file must not copy them. */
  async #skipSyncMarkers(): Promise<void> {
    while (
      this.#markers.signatureAt(await this.read(this.#offset, syncMarkerBytes), 0, this.#offset) === this.signature
    )
      this.#offset += syncMarkerBytes
  }

  /** Skips padding, if there is any at the current offset. */
  async #skipPadding(): Promise<BatchDecodeError | undefined> {
    const end = paddingEnd(this.#offset, this.header.alignmentBytes)
    if (end === undefined || this.#offset === this.sizeBytes) return undefined
    const header = decodeBatchHeader(await this.read(this.#offset, batchHeaderBytes), 0)
    if (!('errorKind' in header)) return undefined
    if (end > this.sizeBytes) return header
    if (!isPadding(await this.read(this.#offset, end - this.#offset))) return header
    this.#offset = end
    return undefined
  }

  #stopScan(error: BatchDecodeError | undefined): undefined {
    this.#stop = error === undefined ? { kind: 'end' } : { kind: 'batch', offset: this.#offset, error }
  }
}
