import type { Bytes } from './bytes.ts'
import type { ReadFrom } from './follower-reads.ts'

/** Options of every raw call. */
export interface RawCallOptions {
  /** Aborting ends the call with CallAbortedError, or with UndeterminedError if it is a write that may have been executed. */
  readonly signal?: AbortSignal | undefined
  /** `default`, `lock` or `write`. Absent: the client's default. Refused in a keyspace, because API V2 has no column families. */
  readonly columnFamily?: string | undefined
}

export interface RawReadOptions extends RawCallOptions {
  /** Default: `leader`. */
  readonly readFrom?: ReadFrom | undefined
}

export interface RawWriteOptions extends RawCallOptions {
  /**
   * Orders the write with compare-and-swaps of the same key (`for_cas`). Where compare-and-swap is used, all
   * writers must set this. Absent: the client's default.
   */
  readonly atomic?: boolean | undefined
}

export interface RawPutOptions extends RawWriteOptions {
  /** Seconds to live; 0 or absent is for ever. The cluster must have API V2, or `storage.enable-ttl`. */
  readonly ttlSeconds?: number | undefined
}

export interface RawScanOptions extends RawReadOptions {
  /** Maximum number of pairs that the scan returns. Absent: no limit. */
  readonly limit?: number | undefined
  /** Pairs fetched at once; 1 to {@link maxScanPageSize}. */
  readonly pageSize?: number | undefined
  /** Values come back empty, and are not sent. */
  readonly keyOnly?: boolean | undefined
}

export interface RawDeleteRangeOptions extends RawCallOptions {
  /** Must be true to delete a range that covers all keys, such as `{}` or `{ prefix: '' }`. */
  readonly allowAll?: boolean | undefined
}

export interface KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** A pair to be written. */
export interface RawPair {
  readonly key: Bytes
  readonly value: Bytes
  /** Seconds to live; 0 or absent is for ever. */
  readonly ttlSeconds?: number | undefined
}

export interface CompareAndSwap {
  /** Value that the key must have; `undefined`: the key must not exist. */
  readonly previous: Bytes | undefined
  /** New value of the key. */
  readonly value: Bytes
}

export interface CompareAndSwapResult {
  readonly swapped: boolean
  /** Value before the call; `undefined`: the key did not exist. */
  readonly previous: Uint8Array | undefined
}

/** Checksum of stored pairs, as TiKV computes it. */
export interface RawChecksum {
  /** XOR of the CRC-64 of all pairs. Each CRC covers the key and then the value. */
  readonly crc64Xor: bigint
  readonly pairCount: number
  /** Size of keys and values as stored. */
  readonly totalBytes: number
}

/** Most pairs that a scan may fetch at once (client-go's MaxRawKVScanLimit). */
export const maxScanPageSize = 10_240

export interface RawClientOptions {
  /** Limit for all waits of one call together, in milliseconds. */
  readonly budgetMs: number
  /** Longest time for one attempt, in milliseconds. */
  readonly timeoutMs: number
  /** Longest time for one attempt of commands that walk whole regions (deleteRange, checksum), in milliseconds. */
  readonly rangeTimeoutMs: number
  /** Requests of one batch call that run at the same time. Further ones wait. */
  readonly maxParallelRequests: number
  /** Most keys in one batchGet or batchDelete request. */
  readonly maxBatchKeyCount: number
  /** A batchPut request is full at this size of keys and values. The pair that reaches the limit is still included. */
  readonly maxBatchBytes: number
  /** Pairs that a scan fetches at once. */
  readonly scanPageSize: number
  readonly columnFamily: string
  readonly atomic: boolean
}

/** client-go's values (`rawkv/rawkv.go`), except `maxParallelRequests`, which client-go does not have. */
export const defaultRawClientOptions: RawClientOptions = {
  budgetMs: 20_000,
  timeoutMs: 30_000,
  rangeTimeoutMs: 60_000,
  maxParallelRequests: 32,
  maxBatchKeyCount: 512,
  maxBatchBytes: 16 * 1024,
  scanPageSize: 512,
  columnFamily: '',
  atomic: false,
}
