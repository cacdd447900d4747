import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import {
  ClosedError,
  type ColumnFamily,
  columnFamilies,
  type EngineIterator,
  EnginePoisonedError,
  type EngineReader,
  type EngineSnapshot,
  type EngineWriteOptions,
  type FileLock,
  type FileSystem,
  InvalidArgumentError,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
} from '@stratakv/core'
import type { Database } from 'node-sqlite3-wasm'
import { type Pin, SqliteIterator, toUpperBound } from './sqlite-iterator.ts'
import { type Statements, schema, sqlStatements } from './sqlite-schema.ts'

// Node cannot detect the named exports of this CommonJS module, so load it with `require` and apply its type
// declarations.
const sqlite = createRequire(import.meta.url)('node-sqlite3-wasm') as typeof import('node-sqlite3-wasm')

/**
 * Opens or creates the engine in `directory`. `fs` must be the real file system, because SQLite accesses its files
 * directly.
 *
 * SQLite runs on the calling thread, so a synced write blocks the event loop.
 *
 * @throws InvalidArgumentError
 * @throws FileLockedError if another process has the directory open
 */
export async function openSqliteEngine(deps: { readonly fs: FileSystem }, directory: string): Promise<KvEngine> {
  if (deps?.fs === undefined)
    throw new InvalidArgumentError(
      'deps',
      'must be an object with a FileSystem, as in openSqliteEngine({ fs: fileSystem }, directory)',
    )
  if (!directory) throw new InvalidArgumentError('directory', 'must not be empty')
  const { fs } = deps
  await fs.createDirectory(directory)
  const lock = await fs.lock(`${directory}/LOCK`)
  try {
    const path = `${directory}/engine.sqlite`
    // The library locks by creating this directory, and leaves it behind if the process is killed. We hold a lock that
    // the kernel releases on exit, so no other process can be using the directory.
    await fs.removeDirectory(`${path}.lock`)
    const database = new sqlite.Database(path)
    // With one exclusive connection, SQLite's write-ahead log needs no shared memory, which WebAssembly lacks.
    database.exec('pragma locking_mode = exclusive; pragma journal_mode = wal; pragma synchronous = full')
    for (const statement of schema) database.exec(statement)
    // The library syncs its files but not their directory.
    await fs.syncDirectory(directory)
    return new SqliteEngine(database, lock)
  } catch (error) {
    await lock.release()
    throw error
  }
}

class SqliteEngine implements KvEngine {
  readonly supports = { durable: true }
  readonly #database: Database
  readonly #lock: FileLock
  readonly #statements: Statements
  /** Version of the last write. Each write gets the next one. A row is visible in `[since, until)`. */
  #version: number
  /** Reader count per version. Only the newest version is ever pinned, so the first key is the oldest. */
  readonly #pins = new Map<number, number>()
  /** Open snapshots and iterators, which are closed together with the engine. */
  readonly #readers = new Set<{ close(): void }>()
  #isOpen = true
  #failure: unknown

