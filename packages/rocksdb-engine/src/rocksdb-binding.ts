import { createRequire } from 'node:module'
import { RocksdbUnavailableError } from './rocksdb-errors.ts'

/**
 * A `rocksdb-native` database or snapshot. The package has no type declarations, so this file declares the ones we
 * need.
 */
export interface RocksdbSession {
  read(options: { readonly capacity: number; readonly autoDestroy: true }): RocksdbReadBatch
  iterator(range: RocksdbRange, options: { readonly capacity: number }): RocksdbStream
  /** Closes the session. A snapshot is released when the call returns, but reads already in flight can still use it. */
  close(): Promise<void>
}

export interface RocksdbDatabase extends RocksdbSession {
  ready(): Promise<void>
  snapshot(): RocksdbSession
  write(options: { readonly capacity: number }): RocksdbWriteBatch
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>
  /** Reads a property of RocksDB on the calling thread, but returns a promise for it. */
  getProperty(name: string): Promise<string>
}

/** A batch of changes. It keeps references to the key and value arrays until `flush` has settled. */
export interface RocksdbWriteBatch {
  tryPut(key: Uint8Array, value: Uint8Array): void
  tryDelete(key: Uint8Array): void
  tryDeleteRange(start: Uint8Array, end: Uint8Array): void
  /** Writes the batch on the libuv thread pool. Never syncs. */
  flush(): Promise<void>
  destroy(): void
}

export interface RocksdbReadBatch {
  /** Resolves after `tryFlush` to the value, or to null if there is no such key. */
  get(key: Uint8Array): Promise<Buffer | null>
  tryFlush(): void
}

export interface RocksdbRange {
  readonly gt?: Uint8Array
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
  readonly lte?: Uint8Array
  readonly reverse?: boolean
  readonly values?: boolean
  readonly limit?: number
}

/** A readable stream of the package `streamx`. */
export interface RocksdbStream {
  on(event: 'data', listener: (entry: { readonly key: Buffer; readonly value: Buffer | null }) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  on(event: 'end' | 'close', listener: () => void): void
  destroy(): void
}

/** RocksDB's `WALRecoveryMode`: how WAL corruption is handled on open. */
export const walRecoveryMode = {
  /** The WAL may end in the middle of a record. Any other corruption fails the open. */
  tolerateCorruptedTail: 0,
  /** Any corruption fails the open. */
  absoluteConsistency: 1,
  /**
   * Everything after the corruption is dropped, which restores an earlier consistent state. TiKV uses this mode too.
   */
  pointInTime: 2,
} as const

export interface RocksdbOpenOptions {
  readonly readOnly?: boolean
  readonly createIfMissing?: boolean
  readonly maxBackgroundJobs?: number
  readonly maxOpenFiles?: number
  readonly maxWriteBufferNumber?: number
  readonly writeBufferSize?: number
  readonly tableCacheIndexAndFilterBlocks?: boolean
  readonly blockCache?: boolean
  readonly walRecoveryMode?: number
}

type RocksdbConstructor = new (path: string, options: RocksdbOpenOptions) => RocksdbDatabase

/**
 * Loads the binding and creates a database. Loading is lazy, so that this package can be imported on platforms without
 * a binary.
 *
 * @throws RocksdbUnavailableError if the binding cannot be loaded
 */
export function createDatabase(path: string, options: RocksdbOpenOptions): RocksdbDatabase {
  // A bundle in CommonJS format has `__filename` instead of `import.meta`.
  const require = createRequire(import.meta.url ?? __filename)
  let Database: RocksdbConstructor
  try {
    Database = require('rocksdb-native') as RocksdbConstructor
  } catch (cause) {
    throw new RocksdbUnavailableError(`${process.platform}-${process.arch}`, { cause })
  }
  return new Database(path, options)
}
