import type { PlacementDriver, Timestamp } from '@stratakv/core'
import { askUntilAnswered, type CallScope } from '../call-scope.ts'
import { TimestampUnavailableError } from './errors.ts'

/**
 * Fetches a new timestamp from PD, retrying within the scope's backoff budget.
 * @throws BackoffExhaustedError, CallAbortedError, ClosedError
 */
export function freshTimestamp(
  { placementDriver }: { readonly placementDriver: PlacementDriver },
  scope: CallScope,
): Promise<Timestamp> {
  const failed = (cause: unknown) => new TimestampUnavailableError('timestamp', cause)
  return askUntilAnswered(scope, () => placementDriver.timestamps(1), failed)
}
