import {
  type ColumnFamily,
  type ColumnFamilyStats,
  columnFamilies,
  type EngineStats,
  type MemoryUsage,
} from '@stratakv/core'
import type { Database } from './database.ts'

const levelCount = 7

export function readStats(database: Database): EngineStats {
  const stats = columnFamilies.map((cf) => [cf, readColumnFamilyStats(database, cf)])
  return {
    columnFamilies: Object.fromEntries(stats),
    blockCacheBytes: database.property('default', 'block-cache-usage'),
  }
}

export function readMemoryUsage(database: Database): MemoryUsage[] {
  const sum = (name: string) => columnFamilies.reduce((total, cf) => total + database.property(cf, name), 0)
  return [
    { owner: 'engine-block_cache', space: 'native', bytes: database.property('default', 'block-cache-usage') },
    { owner: 'engine-memtables', space: 'native', bytes: sum('size-all-mem-tables') },
    { owner: 'engine-table_readers', space: 'native', bytes: sum('estimate-table-readers-mem') },
  ]
}

function readColumnFamilyStats(database: Database, cf: ColumnFamily): ColumnFamilyStats {
  const property = (name: string) => database.property(cf, name)
  /** Reads a number from a property that RocksDB reports only as text. */
  const field = (name: string) => {
    const text = database.handles[cf].getDBProperty(`rocksdb.${name}`) ?? ''
    return (label: string) => Number(new RegExp(`${label}(\\d+)`).exec(text)?.[1] ?? 0)
  }
  const inTables = field('aggregated-table-properties')
  const stalls = field('cf-write-stall-stats')
  const inMemtables = (what: string) =>
    property(`num-${what}-active-mem-table`) + property(`num-${what}-imm-mem-tables`)
  return {
    entryCount: inTables('# entries=') + inMemtables('entries'),
    tombstoneCount: inTables('# deletions=') + inMemtables('deletes'),
    memtableBytes: property('size-all-mem-tables'),
    tableReaderBytes: property('estimate-table-readers-mem'),
    fileCounts: Array.from({ length: levelCount }, (_, level) => property(`num-files-at-level${level}`)),
    writeStallCount: stalls('total-delays: ') + stalls('total-stops: '),
  }
}

/** The size of a column family's SST and blob files. */
export function readFileBytes(database: Database, cf: ColumnFamily): number {
  return database.property(cf, 'live-sst-files-size') + database.property(cf, 'live-blob-file-size')
}
