// The order of writes, for `@stratakv/kv`. It is not a public API and may change in any version.
export { WriteOrder, type WriteTarget, type WriteTurn } from './write-order.ts'
