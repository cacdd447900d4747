import { ClosedError, concatBytes, type File, FileIoError } from '@stratakv/core'
import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import type { DiskFile } from './disk-file.ts'
import type { DiskUsage } from './disk-usage.ts'

/** The operations of the simulated disk that an open file needs. */
export interface FileHost {
  readonly usage: DiskUsage
  /** Counts a sync and notifies the listeners before and after `persist`, which makes the changes durable. */
  runSync(path: string, persist: () => void): void
}

const syncCheck = is.oneOf('data', 'all')

/**
 * An open file. Calls take effect in order, one microtask after they are made. As on a real disk, a caller therefore
 * gets wrong results if it reuses a buffer too early, or syncs before its write has resolved.
 */
export class MemoryFile implements File {
  readonly path: string
  readonly #file: DiskFile
  readonly #host: FileHost
  readonly #writable: boolean
  #closed = false

  constructor(path: string, file: DiskFile, host: FileHost, writable: boolean) {
    this.path = path
    this.#file = file
    this.#host = host
    this.#writable = writable
    file.retain()
  }

  async sizeBytes(): Promise<number> {
    await this.#begin()
    return this.#file.sizeBytes
  }

  async readAt(target: Uint8Array, offset: number): Promise<number> {
    checkBytes('target', target)
    checkArgument('offset', offset, is.unsigned)
    assertOffset(offset)
    await this.#begin()
    return this.#file.read(target, offset)
  }

  async writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void> {
    checkArgument('chunks', chunks, is.byteArrays)
    checkArgument('offset', offset, is.unsigned)
    if (sync !== undefined) checkArgument('sync', sync, syncCheck)
    assertOffset(offset)
    await this.#begin('write')
    this.#write(chunks, offset)
    if (sync === undefined) return
    // A test can still inject a power failure between the write and the sync, because listeners are notified before
    // anything becomes durable.
    const changeSeq = this.#file.changeSeq
    this.#host.runSync(this.path, () => this.#file.makeDurable(changeSeq, sync))
  }

  async append(chunks: readonly Uint8Array[]): Promise<number> {
    checkArgument('chunks', chunks, is.byteArrays)
    await this.#begin('append')
    const offset = this.#file.sizeBytes
    this.#write(chunks, offset)
    return offset
  }

  async allocate(offset: number, lengthBytes: number): Promise<void> {
    checkArgument('offset', offset, is.unsigned)
    checkArgument('lengthBytes', lengthBytes, is.unsigned)
    assertOffset(offset)
    assertOffset(offset + lengthBytes)
    await this.#begin('allocate')
    this.#host.usage.assertFreeSpace(this.#file.pagesForPreallocation(offset + lengthBytes), this.path)
    this.#file.preallocate(offset + lengthBytes)
  }

  async truncate(sizeBytes: number): Promise<void> {
    checkArgument('sizeBytes', sizeBytes, is.unsigned)
    assertOffset(sizeBytes)
    await this.#begin('truncate')
    this.#file.resize(sizeBytes)
  }

  async sync(mode: 'data' | 'all'): Promise<void> {
    checkArgument('mode', mode, syncCheck)
    // Capture the sequence number before the `await`, so that the sync does not cover writes that have not resolved
    // yet.
    const changeSeq = this.#file.changeSeq
    await this.#begin()
    this.#host.runSync(this.path, () => this.#file.makeDurable(changeSeq, mode))
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    // Yield, so that calls made before `close` take effect first.
    await undefined
    this.#file.release()
  }

  /**
   * Called at the start of every file operation. Checks synchronously that the operation is allowed; the caller's
   * `await` then yields for one microtask. `writeOperation` is the name of the operation if it modifies the file.
   */
  async #begin(writeOperation?: string): Promise<void> {
    if (this.#closed) throw new ClosedError(`file ${this.path}`)
    if (writeOperation !== undefined && !this.#writable) throw new FileIoError(this.path, writeOperation, 'EBADF')
  }

  #write(chunks: readonly Uint8Array[], offset: number): void {
    const data = concatBytes(...chunks)
    this.#host.usage.assertFreeSpace(this.#file.pagesForWrite(offset, data.length), this.path)
    this.#file.write(data, offset)
  }
}

function assertOffset(offset: number): void {
  assert(Number.isSafeInteger(offset) && offset >= 0, 'offset or size must be a non-negative integer')
}
