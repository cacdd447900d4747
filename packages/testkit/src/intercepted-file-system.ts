import {
  ClosedError,
  type DirectoryEntry,
  type DiskSpace,
  type File,
  type FileLock,
  type FileStatus,
  type FileSystem,
  type FileSystemSupports,
  type OpenMode,
} from '@stratakv/core'

/**
 * The operations of FileSystem and File, as named in rules and logs. A write with `sync` is forwarded as two
 * operations, `write` and then `sync`, so that each can fail and a test can simulate a power failure between them.
 */
export const fileOperations = [
  'open',
  'createDirectory',
  'list',
  'stat',
  'rename',
  'link',
  'remove',
  'removeDirectory',
  'syncDirectory',
  'lock',
  'diskSpace',
  'size',
  'read',
  'write',
  'append',
  'allocate',
  'truncate',
  'sync',
  'close',
] as const

/** The name of a file system operation that a test can count or fail. @useDeclaredType */
export type FileOperation = (typeof fileOperations)[number]

/** A call that is about to be forwarded to the wrapped file system. */
export interface FileCall {
  readonly operation: FileOperation
  /** For a rename or link, the existing path. */
  readonly path: string
  /** For a rename or link, the new path. */
  readonly newPath?: string
  /** For calls on an open file, the underlying file that the wrapped file system opened. */
  readonly file?: File
  /** The destination buffer. Only for `read`. */
  readonly target?: Uint8Array
  /** The data to write. Only for `write` and `append`. */
  readonly chunks?: readonly Uint8Array[]
  /** The file offset. Only for `read` and `write`. */
  readonly offset?: number
}

/**
 * Handles a call. `run` forwards the call to the wrapped file system. The interceptor may act before or after calling
 * `run`, or not call it at all.
 */
export type Interceptor = <T>(call: FileCall, run: () => Promise<T>) => Promise<T>

/** A file system that routes every call through `intercept`. The other wrappers of this package are built on it. */
export class InterceptedFileSystem implements FileSystem {
  readonly inner: FileSystem
  readonly #intercept: Interceptor

  constructor(inner: FileSystem, intercept: Interceptor) {
    this.inner = inner
    this.#intercept = intercept
  }

  get supports(): FileSystemSupports {
    return this.inner.supports
  }

  open(path: string, mode: OpenMode): Promise<File> {
    return this.#intercept({ operation: 'open', path }, async () => {
      return new InterceptedFile(await this.inner.open(path, mode), this.#intercept)
    })
  }

  createDirectory(path: string): Promise<void> {
    return this.#intercept({ operation: 'createDirectory', path }, () => this.inner.createDirectory(path))
  }

  list(path: string): Promise<DirectoryEntry[]> {
    return this.#intercept({ operation: 'list', path }, () => this.inner.list(path))
  }

  stat(path: string): Promise<FileStatus | undefined> {
    return this.#intercept({ operation: 'stat', path }, () => this.inner.stat(path))
  }

  rename(from: string, to: string): Promise<void> {
    return this.#intercept({ operation: 'rename', path: from, newPath: to }, () => this.inner.rename(from, to))
  }

  link(existing: string, path: string): Promise<void> {
    return this.#intercept({ operation: 'link', path: existing, newPath: path }, () => this.inner.link(existing, path))
  }

  remove(path: string): Promise<void> {
    return this.#intercept({ operation: 'remove', path }, () => this.inner.remove(path))
  }

  removeDirectory(path: string): Promise<void> {
    return this.#intercept({ operation: 'removeDirectory', path }, () => this.inner.removeDirectory(path))
  }

  syncDirectory(path: string): Promise<void> {
    return this.#intercept({ operation: 'syncDirectory', path }, () => this.inner.syncDirectory(path))
  }

  lock(path: string): Promise<FileLock> {
    return this.#intercept({ operation: 'lock', path }, () => this.inner.lock(path))
  }

  diskSpace(path: string): Promise<DiskSpace> {
    return this.#intercept({ operation: 'diskSpace', path }, () => this.inner.diskSpace(path))
  }
}

class InterceptedFile implements File {
  readonly #inner: File
  readonly #intercept: Interceptor
  /**
   * Number of in-flight writes with `sync`. Each calls `writeAt` and then `sync` on the wrapped file, and the file must
   * not be closed between these two calls.
   */
  #pendingSyncWriteCount = 0
  #onSyncWritesDone: (() => void) | undefined
  #closing = false

  constructor(inner: File, intercept: Interceptor) {
    this.#inner = inner
    this.#intercept = intercept
  }

  get path(): string {
    return this.#inner.path
  }

  sizeBytes(): Promise<number> {
    return this.#forwardIfOpen('size', {}, () => this.#inner.sizeBytes())
  }

  readAt(target: Uint8Array, offset: number): Promise<number> {
    return this.#forwardIfOpen('read', { target, offset }, () => this.#inner.readAt(target, offset))
  }

  async writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void> {
    const write = () => this.#forwardIfOpen('write', { chunks, offset }, () => this.#inner.writeAt(chunks, offset))
    if (sync === undefined) return write()
    this.#pendingSyncWriteCount++
    try {
      await write()
      await this.#forward('sync', {}, () => this.#inner.sync(sync))
    } finally {
      this.#pendingSyncWriteCount--
      if (this.#pendingSyncWriteCount === 0) this.#onSyncWritesDone?.()
    }
  }

  append(chunks: readonly Uint8Array[]): Promise<number> {
    return this.#forwardIfOpen('append', { chunks }, () => this.#inner.append(chunks))
  }

  allocate(offset: number, lengthBytes: number): Promise<void> {
    return this.#forwardIfOpen('allocate', {}, () => this.#inner.allocate(offset, lengthBytes))
  }

  truncate(sizeBytes: number): Promise<void> {
    return this.#forwardIfOpen('truncate', {}, () => this.#inner.truncate(sizeBytes))
  }

  sync(what: 'data' | 'all'): Promise<void> {
    return this.#forwardIfOpen('sync', {}, () => this.#inner.sync(what))
  }

  async close(): Promise<void> {
    this.#closing = true
    if (this.#pendingSyncWriteCount > 0) {
      const previousCallback = this.#onSyncWritesDone
      await new Promise<void>((resolve) => {
        this.#onSyncWritesDone = () => {
          previousCallback?.()
          resolve()
        }
      })
    }
    await this.#forward('close', {}, () => this.#inner.close())
  }

  /**
   * Forwards a call, or throws ClosedError if `close` has been called. The check is needed because the wrapped file
   * stays open until the in-flight writes with `sync` finish.
   */
  #forwardIfOpen<T>(
    operation: FileOperation,
    details: Pick<FileCall, 'target' | 'chunks' | 'offset'>,
    run: () => Promise<T>,
  ): Promise<T> {
    const closed = this.#closing
    return this.#forward(operation, details, async () => {
      if (closed) throw new ClosedError(`file ${this.path}`)
      return run()
    })
  }

  #forward<T>(
    operation: FileOperation,
    details: Pick<FileCall, 'target' | 'chunks' | 'offset'>,
    run: () => Promise<T>,
  ): Promise<T> {
    return this.#intercept({ operation, path: this.#inner.path, file: this.#inner, ...details }, run)
  }
}
