/**
 * A Rust implementation of the `FileSystem` interface of `@stratakv/core`. A write and its fdatasync are one call, on
 * dedicated threads, and `allocate` really preallocates disk blocks. On Linux it can also use O_DIRECT or io_uring.
 * This package is optional: `@stratakv/file-io` implements the same interface on `node:fs`.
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
