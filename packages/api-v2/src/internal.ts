// For StrataKV's other packages. This is not a public API.
export { isVersionedKey } from './txn-key-layout.ts'
