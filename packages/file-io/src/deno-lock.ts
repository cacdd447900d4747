import { fstatSync, statSync } from 'node:fs'
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import { FileIoError } from '@stratakv/core'

/** The part of Deno's foreign function interface that this file uses. */
interface DenoFfi {
  dlopen(
    library: string,
    symbols: Record<string, { parameters: string[]; result: string }>,
  ): {
    symbols: { fcntl(fd: number, command: number, lock: Int16Array): number; __errno_location(): object }
    close(): void
  }
  UnsafePointerView: new (pointer: object) => { getInt32(): number }
}

const setOpenFileDescriptionLock = 37 // F_OFD_SETLK
const readLock = 0 // F_RDLCK
const writeLock = 1 // F_WRLCK

/**
 * Takes the lock that fs-native-extensions takes on Linux, so that Deno and Node exclude each other. That addon ends a
 * Deno process, which lacks a libuv function that it calls. Deno's own `flock` does not conflict with Node's lock.
 *
 * @returns false if the file is already locked
 * @throws FileIoError
 */
export function tryLockOnDeno(path: string, fd: number, isShared = false): boolean {
  // In older versions of Deno, the descriptors of node:fs are not those of the kernel.
  if (process.platform !== 'linux' || !isKernelDescriptor(fd)) {
    const error = new FileIoError(path, 'lock', 'ENOTSUP')
    error.message += '; on Deno, file locks need Linux and Deno 2.9 or newer: use Node.js, or keep the data in memory'
    throw error
  }
  const deno = (globalThis as unknown as { Deno: DenoFfi }).Deno
  const libc = deno.dlopen('libc.so.6', {
    fcntl: { parameters: ['i32', 'i32', 'buffer'], result: 'i32' },
    __errno_location: { parameters: [], result: 'pointer' },
  })
  try {
    const errnoView = new deno.UnsafePointerView(libc.symbols.__errno_location())
    // A `struct flock` of 32 bytes. Its first field is the type, and zeros in the others mean the whole file.
    const lock = new Int16Array(16).fill(isShared ? readLock : writeLock, 0, 1)
    if (libc.symbols.fcntl(fd, setOpenFileDescriptionLock, lock) === 0) return true
    const errno = errnoView.getInt32()
    if (errno === constants.errno.EAGAIN) return false
    throw new FileIoError(path, 'lock', getSystemErrorName(-errno))
  } finally {
    libc.close()
  }
}

function isKernelDescriptor(fd: number): boolean {
  const [own, kernel] = [fstatSync(fd), statSync(`/proc/self/fd/${fd}`, { throwIfNoEntry: false })]
  return own.dev === kernel?.dev && own.ino === kernel.ino
}
