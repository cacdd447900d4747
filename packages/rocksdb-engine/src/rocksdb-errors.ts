import { EngineCorruptionError, FileIoError, FileLockedError, NoSpaceError, StrataError } from '@stratakv/core'

/** There is no RocksDB binary for this platform, or it failed to load. */
export class RocksdbUnavailableError extends StrataError {
  readonly code = 'ROCKSDB_UNAVAILABLE'
  /** The OS and CPU architecture, as Node names them, e.g. `linux-x64`. */
  readonly platform: string
  constructor(platform: string, options?: ErrorOptions) {
    const advice =
      'rocksdb-native ships binaries for glibc Linux, macOS and Windows on x64 and arm64, and needs libatomic on Linux'
    super(`RocksDB could not be loaded on ${platform}: ${advice}`, options)
    this.platform = platform
  }
}

/** An error of the binding. The error of a failed batch has the original error as its `cause`. */
interface NativeError extends Error {
  readonly code?: string
}

/**
 * Converts a RocksDB or `node:fs` error to the matching `@stratakv/core` error, and passes core errors through.
 * `operation` names what failed, for the message.
 *
 * The binding maps RocksDB's status to an errno and omits the status name from the message, so corruption, I/O errors
 * and a held lock all have errno EIO. They differ in the message prefix: for a failed system call, RocksDB's
 * `env/io_posix.cc` and `env/fs_posix.cc` start the message with "While", or with "lock" if the lock is held.
 */
export function fromRocksdbError(path: string, operation: string, thrown: unknown): StrataError {
  if (thrown instanceof StrataError) return thrown
  const error = rootCause(thrown)
  const text = error.message
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT' || error.message.includes('Disk quota exceeded')) {
    return new NoSpaceError(path, { cause: thrown })
  }
  if (/^(?:lock hold by current process|lock |While lock file)/.test(text)) {
    return new FileLockedError(path, undefined, { cause: thrown })
  }
  const isSystemCall = error.code !== 'EIO' || /^While /.test(text) || 'syscall' in error
  const isFileMissing = error.code === 'ENOENT' && extractFileName(text) !== undefined
  if (isSystemCall && !isFileMissing) {
    return new FileIoError(path, operation, /^E[A-Z]+$/.test(error.code ?? '') ? error.code! : 'EIO', { cause: thrown })
  }
  const file = extractFileName(text)
  return createCorruptionError(file === undefined ? path : `${path}/${file}`, text, error)
}

/** Creates an EngineCorruptionError whose message includes recovery steps. */
export function createCorruptionError(path: string, detail: string, cause?: unknown): EngineCorruptionError {
  const advice =
    'stop the node, back up the directory, and restart the store empty so that its regions are restored from their ' +
    'other replicas; without replicas, restore a backup'
  return new EngineCorruptionError(path, `${detail}; ${advice}`, cause === undefined ? undefined : { cause })
}

function rootCause(thrown: unknown): NativeError {
  let error = thrown instanceof Error ? (thrown as NativeError) : new Error(String(thrown))
  while (error.cause instanceof Error) error = error.cause
  return error
}

/**
 * The database file named in a RocksDB message, if any. Used for display, and to distinguish a missing file from a
 * missing directory.
 */
function extractFileName(text: string): string | undefined {
  return /\d+\.(?:sst|log)|MANIFEST-\d+|CURRENT/.exec(text)?.[0]
}
