import { FileIoError, FileLockedError, NoSpaceError, StrataError } from '@stratakv/core'
import { createCorruptionError } from '@stratakv/core/internal'
import { currentHost, explainLoadFailure } from './binary-support.ts'

/** There is no RocksDB binary for this platform, it failed to load, or it cannot use the path. */
export class RocksdbUnavailableError extends StrataError {
  readonly code = 'ROCKSDB_UNAVAILABLE'
  /** The OS and CPU architecture, as Node names them, e.g. `linux-x64`. */
  readonly platform: string
  /** Why RocksDB cannot run, and the remedy if there is one, in one line. */
  readonly reason: string
  constructor(cause: unknown) {
    const platform = `${process.platform}-${process.arch}`
    const reason = explainLoadFailure(cause, currentHost())
    super(`cannot load RocksDB on ${platform} with Node.js ${process.versions.node}: ${reason}`, { cause })
    this.reason = reason
    this.platform = platform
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
