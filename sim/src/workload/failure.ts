import { ClientError } from '@stratakv/client'
import { StrataError } from '@stratakv/core'

/**
 * Returns true if a failed write may have taken effect anyway. Rethrows any error that is neither a `ClientError` nor a
 * PD error, because the client must never throw such errors.
 */
export function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof ClientError) return error.isUndetermined
  // PD was unreachable.
  if (error instanceof StrataError && error.code.startsWith('PD_')) return false
  throw error
}
