import type { KvContext, Timestamp } from '@stratakv/core'
import type { IsolationLevel, MvccError } from '@stratakv/mvcc'

/** Fields of every request. */
export interface RequestContext {
  readonly kv: KvContext
  /** kvrpcpb.APIVersion: 0 V1 (the default), 1 V1TTL, 2 V2. */
  readonly apiVersion?: number
  /**
   * Time limit in milliseconds, counted from the call. 0 or omitted means no limit. When the limit expires, the request
   * fails with ServerIsBusy (`deadline is exceeded`). A write that has already been submitted to the Kv fails with
   * WriteOutcomeUnknownError instead.
   */
  readonly maxExecutionDurationMs?: number
  /**
   * Aborted when the client disconnects. A long read, or a write not yet submitted to the Kv, then fails with
   * STORAGE_COMMAND_CANCELLED.
   */
  readonly signal?: AbortSignal
  /**
   * True if kvrpcpb.Context.priority is High. The default flow controller admits such a write even when the store is
   * busy. Reads ignore this field. Default: false.
   */
  readonly isHighPriority?: boolean
  /** kvrpcpb.Context.not_fill_cache: a scan does not add what it reads to the block cache. Default: false. */
  readonly notFillCache?: boolean
  /** kvrpcpb.Context.request_source: the origin of the request. */
  readonly requestSource?: string
}

/** Fields of every transactional read. */
export interface ReadContext extends RequestContext {
  /** kvrpcpb.IsolationLevel. Default: `si`. */
  readonly isolation?: IsolationLevel
  /** Start timestamps of transactions whose locks are ignored: they rolled back, or commit after the read timestamp. */
  readonly resolvedLocks?: readonly Timestamp[]
  /**
   * Start timestamps of transactions that committed at or below the read timestamp. A read that encounters a lock of
   * such a transaction returns the value written by that transaction.
   */
  readonly committedLocks?: readonly Timestamp[]
}

/**
 * Keys in this and the other transactional requests are not encoded. Do not modify them until the call has completed.
 */
export interface GetRequest {
  readonly context: ReadContext
  readonly key: Uint8Array
  /** The read timestamp; `maxTimestamp` reads the latest version. */
  readonly version: Timestamp
}

export interface BatchGetRequest {
  readonly context: ReadContext
  readonly keys: readonly Uint8Array[]
  readonly version: Timestamp
}

export interface ScanRequest {
  readonly context: ReadContext
  /** Forward: inclusive lower bound. Reverse: exclusive upper bound, empty is unbounded. */
  readonly startKey: Uint8Array
  /** Forward: exclusive upper bound. Reverse: inclusive lower bound. Empty is unbounded. */
  readonly endKey: Uint8Array
  /** Maximum number of pairs in the result, locked keys included. */
  readonly limit: number
  readonly version: Timestamp
  /** If true, only keys are returned; the values are empty. */
  readonly keyOnly?: boolean
  /** If true, scans in descending order. */
  readonly reverse?: boolean
  /** If n > 0, returns only every n-th visible key, starting with the first. */
  readonly sampleStep?: number
}

/** One entry of a result: a key with its value, or with the error that prevented reading it, usually a lock. */
export type KvPair =
  | { readonly key: Uint8Array; readonly value: Uint8Array; readonly error?: never }
  | { readonly key: Uint8Array; readonly value?: never; readonly error: MvccError }

export interface ScanLockRequest {
  readonly context: RequestContext
  /** Highest start timestamp of a lock to return. */
  readonly maxVersion: Timestamp
  readonly startKey: Uint8Array
  /** Exclusive; empty is unbounded. */
  readonly endKey: Uint8Array
  /** Maximum number of locks to return. 0: only the size of the result is limited. */
  readonly limit: number
}

/**
 * Request for KvDeleteRange: deletes all versions and locks in `[startKey, endKey)`, without a transaction. An empty end
 * means the end of the region.
 */
export interface DeleteRangeRequest {
  readonly context: RequestContext
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  /**
   * If true, the request only checks the region and deletes nothing. (TiKV still passes the request to its raftstore
   * coprocessors; StrataKV does not notify its observers.)
   */
  readonly notifyOnly?: boolean
}

/**
 * Request for UnsafeDestroyRange: deletes a range from this store only, bypassing Raft and the region checks. Neither
 * key may be empty.
 */
export interface UnsafeDestroyRangeRequest {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
}

export interface MvccGetByKeyRequest {
  readonly context: RequestContext
  readonly key: Uint8Array
}

export interface MvccGetByStartTsRequest {
  readonly context: RequestContext
  readonly startTs: Timestamp
}
