// For StrataKV's other packages. This is not a public API.
export { checkEngineFormat } from './sync-marker.ts'
export { findDatabaseDirectory, openInUniqueDirectory } from './unique-directory.ts'
