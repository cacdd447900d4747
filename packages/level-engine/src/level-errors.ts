import { EngineCorruptionError, FileIoError, FileLockedError, NoSpaceError, StrataError } from '@stratakv/core'

/** An error of classic-level. Errors thrown by `open` have the original error as their `cause`. */
interface LevelError extends Error {
  readonly code?: string
}

/**
 * Converts a LevelDB or `node:fs` error to the matching `@stratakv/core` error, and passes core errors through.
 * `operation` names what failed, for the message.
 *
 * classic-level sets `code` for corruption, a held lock and other I/O errors, but `getSync` sets it only for
 * corruption. So an error without a code counts as an I/O error.
 */
export function fromLevelError(path: string, operation: string, thrown: unknown): StrataError {
  if (thrown instanceof StrataError) return thrown
  const error = rootCause(thrown)
  switch (error.code) {
    case 'LEVEL_CORRUPTION':
      return toCorruptionError(path, error)
    case 'LEVEL_LOCKED':
      return new FileLockedError(path, undefined, { cause: thrown })
    default:
      if (isNoSpace(error)) return new NoSpaceError(path, { cause: thrown })
      return new FileIoError(path, operation, /^E[A-Z]+$/.test(error.code ?? '') ? error.code! : 'EIO', {
        cause: thrown,
      })
  }
}

/** Creates an EngineCorruptionError whose message includes recovery steps. */
export function createCorruptionError(path: string, detail: string, cause?: unknown): EngineCorruptionError {
  const advice =
    'stop the node, back up the directory, and restart the store empty so that its regions are restored from their ' +
    'other replicas; without replicas, restore a backup, or run `stratakv doctor --repair` to salvage the readable data'
  return new EngineCorruptionError(path, `${detail}; ${advice}`, cause === undefined ? undefined : { cause })
}

function rootCause(thrown: unknown): LevelError {
  let error = thrown instanceof Error ? (thrown as LevelError) : new Error(String(thrown))
  while (error.cause instanceof Error) error = error.cause
  return error
}

function toCorruptionError(path: string, error: LevelError): EngineCorruptionError {
  // Some LevelDB messages name the corrupt file. The name is only displayed; no logic depends on it.
  const file = /(?:MANIFEST-|CURRENT)\d*|\d+\.(?:ldb|sst|log)/.exec(error.message)?.[0]
  return createCorruptionError(file === undefined ? path : `${path}/${file}`, error.message, error)
}

/**
 * True for a full disk or an exceeded quota. LevelDB reports only the system's message and no errno, so this matches on
 * the text. The messages are glibc's, and are never localized because Node sets no locale. musl uses a different
 * message for an exceeded quota, so on musl that counts as a generic I/O error.
 */
function isNoSpace(error: LevelError): boolean {
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT') return true
  return error.message.includes('No space left on device') || error.message.includes('Disk quota exceeded')
}
