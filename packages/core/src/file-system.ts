import { checkArgument, is } from './arguments.ts'
import { StrataError } from './errors.ts'

/** Optional abilities of an implementation. The compliance suite tests it with and without each of them. */
export interface FileSystemSupports {
  /** True when `link` works. Otherwise `link` throws {@link FileIoError} with errno `ENOTSUP`. */
  readonly link: boolean
  /** True when `allocate` reserves disk blocks. Otherwise `allocate` only makes the file longer. */
  readonly allocate: boolean
}

/** What `open` expects of the file, and what the caller may do with it. */
export type OpenMode =
  /** The file must exist. Writes are refused. */
  | 'read'
  /** The file must exist, and can be read and written. */
  | 'write'
  /** The file is created if it is missing, and can be read and written. */
  | 'create'
  /** The file must not exist. It is created, and can be read and written. */
  | 'create-new'

export interface DirectoryEntry {
  readonly name: string
  readonly kind: 'file' | 'directory'
}

export interface FileStatus {
  readonly kind: 'file' | 'directory'
  /** 0 for a directory. */
  readonly sizeBytes: number
}

export interface DiskSpace {
  readonly capacityBytes: number
  readonly availableBytes: number
}

/** An exclusive lock. It is held until `release` or until the process ends, also by a crash. */
export interface FileLock {
  /** Releasing again does nothing. */
  release(): Promise<void>
}

/**
 * A disk with files and directories. Paths use `/`. No call blocks the caller's thread. Calls may overlap; if two of them touch the same
 * name or the same bytes, their order is undefined.
 *
 * **Durability.** Written bytes are durable after a `File.sync` that is called when their write has resolved, or after a
 * `File.writeAt` with `sync`. A change of a name (a file or directory is created, renamed, linked or removed) is durable after
 * `syncDirectory` of the directory that contains the name. Until then a power cut may keep or lose each change, in any order, and may
 * leave part of a write. After a failed sync nothing is certain, even if a later sync succeeds: the system may have dropped
 * what it could not write.
 */
export interface FileSystem {
  readonly supports: FileSystemSupports
  /** A directory cannot be opened: FileIoError with errno `EISDIR`. @throws FileNotFoundError, FileExistsError, NoSpaceError, FileIoError */
  open(path: string, mode: OpenMode): Promise<File>
  /**
   * Creates the directory and its missing parents. Each of them is a new name, durable after `syncDirectory` of its parent. Does
   * nothing when the directory exists. @throws FileExistsError when a file has the name
   */
  createDirectory(path: string): Promise<void>
  /** Entries in byte order of their names. @throws FileNotFoundError */
  list(path: string): Promise<DirectoryEntry[]>
  /** Returns `undefined` when there is no file or directory of that name. */
  stat(path: string): Promise<FileStatus | undefined>
  /**
   * Renames a file or a directory, atomically even if the power is cut. A file replaces an existing file at `to`. A directory keeps its
   * contents, and nothing may exist at `to`. @throws FileNotFoundError
   */
  rename(from: string, to: string): Promise<void>
  /** Gives the file a second name. @throws FileNotFoundError, FileExistsError */
  link(existing: string, path: string): Promise<void>
  /** Removes a file's name. Open {@link File} objects stay usable. @throws FileNotFoundError, FileIoError for a directory */
  remove(path: string): Promise<void>
  /**
   * Removes a directory and everything below it, one name at a time, so a crash can leave part of it. Does nothing when the directory is
   * missing. @throws FileIoError with errno `ENOTDIR` for a file
   */
  removeDirectory(path: string): Promise<void>
  /** Makes all changes of names in this directory durable, but not those in directories below it. @throws FileNotFoundError */
  syncDirectory(path: string): Promise<void>
  /**
   * Takes the exclusive lock that `path` names; nobody else, in this or another process, can take it meanwhile. The directory of `path`
   * must exist. A file may be created at `path` and stay there. @throws FileLockedError, which names the holder if it is known
   */
  lock(path: string): Promise<FileLock>
  diskSpace(path: string): Promise<DiskSpace>
}

/**
 * An open file. Buffers that are passed in belong to the file until the returned promise settles: the caller must not change or
 * reuse them before. After `close` every call but `close` throws ClosedError. In a file opened with `read`, every call that would
 * change the file throws FileIoError with errno `EBADF`.
 */
