import { setImmediate } from '@stratakv/core/internal'
import type { NativeTransaction } from './binding.ts'
import { commitNumberKey, type Database } from './database.ts'

/** A state of the database that several readers share. */
export interface SharedSnapshot {
  refCount: number
  /** The read-only transaction that holds RocksDB's snapshot. `undefined` until a read or a commit needs it. */
  transaction: NativeTransaction | undefined
}

/**
 * All readers between two commits share one snapshot. It is taken as late as possible, at its first read or before the
 * next commit, so readers that a cache above the engine serves usually cost nothing.
 */
export class SharedSnapshots {
  readonly #database: Database
  #current: SharedSnapshot = { refCount: 0, transaction: undefined }
  readonly #pinned = new Set<SharedSnapshot>()
  /** Snapshots that were read or released in this event loop iteration. */
  readonly #touched = new Set<SharedSnapshot>()

  constructor(database: Database) {
    this.#database = database
  }

  acquire(snapshot = this.#current): SharedSnapshot {
    snapshot.refCount++
    return snapshot
  }

  release(snapshot: SharedSnapshot): void {
    if (--snapshot.refCount === 0 && snapshot !== this.#current) this.#touch(snapshot)
  }

  /** Returns the id by which the binding reads from `snapshot`. A read-only database needs none. */
  idOf(snapshot: SharedSnapshot): number | undefined {
    if (this.#database.isReadOnly) return undefined
    this.#touch(snapshot)
    if (snapshot.transaction !== undefined) return snapshot.transaction.id
    const { native, handles } = this.#database
    const transaction = new native.Transaction(handles.default)
    snapshot.transaction = transaction
    this.#pinned.add(snapshot)
    // A transaction takes its snapshot at its first read.
    this.#database.get('meta', commitNumberKey, transaction.id, native.constants.ONLY_IF_IN_MEMORY_CACHE_FLAG)
    return transaction.id
  }

  beforeCommit(): void {
    if (this.#current.refCount > 0) this.idOf(this.#current)
  }

  afterCommit(): void {
    if (this.#current.transaction === undefined) return
    this.#touch(this.#current)
    this.#current = { refCount: 0, transaction: undefined }
  }

  /** Call it after closing an iterator that has outlived its event loop iteration. The binding has kept it for reuse. */
  trimIterators(): void {
    for (const snapshot of this.#pinned) this.#touch(snapshot)
  }

  close(): void {
    for (const snapshot of this.#pinned) this.#unpin(snapshot)
  }

  #touch(snapshot: SharedSnapshot): void {
    if (this.#touched.size === 0) setImmediate(this.#cleanUp)
    this.#touched.add(snapshot)
  }

  readonly #cleanUp = (): void => {
    for (const snapshot of this.#touched) {
      // The current snapshot keeps no old data alive, and taking it again would cost as much as several reads.
      if (snapshot.refCount === 0 && snapshot !== this.#current) this.#unpin(snapshot)
      else snapshot.transaction?.trimIterators()
    }
    this.#touched.clear()
  }

  #unpin(snapshot: SharedSnapshot): void {
    snapshot.transaction?.abort()
    snapshot.transaction = undefined
    this.#pinned.delete(snapshot)
  }
}
