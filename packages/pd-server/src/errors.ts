import { type RegionId, type StoreId, StrataError, type Timestamp } from '@stratakv/core'
import { errorMessage, overLimit } from '@stratakv/core/internal'
import { MetadataError } from './metadata-error.ts'
import { PdRequestError } from './pd-request-error.ts'

export function metadataCorruptionError(
  path: string,
  offset: number,
  reason: string,
  options?: ErrorOptions,
): MetadataError {
  return new MetadataError(
    'PD_METADATA_CORRUPTION',
    `${path} is corrupted at byte ${offset}: ${reason}. PD cannot run, because it could reissue timestamps and ` +
      'ids. Restore the file from a copy taken after the last clean shutdown. If the data of all stores can be ' +
      'discarded too, you can instead remove the whole data directory of the cluster.',
    options,
  )
}

export function invalidMetadataError(key: string, reason: string, options?: ErrorOptions): PdRequestError {
  return new PdRequestError(
    'PD_INVALID_METADATA',
    `cannot save ${JSON.stringify(key)}: ${reason}. Check the values in the request`,
    options,
  )
}

export function metadataPoisonedError(path: string, options: ErrorOptions): MetadataError {
  return new MetadataError(
    'PD_METADATA_POISONED',
    `a write to ${path} failed (${errorMessage(options.cause)}); PD must be restarted`,
    options,
  )
}

export function pdBusyError(requestKind: string, limit: number): PdRequestError {
  return new PdRequestError('PD_BUSY', `too many ${requestKind} are waiting (limit ${limit})`)
}

export function invalidCountError(resource: string, count: number, maxCount: number): PdRequestError {
  return new PdRequestError(
    'PD_INVALID_COUNT',
    `${resource} count must be an integer from 1 to ${maxCount}, got ${count}`,
  )
}

export function invalidTimestampError(timestamp: Timestamp, reason: string): PdRequestError {
  return new PdRequestError('PD_INVALID_TIMESTAMP', `cannot reset the TSO to ${timestamp}: ${reason}`)
}

export function invalidVersionError(text: string, reason = 'is not a semantic version such as 6.1.0'): PdRequestError {
  return new PdRequestError('PD_INVALID_VERSION', `"${text}" ${reason}`)
}

export function notBootstrappedError(): PdRequestError {
  return new PdRequestError('PD_NOT_BOOTSTRAPPED', 'cluster is not bootstrapped')
}

export function invalidStoreError(storeId: StoreId, reason: string): PdRequestError {
  return new PdRequestError('PD_INVALID_STORE', `invalid request for store ${storeId}: ${reason}`)
}

export function storeTombstoneError(storeId: StoreId): PdRequestError {
  return new PdRequestError('PD_STORE_TOMBSTONE', `store ${storeId} is tombstone`)
}

export function storeDestroyedError(storeId: StoreId): PdRequestError {
  return new PdRequestError('PD_STORE_DESTROYED', `store ${storeId} has been physically destroyed`)
}

export function unknownRegionError(regionId: RegionId): PdRequestError {
  return new PdRequestError('PD_UNKNOWN_REGION', `region ${regionId} not found`)
}

export function invalidSafePointError(requested: Timestamp, bound: Timestamp, reason: string): PdRequestError {
  return new PdRequestError('PD_INVALID_SAFE_POINT', `${reason}: requested ${requested}, but the limit is ${bound}`)
}

export function pdLimitError(limitName: string, limit: number, requested: number): PdRequestError {
  return overLimit(
    'pd-metadata',
    new PdRequestError('PD_LIMIT', `${limitName}: ${requested} exceeds the limit of ${limit}`),
  )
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

export function invalidServiceError(serviceId: string, reason: string): PdRequestError {
  return new PdRequestError('PD_INVALID_SERVICE', `service "${serviceId}": ${reason}`)
}

export function tidbRegisteredError(addresses: readonly string[]): PdRequestError {
  return new PdRequestError(
    'PD_TIDB_REGISTERED',
    `TiDB still manages GC: stop the TiDB servers at ${addresses.join(', ')} first. A server that was killed stays ` +
      'registered for ten minutes',
  )
}
