import { formatEpoch, type RegionEpoch, type RegionId, type StoreId, StrataError, type Timestamp } from '@stratakv/core'

/** The metadata file is damaged. Nothing was changed on disk, and the placement driver does not start. */
export class MetadataCorruptionError extends StrataError {
  readonly code = 'PD_METADATA_CORRUPTION'
  readonly path: string
  /** Position of the damage, in bytes from the start of the file. */
  readonly offset: number
  readonly reason: string
  constructor(path: string, offset: number, reason: string, options?: ErrorOptions) {
    super(
      `${path} is damaged at byte ${offset}: ${reason}. Starting without it could repeat timestamps and ids that were ` +
        'given out before, so the placement driver refuses to. Restore the file from a copy taken after the last clean ' +
        'stop, or, if the data of every store may be given up too, remove the whole data directory of the cluster.',
      options,
    )
    this.path = path
    this.offset = offset
    this.reason = reason
  }
}

/** An entry of the metadata file is invalid, or a required entry is missing. */
export class MetadataValueError extends StrataError {
  readonly code = 'PD_METADATA_VALUE'
  readonly path: string
  readonly key: string
  readonly reason: string
  constructor(path: string, key: string, reason: string, options?: ErrorOptions) {
    super(
      `${path} holds an unusable entry "${key}": ${reason}. Guessing could repeat timestamps and ids that were given out ` +
        'before, so the placement driver does not start. Restore the file from a copy taken after the last clean stop.',
      options,
    )
    this.path = path
    this.key = key
    this.reason = reason
  }
}

/** A request would have saved a record that cannot be loaded again. The record was neither replicated nor written. */
export class InvalidMetadataError extends StrataError {
  readonly code = 'PD_INVALID_METADATA'
  readonly key: string
  constructor(key: string, reason: string, options?: ErrorOptions) {
    super(`cannot save ${JSON.stringify(key)}: ${reason}. Check the values in the request`, options)
    this.key = key
  }
}

/** The file was written by a newer StrataKV. */
export class MetadataVersionError extends StrataError {
  readonly code = 'PD_METADATA_VERSION'
  readonly path: string
  readonly found: number
  readonly supported: number
  constructor(path: string, found: number, supported: number) {
    super(
      `${path} has format version ${found}, this build reads up to ${supported}: use the build that wrote it, or newer`,
    )
    this.path = path
    this.found = found
    this.supported = supported
  }
}

/**
 * An earlier write or sync of the metadata file failed, so it is unknown what reached the disk. A second fsync may report success for pages
 * that the first one lost. Nothing more is acknowledged until a restart reads the file again.
 */
export class MetadataPoisonedError extends StrataError {
  readonly code = 'PD_METADATA_POISONED'
  readonly path: string
  constructor(path: string, options: ErrorOptions) {
    super(`a write to ${path} failed; the placement driver must be restarted`, options)
    this.path = path
  }
}

/** Too many calls wait for the same thing. Nothing was done; the caller may try again. */
export class PdBusyError extends StrataError {
  readonly code = 'PD_BUSY'
  /** E.g. `timestamp requests`. */
  readonly what: string
  readonly limit: number
  constructor(what: string, limit: number) {
    super(`too many ${what} are waiting (limit ${limit})`)
    this.what = what
    this.limit = limit
  }
}

/** The number asked for is out of range. */
export class InvalidCountError extends StrataError {
  readonly code = 'PD_INVALID_COUNT'
  readonly what: string
  readonly count: number
  readonly maxCount: number
  constructor(what: string, count: number, maxCount: number) {
    super(`${what} count should be a whole number from 1 to ${maxCount}, got ${count}`)
    this.what = what
    this.count = count
    this.maxCount = maxCount
  }
}

/** Timestamps cannot be moved there. They never go back, and do not run far ahead of the clock. */
export class InvalidTimestampError extends StrataError {
  readonly code = 'PD_INVALID_TIMESTAMP'
  readonly timestamp: Timestamp
  constructor(timestamp: Timestamp, violated: string) {
    super(`timestamps cannot move to ${timestamp}: ${violated}`)
    this.timestamp = timestamp
  }
}

/** The text is no version of a cluster. */
export class InvalidVersionError extends StrataError {
  readonly code = 'PD_INVALID_VERSION'
  readonly text: string
  constructor(text: string, reason = 'is no semantic version such as 6.1.0') {
    super(`"${text}" ${reason}`)
    this.text = text
  }
}

/** The cluster has no first store and region yet. */
export class NotBootstrappedError extends StrataError {
  readonly code = 'PD_NOT_BOOTSTRAPPED'
  constructor() {
    super('cluster is not bootstrapped')
  }
}

/** The first store and region do not fit the rules; nothing was changed. */
export class InvalidBootstrapError extends StrataError {
  readonly code = 'PD_INVALID_BOOTSTRAP'
  readonly violated: string
  constructor(violated: string) {
    super(`cannot bootstrap: ${violated}`)
    this.violated = violated
  }
}

/** The description of a store, or a change that was asked for, breaks a rule. Nothing was changed. */
export class InvalidStoreError extends StrataError {
  readonly code = 'PD_INVALID_STORE'
  readonly storeId: StoreId
  readonly violated: string
  constructor(storeId: StoreId, violated: string) {
    super(`store ${storeId} is refused: ${violated}`)
    this.storeId = storeId
    this.violated = violated
  }
}

