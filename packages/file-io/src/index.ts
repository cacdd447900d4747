/**
 * An implementation of the `FileSystem` interface of `@stratakv/core` on `node:fs`. Its file locks are released by the
 * OS when the holding process exits. It has no cache of its own, and calls fsync only on request.
 *
 * @packageDocumentation
 */

export { DiskHangError } from '@stratakv/core'
export { createNodeFileSystem } from './node-file-system.ts'
