import { totalmem } from 'node:os'
import { GiB, KiB, MiB } from '@stratakv/core'
import { ConfigValueError } from './errors.ts'
import type { Config } from './keys.ts'
import { formatSize } from './quantities.ts'

/** The budgets that `memory-usage-limit` is divided into. Requests that would exceed a budget are rejected. */
export interface MemoryBudgets {
  readonly limitBytes: number
  readonly blockCacheBytes: number
  /** The size of one memtable. The limit has room for as many as RocksDB may queue up on a slow disk. */
  readonly memtableBytes: number
  /**
   * Budget for responses that are being built or that clients have not read yet. When it is exhausted, large reads wait.
   * Connections that do not read their responses get backpressure and are eventually closed.
   */
  readonly maxResponseBytes: number
  /** The largest result of a scan. One at a time may exceed the response budget, and use the headroom and the room for queued memtables. */
  readonly maxResultBytes: number
  /**
   * Budget for the memory engine's keys and values. When it is nearly exhausted, new data is rejected as on a full
   * disk.
   */
  readonly maxMemoryEngineBytes: number
  /**
   * Budget for caching recently used lock and write records. It is 0 with the memory engine, because reading from that
   * engine is as fast as reading from the cache.
   */
  readonly maxRecordCacheBytes: number
}

/** Baseline memory usage of an empty node: runtime, code and tables. Measured at 109 MiB and rounded up. */
const baseBytes = MiB(128)
const minResponseBudgetBytes = MiB(128)
/** Maximum response budget. More would not help, because a single thread builds all responses. */
const maxResponseBudgetBytes = MiB(256)
/** Maximum record cache budget, enough for the locks and write records of about two million keys. */
const maxRecordCacheBudgetBytes = MiB(512)
const defaultFraction = 0.75
/** The default block cache's share of the limit beyond the first GiB. */
const blockCacheShare = 0.45

/**
 * Divides `memory-usage-limit` into budgets. The remainder is headroom for incoming requests and uncollected
 * garbage.
 *
 * @param machineBytes memory of the machine or container
 * @throws ConfigValueError if the configured limit is too small for the fixed overhead and the response budget, or a
 * cache or memtable size is below the engine's minimum
 */
export function memoryBudgets(config: Config, machineBytes = machineMemoryBytes()): MemoryBudgets {
  const configuredBytes = config['memory-usage-limit']
  const isMemoryEngine = config['storage.engine'] === 'memory'
  const machineLimitBytes = configuredBytes || Math.floor(machineBytes * defaultFraction)
  const sizeOf = (key: 'storage.block-cache.capacity' | 'rocksdb.defaultcf.write-buffer-size', minBytes: number) => {
    if (config[key] === 0 || config[key] >= minBytes) return config[key]
    throw new ConfigValueError(key, formatSize(config[key]), `0, or at least ${formatSize(minBytes)}`)
  }

  const blockCacheBytes =
    sizeOf('storage.block-cache.capacity', MiB(1)) ||
    Math.max(MiB(32), Math.floor((machineLimitBytes - GiB(1)) * blockCacheShare))

  const memtableCount = config['rocksdb.defaultcf.max-write-buffer-number']
  const otherBytes =
    baseBytes + (isMemoryEngine ? 0 : blockCacheBytes) + config['storage.scheduler-pending-write-threshold']
  const roomBytes = machineLimitBytes - otherBytes - 2 * minResponseBudgetBytes
  const memtableBytes =
    sizeOf('rocksdb.defaultcf.write-buffer-size', KiB(64)) ||
    Math.max(MiB(4), Math.floor(Math.min(MiB(64), machineLimitBytes / 32, roomBytes / memtableCount)))

  const fixedBytes = otherBytes + (isMemoryEngine ? 0 : memtableCount * memtableBytes)
  const minLimitBytes = fixedBytes + 2 * minResponseBudgetBytes
  if (configuredBytes !== 0 && configuredBytes < minLimitBytes) {
    // The default block cache takes its share of a higher limit too.
    const cacheGrows = !isMemoryEngine && config['storage.block-cache.capacity'] === 0
    const withLargerCacheBytes = GiB(1) + (minLimitBytes - blockCacheBytes - GiB(1)) / (1 - blockCacheShare)
    const neededBytes = Math.max(minLimitBytes, cacheGrows ? withLargerCacheBytes : 0)
    throw new ConfigValueError(
      'memory-usage-limit',
      formatSize(configuredBytes),
      `at least ${formatSize(MiB(Math.ceil(neededBytes / MiB(1))))} with this storage.block-cache.capacity, rocksdb.defaultcf.write-buffer-size, rocksdb.defaultcf.max-write-buffer-number and storage.scheduler-pending-write-threshold (or reduce those)`,
    )
  }

  // On a small machine the default is raised to the minimum, because a slow node is better than one that does not
  // start.
  const limitBytes = Math.max(minLimitBytes, machineLimitBytes)
  const remainingBytes = limitBytes - fixedBytes
  const recordCacheLimitBytes = config['storage.record-cache.capacity'] || Number.POSITIVE_INFINITY
  return {
    limitBytes,
    blockCacheBytes,
    memtableBytes,
    maxResponseBytes: Math.min(
      Math.max(Math.floor(remainingBytes / 4), minResponseBudgetBytes),
      maxResponseBudgetBytes,
    ),
    maxResultBytes: Math.floor(Math.min(limitBytes / 5, remainingBytes * 0.6)),
    maxMemoryEngineBytes: isMemoryEngine ? Math.floor(remainingBytes / 2) : 0,
    maxRecordCacheBytes: isMemoryEngine
      ? 0
      : Math.min(Math.floor(remainingBytes / 8), maxRecordCacheBudgetBytes, recordCacheLimitBytes),
  }
}

/** The container's memory limit if it has one, otherwise the memory of the machine. */
function machineMemoryBytes(): number {
  const constrained = process.constrainedMemory()
  // Without a limit, Node.js returns 0 or a number larger than the machine's memory.
  return constrained > 0 && constrained < totalmem() ? constrained : totalmem()
}
