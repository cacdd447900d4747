import { close, constants, fstat, ftruncate, open, write } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'
import { FileIoError, type FileLock, FileLockedError } from '@stratakv/core'
import { getErrno, toFileError } from './errno.ts'
import { loadTryLock } from './lock-addon.ts'

// Uses raw file descriptors instead of FileHandles, because Node closes a FileHandle when it is garbage collected,
// which would release the lock.

/**
 * Takes an exclusive lock on the file at `path`. The lock belongs to the open file description, so it also excludes
 * other callers in this process, and the kernel releases it when the process exits.
 *
 * The lock file is not removed after release. Otherwise one process could lock the removed file while another locks a
 * new file of the same name. The file contains the holder's process id, which is used only in error messages.
 */
export async function lockFile(path: string): Promise<Required<FileLock>> {
  const tryLock = loadTryLock(path)
  const fd = await promisify(open)(path, constants.O_RDWR | constants.O_CREAT)
  const absolutePath = resolve(path)
  let inode: bigint
  try {
    if (!tryLock(fd, 'exclusive')) throw new FileLockedError(path, await readHolder(path))
    inode = (await promisify(fstat)(fd, { bigint: true })).ino
    await promisify(ftruncate)(fd, 0)
    // A full disk must not keep out those who only read, or who would free space.
    await promisify(write)(fd, `process ${process.pid}\n`, 0).catch((error) => {
      if (getErrno(error) !== 'ENOSPC') throw error
    })
  } catch (error) {
    await promisify(close)(fd)
    throw error
  }
  let releasing: Promise<void> | undefined
  return {
    async verify() {
      // Other errors are left to the calls that use the directory.
      const current = await stat(absolutePath, { bigint: true }).then(
        ({ ino }) => ino,
        (error) => (['ENOENT', 'ENOTDIR'].includes(error.code) ? undefined : inode),
      )
      if (current === inode) return
      const error = new FileIoError(path, 'lock', 'ESTALE')
      error.message += `; ${dirname(path)} or its lock file has been removed, moved or replaced while it was in use`
      throw error
    },
    // Clear the process id while the lock is still held. After the release, the file could already contain the next
    // holder's id.
    release: () => (releasing ??= promisify(ftruncate)(fd, 0).finally(() => promisify(close)(fd))),
  }
}

/** Keeps {@link lockFile} out until it is released, without writing to the file. @throws FileLockedError, FileIoError */
export async function lockFileShared(path: string): Promise<FileLock> {
  const tryLock = loadTryLock(path)
  const fd = await promisify(open)(path, constants.O_RDONLY).catch((error) =>
    Promise.reject(toFileError(error, path, 'lock')),
  )
  let releasing: Promise<void> | undefined
  const release = () => (releasing ??= promisify(close)(fd))
  try {
    if (tryLock(fd, 'shared')) return { release }
    throw new FileLockedError(path, await readHolder(path))
  } catch (error) {
    await release()
    throw toFileError(error, path, 'lock')
  }
}

/**
 * Reads the holder's process id from the lock file. Returns undefined if the holder has not written it yet, or if the
 * file cannot be read.
 */
async function readHolder(path: string): Promise<string | undefined> {
  try {
    return /^process \d+/.exec(await readFile(path, 'utf8'))?.[0]
  } catch (error) {
    if (getErrno(error) === undefined) throw error
    return undefined
  }
}
