import type { PlacementDriver, Timestamp } from '@stratakv/core'
import { type CallScope, retryPdRequest } from '../call-scope.ts'
import { TimestampUnavailableError } from './errors.ts'

/**
 * Fetches a new timestamp from PD, retrying within the scope's backoff budget.
 * @throws BackoffExhaustedError, CallAbortedError, ClosedError
 */
export function fetchTimestamp(
  { placementDriver }: { readonly placementDriver: PlacementDriver },
  scope: CallScope,
): Promise<Timestamp> {
  const wrapError = (cause: unknown) => new TimestampUnavailableError('timestamp', cause)
  return retryPdRequest(scope, () => placementDriver.timestamps(1), wrapError)
}
