import { Buffer } from 'node:buffer'
import { constants, type Dirent } from 'node:fs'
import { link, mkdir, readdir, rm, stat, statfs, unlink } from 'node:fs/promises'
import { dirname, join, sep } from 'node:path'
import {
  type DirectoryEntry,
  type DiskSpace,
  type File,
  FileIoError,
  type FileLock,
  type FileStatus,
  type FileSystem,
  type FileSystemSupports,
  type OpenMode,
} from '@stratakv/core'
import { checkArgument, creationMask, is, openModeCheck } from '@stratakv/core/internal'
import { getErrno, toFileError } from './errno.ts'
import { openHandle } from './file-handle.ts'
import { lockFile } from './file-lock.ts'
import { NodeFile } from './node-file.ts'
import { renameWithRetry } from './rename.ts'

const openFlags: Readonly<Record<OpenMode, number>> = {
  read: constants.O_RDONLY,
  write: constants.O_RDWR,
  create: constants.O_RDWR | constants.O_CREAT,
  'create-new': constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
}

/**
 * Creates a `FileSystem` for the local disk. Calls run on libuv's thread pool, which has four threads unless
 * `UV_THREADPOOL_SIZE` is set. zlib, dns and native add-ons use the same threads, so an fsync may have to wait for
 * their work.
 *
 * While it holds a lock whose file is no longer in place, it refuses to change any entry below that lock's directory,
 * with errno `ESTALE`: the path may now lead to the files of another program.
 * @example
 * ```ts
 * import { createNodeFileSystem } from '@stratakv/file-io'
 *
 * // Replaces a file atomically and durably, while no other process does.
 * const fs = createNodeFileSystem()
 * const lock = await fs.lock('state.lock')
 * const file = await fs.open('state.tmp', 'create')
 * await file.truncate(0)
 * await file.writeAt([new TextEncoder().encode('{"version":2}')], 0, 'all')
 * await file.close()
 * await fs.rename('state.tmp', 'state.json')
 * await fs.syncDirectory('.')
 * await lock.release()
 * ```
 */
export function createNodeFileSystem(): FileSystem {
  return new NodeFileSystem()
}

class NodeFileSystem implements FileSystem {
  /** Node has no fallocate, so `allocate` only extends the file and does not reserve disk blocks. */
  readonly supports: FileSystemSupports = { link: true, allocate: false, durable: true }
  /** The locks that are held, each with its directory and a trailing slash. */
  readonly #locks = new Map<Required<FileLock>, string>()

  async open(path: string, mode: OpenMode): Promise<File> {
    checkArgument('path', path, is.string)
    checkArgument('mode', mode, openModeCheck)
    return withFileErrors(path, 'open', async () => {
      if (mode !== 'read') await this.#verifyLocks(path)
      const permissions = openFlags[mode] & constants.O_CREAT ? (await maskFor(path)) & 0o666 : undefined
      const handle = await openHandle(path, openFlags[mode], permissions)
      try {
        // Linux can open a directory for reading, and Windows also for writing; only the I/O would fail.
        if ((mode === 'read' || process.platform === 'win32') && (await handle.stat()).isDirectory())
          throw new FileIoError(path, 'open', 'EISDIR')
        return new NodeFile(path, handle, mode !== 'read')
      } catch (error) {
        await handle.close()
        throw error
      }
    })
  }

  async createDirectory(path: string): Promise<void> {
    await this.#verifyLocks(path)
    await withFileErrors(path, 'createDirectory', () => makeDirectories(path, true))
  }

  async list(path: string): Promise<DirectoryEntry[]> {
    return withFileErrors(path, 'list', async () => {
      const dirents = await readdir(path, { withFileTypes: true })
      const entries = await Promise.all(dirents.map((entry) => toDirectoryEntry(path, entry)))
      // Sort by UTF-8 bytes. JavaScript's string comparison gives a different order for characters above U+FFFF.
      return entries.sort((left, right) => Buffer.compare(Buffer.from(left.name), Buffer.from(right.name)))
    })
  }

  async stat(path: string): Promise<FileStatus | undefined> {
    return withFileErrors(path, 'stat', async () => {
      try {
        const stats = await stat(path)
        return stats.isDirectory() ? { kind: 'directory', sizeBytes: 0 } : { kind: 'file', sizeBytes: stats.size }
      } catch (error) {
        // ENOTDIR means that a parent component of the path is a file, so the path does not exist.
        if (getErrno(error) === 'ENOENT' || getErrno(error) === 'ENOTDIR') return undefined
        throw error
      }
    })
  }

