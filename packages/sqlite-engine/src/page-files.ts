import { fdatasyncSync, fstatSync, ftruncateSync, readSync, writeSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { KiB } from '@stratakv/core'
import { assert, createCorruptionError } from '@stratakv/core/internal'
import { createChecksum } from '@stratakv/wasm'

export const pageBytes = KiB(4)
/** SQLite leaves this many bytes at the end of each page unused. They hold the checksum on disk, and zeros in memory. */
export const checksumBytes = 4
const contentBytes = pageBytes - checksumBytes
/** See https://sqlite.org/fileformat2.html. */
const databaseHeaderBytes = 100
const walHeaderBytes = 32
const frameHeaderBytes = 24
const writeBufferBytes = KiB(256)
const framesPerRead = 256

/**
 * A file that SQLite reads and writes through the VFS. Every page gets a checksum on its way to the disk, and is
 * verified on its way back. The methods throw EngineCorruptionError and the errors of `node:fs`.
 */
export abstract class PageFile {
  readonly path: string
  readonly handle: FileHandle
  sizeBytes: number
  /** The number of pages that have been read. */
  pageReadCount = 0
  readonly #checksum = createChecksum()
  /** Collects consecutive writes, which saves most system calls. */
  readonly #buffer = Buffer.alloc(writeBufferBytes)
  #bufferOffset = 0
  #bufferedBytes = 0

  constructor(path: string, handle: FileHandle) {
    this.path = path
    this.handle = handle
    this.sizeBytes = fstatSync(handle.fd).size
  }

  /** Returns false if the file ends too early. The rest of `target` is then zeroed. */
  read(target: Uint8Array, offset: number): boolean {
    this.flush()
    let length = 0
    for (let count = 1; count > 0 && length < target.length; length += count)
      count = readSync(this.handle.fd, target, length, target.length - length, offset + length)
    target.fill(0, length)
    if (target.length !== pageBytes) this.onOtherRead(target, offset)
    else this.verifyPage(target, offset)
    return length === target.length
  }

  write(source: Uint8Array, offset: number): void {
    const isConsecutive = offset === this.#bufferOffset + this.#bufferedBytes
    if (!isConsecutive || this.#bufferedBytes + source.length > writeBufferBytes) this.flush()
    const at = this.#bufferedBytes
    if (at === 0) this.#bufferOffset = offset
    this.#buffer.set(source, at)
    if (source.length === pageBytes) {
      assert(this.#buffer.readUInt32LE(at + contentBytes) === 0, 'SQLite must not use the reserved bytes')
      this.#buffer.writeUInt32LE(this.#checksumOf(source, offset), at + contentBytes)
    }
    this.#bufferedBytes += source.length
    this.sizeBytes = Math.max(this.sizeBytes, offset + source.length)
  }

  /** Passes the buffered writes to the OS. After an error they are dropped, as SQLite rolls them back. */
  flush(): void {
    const length = this.#bufferedBytes
    this.#bufferedBytes = 0
    for (let at = 0; at < length;)
      at += writeSync(this.handle.fd, this.#buffer, at, length - at, this.#bufferOffset + at)
  }

  /** Drops the buffered writes of a transaction that has been rolled back. */
  discard(): void {
    this.#bufferedBytes = 0
  }

  truncate(sizeBytes: number): void {
    this.flush()
    ftruncateSync(this.handle.fd, sizeBytes)
    this.sizeBytes = sizeBytes
  }

  /** Checks a read of something other than one page. */
  protected abstract onOtherRead(bytes: Uint8Array, offset: number): void

  protected verifyPage(page: Uint8Array, offset: number): void {
    if (!this.stripChecksum(page, offset))
      throw createCorruptionError(this.path, `the checksum of the page at byte ${offset} does not match`)
    this.pageReadCount++
  }

  /** Zeroes the page's checksum, and returns whether it was right. */
  protected stripChecksum(page: Uint8Array, offset: number): boolean {
    const stored = new DataView(page.buffer, page.byteOffset, pageBytes).getUint32(contentBytes, true)
    page.fill(0, contentBytes)
    return stored === this.#checksumOf(page, offset)
  }

  /** The seed reveals an intact page that is in the wrong place. */
  #checksumOf(page: Uint8Array, offset: number): number {
    return this.#checksum.crc32c(page.subarray(0, contentBytes), Math.floor(offset / pageBytes))
  }
}

export class DatabaseFile extends PageFile {
  /**
   * SQLite takes the page size from the header before it has recovered the WAL. The first page may then still be torn
   * by a crash, so it is verified only when it is read in full.
   */
  protected onOtherRead(bytes: Uint8Array, offset: number): void {
    if (offset + bytes.length > databaseHeaderBytes) throw createCorruptionError(this.path, 'its page size is wrong')
  }
}

export class WalFile extends PageFile {
  /** The end of the last frame since the last checkpoint. The file is reused, so it may be longer. */
  usedBytes = this.sizeBytes

  override write(source: Uint8Array, offset: number): void {
    super.write(source, offset)
    this.usedBytes = Math.max(this.usedBytes, offset + source.length)
    if (offset > 0) return
    // A new header invalidates the old frames. If only some of them were overwritten in a power failure, recovery would
    // apply the rest on top of newer pages. This is the only sync that blocks the thread, once per checkpoint.
    this.flush()
    fdatasyncSync(this.handle.fd)
  }

  /** Verifies the pages of the first `frameCount` frames. */
  async verify(frameCount: number): Promise<void> {
    const frameBytes = frameHeaderBytes + pageBytes
    const buffer = Buffer.allocUnsafe(Math.min(frameCount, framesPerRead) * frameBytes)
    for (let first = 0; first < frameCount; first += framesPerRead) {
      const offset = walHeaderBytes + first * frameBytes
      const length = Math.min(frameCount - first, framesPerRead) * frameBytes
      const { bytesRead } = await this.handle.read(buffer, 0, length, offset)
      buffer.fill(0, bytesRead)
      for (let at = frameHeaderBytes; at < length; at += frameBytes)
        this.verifyPage(buffer.subarray(at, at + pageBytes), offset + at)
    }
  }

  /** Recovery reads whole frames, and stops at the first whose own checksum is wrong. A torn page must have that effect too. */
  protected onOtherRead(bytes: Uint8Array, offset: number): void {
    if (bytes.length !== frameHeaderBytes + pageBytes) return
    const page = bytes.subarray(frameHeaderBytes)
    if (!this.stripChecksum(page, offset + frameHeaderBytes)) page.fill(0xff, contentBytes)
  }
}
