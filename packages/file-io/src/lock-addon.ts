import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { FileIoError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import '../addon-files.cjs'
import { tryLockOnDeno } from './deno-lock.ts'
import { getErrno } from './errno.ts'

/** The binary of fs-native-extensions. Its version is pinned: this is not a stable API, and 1.6.0 crashes on musl. */
interface LockAddon {
  /** A length of 0 means the whole file. @throws a system error */
  tryLock(fd: number, offset: number, length: number, isExclusive: boolean): void
}

/** Windows lets nobody else read a locked range, so the lock there is on one byte far beyond the end of the file. */
const windowsLockOffset = 2 ** 30

/**
 * Returns a function that locks the open file `path`, or returns false if a conflicting lock is held. The addon is
 * loaded on first use, so that bundlers leave it out and applications that never lock a file run without it.
 *
 * @throws FileIoError
 */
export function loadTryLock(path: string): (fd: number, mode: 'exclusive' | 'shared') => boolean {
  if (process.versions.deno !== undefined) return (fd, mode) => tryLockOnDeno(path, fd, mode === 'shared')
  const addon = loadAddon(path)
  const [offset, length] = process.platform === 'win32' ? [windowsLockOffset, 1] : [0, 0]
  return (fd, mode) => {
    try {
      addon.tryLock(fd, offset, length, mode === 'exclusive')
      return true
    } catch (error) {
      if (getErrno(error) === 'EAGAIN' || getErrno(error) === 'EBUSY') return false
      throw error
    }
  }
}

/**
 * Bypasses the package's loader, which on Alpine looks for a musl build that does not exist. None is needed: musl's
 * dynamic linker resolves `libc.so.6` to itself, and the binary imports only functions that have the same ABI in both
 * libraries. So processes on musl and on glibc take the same kernel lock.
 */
function loadAddon(path: string): LockAddon {
  const platform = `${process.platform}-${process.arch}`
  try {
    // A bundle in CommonJS format has `__filename` instead of `import.meta`.
    const require = createRequire(import.meta.url ?? __filename)
    const directory = dirname(require.resolve('fs-native-extensions'))
    return require(join(directory, 'prebuilds', platform, 'fs-native-extensions.node'))
  } catch (cause) {
    const error = new FileIoError(path, 'lock', 'ENOTSUP', { cause })
    error.message +=
      '; cannot load the package fs-native-extensions: install it, and run on Linux, macOS or Windows, on x64 or arm64' +
      ` (${platform}: ${errorMessage(cause).split('\n')[0]})`
    throw error
  }
}
