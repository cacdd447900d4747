import { is } from './arguments.ts'
import { StrataError } from './errors.ts'

/**
 * Optional capabilities of an implementation. The compliance suite tests the behavior with and without each capability.
 */
export interface FileSystemSupports {
  /** True when `link` works. Otherwise `link` throws {@link FileIoError} with errno `ENOTSUP`. */
  readonly link: boolean
  /** True when `allocate` reserves disk blocks. Otherwise `allocate` only makes the file longer. */
  readonly allocate: boolean
  /** True when synced files outlive the process. False for a volatile file system, such as one in memory. */
  readonly durable: boolean
}

/** The precondition and access mode for `open`. */
export type OpenMode =
  /** The file must exist. Writes are rejected. */
  | 'read'
  /** The file must exist, and can be read and written. */
  | 'write'
  /** The file is created if it is missing, and can be read and written. */
  | 'create'
  /** The file must not exist. It is created, and can be read and written. */
  | 'create-new'

/** A file or subdirectory in a directory listing. */
export interface DirectoryEntry {
  readonly name: string
  readonly kind: 'file' | 'directory'
}

/** The kind and size of a file or directory. */
export interface FileStatus {
  readonly kind: 'file' | 'directory'
  /** 0 for a directory. */
  readonly sizeBytes: number
}

/** The capacity and free space of a disk. */
export interface DiskSpace {
  readonly capacityBytes: number
  readonly availableBytes: number
}

/** An exclusive lock, held until `release` or until the process exits or crashes. */
export interface FileLock {
  /**
   * Checks that the lock file is still at its path. It is not if its directory has been removed, moved or replaced.
   * @throws FileIoError with errno `ESTALE`
   */
  verify?(): Promise<void>
  /** Idempotent. */
  release(): Promise<void>
}

/**
 * An asynchronous file system. Paths use `/`. No call blocks the calling thread. Calls may run concurrently; if two of
 * them touch the same name or the same bytes, their order is undefined.
 *
 * **Durability.** Written bytes are durable after a `File.sync` that starts once the write has resolved, or after a
 * `File.writeAt` with `sync`. Creating, renaming, linking or removing a file or directory is durable after
 * `syncDirectory` on the parent directory. Until then, a power failure may keep or lose each change, in any order, and
 * may tear a write. After a failed sync nothing is guaranteed, even if a later sync succeeds, because the kernel may
 * have dropped the dirty pages.
 */
export interface FileSystem {
  readonly supports: FileSystemSupports
  /**
   * Opens a file. Opening a directory fails with FileIoError and errno `EISDIR`.
   * @throws FileNotFoundError, FileExistsError, NoSpaceError, FileIoError
   */
  open(path: string, mode: OpenMode): Promise<File>
  /**
   * Creates the directory and any missing parents. Each is durable after `syncDirectory` on its parent. Does nothing if
   * the directory exists. Where there are permissions, only its owner may use a new directory.
   * @throws FileExistsError if a file exists at `path`
   */
  createDirectory(path: string): Promise<void>
  /** Returns the entries sorted bytewise by name. @throws FileNotFoundError */
  list(path: string): Promise<DirectoryEntry[]>
  /** Returns `undefined` when there is no file or directory of that name. */
  stat(path: string): Promise<FileStatus | undefined>
  /**
   * Renames a file or a directory, atomically even across a power failure. A file replaces an existing file at `to`. A
   * directory moves with its contents, and requires that `to` does not exist.
   * @throws FileNotFoundError
   */
  rename(from: string, to: string): Promise<void>
  /** Creates a hard link. @throws FileNotFoundError, FileExistsError */
  link(existing: string, path: string): Promise<void>
  /** Unlinks a file. Open {@link File} objects stay usable. @throws FileNotFoundError, FileIoError for a directory */
  remove(path: string): Promise<void>
  /**
   * Removes a directory recursively. Not atomic, so a crash can leave part of it. Does nothing if the directory is
   * missing.
   * @throws FileIoError with errno `ENOTDIR` for a file
   */
  removeDirectory(path: string): Promise<void>
  /** Makes all changes to this directory's entries durable. Not recursive. @throws FileNotFoundError */
  syncDirectory(path: string): Promise<void>
  /**
   * Acquires the exclusive lock at `path`, which excludes other callers in this and other processes. The parent
   * directory must exist. A lock file may be created at `path` and left there.
   * @throws FileLockedError, which names the holder if known
   */
  lock(path: string): Promise<FileLock>
  diskSpace(path: string): Promise<DiskSpace>
}