  async rename(from: string, to: string): Promise<void> {
    return withFileErrors(from, 'rename', () =>
      this.#withErrorPath('rename', from, to, () => renameWithRetry(from, to)),
    )
  }

  async link(existing: string, path: string): Promise<void> {
    return withFileErrors(existing, 'link', () =>
      this.#withErrorPath('link', existing, path, () => link(existing, path)),
    )
  }

  /**
   * Runs a call with two paths. On failure, determines which path the error refers to, because the OS does not report
   * it.
   */
  async #withErrorPath(operation: string, existing: string, path: string, body: () => Promise<void>): Promise<void> {
    await this.#verifyLocks(path)
    try {
      await body()
    } catch (error) {
      const errno = getErrno(error)
      // If `existing` exists, ENOENT means that the parent directory of `path` is missing.
      const isTargetError = errno === 'EEXIST' || (errno === 'ENOENT' && (await this.stat(existing)) !== undefined)
      throw toFileError(error, isTargetError ? path : existing, operation)
    }
  }

  async remove(path: string): Promise<void> {
    await this.#verifyLocks(path)
    return withFileErrors(path, 'remove', () => unlink(path))
  }

  async removeDirectory(path: string): Promise<void> {
    return withFileErrors(path, 'removeDirectory', async () => {
      const status = await this.stat(path)
      if (status === undefined) return
      if (status.kind === 'file') throw new FileIoError(path, 'removeDirectory', 'ENOTDIR')
      await this.#verifyLocks(path)
      await rm(path, { recursive: true, force: true })
    })
  }

  async syncDirectory(path: string): Promise<void> {
    return withFileErrors(path, 'syncDirectory', async () => {
      // Windows cannot fsync a directory. NTFS journals directory changes instead.
      if (process.platform === 'win32') return void (await stat(path))
      const handle = await openHandle(path, constants.O_RDONLY | constants.O_DIRECTORY)
      try {
        await handle.sync()
      } finally {
        await handle.close()
      }
    })
  }

  async lock(path: string): Promise<FileLock> {
    const lock = await withFileErrors(path, 'lock', () => lockFile(path))
    this.#locks.set(lock, toPrefix(dirname(path)))
    const release = () => {
      this.#locks.delete(lock)
      return lock.release()
    }
    return { verify: lock.verify, release }
  }

  async #verifyLocks(path: string): Promise<void> {
    for (const [lock, directory] of this.#locks) if (toPrefix(path).startsWith(directory)) await lock.verify()
  }

  async diskSpace(path: string): Promise<DiskSpace> {
    return withFileErrors(path, 'diskSpace', async () => {
      const stats = await statfs(path)
      // Use `bavail` rather than `bfree`, because `bfree` includes blocks reserved for root.
      return { capacityBytes: stats.blocks * stats.bsize, availableBytes: stats.bavail * stats.bsize }
    })
  }
}

/** On Windows, a path may have either separator. */
function toPrefix(path: string): string {
  return `${path}/`.replaceAll(sep, '/')
}

async function withFileErrors<T>(path: string, operation: string, body: () => Promise<T>): Promise<T> {
  try {
    return await body()
  } catch (error) {
    throw toFileError(error, path, operation)
  }
}

/** A symbolic link has the kind of its target. Broken links, sockets and devices count as files. */
async function toDirectoryEntry(parent: string, entry: Dirent): Promise<DirectoryEntry> {
  if (!entry.isSymbolicLink()) return { name: entry.name, kind: entry.isDirectory() ? 'directory' : 'file' }
  try {
    const target = await stat(join(parent, entry.name))
    return { name: entry.name, kind: target.isDirectory() ? 'directory' : 'file' }
  } catch (error) {
    if (getErrno(error) === undefined) throw error
    return { name: entry.name, kind: 'file' }
  }
}

/** If the parent cannot be read, the call that creates the file reports why. */
async function maskFor(path: string): Promise<number> {
  const parent = await stat(dirname(path)).catch(() => undefined)
  return creationMask(parent?.mode ?? 0)
}

/**
 * Creates a directory and its missing parents. The parents get the default mode, which the `recursive` option of
 * `mkdir` does not allow.
 */
async function makeDirectories(path: string, isPrivate = false): Promise<void> {
  const make = async () => mkdir(path, isPrivate ? await maskFor(path) : undefined)
  try {
    await make()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EEXIST' && (await stat(path)).isDirectory()) return
    if (code !== 'ENOENT' || dirname(path) === path) throw error
    await makeDirectories(dirname(path))
    await make()
  }
}
