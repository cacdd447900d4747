import { availableParallelism } from 'node:os'
import { type KvEngine, type Logger, MiB } from '@stratakv/core'
import type { Config } from '../config/keys.ts'
import type { MemoryBudgets } from '../config/memory-budgets.ts'

export interface DefaultEngineOptions {
  readonly path: string
  readonly config: Config
  readonly budgets: MemoryBudgets
  readonly diskCapacityBytes: number
  readonly logger: Logger
}

const clamp = (value: number, min: number, max: number) => Math.min(Math.max(Math.floor(value), min), max)

/** Opens RocksDB. It is imported lazily, so that a node with another engine does not load its native addon. */
export async function openDefaultEngine(options: DefaultEngineOptions): Promise<KvEngine> {
  const { path, config, logger, budgets } = options
  // During a flush, a memtable's data is on disk twice: in the WAL and in the new SST file.
  const memtableBytes = clamp(options.diskCapacityBytes / 64, MiB(1), budgets.memtableBytes)
  const { openInUniqueDirectory } = await import('@stratakv/rocksdb-engine/internal')
  return openInUniqueDirectory({
    path,
    logger,
    blockCacheBytes: budgets.blockCacheBytes,
    memtableBytes: config['rocksdb.defaultcf.write-buffer-size'] || memtableBytes,
    maxMemtableCount: config['rocksdb.defaultcf.max-write-buffer-number'],
    maxBackgroundJobs: config['rocksdb.max-background-jobs'] || clamp(availableParallelism() - 1, 2, 9),
    maxOpenFiles: config['rocksdb.max-open-files'],
    bloomFilterBitsPerKey: config['rocksdb.defaultcf.bloom-filter-bits-per-key'],
    readPoolSize: config['readpool.unified.max-thread-count'],
  })
}
