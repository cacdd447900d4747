// For StrataKV's other packages. This is not a public API.

export { maxKeyspaceId } from './keyspace.ts'
export { isVersionedKey } from './txn-key-layout.ts'
