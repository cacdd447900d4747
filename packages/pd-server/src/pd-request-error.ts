import { CodedError } from '@stratakv/core'

/** PD has rejected a request, which has had no effect. Clients and tools match on some of the messages. */
export class PdRequestError extends CodedError<
  /** A request would have saved a record that cannot be loaded again. The record was neither replicated nor written. */
  | 'PD_INVALID_METADATA'
  /** A request queue is full. The request had no effect and may be retried. */
  | 'PD_BUSY'
  /** The requested number of ids, timestamps or splits is out of range. */
  | 'PD_INVALID_COUNT'
  /** The TSO cannot be reset to this timestamp: it is in the past, or too far ahead of the clock. */
  | 'PD_INVALID_TIMESTAMP'
  /** The cluster version is malformed, or incompatible with the versions of the stores. */
  | 'PD_INVALID_VERSION'
  /** The cluster has not been bootstrapped yet. */
  | 'PD_NOT_BOOTSTRAPPED'
  /** The store or region in a bootstrap request is invalid. Nothing was changed. */
  | 'PD_INVALID_BOOTSTRAP'
  /** The store's metadata, or a requested change to it, is invalid. Nothing was changed. */
  | 'PD_INVALID_STORE'
  /** Another live store already has this address. */
  | 'PD_DUPLICATE_STORE_ADDRESS'
  /** The store was permanently removed and cannot rejoin with this id. */
  | 'PD_STORE_TOMBSTONE'
  /** The store was declared physically destroyed and cannot return to service. */
  | 'PD_STORE_DESTROYED'
  /** The region in the request is unknown. */
  | 'PD_UNKNOWN_REGION'
  /** The requested timestamp is not valid for a safe point or GC barrier. */
  | 'PD_INVALID_SAFE_POINT'
  /** A count or size limit was exceeded. The whole request was rejected. */
  | 'PD_LIMIT'
  /** A service safe point or a GC barrier is invalid. */
  | 'PD_INVALID_SERVICE'
  /** Built-in GC cannot resume, because a TiDB server is registered. */
  | 'PD_TIDB_REGISTERED'
  /** No scheduler with this name has been added. */
  | 'PD_SCHEDULER_NOT_FOUND'
  /** No region label rule has this id. */
  | 'PD_REGION_LABEL_NOT_FOUND'
  /** There is no scheduler type with this name. */
  | 'PD_UNKNOWN_SCHEDULER_TYPE'
  /** A scheduler with this name already exists. */
  | 'PD_SCHEDULER_EXISTS'
  /** Unsafe recovery cannot start or continue, or is running and blocks the request. */
  | 'PD_UNSAFE_RECOVERY'
  /** There is no keyspace with this name or id. */
  | 'PD_KEYSPACE_NOT_FOUND'
  /** A keyspace already has this name or id. */
  | 'PD_KEYSPACE_EXISTS'
  /** A keyspace name, id or config entry is invalid. Nothing was changed. */
  | 'PD_INVALID_KEYSPACE'
  /** The keyspace's state does not allow this change. Nothing was changed. */
  | 'PD_KEYSPACE_STATE'
  /** The state of the keyspace `DEFAULT` cannot be changed, because clients that specify no keyspace use it. */
  | 'PD_DEFAULT_KEYSPACE'
  /** A precondition of a keyspace config change failed. Nothing was changed. */
  | 'PD_KEYSPACE_CONFIG_CONFLICT'
> {}
