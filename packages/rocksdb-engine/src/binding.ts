import { createRequire } from 'node:module'
import { basename } from 'node:path'
import type { Store } from '@harperfast/rocksdb-js'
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
    options?: { readonly fillCache: boolean },
    transactionId?: number,
  ) => NativeIterator
  readonly constants: Package['constants']
  readonly config: Package['RocksDatabase']['config']
  readonly registryStatus: Package['getRegistryStatus']
}

/** The native addon, and the file from which a worker thread can load it. */
export interface LoadedBinding {
  readonly native: Binding
  readonly path: string
}

/**
 * Loads the addon on first use, so that this package can be imported on platforms without a binary.
 *
 * @throws RocksdbUnavailableError
 */
export function loadBinding(): LoadedBinding {
  // A bundle in CommonJS format has `__filename` instead of `import.meta`.
  const require = createRequire(import.meta.url ?? __filename)
  try {
    // The package selects the binary for this platform, and closes all databases when the process exits.
    require('@harperfast/rocksdb-js')
    const path = Object.keys(require.cache).findLast((file) => basename(file) === 'rocksdb-js.node')
    if (path === undefined) throw new Error('the package did not load rocksdb-js.node')
    return { native: require(path), path }
  } catch (cause) {
    throw new RocksdbUnavailableError(cause)
  }
}
