/**
 * An implementation of `KvEngine` on RocksDB, through `rocksdb-native`. An alternative to `@stratakv/level-engine`, for
 * comparison and for data that needs RocksDB's compaction.
 *
 * @packageDocumentation
 */
export { inspectRocksdb, type RocksdbCorruption, type RocksdbInspection } from './database-inspection.ts'
export { openRocksdbEngine } from './rocksdb-engine.ts'
export type { RocksdbEngineOptions } from './rocksdb-engine-options.ts'
export { RocksdbUnavailableError } from './rocksdb-errors.ts'
