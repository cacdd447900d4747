import { type ByteCount, is } from '@stratakv/core'

/** Default of {@link RocksdbEngineOptions.maxMemtableCount}. */
export const defaultMaxMemtableCount = 5

export interface RocksdbEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /**
   * Size at which a memtable is flushed to an SST file. Default 32 MiB. A larger size reduces write amplification, but
   * slows down flushes and crash recovery.
   */
  readonly memtableBytes?: ByteCount
  /**
   * Maximum number of memtables, including the active one. At the limit, writes stall until one is flushed. Default 5,
   * as in TiKV.
   */
  readonly maxMemtableCount?: number
  /** Number of RocksDB background threads for flushes and compactions. Default 2. */
  readonly maxBackgroundJobs?: number
  /**
   * Maximum number of open SST files, each with its index and filter in memory. Default 1000, enough for 64 GiB of
   * data.
   */
  readonly maxOpenFiles?: number
  /** Use RocksDB's block cache of 32 MiB. Affects only performance. Default true. */
  readonly blockCache?: boolean
}

export const rocksdbEngineOptionsCheck = is.object<RocksdbEngineOptions>({
  path: is.nonEmptyString,
  memtableBytes: is.optional(is.nonNegative),
  maxMemtableCount: is.optional(is.nonNegative),
  maxBackgroundJobs: is.optional(is.nonNegative),
  maxOpenFiles: is.optional(is.nonNegative),
  blockCache: is.optional(is.boolean),
})