/** Another live store already has this address. */
export class DuplicateStoreAddressError extends StrataError {
  readonly code = 'PD_DUPLICATE_STORE_ADDRESS'
  readonly storeId: StoreId
  readonly holderId: StoreId
  readonly address: string
  constructor(storeId: StoreId, holderId: StoreId, address: string) {
    // PD's words come first, because tools look for them.
    super(
      `duplicated store address: store ${storeId} at ${address}, already registered by store ${holderId}. Start this store with ` +
        `another server.advertise-addr; if store ${holderId} is gone for good, remove it first: DELETE /pd/api/v1/store/${holderId}?force=true`,
    )
    this.storeId = storeId
    this.holderId = holderId
    this.address = address
  }
}

/** The store was removed for good and must not come back under this id. */
export class StoreTombstoneError extends StrataError {
  readonly code = 'PD_STORE_TOMBSTONE'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`store ${storeId} is tombstone`)
    this.storeId = storeId
  }
}

/** The store was declared lost for good. It cannot return to service. */
export class StoreDestroyedError extends StrataError {
  readonly code = 'PD_STORE_DESTROYED'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`store ${storeId} has been physically destroyed`)
    this.storeId = storeId
  }
}

/** No store has this id. Clients recognise the text. */
export class StoreNotFoundError extends StrataError {
  readonly code = 'PD_STORE_NOT_FOUND'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`invalid store ID ${storeId}, not found`)
    this.storeId = storeId
  }
}

/** A region report is invalid. */
export class InvalidRegionError extends StrataError {
  readonly code = 'PD_INVALID_REGION'
  readonly regionId: RegionId
  readonly violated: string
  constructor(regionId: RegionId, violated: string) {
    super(`invalid region ${regionId}: ${violated}`)
    this.regionId = regionId
    this.violated = violated
  }
}

/** A region report is older than what is known; nothing was changed. */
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

/** The region in the request is unknown. */
export class UnknownRegionError extends StrataError {
  readonly code = 'PD_UNKNOWN_REGION'
  readonly regionId: RegionId
  constructor(regionId: RegionId) {
    super(`region ${regionId} not found`)
    this.regionId = regionId
  }
}

/** A safe point or a GC barrier cannot have the timestamp that was asked for. */
export class InvalidSafePointError extends StrataError {
  readonly code = 'PD_INVALID_SAFE_POINT'
  readonly asked: Timestamp
  readonly bound: Timestamp
  constructor(asked: Timestamp, bound: Timestamp, violated: string) {
    super(`${violated}: asked for ${asked}, bound is ${bound}`)
    this.asked = asked
    this.bound = bound
  }
}

/** There are too many of something, or a request is too large. The whole request was refused. */
export class PdLimitError extends StrataError {
  readonly code = 'PD_LIMIT'
  readonly what: string
  readonly limit: number
  readonly asked: number
  constructor(what: string, limit: number, asked: number) {
    super(`${what}: ${asked} is over the limit of ${limit}`)
    this.what = what
    this.limit = limit
    this.asked = asked
  }
}

/** The request needs a part of etcd that is not supported here, or etcd itself would refuse it. */
export class InvalidEtcdRequestError extends StrataError {
  readonly code = 'PD_INVALID_ETCD_REQUEST'
  readonly violated: string
  constructor(violated: string) {
    super(`etcdserver: ${violated}`)
    this.violated = violated
  }
}

/** A service safe point or a GC barrier is invalid. */
export class InvalidServiceError extends StrataError {
  readonly code = 'PD_INVALID_SERVICE'
  readonly serviceId: string
  readonly violated: string
  constructor(serviceId: string, violated: string) {
    super(`service "${serviceId}": ${violated}`)
    this.serviceId = serviceId
    this.violated = violated
  }
}

/** No scheduler of this name is in use. */
export class SchedulerNotFoundError extends StrataError {
  readonly code = 'PD_SCHEDULER_NOT_FOUND'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('scheduler not found')
    this.scheduler = scheduler
  }
}

/** No rule for the labels of regions has this id. */
export class RegionLabelNotFoundError extends StrataError {
  readonly code = 'PD_REGION_LABEL_NOT_FOUND'
  readonly ruleId: string
  constructor(ruleId: string) {
    super(`region label rule not found for id ${ruleId}`)
    this.ruleId = ruleId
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

/** There is no kind of scheduler with this name. */
export class UnknownSchedulerTypeError extends StrataError {
  readonly code = 'PD_UNKNOWN_SCHEDULER_TYPE'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('unknown scheduler')
    this.scheduler = scheduler
  }
}

/** The settings of a scheduler are invalid. */
export class InvalidSchedulerError extends StrataError {
  readonly code = 'PD_INVALID_SCHEDULER'
  readonly scheduler: string
  readonly violated: string
  constructor(scheduler: string, violated: string) {
    super(`${scheduler}: ${violated}`)
    this.scheduler = scheduler
    this.violated = violated
  }
}

/** The scheduler is there already, and a second one of its name cannot be added. */
export class SchedulerExistsError extends StrataError {
  readonly code = 'PD_SCHEDULER_EXISTS'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('scheduler existed')
    this.scheduler = scheduler
  }
}

/** The settings of the scheduler do not name the store. */
export class SchedulerStoreNotFoundError extends StrataError {
  readonly code = 'PD_SCHEDULER_STORE_NOT_FOUND'
  readonly scheduler: string
  readonly storeId: StoreId
  constructor(scheduler: string, storeId: StoreId) {
    // PD's words, because tools show them.
    super('the config does not exist')
    this.scheduler = scheduler
    this.storeId = storeId
  }
}
