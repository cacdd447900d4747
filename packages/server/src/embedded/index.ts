/**
 * The database behind `open` of `@stratakv/kv`, which any number of processes can share. This is not a public API.
 *
 * @packageDocumentation
 */

export { ownerAddress } from './directory-socket.ts'
export { EmbeddedDatabase } from './embedded-database.ts'
export type { EmbeddedOptions } from './local-node.ts'
