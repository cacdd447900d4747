import { type ByteCount, KiB, type Logger, MiB, silentLogger } from '@stratakv/core'
import { is, loggerCheck } from '@stratakv/core/internal'

/** The binding applies the same options to every column family. */
export interface RocksdbEngineOptions {
  /** Directory of the database. It is created if it is missing, with its parents. */
  readonly path: string
  /**
   * Size of the cache for uncompressed blocks. Default 128 MiB. All databases of a process share one cache, which has
   * the largest size that any open engine asks for.
   */
  readonly blockCacheBytes?: ByteCount
  /**
   * Size at which a memtable is flushed to an SST file, at least 64 KiB. Default 64 MiB. A larger size reduces write
   * amplification, but slows down crash recovery.
   */
  readonly memtableBytes?: ByteCount
  /**
   * Maximum number of memtables of one column family, including the active one. At the limit, writes stall until one is
   * flushed. Default 5, as in TiKV.
   */
  readonly maxMemtableCount?: number
  /** Number of background threads for flushes and compactions. Default 2. */
  readonly maxBackgroundJobs?: number
  /**
   * Maximum number of open SST files. Each keeps its index and bloom filter in memory. Default 0, which means an eighth
   * of the process's file descriptor limit, and at least 1,024.
   */
  readonly maxOpenFiles?: number
  /** Size of the bloom filters, or 0 for none. Default 10, which gives about 1% false positives. */
  readonly bloomFilterBitsPerKey?: number
  /** Maximum number of read pool threads. They start on demand, and use about 10 MiB each. Default 4. */
  readonly readPoolSize?: number
  /** Opens an existing database without changing any of its files. All writes fail. Default false. */
  readonly readOnly?: boolean
  /** Receives warnings about the read pool. Default: logs nothing. */
  readonly logger?: Logger
}

export type Settings = Required<RocksdbEngineOptions>

export function withDefaults(options: RocksdbEngineOptions): Settings {
  return {
    path: options.path,
    blockCacheBytes: options.blockCacheBytes ?? MiB(128),
    memtableBytes: options.memtableBytes ?? MiB(64),
    maxMemtableCount: options.maxMemtableCount ?? 5,
    maxBackgroundJobs: options.maxBackgroundJobs ?? 2,
    maxOpenFiles: options.maxOpenFiles ?? 0,
    bloomFilterBitsPerKey: options.bloomFilterBitsPerKey ?? 10,
    readPoolSize: options.readPoolSize ?? 4,
    readOnly: options.readOnly ?? false,
    logger: options.logger ?? silentLogger(),
  }
}

export const rocksdbEngineOptionsCheck = is.object<RocksdbEngineOptions>({
  path: is.nonEmptyString,
  blockCacheBytes: is.optional(is.integer(MiB(1), Number.MAX_SAFE_INTEGER)),
  memtableBytes: is.optional(is.integer(KiB(64), MiB(4096))),
  maxMemtableCount: is.optional(is.integer(2, 64)),
  maxBackgroundJobs: is.optional(is.integer(1, 256)),
  maxOpenFiles: is.optional(is.integer(0, 2 ** 31 - 1)),
  bloomFilterBitsPerKey: is.optional(is.integer(0, 100)),
  readPoolSize: is.optional(is.integer(1, 256)),
  readOnly: is.optional(is.boolean),
  logger: is.optional(loggerCheck),
})
