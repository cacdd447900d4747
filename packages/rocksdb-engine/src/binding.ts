import { createRequire } from 'node:module'
import { isMainThread } from 'node:worker_threads'
import type { Store } from '@harperfast/rocksdb-js'
import { ClosedError } from '@stratakv/core'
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
let denoBinding: Binding | undefined

/**
 * Loads the addon on first use, so that this package can be imported on platforms without a binary.
 *
 * Only the binaries are dependencies. The package with the JavaScript layer would make pnpm fail over an install
 * script.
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
    if (process.versions.deno !== undefined) denoBinding ??= disabledOnUnload(native)
    return { native: denoBinding ?? native, path }
  } catch (cause) {
    throw new RocksdbUnavailableError(cause)
  }
}

/**
 * Returns a binding whose classes and their instances throw after Deno's `unload` event. `deno test` then frees the native
 * objects, but runs the event loop once more, so work that a test has not awaited would use freed memory.
 * Source: https://github.com/denoland/deno/pull/36556
 */
function disabledOnUnload(native: Binding): Binding {
  const events = globalThis as unknown as EventTarget
  const closed = new ClosedError('RocksDB')
  function fail(): never {
    throw closed
  }
  // This error must not fail the tests if it reaches a timer or a background task, which end with them anyway.
  const ignoreClosed = (event: Event & { error?: unknown; reason?: unknown }) => {
    if ((event.error ?? event.reason) === closed) event.preventDefault()
  }
  for (const type of ['error', 'unhandledrejection']) events.addEventListener(type, ignoreClosed)

  const binding: Binding = Object.create(native)
  for (const name of ['Database', 'Transaction', 'Iterator'] as const) {
    // The members of the native classes cannot be redefined, and other packages may use them.
    const subclass = class extends (native[name] as new () => object) {}
    Object.defineProperty(binding, name, { value: subclass })
    events.addEventListener('unload', () => {
      Object.setPrototypeOf(subclass, fail)
      Object.setPrototypeOf(subclass.prototype, new Proxy({}, { get: fail }))
    })
  }
  return binding
}
