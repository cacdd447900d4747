// For StrataKV's other packages. This is not a public API.

export { keyspaceModes, modeRangeOf } from './key-mode.ts'
export { prefixNumberOf } from './key-owner.ts'
export { isVersionedKey } from './txn-key-layout.ts'
