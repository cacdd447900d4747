import { type RegionEpoch, type RegionId, type StoreId, StrataError } from '@stratakv/core'
import { formatEpoch } from '@stratakv/core/internal'
import { SchedulingError } from './scheduling-error.ts'

export function storeNotFoundError(storeId: StoreId): SchedulingError {
  return new SchedulingError('PD_STORE_NOT_FOUND', `invalid store ID ${storeId}, not found`)
}

/** A region heartbeat is older than the cached region. Nothing was changed. */
export class StaleRegionError extends StrataError {
  readonly code = 'PD_STALE_REGION'
  readonly regionId: RegionId
  readonly reported: RegionEpoch
  readonly knownRegionId: RegionId
  readonly known: RegionEpoch
  constructor(regionId: RegionId, reported: RegionEpoch, knownRegionId: RegionId, known: RegionEpoch, reason: string) {
    super(
      `region ${regionId} at ${formatEpoch(reported)} is stale: ${reason} (region ${knownRegionId} is at ${formatEpoch(known)})`,
    )
    this.regionId = regionId
    this.reported = reported
    this.knownRegionId = knownRegionId
    this.known = known
  }
}

/** The config of a scheduler is invalid. */
export class InvalidSchedulerError extends StrataError {
  readonly code = 'PD_INVALID_SCHEDULER'
  readonly scheduler: string
  readonly reason: string
  constructor(scheduler: string, reason: string) {
    super(`${scheduler}: ${reason}`)
    this.scheduler = scheduler
    this.reason = reason
  }
}

export function schedulerStoreNotFoundError(): SchedulingError {
  // PD's message, which tools display.
  return new SchedulingError('PD_SCHEDULER_STORE_NOT_FOUND', 'the config does not exist')
}
