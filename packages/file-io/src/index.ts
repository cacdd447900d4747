/**
 * An implementation of the `FileSystem` interface of `@stratakv/core` on `node:fs`. Its file locks are released by the
 * OS when the holder dies. It has no cache, and syncs only on request.
 *
 * @packageDocumentation
 */
export { createNodeFileSystem } from './node-file-system.ts'
