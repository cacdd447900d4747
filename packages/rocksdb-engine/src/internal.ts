// For StrataKV's other packages. This is not a public API.

export { checkRocksdbAvailable } from './availability.ts'
export { RocksdbUnavailableError } from './rocksdb-errors.ts'
export { checkEngineFormat } from './sync-marker.ts'
export { findDatabaseDirectory, openInUniqueDirectory } from './unique-directory.ts'
