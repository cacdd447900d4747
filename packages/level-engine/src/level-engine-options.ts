import { type ByteCount, is } from '@stratakv/core'

/** Whether reads run on the event loop or on the thread pool; see {@link LevelEngineOptions.reads}. */
export type ReadMode = 'inline' | 'threaded'

export interface LevelEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /**
   * `inline` (default): `get` and `getMany` return synchronously, and every seek of an iterator except its first runs
   * on the event loop. This is two to four times as fast as `threaded` if the data is in the block cache or page cache,
   * but a cache miss blocks the event loop. `threaded`: reads run on the libuv thread pool and return promises. Use it
   * for data much larger than memory on a slow disk.
   */
  readonly reads?: ReadMode
  /** Size of LevelDB's block cache. Affects only performance. Default 64 MiB. */
  readonly blockCacheBytes?: ByteCount
  /**
   * Size at which a memtable is flushed to an SST file. There are at most two memtables. Default 32 MiB. A larger size
   * reduces write amplification, but slows down flushes and crash recovery (about 1 s per 100 MiB of WAL).
   */
  readonly memtableBytes?: ByteCount
  /** Compress SST blocks with Snappy. Default true. Disabling it saves CPU time and uses more disk space. */
  readonly compression?: boolean
  /** Maximum number of open SST files, each with its index in memory. Default 1000, enough for 8 GiB of data. */
  readonly maxOpenFiles?: number
}

const readModeCheck = is.keyOf<ReadMode>({ inline: true, threaded: true })
export const levelEngineOptionsCheck = is.object<LevelEngineOptions>({
  path: is.nonEmptyString,
  reads: is.optional(readModeCheck),
  blockCacheBytes: is.optional(is.nonNegative),
  memtableBytes: is.optional(is.nonNegative),
  compression: is.optional(is.boolean),
  maxOpenFiles: is.optional(is.nonNegative),
})
