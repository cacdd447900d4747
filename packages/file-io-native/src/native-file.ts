import { ClosedError, type File, FileIoError } from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import type { NativeCalls } from './native-calls.ts'

/** Sync mode codes, as defined in binding.rs. 0 means no sync. */
const syncKinds = { data: 1, all: 2 } as const

const syncCheck = is.oneOf('data', 'all')

/** An open file of a native file system. */
export class NativeFile implements File {
  readonly path: string
  readonly #calls: NativeCalls
  /** The file's id in Rust. */
  readonly #fileId: number
  readonly #writable: boolean
  #inFlightCount = 0
  #closing: Promise<void> | undefined
  #onIdle: (() => void) | undefined

  constructor(path: string, calls: NativeCalls, fileId: number, writable: boolean) {
    this.path = path
    this.#calls = calls
    this.#fileId = fileId
    this.#writable = writable
  }

  async sizeBytes(): Promise<number> {
    return this.#run('stat', (disk, slot) => disk.size(slot, this.#fileId))
  }

  async readAt(target: Uint8Array, offset: number): Promise<number> {
    checkBytes('target', target)
    checkArgument('offset', offset, is.unsigned)
    return this.#run('read', (disk, slot) => disk.read(slot, this.#fileId, target, offset))
  }

  async writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void> {
    checkArgument('chunks', chunks, is.byteArrays)
    checkArgument('offset', offset, is.unsigned)
    if (sync !== undefined) checkArgument('sync', sync, syncCheck)
    const kind = sync === undefined ? 0 : syncKinds[sync]
    // Copy the array, because Rust uses it until the call completes and the caller may modify the original.
    await this.#runWrite('write', (disk, slot) => disk.write(slot, this.#fileId, [...chunks], offset, kind))
  }

  async append(chunks: readonly Uint8Array[]): Promise<number> {
    checkArgument('chunks', chunks, is.byteArrays)
    return this.#runWrite('append', (disk, slot) => disk.append(slot, this.#fileId, [...chunks]))
  }

  async allocate(offset: number, lengthBytes: number): Promise<void> {
    checkArgument('offset', offset, is.unsigned)
    checkArgument('lengthBytes', lengthBytes, is.unsigned)
    checkArgument('offset + lengthBytes', offset + lengthBytes, is.unsigned)
    await this.#runWrite('allocate', (disk, slot) => disk.allocate(slot, this.#fileId, offset, lengthBytes))
  }

  async truncate(sizeBytes: number): Promise<void> {
    checkArgument('sizeBytes', sizeBytes, is.unsigned)
    await this.#runWrite('truncate', (disk, slot) => disk.truncate(slot, this.#fileId, sizeBytes))
  }

  async sync(mode: 'data' | 'all'): Promise<void> {
    checkArgument('what', mode, syncCheck)
    await this.#run('sync', (disk, slot) => disk.sync(slot, this.#fileId, syncKinds[mode]))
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
    // Closing the file system has already closed all of its open files.
    if (this.#calls.isStopped) return
    await this.#calls.run(this.path, 'close', (slot) => this.#calls.disk.close(slot, this.#fileId))
  }

  /** Runs a call that changes the file. Rejects it if the file was opened for reading. */
  async #runWrite(operation: string, submit: (disk: NativeCalls['disk'], slot: number) => void): Promise<number> {
    if (this.#closing === undefined && !this.#writable) throw new FileIoError(this.path, operation, 'EBADF')
    return this.#run(operation, submit)
  }

  /**
   * Runs an operation and counts it as in flight, so that `close` can wait for it. Rejects if `close` has been called.
   */
  async #run(operation: string, submit: (disk: NativeCalls['disk'], slot: number) => void): Promise<number> {
    if (this.#closing !== undefined) throw new ClosedError(`file ${this.path}`)
    this.#inFlightCount++
    try {
      return await this.#calls.run(this.path, operation, (slot) => submit(this.#calls.disk, slot))
    } finally {
      this.#inFlightCount--
      if (this.#inFlightCount === 0) this.#onIdle?.()
    }
  }
}
