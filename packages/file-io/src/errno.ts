import { FileIoError, StrataError } from '@stratakv/core'
import { fileError, isError } from '@stratakv/core/internal'

/**
 * Converts a `node:fs` error during `operation` on `path` to the matching `@stratakv/core` error. The original becomes
 * the `cause`.
 */
export function toFileError(error: unknown, path: string, operation: string): Error {
  if (error instanceof StrataError) return error
  const errno = getErrno(error)
  const options = { cause: error }
  if (errno !== undefined) return fileError(errno, path, operation, options)
  // This is not a system error, so it indicates a bug. Return it unchanged.
  return isError(error) ? error : new FileIoError(path, operation, 'EIO', options)
}

/** Returns the errno name of a system error, e.g. `ENOENT`, or undefined for any other error. */
export function getErrno(error: unknown): string | undefined {
  if (!isError(error) || !('code' in error) || typeof error.code !== 'string') return undefined
  // Codes like ERR_OUT_OF_RANGE come from Node's own argument validation, not from the OS.
  return error.code.startsWith('ERR_') ? undefined : error.code
}
