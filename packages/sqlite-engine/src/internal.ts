// For StrataKV's other packages. This is not a public API.
export { maxCacheBytes } from './sqlite-engine.ts'
export { loadSqlite } from './sqlite-instance.ts'
export { checkEngineFormat } from './sync-marker.ts'
