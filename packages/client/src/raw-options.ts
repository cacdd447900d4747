import type { Bytes } from './bytes.ts'
import type { ReadFrom } from './follower-reader.ts'

/** Options of every raw call. */
export interface RawCallOptions {
  /** Aborting ends the call with CallAbortedError, or with UndeterminedError if a write may have been executed. */
  readonly signal?: AbortSignal | undefined
  /**
   * `default`, `lock` or `write`. Default: the client's `raw.columnFamily`. Rejected in a keyspace, because API V2 has
   * no column families.
   */
  readonly columnFamily?: string | undefined
  /** Default: the client's {@link RawClientOptions.protectTxnData}. */
  readonly protectTxnData?: boolean | undefined
}

/** Options of a raw read, such as the replica that serves it. */
export interface RawReadOptions extends RawCallOptions {
  /** Default: `leader`. */
  readonly readFrom?: ReadFrom | undefined
}

/** Options of the raw reads that a program uses to go through much data. */
export interface RawCacheOptions {
  /** False asks the stores not to cache what they read, as suits data that is not read again. Default: true. */
  readonly fillCache?: boolean | undefined
}

/** Options of a raw put or delete. */
export interface RawWriteOptions extends RawCallOptions {
  /**
   * Serializes the write with compare-and-swaps on the same key (`for_cas`). All writers of a key that is used with
   * compare-and-swap must set this. Default: the client's `raw.atomic`.
   */
  readonly atomic?: boolean | undefined
}

/** Options of a raw put, such as its TTL. */
export interface RawPutOptions extends RawWriteOptions {
  /** Time to live in seconds. If 0 or omitted, the key never expires. Requires API V2 or `storage.enable-ttl`. */
  readonly ttlSeconds?: number | undefined
}

/** Options of a raw scan, such as its limit and page size. */
export interface RawScanOptions extends RawReadOptions, RawCacheOptions {
  /** Maximum number of pairs to return. Default: no limit. */
  readonly limit?: number | undefined
  /**
   * Number of pairs fetched per request, from 1 to 10,240. Default: the client's `raw.scanPageSize`.
   */
  readonly pageSize?: number | undefined
  /** If true, values are not fetched and are returned as empty. */
  readonly keyOnly?: boolean | undefined
}

/** Options for deleting a range of raw keys. */
export interface RawDeleteRangeOptions extends RawCallOptions {
  /** Must be true to delete a range that covers all keys, such as `{}` or `{ prefix: '' }`. */
  readonly allowAll?: boolean | undefined
}

/** A key with its value. */
export interface KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** A pair to be written. */
export interface RawPair {
  readonly key: Bytes
  readonly value: Bytes
  /** Time to live in seconds. If 0 or omitted, the key never expires. */
  readonly ttlSeconds?: number | undefined
}

/** The value that a compare-and-swap expects, and the one that it writes. */
export interface CompareAndSwap {
  /** The expected current value, or `undefined` if the key must not exist. */
  readonly previous: Bytes | undefined
  /** New value of the key. */
  readonly value: Bytes
}

/** Whether a compare-and-swap wrote its value, and the value that it found. */
export interface CompareAndSwapResult {
  readonly swapped: boolean
  /** The value before the call, or `undefined` if the key did not exist. */
  readonly previous: Uint8Array | undefined
}

/** Checksum of stored pairs, as TiKV computes it. */
export interface RawChecksum {
  /** XOR of the per-pair CRC-64 values. Each CRC covers the key and then the value. */
  readonly crc64Xor: bigint
  readonly pairCount: number
  /** Size of keys and values as stored. */
  readonly totalBytes: number
}

/** Maximum page size of a scan (client-go's MaxRawKVScanLimit). */
export const maxScanPageSize = 10_240

/** Timeouts and batch sizes of the raw API. */
export interface RawClientOptions {
  /** Maximum total backoff time of one call, in milliseconds. Default: 20,000. */
  readonly maxBackoffMs: number
  /** Timeout for one attempt, in milliseconds. Default: 30,000. */
  readonly timeoutMs: number
  /**
   * Timeout for one attempt of a command that covers a whole region (deleteRange, checksum), in milliseconds. Default:
   * 60,000.
   */
  readonly rangeTimeoutMs: number
  /** Maximum number of concurrent requests per batch call. Default: 32. */
  readonly maxConcurrentRequests: number
  /** Maximum number of keys per batch request. Default: 512. */
  readonly maxBatchKeys: number
  /**
   * Soft limit on the size of keys and values per batchPut request. The pair that reaches the limit is still included.
   * Default: 16 KiB.
   */
  readonly maxBatchBytes: number
  /** Number of pairs that a scan fetches per request. Default: 512. */
  readonly scanPageSize: number
  /** Column family for calls that specify none. Default: the server's default column family. */
  readonly columnFamily: string
  /** Default for {@link RawWriteOptions.atomic}. Default: false. */
  readonly atomic: boolean
  /**
   * Without a keyspace, raw and transactional data are stored together. If true, scans then skip the values of
   * transactions, and writes and checksums that would include transactional data fail with MixedDataError. With false,
   * the client skips these checks: set it only if the two kinds of keys are in disjoint ranges. Default: true.
   */
  readonly protectTxnData: boolean
}

/**
 * The defaults are those of client-go (`rawkv/rawkv.go`), except `maxConcurrentRequests` and `protectTxnData`, which
 * client-go does not have.
 */
export const defaultRawClientOptions: RawClientOptions = {
  maxBackoffMs: 20_000,
  timeoutMs: 30_000,
  rangeTimeoutMs: 60_000,
  maxConcurrentRequests: 32,
  maxBatchKeys: 512,
  maxBatchBytes: 16 * 1024,
  scanPageSize: 512,
  columnFamily: '',
  atomic: false,
  protectTxnData: true,
}