/**
 * An open file. The caller must not modify or reuse a buffer until the call it was passed to settles. After `close`,
 * every call except `close` throws ClosedError. If the file was opened with `read`, every call that would modify it
 * throws FileIoError with errno `EBADF`.
 */
export interface File {
  readonly path: string
  sizeBytes(): Promise<number>
  /**
   * Reads from `offset` until `target` is full or the file ends. Returns the number of bytes read: less than
   * `target.length` only at the end of the file, and 0 beyond it.
   */
  readAt(target: Uint8Array, offset: number): Promise<number>
  /**
   * Writes the chunks consecutively, starting at `offset`. If the call throws, any prefix of the data may have been
   * written. A gap between the previous end of the file and `offset` reads as zeros.
   *
   * With `sync`, the write is followed by the equivalent of `File.sync`, even if there is nothing to write, and the
   * call resolves when both are done. This lets an implementation combine the two steps. If it throws, the bytes may or
   * may not be durable.
   * @throws NoSpaceError, FileIoError, whose `operation` names the step that failed
   */
  writeAt(chunks: readonly Uint8Array[], offset: number, sync?: 'data' | 'all'): Promise<void>
  /**
   * Writes at the end of the file and returns the offset of the first byte. Appends to one file must not run
   * concurrently. @throws NoSpaceError, FileIoError
   */
  append(chunks: readonly Uint8Array[]): Promise<number>
  /**
   * Extends the file with zeros to at least `offset + lengthBytes`, and reserves disk blocks for the range if
   * supported. Existing bytes do not change.
   * @throws NoSpaceError, FileIoError
   */
  allocate(offset: number, lengthBytes: number): Promise<void>
  /** Sets the file size to `sizeBytes`, by truncating it or extending it with zeros. */
  truncate(sizeBytes: number): Promise<void>
  /**
   * Makes written bytes durable, along with the file size needed to read them back. `data` (fdatasync) may omit a
   * truncate or allocate that followed the last write; `all` (fsync) includes them.
   */
  sync(what: 'data' | 'all'): Promise<void>
  /** Waits for in-flight calls and closes the file. Does not sync. Idempotent. */
  close(): Promise<void>
}

/** The file or directory does not exist. */
export class FileNotFoundError extends StrataError {
  readonly code = 'FS_NOT_FOUND'
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`no such file or directory: ${path}`, options)
    this.path = path
  }
}

/** The file or directory already exists. */
export class FileExistsError extends StrataError {
  readonly code = 'FS_EXISTS'
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`already exists: ${path}`, options)
    this.path = path
  }
}

/** The file's lock is already held. */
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

/** Any other I/O failure. */
export class FileIoError extends StrataError {
  readonly code = 'FS_IO'
  readonly path: string
  readonly operation: string
  /** The OS error name, e.g. `EIO`. */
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
 * Creates the error that corresponds to `errno`, for a failed `operation` on `path`.
 */
export function fileError(errno: string, path: string, operation: string, options?: ErrorOptions): StrataError {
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

/** Returns the directory that contains `path`, for use with `syncDirectory`. Returns `.` for a bare file name. */
export function parentDirectory(path: string): string {
  const isWindows = globalThis.process?.platform === 'win32'
  const slash = Math.max(path.lastIndexOf('/'), isWindows ? path.lastIndexOf('\\') : -1)
  // Without its separator, `C:` would mean the current directory of that drive.
  if (isWindows && slash === 2 && path[1] === ':') return path.slice(0, 3)
  return slash < 0 ? '.' : slash === 0 ? '/' : path.slice(0, slash)
}

/**
 * The permission bits that a new file or directory may have, given the mode of its parent. Data is not encrypted, so it
 * is private to its owner. The exception is a group-writable setgid directory, which is how users share a database.
 */
export function creationMask(parentMode: number): number {
  return (parentMode & 0o2020) === 0o2020 ? 0o770 : 0o700
}

/**
 * A synced write did not complete within `raftstore.disk-hang-timeout`. The node cannot be closed gracefully, because
 * closing would block on the same disk.
 */
export class DiskHangError extends StrataError {
  readonly code = 'FS_DISK_HANG'
  constructor(directory: string, timeoutMs: number) {
    super(
      `a write to ${directory} has not returned for ${timeoutMs} ms (raftstore.disk-hang-timeout); check the disk and restart the store`,
    )
  }
}
