import { availableParallelism } from 'node:os'
import { type KvEngine, type Logger, MiB } from '@stratakv/core'
import { ConfigValueError } from '../config/errors.ts'
import type { Config, ConfigKeyName } from '../config/keys.ts'
import type { MemoryBudgets } from '../config/memory-budgets.ts'
import { rocksdbKeys } from '../config/rocksdb-keys.ts'
import { CompositionError } from '../node/errors.ts'

export interface DefaultEngineOptions {
  readonly path: string
  readonly config: Config
  readonly budgets: MemoryBudgets
  readonly diskCapacityBytes: number
  readonly logger: Logger
}

const clamp = (value: number, min: number, max: number) => Math.min(Math.max(Math.floor(value), min), max)

const changedRocksdbKey = (config: Config) =>
  Object.entries(rocksdbKeys).find(([key, definition]) => config[key as ConfigKeyName] !== definition.default)?.[0]

/** The engine of a new data directory: RocksDB, unless npm has skipped its binary and no key configures it. */
export async function chooseEngine(config: Config): Promise<string> {
  const { skippedBinaryAdvice } = await import('@stratakv/rocksdb-engine')
  const advice = changedRocksdbKey(config) === undefined ? skippedBinaryAdvice() : undefined
  if (advice === undefined) return 'rocksdb'
  // Not a log record, because an embedded node may have no logger.
  process.emitWarning(`the new data directory uses LevelDB, which does not detect corruption, because ${advice}`, {
    code: 'STRATAKV_LEVELDB_FALLBACK',
  })
  return 'level'
}

/** Opens a built-in engine. Each is imported lazily, so that a node loads only the native addon that it uses. */
export async function openDefaultEngine(name: string, options: DefaultEngineOptions): Promise<KvEngine> {
  const { path, config, logger } = options
  const { blockCacheBytes, memtableBytes: budgetBytes } = options.budgets
  // During a flush, a memtable's data is on disk twice: in the WAL and in the new SST file.
  const memtableBytes = clamp(options.diskCapacityBytes / 64, MiB(1), budgetBytes)
  if (name === 'rocksdb') {
    const { openRocksdbEngine } = await import('@stratakv/rocksdb-engine')
    return openRocksdbEngine({
      ...{ path, logger, blockCacheBytes },
      memtableBytes: config['rocksdb.defaultcf.write-buffer-size'] || memtableBytes,
      maxMemtableCount: config['rocksdb.defaultcf.max-write-buffer-number'],
      maxBackgroundJobs: config['rocksdb.max-background-jobs'] || clamp(availableParallelism() - 1, 2, 9),
      maxOpenFiles: config['rocksdb.max-open-files'],
      bloomFilterBitsPerKey: config['rocksdb.defaultcf.bloom-filter-bits-per-key'],
      readPoolSize: config['readpool.unified.max-thread-count'],
    })
  }
  const advice = 'convert the data directory with "stratakv migrate engine"'
  const key = changedRocksdbKey(config) as ConfigKeyName | undefined
  if (key !== undefined)
    throw new ConfigValueError(key, config[key], `this key to be unset, because the engine is LevelDB; or ${advice}`)
  const { openLevelEngine } = await import('@stratakv/level-engine').catch((cause) => {
    const reason = 'cannot load the native addon classic-level: install it, and mark it as external in a bundler'
    throw new CompositionError('part engine', `${reason} (${cause})`, { cause })
  })
  logger.warn(`LevelDB does not verify checksums on reads, and can return corrupt data: ${advice}`, { path })
  return openLevelEngine({
    path,
    blockCacheBytes: Math.min(blockCacheBytes, config['storage.block-cache.capacity'] || MiB(128)),
    memtableBytes: clamp(memtableBytes, MiB(4), MiB(32)),
  })
}