  constructor(database: Database, lock: FileLock) {
    this.#database = database
    this.#lock = lock
    const prepared = Object.entries(sqlStatements).map(([name, sql]) => [name, database.prepare(sql)])
    this.#statements = Object.fromEntries(prepared) as Statements
    this.#version = Number(database.get('select coalesce(max(since), 0) as version from entry')!.version)
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    return this.getAt(this.#version, cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return keys.map((key) => this.get(cf, key))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    const iterator: SqliteIterator = new SqliteIterator(this.#statements, this.pin(), cf, options, () => {
      this.#readers.delete(iterator)
    })
    this.#readers.add(iterator)
    return iterator
  }

  snapshot(): EngineSnapshot {
    const snapshot: SqliteSnapshot = new SqliteSnapshot(this, this.#statements, this.pin(), () => {
      this.#readers.delete(snapshot)
    })
    this.#readers.add(snapshot)
    return snapshot
  }

  async write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    for (const change of batch) assert(change.key.length > 0, 'key must not be empty')
    this.#commit(options, (version) => {
      for (const change of batch) {
        const cf = columnFamilies.indexOf(change.cf)
        this.#statements.end.run([version, cf, change.key])
        if (change.type === 'put') this.#statements.put.run([cf, change.key, version, change.value])
      }
    })
  }

  async deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    this.#commit(options, (version) => {
      const family = columnFamilies.indexOf(cf)
      this.#statements.endRange.run([version, family, start, ...toUpperBound(family, end)])
    })
  }

  async syncWal(): Promise<void> {
    this.#checkOpen()
    // SQLite does not sync a commit that changes nothing, so update a marker row to force the sync.
    this.#commit({ sync: true }, (version) => this.#statements.mark.run([version]))
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    this.#checkOpen()
    const family = columnFamilies.indexOf(cf)
    return Number(this.#statements.size.all([family, start, ...toUpperBound(family, end)])[0]!.bytes)
  }

  async close(): Promise<void> {
    if (!this.#isOpen) return
    for (const reader of this.#readers) reader.close()
    this.#isOpen = false
    for (const statement of Object.values(this.#statements)) statement.finalize()
    this.#database.close()
    await this.#lock.release()
  }

  getAt(version: number, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    this.#checkOpen()
    // The library's `get` leaves its statement running, which would keep SQLite from ever checkpointing its WAL.
    const [row] = this.#statements.get.all([columnFamilies.indexOf(cf), key, version, version])
    return row?.value as Uint8Array | undefined
  }

  pin(): Pin {
    this.#checkOpen()
    const version = this.#version
    this.#pins.set(version, (this.#pins.get(version) ?? 0) + 1)
    return {
      version,
      release: () => {
        const left = this.#pins.get(version)! - 1
        if (left === 0) this.#pins.delete(version)
        else this.#pins.set(version, left)
      },
    }
  }

  /** Runs `change` in one synchronous SQLite transaction. Nothing is awaited, so writes are applied in call order. */
  #commit({ sync }: EngineWriteOptions, change: (version: number) => void): void {
    this.#checkOpen()
    if (this.#failure !== undefined) {
      throw new EnginePoisonedError('an earlier write failed: open the engine again', { cause: this.#failure })
    }
    const version = this.#version + 1
    try {
      // Even without a sync the WAL preserves order, so a crash loses only the newest transactions, each atomically.
      this.#database.exec(`pragma synchronous = ${sync ? 'full' : 'normal'}`)
      this.#database.exec('begin')
      change(version)
      const [oldest = version] = this.#pins.keys()
      this.#statements.prune.run([oldest])
      this.#database.exec('commit')
    } catch (cause) {
      // How much of the transaction reached the WAL is unknown until the engine is reopened.
      this.#failure = cause
      if (this.#database.inTransaction) this.#database.exec('rollback')
      throw new EnginePoisonedError('a write failed: open the engine again', { cause })
    }
    this.#version = version
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw new ClosedError('engine')
  }
}

class SqliteSnapshot implements EngineReader, EngineSnapshot {
  readonly #engine: SqliteEngine
  readonly #statements: Statements
  readonly #pin: Pin
  readonly #onRelease: () => void
  readonly #iterators = new Set<SqliteIterator>()
  #isOpen = true

  constructor(engine: SqliteEngine, statements: Statements, pin: Pin, onRelease: () => void) {
    this.#engine = engine
    this.#statements = statements
    this.#pin = pin
    this.#onRelease = onRelease
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    if (!this.#isOpen) throw new ClosedError('engine snapshot')
    return this.#engine.getAt(this.#pin.version, cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return keys.map((key) => this.get(cf, key))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    if (!this.#isOpen) throw new ClosedError('engine snapshot')
    // The iterator needs no pin of its own, because the snapshot's pin outlives it.
    const pin = { version: this.#pin.version, release() {} }
    const iterator: SqliteIterator = new SqliteIterator(this.#statements, pin, cf, options, () => {
      this.#iterators.delete(iterator)
    })
    this.#iterators.add(iterator)
    return iterator
  }

  release(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    for (const iterator of this.#iterators) iterator.close()
    this.#pin.release()
    this.#onRelease()
  }

  close(): void {
    this.release()
  }
}
