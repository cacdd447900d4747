/**
 * An implementation of `KvEngine` on RocksDB, through `@harperfast/rocksdb-js`. It is the default engine of a node.
 *
 * @packageDocumentation
 */
export { openRocksdbEngine } from './rocksdb-engine.ts'
export type { RocksdbEngineOptions } from './rocksdb-engine-options.ts'
export { RocksdbUnavailableError } from './rocksdb-errors.ts'
export { resetSyncMarker } from './sync-marker.ts'
