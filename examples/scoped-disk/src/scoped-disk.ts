import {
  type DirectoryEntry,
  type DiskSpace,
  type File,
  FileExistsError,
  FileIoError,
  type FileLock,
  FileLockedError,
  FileNotFoundError,
  type FileStatus,
  type FileSystem,
  type FileSystemSupports,
  NoSpaceError,
  type OpenMode,
} from '@stratakv/core'

/**
 * Exposes a directory of `inner` as the root of a file system, like chroot: `/a` maps to `directory/a`. Several stores
 * or tenants can share a disk in isolation, and paths with `..` are rejected. Durability, locks, links and free space
 * are those of `inner`. The directory must exist.
 */
export function scopedDisk(inner: FileSystem, directory: string): FileSystem {
  return new ScopedDisk(inner, directory.replace(/\/+$/, ''))
}

class ScopedDisk implements FileSystem {
  /** Delegated to the inner disk on each access. */
  get supports(): FileSystemSupports {
    return this.#inner.supports
  }
  readonly #inner: FileSystem
  readonly #directory: string

  constructor(inner: FileSystem, directory: string) {
    this.#inner = inner
    this.#directory = directory
  }

  open(path: string, mode: OpenMode): Promise<File> {
    return this.#withInnerPath(
      path,
      'open',
      async (innerPath) => new ScopedFile(await this.#inner.open(innerPath, mode), path),
    )
  }

  createDirectory(path: string): Promise<void> {
    return this.#withInnerPath(path, 'createDirectory', (innerPath) => this.#inner.createDirectory(innerPath))
  }

  list(path: string): Promise<DirectoryEntry[]> {
    return this.#withInnerPath(path, 'list', (innerPath) => this.#inner.list(innerPath))
  }

  stat(path: string): Promise<FileStatus | undefined> {
    return this.#withInnerPath(path, 'stat', (innerPath) => this.#inner.stat(innerPath))
  }

  rename(from: string, to: string): Promise<void> {
    return this.#withInnerPath(from, 'rename', (innerPath) =>
      this.#withInnerPath(to, 'rename', (target) => this.#inner.rename(innerPath, target)),
    )
  }

  link(existing: string, path: string): Promise<void> {
    return this.#withInnerPath(existing, 'link', (innerPath) =>
      this.#withInnerPath(path, 'link', (newPath) => this.#inner.link(innerPath, newPath)),
    )
  }

  remove(path: string): Promise<void> {
    return this.#withInnerPath(path, 'remove', (innerPath) => this.#inner.remove(innerPath))
  }

  removeDirectory(path: string): Promise<void> {
    return this.#withInnerPath(path, 'removeDirectory', (innerPath) => this.#inner.removeDirectory(innerPath))
  }

  syncDirectory(path: string): Promise<void> {
    return this.#withInnerPath(path, 'syncDirectory', (innerPath) => this.#inner.syncDirectory(innerPath))
  }

  lock(path: string): Promise<FileLock> {
    return this.#withInnerPath(path, 'lock', (innerPath) => this.#inner.lock(innerPath))
  }

  diskSpace(path: string): Promise<DiskSpace> {
    return this.#withInnerPath(path, 'diskSpace', (innerPath) => this.#inner.diskSpace(innerPath))
  }

  /** Runs `call` with the inner path, and translates the paths in its errors back to the caller's. */
  async #withInnerPath<T>(path: string, operation: string, call: (innerPath: string) => Promise<T>): Promise<T> {
    if (path.split('/').includes('..')) throw new FileIoError(path, operation, 'EACCES')
    try {
      return await call(`${this.#directory}/${path.replace(/^\/+/, '')}`.replace(/\/+$/, ''))
    } catch (error) {
      throw translateErrorPath(error, (innerPath) => this.#toOuterPath(innerPath))
    }
  }

  #toOuterPath(innerPath: string): string {
    return innerPath.startsWith(this.#directory) ? innerPath.slice(this.#directory.length) || '/' : innerPath
  }
}

/** Delegates everything to the inner file, but translates `path` and the paths in errors. */
class ScopedFile implements File {
  readonly path: string
  readonly #inner: File

  constructor(inner: File, path: string) {
    this.#inner = inner
    this.path = path
  }

  sizeBytes = () => this.#translateErrors(this.#inner.sizeBytes())
  readAt = (target: Uint8Array, offset: number) => this.#translateErrors(this.#inner.readAt(target, offset))
  writeAt = (chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all') =>
    this.#translateErrors(this.#inner.writeAt(chunks, offset, sync))
  append = (chunks: readonly Uint8Array[]) => this.#translateErrors(this.#inner.append(chunks))
  allocate = (offset: number, lengthBytes: number) => this.#translateErrors(this.#inner.allocate(offset, lengthBytes))
  truncate = (sizeBytes: number) => this.#translateErrors(this.#inner.truncate(sizeBytes))
  sync = (what: 'data' | 'all') => this.#translateErrors(this.#inner.sync(what))
  close = () => this.#translateErrors(this.#inner.close())

  async #translateErrors<T>(result: Promise<T>): Promise<T> {
    try {
      return await result
    } catch (error) {
      throw translateErrorPath(error, () => this.path)
    }
  }
}

/** The same error with a translated path. ClosedError and unknown errors have no path and are returned unchanged. */
function translateErrorPath(error: unknown, translatePath: (path: string) => string): unknown {
  const options = { cause: error }
  if (error instanceof FileNotFoundError) return new FileNotFoundError(translatePath(error.path), options)
  if (error instanceof FileExistsError) return new FileExistsError(translatePath(error.path), options)
  if (error instanceof FileLockedError) return new FileLockedError(translatePath(error.path), error.holder, options)
  if (error instanceof NoSpaceError) return new NoSpaceError(translatePath(error.path), options)
  if (error instanceof FileIoError)
    return new FileIoError(translatePath(error.path), error.operation, error.errno, options)
  return error
}
