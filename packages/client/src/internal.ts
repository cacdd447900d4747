// For StrataKV's other packages. It is not a public API and may change in any version.

export { ByteSlab, boundWithinPrefix } from './bytes.ts'
export { type Origin, originOf, withOrigin } from './client-origin.ts'
export { KeyDeleter } from './key-deleter.ts'
export { findKeyspace } from './keyspace/find-keyspace.ts'
export { keyspaceBounds } from './keyspace/keyspace-codec.ts'
export { PageIterator, pagesOf } from './page-iterator.ts'
export { maxScanPageSize } from './raw-options.ts'
export { iterableCheck } from './txn/importer.ts'
export type { LocalCommit } from './txn/local-commit.ts'
export { firstKeyFrom } from './txn/region-boundary.ts'
export { defaultScanPageSize } from './txn/snapshot-scan.ts'
export { WriteOrder, type WriteTarget, type WriteTurn } from './write-order.ts'
