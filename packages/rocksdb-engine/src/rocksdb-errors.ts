import { EngineCorruptionError, FileIoError, FileLockedError, NoSpaceError, StrataError } from '@stratakv/core'

/** There is no binary of RocksDB for this machine, or it cannot be loaded. */
export class RocksdbUnavailableError extends StrataError {
  readonly code = 'ROCKSDB_UNAVAILABLE'
  /** The system and the processor, as Node names them, e.g. `linux-x64`. */
  readonly platform: string
  constructor(platform: string, options?: ErrorOptions) {
    const advice =
      'rocksdb-native brings one for glibc Linux, macOS and Windows on x64 and arm64, and on Linux wants libatomic'
    super(`RocksDB could not be loaded on ${platform}: ${advice}`, options)
    this.platform = platform
  }
}

/** An error of the binding. The error of a failed batch has the original error as its `cause`. */
interface NativeError extends Error {
  readonly code?: string
}

/**
 * Converts an error of RocksDB or `node:fs` to the fitting error class of core. Errors of core are returned as they are. `operation` names
 * what failed, for the message.
 *
 * The binding converts the status of RocksDB to an errno, and leaves the name of the status out of the text. So corruption, I/O errors and
 * a held lock all have the errno EIO. They can be distinguished by the beginning of the text: for a failed system call, RocksDB's
 * `env/io_posix.cc` and `env/fs_posix.cc` begin it with "While", or with "lock" if the lock is held.
 */
export function fromRocksdbError(path: string, operation: string, thrown: unknown): StrataError {
  if (thrown instanceof StrataError) return thrown
  const error = innermost(thrown)
  const text = error.message
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT' || error.message.includes('Disk quota exceeded')) {
    return new NoSpaceError(path, { cause: thrown })
  }
  if (/^(?:lock hold by current process|lock |While lock file)/.test(text)) {
    return new FileLockedError(path, undefined, { cause: thrown })
  }
  const isSystemCall = error.code !== 'EIO' || /^While /.test(text) || 'syscall' in error
  const isFileMissing = error.code === 'ENOENT' && fileIn(text) !== undefined
  if (isSystemCall && !isFileMissing) {
    return new FileIoError(path, operation, /^E[A-Z]+$/.test(error.code ?? '') ? error.code! : 'EIO', { cause: thrown })
  }
  const file = fileIn(text)
  return corruption(file === undefined ? path : `${path}/${file}`, text, error)
}

/** Makes an EngineCorruptionError whose message also says what an operator can do. */
export function corruption(path: string, detail: string, cause?: unknown): EngineCorruptionError {
  const advice =
    'stop the node, keep a copy of the folder, and let the store start empty so that its regions are copied from their ' +
    'other replicas; without replicas, restore a backup'
  return new EngineCorruptionError(path, `${detail}; ${advice}`, cause === undefined ? undefined : { cause })
}

function innermost(thrown: unknown): NativeError {
  let error = thrown instanceof Error ? (thrown as NativeError) : new Error(String(thrown))
  while (error.cause instanceof Error) error = error.cause
  return error
}

/** The database file that a message of RocksDB names, if any. It is shown to people, and tells a missing file from a missing directory. */
function fileIn(text: string): string | undefined {
  return /\d+\.(?:sst|log)|MANIFEST-\d+|CURRENT/.exec(text)?.[0]
}
