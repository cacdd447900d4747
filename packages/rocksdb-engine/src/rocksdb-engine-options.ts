import { type ByteCount, is } from '@stratakv/core'

/** Default of {@link RocksdbEngineOptions.maxMemtableCount}. */
export const defaultMaxMemtableCount = 5

export interface RocksdbEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /**
   * Size at which a memtable, which holds recent writes in memory, is written to a table. Default 32 MiB. With a larger size less data is
   * rewritten later, but opening after a crash takes longer, and so does writing a memtable.
   */
  readonly memtableBytes?: ByteCount
  /** Most memtables, including the one that takes writes. At the limit, writes wait until one is in a table. Default 5, as in TiKV. */
  readonly maxMemtableCount?: number
  /** Number of RocksDB's own threads, which write memtables to tables and compact tables. Default 2. */
  readonly maxBackgroundJobCount?: number
  /** Most table files that are kept open, each with its index and filter in memory. Default 1000, enough for 64 GiB of data. */
  readonly maxOpenFiles?: number
  /** Use RocksDB's block cache of 32 MiB. It only changes the speed. Default true. */
  readonly blockCache?: boolean
}

export const rocksdbEngineOptionsCheck = is.object<RocksdbEngineOptions>({
  path: is.nonEmptyString,
  memtableBytes: is.optional(is.nonNegative),
  maxMemtableCount: is.optional(is.nonNegative),
  maxBackgroundJobCount: is.optional(is.nonNegative),
  maxOpenFiles: is.optional(is.nonNegative),
  blockCache: is.optional(is.boolean),
})
