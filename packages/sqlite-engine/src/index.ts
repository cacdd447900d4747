/**
 * An implementation of `KvEngine` on SQLite in WebAssembly, with a checksum on every page. A node uses it where RocksDB
 * cannot load.
 *
 * @packageDocumentation
 */
export { openSqliteEngine, type SqliteEngineOptions } from './sqlite-engine.ts'
export { SqliteUnavailableError } from './sqlite-instance.ts'
export { resetSyncMarker } from './sync-marker.ts'
