import { formatEpoch, type RegionEpoch, type RegionId, type StoreId, StrataError } from '@stratakv/core'

/** No store has this id. Clients match on the message. */
export class StoreNotFoundError extends StrataError {
  readonly code = 'PD_STORE_NOT_FOUND'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`invalid store ID ${storeId}, not found`)
    this.storeId = storeId
  }
}

/** A region heartbeat is invalid. */
export class InvalidRegionError extends StrataError {
  readonly code = 'PD_INVALID_REGION'
  readonly regionId: RegionId
  readonly reason: string
  constructor(regionId: RegionId, reason: string) {
    super(`invalid region ${regionId}: ${reason}`)
    this.regionId = regionId
    this.reason = reason
  }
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

/** There is no checker with this name. */
export class CheckerNotFoundError extends StrataError {
  readonly code = 'PD_CHECKER_NOT_FOUND'
  readonly checker: string
  constructor(checker: string) {
    super('checker not found')
    this.checker = checker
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

/** The store is not in the scheduler's config. */
export class SchedulerStoreNotFoundError extends StrataError {
  readonly code = 'PD_SCHEDULER_STORE_NOT_FOUND'
  readonly scheduler: string
  readonly storeId: StoreId
  constructor(scheduler: string, storeId: StoreId) {
    // PD's message, which tools display.
    super('the config does not exist')
    this.scheduler = scheduler
    this.storeId = storeId
  }
}
