import { isError, StrataError } from './errors.ts'
import type { RegionId } from './region.ts'

/**
 * Why the outcome of a write is unknown:
 * - `failure`: the disk, an engine or the store failed or was closed while the write was in flight. Reads may not see
 *   the write until the store is reopened.
 * - `replica-gone`: this store's replica was removed or replaced, so the other replicas decide the outcome. Any later
 *   snapshot from this store reflects that decision.
 * - `deadline`: the caller's deadline passed. The write is still in flight and may take effect at any time.
 */
export type UnknownOutcomeReason = 'failure' | 'replica-gone' | 'deadline'

const reasonMessages: Record<UnknownOutcomeReason, string> = {
  failure: 'the store failed or was closed while the write was in flight',
  'replica-gone': 'the replica that proposed it was removed or replaced',
  deadline: 'the deadline passed while the write was in flight',
}

/**
 * The write may or may not have taken effect, and may still do so later. It must not be reported as "not written".
 * Retrying is safe only if the write is idempotent.
 */
export class WriteOutcomeUnknownError extends StrataError {
  readonly code = 'KV_WRITE_OUTCOME_UNKNOWN'
  readonly regionId: RegionId
  readonly reason: UnknownOutcomeReason

  constructor(regionId: RegionId, reason: UnknownOutcomeReason, options?: ErrorOptions) {
    const cause = isError(options?.cause) ? ` (${options.cause.message})` : ''
    super(`region ${regionId}: the outcome of the write is unknown: ${reasonMessages[reason]}${cause}`, options)
    this.regionId = regionId
    this.reason = reason
  }
}
