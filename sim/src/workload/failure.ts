import { ClientError } from '@stratakv/client'
import { StrataError } from '@stratakv/core'

/** True if a failed write may have taken effect anyway. Rethrows errors that a client must never throw. */
export function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof ClientError) return error.isUndetermined
  // PD was unreachable.
  if (error instanceof StrataError && error.code.startsWith('PD_')) return false
  throw error
}
