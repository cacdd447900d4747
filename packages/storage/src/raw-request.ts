import type { KeyRange, StrataError } from '@stratakv/core'
import type { RequestContext } from './request.ts'

/**
 * Fields of every raw request. Keys and values are as the client sent them. Do not modify them until the call has
 * completed.
 */
export interface RawRequest {
  readonly context: RequestContext
  /** The column family: `''` (the default), `default`, `lock` or `write`. */
  readonly cf?: string
}

export interface RawGetRequest extends RawRequest {
  readonly key: Uint8Array
}

export interface RawBatchGetRequest extends RawRequest {
  readonly keys: readonly Uint8Array[]
}

export interface RawPutRequest extends RawRequest {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** TTL in seconds; 0 or omitted: the value does not expire. */
  readonly ttlSeconds?: number
  /** If true, the write is serialized with compare-and-swap operations. */
  readonly forCas?: boolean
}

export interface RawBatchPutRequest extends RawRequest {
  readonly pairs: readonly RawPair[]
  /** TTLs in seconds: none, one for all pairs, or one for each pair. */
  readonly ttlsSeconds?: readonly number[]
  readonly forCas?: boolean
}

export interface RawDeleteRequest extends RawRequest {
  readonly key: Uint8Array
  readonly forCas?: boolean
}

export interface RawBatchDeleteRequest extends RawRequest {
  readonly keys: readonly Uint8Array[]
  readonly forCas?: boolean
}

/**
 * A forward scan covers `[startKey, endKey)` in ascending order, a reverse scan `[endKey, startKey)` in
 * descending order. Empty bounds are unbounded.
 */
export interface RawScanRequest extends RawRequest {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly limit: number
  /** If true, only keys are returned; the values are empty. */
  readonly keyOnly?: boolean
  readonly reverse?: boolean
}

/** Several scans over one snapshot. A range with an empty end extends to the next range's start. */
export interface RawBatchScanRequest extends RawRequest {
  readonly ranges: readonly KeyRange[]
  /** Maximum number of pairs from each range. */
  readonly eachLimit: number
  readonly keyOnly?: boolean
  readonly reverse?: boolean
}

/** Deletes `[startKey, endKey)`. An empty end means the end of the region. */
export interface RawDeleteRangeRequest extends RawRequest {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
}

export interface RawCompareAndSwapRequest extends RawRequest {
  readonly key: Uint8Array
  /** Written if the current value equals `previousValue`. */
  readonly value: Uint8Array
  /** Delete the key instead of writing `value`. Default: false. */
  readonly deletes?: boolean
  /** The expected current value. `undefined` means that the key must not exist. */
  readonly previousValue: Uint8Array | undefined
  readonly ttlSeconds?: number
}

export interface RawCompareAndSwapResponse {
  readonly succeeded: boolean
  /** The previous value; `undefined` when the key did not exist. */
  readonly previousValue: Uint8Array | undefined
}

/** Requests a checksum of data in column family `default`. */
export interface RawChecksumRequest {
  readonly context: RequestContext
  readonly ranges: readonly KeyRange[]
}

export interface RawChecksumResponse {
  /** XOR of the CRC-64s of all live pairs. Each CRC covers the key, as the client sent it, followed by the value. */
  readonly checksum: bigint
  readonly totalKvCount: number
  /** Total size of the keys and values that the checksum covers. */
  readonly totalBytes: number
}

export interface RawPair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** Result of one get in a batch of gets. If there is neither a value nor an error, the key was not found. */
export interface RawGetOutcome {
  readonly value?: Uint8Array
  readonly error?: StrataError
}
