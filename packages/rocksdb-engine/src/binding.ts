import { createRequire } from 'node:module'
import { isMainThread } from 'node:worker_threads'
import type { Store } from '@harperfast/rocksdb-js'
import '../addon-files.cjs'
import { binaryPackage } from './binary-support.ts'
import { RocksdbUnavailableError } from './rocksdb-errors.ts'

/*
 * This engine calls the native classes of `@harperfast/rocksdb-js` directly. The package's JavaScript layer has a fixed
 * key buffer of 4 KiB for both bounds of an iterator, and TiKV allows keys of 8 KiB. The native classes are not a stable
 * API, so the version is pinned.
 */

/** An open column family. */
export type NativeColumnFamily = Store['db']

export interface NativeTransaction {
  readonly id: number
  commit(resolve: () => void, reject: (error: Error) => void): void
  abort(): void
  /** Closes the iterators that the transaction keeps for reuse. They pin memtables and SST files. */
  trimIterators(): void
}

export interface NativeIterator {
  /** Returns an entry that does not fit the shared buffers, or else `ITERATOR_RESULT_FAST` for one that is in them. */
  next(): number | { readonly key: Uint8Array; readonly value?: Uint8Array }
  return(): void
}

type Package = typeof import('@harperfast/rocksdb-js')

export interface Binding {
  readonly Database: NativeColumnFamily
  readonly Transaction: new (cf: NativeColumnFamily, options?: { disableSnapshot: boolean }) => NativeTransaction
  /** The bounds are ranges of the shared key buffer: `[0, lowerEnd)` and `[upperStart, upperEnd)`. */
  readonly Iterator: new (
    cf: NativeColumnFamily,
    flags: number,
    lowerEnd: number,
    upperStart: number,
    upperEnd: number,
    options?: { readonly fillCache: boolean; readonly asyncIO?: boolean },
    transactionId?: number,
  ) => NativeIterator
  readonly constants: Package['constants']
  readonly config: Package['RocksDatabase']['config']
  readonly registryStatus: Package['getRegistryStatus']
  /** Closes all databases of the process. */
  shutdownOnExit(): boolean
}

/** The native addon, and the file from which a worker thread can load it. */
export interface LoadedBinding {
  readonly native: Binding
  readonly path: string
}

let closesOnExit = false

/**
 * Loads the addon on first use, so that this package can be imported on platforms without a binary.
 *
 * Only the binaries are dependencies. The package with the JavaScript layer would make yarn fail on Node 20, and pnpm
 * over an install script.
 *
 * @throws RocksdbUnavailableError
 */
export function loadBinding(): LoadedBinding {
  try {
    // A bundle in CommonJS format has `__filename` instead of `import.meta`.
    const require = createRequire(import.meta.url ?? __filename)
    const path = require.resolve(binaryPackage(process))
    const native: Binding = require(path)
    // RocksDB's threads must end before the process destroys its static objects.
    if (isMainThread && !closesOnExit) process.prependListener('exit', () => native.shutdownOnExit())
    closesOnExit = true
    return { native, path }
  } catch (cause) {
    throw new RocksdbUnavailableError(cause)
  }
}