export interface File {
  readonly path: string
  sizeBytes(): Promise<number>
  /**
   * Reads from `offset` until `target` is full or the file ends. Returns the number of bytes read: less than `target.length` only at
   * the end of the file, and 0 beyond it.
   */
  readAt(target: Uint8Array, offset: number): Promise<number>
  /**
   * Writes the chunks one after another, beginning at `offset`. If the call throws, any number of the first bytes may have been
   * written. A gap between the old end of the file and `offset` reads as zeros.
   *
   * With `sync`, the call writes and then does what `File.sync` does, also when there is nothing to write; it resolves when both are
   * done. This is one call so that an implementation can combine the two steps. If it throws, the bytes may or may not be
   * durable. @throws NoSpaceError, FileIoError, whose `operation` names the step that failed
   */
  writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void>
  /**
   * Writes at the end of the file and returns the offset of the first byte. Appends to one file must not overlap. @throws NoSpaceError,
   * FileIoError
   */
  append(chunks: readonly Uint8Array[]): Promise<number>
  /**
   * Makes the file at least `offset + lengthBytes` long, filled up with zeros, and reserves disk blocks for the range where that is
   * supported. Existing bytes do not change. @throws NoSpaceError, FileIoError
   */
  allocate(offset: number, lengthBytes: number): Promise<void>
  /** Makes the file exactly `sizeBytes` long: cuts off its end, or adds zeros. */
  truncate(sizeBytes: number): Promise<void>
  /**
   * Makes written bytes durable, and with them the file size that is needed to read them back. `data` (fdatasync) may leave out a
   * truncate or allocate that came after the last write; `all` (fsync) includes them.
   */
  sync(what: 'data' | 'all'): Promise<void>
  /** Waits for running calls. Does not sync. Closing again does nothing. */
  close(): Promise<void>
}

export class FileNotFoundError extends StrataError {
  readonly code = 'FS_NOT_FOUND'
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`no such file or directory: ${path}`, options)
    this.path = path
  }
}

export class FileExistsError extends StrataError {
  readonly code = 'FS_EXISTS'
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`already exists: ${path}`, options)
    this.path = path
  }
}

export class FileLockedError extends StrataError {
  readonly code = 'FS_LOCKED'
  readonly path: string
  /** Who holds the lock, e.g. `process 4711`; undefined if that is unknown. */
  readonly holder: string | undefined
  constructor(path: string, holder: string | undefined, options?: ErrorOptions) {
    super(`${path} is locked by ${holder ?? 'another process'}`, options)
    this.path = path
    this.holder = holder
  }
}

/** The disk is full (ENOSPC, EDQUOT). */
export class NoSpaceError extends StrataError {
  readonly code = 'FS_NO_SPACE'
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`no space left on the disk that holds ${path}`, options)
    this.path = path
  }
}

/** Any other failure of the disk. */
export class FileIoError extends StrataError {
  readonly code = 'FS_IO'
  readonly path: string
  readonly operation: string
  /** The system's name of the error, e.g. `EIO`. */
  readonly errno: string
  constructor(path: string, operation: string, errno: string, options?: ErrorOptions) {
    super(`${operation} of ${path} failed: ${errno}`, options)
    this.path = path
    this.operation = operation
    this.errno = errno
  }
}

/** Run-time check for arguments of type {@link OpenMode}. */
export const openModeCheck = is.keyOf<OpenMode>({ write: true, read: true, create: true, 'create-new': true })

/**
 * The error class that fits the system's `errno`, for an `operation` on `path` that failed.
 *
 * @example
 * throw fileError('ENOSPC', '/data/log', 'write') // a NoSpaceError
 */
export function fileError(errno: string, path: string, operation: string, options?: ErrorOptions): StrataError {
  checkArgument('errno', errno, is.string)
  checkArgument('path', path, is.string)
  checkArgument('operation', operation, is.string)
  if (options !== undefined) checkArgument('options', options, is.anyObject)
  switch (errno) {
    case 'ENOENT':
      return new FileNotFoundError(path, options)
    case 'EEXIST':
      return new FileExistsError(path, options)
    case 'ENOSPC':
    case 'EDQUOT':
      return new NoSpaceError(path, options)
    default:
      return new FileIoError(path, operation, errno, options)
  }
}

/** The directory that contains `path`, to be passed to `syncDirectory`. It is `.` for a name without a directory. */
export function parentDirectory(path: string): string {
  checkArgument('path', path, is.string)
  const slash = path.lastIndexOf('/')
  return slash < 0 ? '.' : slash === 0 ? '/' : path.slice(0, slash)
}
