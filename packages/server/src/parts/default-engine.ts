import { availableParallelism } from 'node:os'
import { KiB, type KvEngine, type Logger, MiB } from '@stratakv/core'
import { memtableBytesOf } from '../config/disk-budgets.ts'
import { ConfigValueError } from '../config/errors.ts'
import type { Config } from '../config/keys.ts'
import type { MemoryBudgets } from '../config/memory-budgets.ts'
import { formatSize } from '../config/quantities.ts'
import { rocksdbKeys } from '../config/rocksdb-keys.ts'
import { sqliteDirectory } from '../data-directory/data-directory.ts'
import { DataDirectoryError } from '../data-directory/data-directory-error.ts'
import { engineMismatchError, engineUnavailableError } from '../data-directory/errors.ts'
import type { DiskEngine, Marker } from '../data-directory/marker.ts'
import type { Implementation } from './implementations.ts'

// The engines are imported lazily, so that a node loads only the one that it uses.

/** Beyond this, the OS page cache serves SQLite almost as well, and can give the memory back. */
const defaultSqliteCacheBytes = MiB(128)

/** Returns the reason if RocksDB cannot load in this process, or cannot use the directory `path`. */
export async function findRocksdbFailure(path: string): Promise<(Error & { readonly reason: string }) | undefined> {
  const { checkRocksdbAvailable, RocksdbUnavailableError } = await import('@stratakv/rocksdb-engine/internal')
  try {
    return void checkRocksdbAvailable(path)
  } catch (error) {
    if (error instanceof RocksdbUnavailableError) return error
    throw error
  }
}

/**
 * Applies `storage.engine`, and checks that the engine loads and fits the config. Changes no file.
 *
 * @param recorded the engine of the data directory, if it has one
 * @throws SERVER_ENGINE_MISMATCH, SERVER_ENGINE_UNAVAILABLE, SqliteUnavailableError, ConfigValueError
 */
export async function selectEngine(
  config: Config,
  recorded: Marker['engine'] | undefined,
  isMember = config['pd.endpoints'].length > 0 || config['embedded-pd.join'].length > 0,
): Promise<Implementation<DiskEngine>> {
  const { 'storage.engine': setting, 'storage.data-dir': path } = config
  const configured = setting === 'rocksdb' || setting === 'sqlite' ? setting : undefined
  if (recorded === 'custom' || (recorded && configured && recorded !== configured))
    throw engineMismatchError(path, recorded, configured)
  if ((recorded ?? configured) === 'sqlite') return selectSqlite(config, undefined)
  const cause = await findRocksdbFailure(path)
  if (cause === undefined) return { name: 'rocksdb' }
  if (recorded !== undefined) throw engineUnavailableError(path, cause)
  // One slow store slows down every region that it leads, so an operator has to decide that.
  if (configured === undefined && !isMember) return selectSqlite(config, `RocksDB cannot load: ${cause.reason}`)
  const advice = `To use the slower portable engine${isMember ? ' in a cluster' : ''}, set storage.engine = "sqlite"`
  throw new DataDirectoryError('SERVER_ENGINE_UNAVAILABLE', `${cause.message}. ${advice}`, { cause })
}

async function selectSqlite(config: Config, fallbackReason: string | undefined): Promise<Implementation<'sqlite'>> {
  const { loadSqlite, maxCacheBytes } = await import('@stratakv/sqlite-engine/internal')
  const because = `because the engine is SQLite${fallbackReason === undefined ? '' : ` (${fallbackReason})`}`
  for (const key of Object.keys(rocksdbKeys) as (keyof typeof rocksdbKeys)[])
    if (config[key] !== rocksdbKeys[key].default)
      throw new ConfigValueError(key, config[key], `this key to be unset, ${because}`)
  if (!config['raft-engine.enable']) throw new ConfigValueError('raft-engine.enable', false, `true, ${because}`)
  const cacheKey = 'storage.block-cache.capacity'
  if (config[cacheKey] > maxCacheBytes)
    throw new ConfigValueError(
      cacheKey,
      formatSize(config[cacheKey]),
      `at most ${formatSize(maxCacheBytes)}, ${because}`,
    )
  loadSqlite()
  return { name: 'sqlite', fallbackReason }
}

export interface DefaultEngineOptions {
  readonly path: string
  readonly config: Config
  readonly budgets: MemoryBudgets
  readonly diskCapacityBytes: number
  readonly logger: Logger
}

const clamp = (value: number, min: number, max: number) => Math.min(Math.max(Math.floor(value), min), max)

export function openDefaultEngine(name: DiskEngine, options: DefaultEngineOptions): Promise<KvEngine> {
  return name === 'sqlite' ? openSqlite(options) : openRocksdb(options)
}

async function openSqlite({ path, config, budgets, diskCapacityBytes }: DefaultEngineOptions): Promise<KvEngine> {
  const { openSqliteEngine } = await import('@stratakv/sqlite-engine')
  return openSqliteEngine({
    path: `${path}/${sqliteDirectory}`,
    cacheBytes: config['storage.block-cache.capacity'] || Math.min(budgets.blockCacheBytes, defaultSqliteCacheBytes),
    // During a checkpoint, new pages are on disk twice.
    checkpointBytes: clamp(diskCapacityBytes / 64, KiB(256), MiB(8)),
  })
}

async function openRocksdb(options: DefaultEngineOptions): Promise<KvEngine> {
  const { path, config, logger, budgets } = options
  const { openInUniqueDirectory } = await import('@stratakv/rocksdb-engine/internal')
  return openInUniqueDirectory({
    path,
    logger,
    blockCacheBytes: budgets.blockCacheBytes,
    memtableBytes: memtableBytesOf(config, budgets, options.diskCapacityBytes),
    maxMemtableCount: config['rocksdb.defaultcf.max-write-buffer-number'],
    maxBackgroundJobs: config['rocksdb.max-background-jobs'] || clamp(availableParallelism() - 1, 2, 9),
    maxOpenFiles: config['rocksdb.max-open-files'],
    bloomFilterBitsPerKey: config['rocksdb.defaultcf.bloom-filter-bits-per-key'],
    readPoolSize: config['readpool.unified.max-thread-count'],
  })
}
