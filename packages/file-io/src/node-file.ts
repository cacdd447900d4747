import type { FileHandle } from 'node:fs/promises'
import { ClosedError, type File, FileIoError } from '@stratakv/core'
import { checkArgument, checkBytes, is, releaseAll } from '@stratakv/core/internal'
import { toFileError } from './errno.ts'
import { ResizeLock } from './resize-lock.ts'
import { defaultWriteSyscalls, type WriteSyscalls, writeFully } from './write-fully.ts'

/** Maximum bytes in one read. Node allows less than 2^31, and Linux transfers at most 2^31 - 4096. */
const maxReadBytes = 2 ** 30

const syncCheck = is.oneOf('data', 'all')

/** An open file on the local disk. */
export class NodeFile implements File {
  readonly path: string
  readonly #handle: FileHandle
  readonly #writable: boolean
  readonly #syscalls: WriteSyscalls
  readonly #resizeLock = new ResizeLock()
  /** A second handle to the file, opened lazily with O_DSYNC; see {@link WriteSyscalls.openDsync}. */
  #dsyncHandle: Promise<FileHandle | undefined> | undefined
  /**
   * `#changeCount` counts modifications that need a sync, and `#syncedCount` counts those that have been synced.
   * `#changeCount` starts at 1, because the file may have unsynced data from before it was opened.
   */
  #changeCount = 1
  #syncedCount = 0
  #inFlightCount = 0
  #closing: Promise<void> | undefined
  #onIdle: (() => void) | undefined

  constructor(path: string, handle: FileHandle, writable: boolean, syscalls: WriteSyscalls = defaultWriteSyscalls) {
    this.path = path
    this.#handle = handle
    this.#writable = writable
    this.#syscalls = syscalls
  }

  sizeBytes(): Promise<number> {
    return this.#run('stat', () => this.#size())
  }

  async readAt(target: Uint8Array, offset: number): Promise<number> {
    checkBytes('target', target)
    checkArgument('offset', offset, is.unsigned)
    return this.#run('read', async () => {
      let filled = 0
      // A signal or a size limit can cause a short read. Only a read of 0 bytes indicates the end of the file.
      while (filled < target.length) {
        const length = Math.min(target.length - filled, maxReadBytes)
        const { bytesRead } = await this.#handle.read(target, filled, length, offset + filled)
        if (bytesRead === 0) break
        filled += bytesRead
      }
      return filled
    })
  }

  async writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void> {
    checkArgument('chunks', chunks, is.byteArrays)
    checkArgument('offset', offset, is.unsigned)
    if (sync !== undefined) checkArgument('sync', sync, syncCheck)
    return this.#run('write', async () => {
      this.#assertWritable('write')
      // An O_DSYNC write is faster than a write followed by a sync. But it syncs only its own bytes, so it can be used
      // only if nothing else is unsynced.
      const dsyncHandle =
        sync === 'data' && this.#syncedCount === this.#changeCount ? await this.#openDsync() : undefined
      await this.#resizeLock.write(() => this.#write(dsyncHandle ?? this.#handle, chunks, offset))
      if (dsyncHandle !== undefined) return
      this.#changeCount++
      if (sync === undefined) return
      // The sync is part of this in-flight call, so `close` waits for it. It runs outside the resize lock, so it does
      // not block a resize.
      try {
        await this.#sync(sync)
      } catch (error) {
        throw toFileError(error, this.path, 'sync')
      }
    })
  }

  async append(chunks: readonly Uint8Array[]): Promise<number> {
    checkArgument('chunks', chunks, is.byteArrays)
    return this.#run('append', () => {
      this.#assertWritable('append')
      // Read the size every time, because another handle may have changed it. A caller that knows the size can avoid
      // this fstat by using `writeAt`.
      return this.#resizeLock.write(async () => {
        const end = await this.#size()
        await this.#write(this.#handle, chunks, end)
        this.#changeCount++
        return end
      })
    })
  }

  async allocate(offset: number, lengthBytes: number): Promise<void> {
    checkArgument('offset', offset, is.unsigned)
    checkArgument('lengthBytes', lengthBytes, is.unsigned)
    return this.#run('allocate', () => {
      checkArgument('offset + lengthBytes', offset + lengthBytes, is.unsigned)
      this.#assertWritable('allocate')
      return this.#resizeLock.resize(async () => {
        if ((await this.#size()) < offset + lengthBytes) await this.#resize(offset + lengthBytes)
      })
    })
  }

  async truncate(sizeBytes: number): Promise<void> {
    checkArgument('sizeBytes', sizeBytes, is.unsigned)
    return this.#run('truncate', () => {
      this.#assertWritable('truncate')
      return this.#resizeLock.resize(() => this.#resize(sizeBytes))
    })
  }

  async sync(mode: 'data' | 'all'): Promise<void> {
    checkArgument('what', mode, syncCheck)
    return this.#run('sync', () => this.#sync(mode))
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    if (this.#inFlightCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve
      })
    }
    try {
      await releaseAll([await this.#dsyncHandle, this.#handle])
    } catch (error) {
      throw toFileError(error, this.path, 'close')
    }
  }

  /**
   * Runs an operation, converts its errors, and counts it as in flight, so that `close` can wait for it. Rejects if
   * `close` has been called.
   */
  async #run<T>(operation: string, body: () => Promise<T>): Promise<T> {
    if (this.#closing !== undefined) throw new ClosedError(`file ${this.path}`)
    this.#inFlightCount++
    try {
      return await body()
    } catch (error) {
      throw toFileError(error, this.path, operation)
    } finally {
      this.#inFlightCount--
      if (this.#inFlightCount === 0) this.#onIdle?.()
    }
  }

  async #sync(mode: 'data' | 'all'): Promise<void> {
    const count = this.#changeCount
    await (mode === 'data' ? this.#handle.datasync() : this.#handle.sync())
    this.#syncedCount = Math.max(this.#syncedCount, count)
  }

  #write({ fd }: FileHandle, chunks: readonly Uint8Array[], offset: number): Promise<void> {
    return writeFully(this.#syscalls, { fd, path: this.path, chunks, offset })
  }

  async #resize(sizeBytes: number): Promise<void> {
    await this.#handle.truncate(sizeBytes)
    this.#changeCount++
  }

  #openDsync(): Promise<FileHandle | undefined> {
    this.#dsyncHandle ??= this.#syscalls.openDsync(this.#handle.fd)
    return this.#dsyncHandle
  }

  async #size(): Promise<number> {
    return (await this.#handle.stat()).size
  }

  #assertWritable(operation: string): void {
    if (!this.#writable) throw new FileIoError(this.path, operation, 'EBADF')
  }
}
