import { type ByteCount, is } from '@stratakv/core'

/** On which thread data is read; see {@link LevelEngineOptions.reads}. */
export type ReadMode = 'inline' | 'threaded'

export interface LevelEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /**
   * `inline` (default): `get` and `getMany` answer synchronously, and all but the first seek of an iterator run on the event loop. This is
   * two to four times as fast if the data is cached by LevelDB or by the system. If not, the whole event loop waits for the disk.
   * `threaded`: reads run on threads of libuv and return promises. This is for data that is much larger than the memory, on a slow disk.
   */
  readonly reads?: ReadMode
  /** Size of LevelDB's cache of uncompressed blocks. It only changes the speed. Default 64 MiB. */
  readonly blockCacheBytes?: ByteCount
  /**
   * Size at which a memtable, which holds recent writes in memory, is written to a table. There are at most two memtables. Default 32 MiB.
   * With a larger size less data is rewritten later, but opening after a crash takes longer (about 1 s for each 100 MiB of log), and so
   * does writing a memtable.
   */
  readonly memtableBytes?: ByteCount
  /**
   * Compress table blocks with Snappy if that makes them smaller. Default true. Without it, data takes less CPU time and more disk space.
   */
  readonly compression?: boolean
  /** Most table files that are kept open, each with its index in memory. Default 1000, enough for 8 GiB of data. */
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
