import { type RegionId, type StoreId, StrataError, type Timestamp } from '@stratakv/core'

/** The metadata file is corrupted. PD does not start, and nothing was changed on disk. */
export class MetadataCorruptionError extends StrataError {
  readonly code = 'PD_METADATA_CORRUPTION'
  readonly path: string
  /** Byte offset of the corruption in the file. */
  readonly offset: number
  readonly reason: string
  constructor(path: string, offset: number, reason: string, options?: ErrorOptions) {
    super(
      `${path} is corrupted at byte ${offset}: ${reason}. PD cannot run, because it could reissue timestamps and ` +
        'ids. Restore the file from a copy taken after the last clean shutdown. If the data of all stores can be ' +
        'discarded too, you can instead remove the whole data directory of the cluster.',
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
      `${path} has an invalid entry "${key}": ${reason}. PD cannot run, because it could reissue timestamps and ` +
        'ids. Restore the file from a copy taken after the last clean shutdown.',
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

/** The metadata file was written by a newer StrataKV. */
export class MetadataVersionError extends StrataError {
  readonly code = 'PD_METADATA_VERSION'
  readonly path: string
  readonly found: number
  readonly supported: number
  constructor(path: string, found: number, supported: number) {
    super(
      `${path} has format version ${found}, but this build supports up to ${supported}: use the build that wrote it, or a newer one`,
    )
    this.path = path
    this.found = found
    this.supported = supported
  }
}

/**
 * An earlier write or sync of the metadata file failed, so it is unknown what reached the disk. Retrying is unsafe,
 * because a second fsync may report success for pages that the failed fsync dropped. No further writes are acknowledged
 * until PD restarts and rereads the file.
 */
export class MetadataPoisonedError extends StrataError {
  readonly code = 'PD_METADATA_POISONED'
  readonly path: string
  constructor(path: string, options: ErrorOptions) {
    super(`a write to ${path} failed; PD must be restarted`, options)
    this.path = path
  }
}

/** A request queue is full. The request had no effect and may be retried. */
export class PdBusyError extends StrataError {
  readonly code = 'PD_BUSY'
  /** Describes the queued requests, such as `timestamp requests`. */
  readonly requestKind: string
  readonly limit: number
  constructor(requestKind: string, limit: number) {
    super(`too many ${requestKind} are waiting (limit ${limit})`)
    this.requestKind = requestKind
    this.limit = limit
  }
}

/** The requested number of ids, timestamps or splits is out of range. */
export class InvalidCountError extends StrataError {
  readonly code = 'PD_INVALID_COUNT'
  readonly resource: string
  readonly count: number
  readonly maxCount: number
  constructor(resource: string, count: number, maxCount: number) {
    super(`${resource} count must be an integer from 1 to ${maxCount}, got ${count}`)
    this.resource = resource
    this.count = count
    this.maxCount = maxCount
  }
}

/** The TSO cannot be reset to this timestamp: it is in the past, or too far ahead of the clock. */
export class InvalidTimestampError extends StrataError {
  readonly code = 'PD_INVALID_TIMESTAMP'
  readonly timestamp: Timestamp
  constructor(timestamp: Timestamp, reason: string) {
    super(`cannot reset the TSO to ${timestamp}: ${reason}`)
    this.timestamp = timestamp
  }
}

/** The cluster version is malformed, or incompatible with the versions of the stores. */
export class InvalidVersionError extends StrataError {
  readonly code = 'PD_INVALID_VERSION'
  readonly text: string
  constructor(text: string, reason = 'is not a semantic version such as 6.1.0') {
    super(`"${text}" ${reason}`)
    this.text = text
  }
}

/** The cluster has not been bootstrapped yet. */
export class NotBootstrappedError extends StrataError {
  readonly code = 'PD_NOT_BOOTSTRAPPED'
  constructor() {
    super('cluster is not bootstrapped')
  }
}

/** The store or region in a bootstrap request is invalid. Nothing was changed. */
export class InvalidBootstrapError extends StrataError {
  readonly code = 'PD_INVALID_BOOTSTRAP'
  readonly reason: string
  constructor(reason: string) {
    super(`cannot bootstrap: ${reason}`)
    this.reason = reason
  }
}

/** The store's metadata, or a requested change to it, is invalid. Nothing was changed. */
export class InvalidStoreError extends StrataError {
  readonly code = 'PD_INVALID_STORE'
  readonly storeId: StoreId
  readonly reason: string
  constructor(storeId: StoreId, reason: string) {
    super(`invalid request for store ${storeId}: ${reason}`)
    this.storeId = storeId
    this.reason = reason
  }
}

/** Another live store already has this address. */
export class DuplicateStoreAddressError extends StrataError {
  readonly code = 'PD_DUPLICATE_STORE_ADDRESS'
  readonly storeId: StoreId
  readonly existingStoreId: StoreId
  readonly address: string
  constructor(storeId: StoreId, existingStoreId: StoreId, address: string) {
    // The message starts like PD's, because tools match on it.
    super(
      `duplicated store address: store ${storeId} at ${address}, already registered by store ${existingStoreId}. Start this store with ` +
        `another server.advertise-addr; if store ${existingStoreId} is permanently lost, remove it first: DELETE /pd/api/v1/store/${existingStoreId}?force=true`,
    )
    this.storeId = storeId
    this.existingStoreId = existingStoreId
    this.address = address
  }
}

/** The store was permanently removed and cannot rejoin with this id. */
export class StoreTombstoneError extends StrataError {
  readonly code = 'PD_STORE_TOMBSTONE'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`store ${storeId} is tombstone`)
    this.storeId = storeId
  }
}

/** The store was declared physically destroyed and cannot return to service. */
export class StoreDestroyedError extends StrataError {
  readonly code = 'PD_STORE_DESTROYED'
  readonly storeId: StoreId
  constructor(storeId: StoreId) {
    super(`store ${storeId} has been physically destroyed`)
    this.storeId = storeId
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

/** The requested timestamp is not valid for a safe point or GC barrier. */
export class InvalidSafePointError extends StrataError {
  readonly code = 'PD_INVALID_SAFE_POINT'
  readonly requested: Timestamp
  readonly bound: Timestamp
  constructor(requested: Timestamp, bound: Timestamp, reason: string) {
    super(`${reason}: requested ${requested}, but the limit is ${bound}`)
    this.requested = requested
    this.bound = bound
  }
}

/** A count or size limit was exceeded. The whole request was rejected. */
export class PdLimitError extends StrataError {
  readonly code = 'PD_LIMIT'
  readonly limitName: string
  readonly limit: number
  readonly requested: number
  constructor(limitName: string, limit: number, requested: number) {
    super(`${limitName}: ${requested} exceeds the limit of ${limit}`)
    this.limitName = limitName
    this.limit = limit
    this.requested = requested
  }
}

/** An etcd request was rejected. If etcd has the same error, `reason` is its text. */
export class InvalidEtcdRequestError extends StrataError {
  readonly code = 'PD_INVALID_ETCD_REQUEST'
  readonly reason: string
  constructor(reason: string) {
    super(`etcdserver: ${reason}`)
    this.reason = reason
  }
}

/** A service safe point or a GC barrier is invalid. */
export class InvalidServiceError extends StrataError {
  readonly code = 'PD_INVALID_SERVICE'
  readonly serviceId: string
  readonly reason: string
  constructor(serviceId: string, reason: string) {
    super(`service "${serviceId}": ${reason}`)
    this.serviceId = serviceId
    this.reason = reason
  }
}

/** No scheduler with this name has been added. */
export class SchedulerNotFoundError extends StrataError {
  readonly code = 'PD_SCHEDULER_NOT_FOUND'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('scheduler not found')
    this.scheduler = scheduler
  }
}

/** No region label rule has this id. */
export class RegionLabelNotFoundError extends StrataError {
  readonly code = 'PD_REGION_LABEL_NOT_FOUND'
  readonly ruleId: string
  constructor(ruleId: string) {
    super(`region label rule not found for id ${ruleId}`)
    this.ruleId = ruleId
  }
}

/** There is no scheduler type with this name. */
export class UnknownSchedulerTypeError extends StrataError {
  readonly code = 'PD_UNKNOWN_SCHEDULER_TYPE'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('unknown scheduler')
    this.scheduler = scheduler
  }
}

/** A scheduler with this name already exists. */
export class SchedulerExistsError extends StrataError {
  readonly code = 'PD_SCHEDULER_EXISTS'
  readonly scheduler: string
  constructor(scheduler: string) {
    super('scheduler existed')
    this.scheduler = scheduler
  }
}

/** Unsafe recovery cannot start or continue, or is running and blocks the request. */
export class UnsafeRecoveryError extends StrataError {
  readonly code = 'PD_UNSAFE_RECOVERY'
}
