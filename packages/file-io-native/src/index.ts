/**
 * A Rust implementation of the `FileSystem` interface of `@stratakv/core`. I/O runs on dedicated threads, a write and
 * its fdatasync are submitted as a single call, and `allocate` preallocates disk blocks instead of only extending the
 * file. On Linux it can also use O_DIRECT or io_uring. This package is optional: `@stratakv/file-io` implements the
 * same interface on `node:fs`.
 *
 * @packageDocumentation
 */
export { NativePanicError, NativeUnavailableError } from './errors.ts'
export {
  findNativeFileSystem,
  type NativeBackend,
  type NativeFileSystem,
  type NativeFileSystemOptions,
  openNativeFileSystem,
} from './native-file-system.ts'
