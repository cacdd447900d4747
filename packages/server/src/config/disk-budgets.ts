import { MiB } from '@stratakv/core'
import { ConfigValueError } from './errors.ts'
import type { Config } from './keys.ts'
import type { MemoryBudgets } from './memory-budgets.ts'
import { formatSize } from './quantities.ts'

// How a store divides its disk. The Raft log and the memtables get fixed shares. Data may fill the rest, except for
// `storage.reserve-space` and the space that the engine needs to flush and compact that data.

/** The Raft log gets at most this fraction of the disk, even if `raft-engine.purge-threshold` is higher. */
const maxLogDiskFraction = 1 / 16
const minLogBytes = MiB(2)
/** With the files that are kept for reuse, Raft Engine takes this multiple of its purge threshold. */
const recycledLogFactor = 1.5
/** RocksDB's `max_compaction_bytes`: 25 files of 64 MiB. A compaction keeps its input until its output is complete. */
const maxCompactionBytes = MiB(1600)

/** The most that the Raft log may take of a disk. */
export function raftLogShareBytes(diskBytes: number): number {
  return Math.max(minLogBytes, Math.floor(diskBytes * maxLogDiskFraction))
}

/** The size above which the Raft log's old files are purged. */
export function raftLogBudgetBytes(config: Config, diskBytes: number): number {
  return Math.min(config['raft-engine.purge-threshold'], raftLogShareBytes(diskBytes))
}

/** The size of one of RocksDB's memtables. During a flush, its data is on disk twice: in the WAL and in an SST file. */
export function memtableBytesOf(config: Config, budgets: MemoryBudgets, diskBytes: number): number {
  const shareBytes = Math.min(Math.max(Math.floor(diskBytes / 64), MiB(1)), budgets.memtableBytes)
  return config['rocksdb.defaultcf.write-buffer-size'] || shareBytes
}

/** The free space that RocksDB needs to flush its memtables, two of which can be full, and to run a compaction. */
export function rocksdbWorkingBytes(memtableBytes: number, fileBytes: number): number {
  return 2 * memtableBytes + Math.min(fileBytes, maxCompactionBytes)
}

/**
 * Rejects a disk on which a store could hold no data.
 * @param memtableBytes 0 if the disk has no RocksDB
 * @param hasLog true if the Raft log is on this disk
 * @throws ConfigValueError
 */
export function checkDiskSize(
  config: Config,
  disk: {
    readonly path: string
    readonly capacityBytes: number
    readonly memtableBytes: number
    readonly hasLog: boolean
  },
): void {
  const { path, capacityBytes, memtableBytes, hasLog } = disk
  const reserveBytes = config['storage.reserve-space']
  const logBytes = hasLog ? recycledLogFactor * raftLogBudgetBytes(config, capacityBytes) : 0
  // The WAL is as large as the memtables.
  const neededBytes = logBytes + 2 * rocksdbWorkingBytes(memtableBytes, 0)
  if (reserveBytes === 0 || reserveBytes + neededBytes < capacityBytes) return

  const inMib = (bytes: number) => formatSize(MiB(Math.round(bytes / MiB(1))))
  const sizes = `${path} has ${inMib(capacityBytes)} for this store, of which the Raft log and flushes need ${inMib(neededBytes)}`
  const remedy = 'Use a larger disk, or lower raft-engine.purge-threshold or rocksdb.defaultcf.write-buffer-size'
  const expected = `a reserve that leaves room for data: ${sizes}. ${remedy}`
  throw new ConfigValueError('storage.reserve-space', formatSize(reserveBytes), expected)
}
