import { FileIoError, FileLockedError, NoSpaceError, StrataError } from '@stratakv/core'
import { createCorruptionError, errorMessage } from '@stratakv/core/internal'

/** The version of `@harperfast/rocksdb-js` in `package.json`. */
export const bindingVersion = '2.15.0'

/** Says how to get the binary that npm skips on older versions of Node.js. */
function installAdvice(): string {
  const { platform, arch } = process
  const binary = `@harperfast/rocksdb-js-${platform}-${arch}${platform === 'linux' ? '-glibc' : ''}@${bindingVersion}`
  return `npm skips RocksDB's binary below Node.js 22.18: upgrade Node.js, or run "npm install ${binary}"`
}

/** There is no RocksDB binary for this platform, or it failed to load. */
export class RocksdbUnavailableError extends StrataError {
  readonly code = 'ROCKSDB_UNAVAILABLE'
  /** The OS and CPU architecture, as Node names them, e.g. `linux-x64`. */
  readonly platform: string
  readonly reason: string
  constructor(cause: unknown) {
    const platform = `${process.platform}-${process.arch}`
    const detail = errorMessage(cause).split('\n')[0]
    super(
      `cannot load RocksDB on ${platform} with Node.js ${process.versions.node} (${detail}). ` +
        `${installAdvice()}. ` +
        'Linux needs glibc 2.34, or musl and the -musl package. A bundle needs @harperfast/rocksdb-js installed next to it',
      { cause },
    )
    this.platform = platform
    this.reason = detail!
  }
}

/**
 * Converts a RocksDB or `node:fs` error to the matching `@stratakv/core` error, and passes core errors through.
 * `operation` names what failed, for the message. The binding reports RocksDB's status only as text.
 */
export function fromRocksdbError(path: string, operation: string, cause: unknown): StrataError {
  if (cause instanceof StrataError) return cause
  const { message = String(cause), code, syscall }: Partial<NodeJS.ErrnoException> = Object(cause)
  // RocksDB recovers by itself only from a full disk.
  if (/no space left on device|disk quota exceeded|recovery in progress/i.test(message))
    return new NoSpaceError(path, { cause })
  if (/lock hold by current process|While lock file/.test(message))
    return new FileLockedError(path, undefined, { cause })
  if (syscall !== undefined) return new FileIoError(path, operation, code ?? 'EIO', { cause })
  if (/Permission denied/.test(message)) return new FileIoError(path, operation, `EACCES (${message})`, { cause })
  const file = /\d+\.(?:sst|blob|log)|MANIFEST-\d+|OPTIONS-\d+|CURRENT/.exec(message)?.[0]
  const isFileMissing = /No such file/.test(message) && file !== undefined && ['open', 'read'].includes(operation)
  if (isFileMissing || /Corruption/.test(message))
    return createCorruptionError(file === undefined ? path : `${path}/${file}`, message, cause)
  return new FileIoError(path, operation, `EIO (${message})`, { cause })
}
