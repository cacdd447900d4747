import type { RocksdbDatabase, RocksdbSession } from './rocksdb-binding.ts'

/**
 * A reference-counted RocksDB snapshot, shared by all readers that start between two writes. Even point reads need a
 * snapshot: they run on another thread some time after the call, and must not see writes made in the meantime.
 */
export class RocksdbSharedSnapshot {
  readonly session: RocksdbSession
  #refCount = 0
  /** True once the database has changed. A retired snapshot is not given to new readers. */
  #retired = false

  constructor(db: RocksdbDatabase) {
    this.session = db.snapshot()
  }

  acquire(): void {
    this.#refCount++
  }

  release(): void {
    this.#refCount--
    this.#closeIfUnused()
  }

  /** Must be called when the database has changed. The snapshot must not be given to new readers afterwards. */
  retire(): void {
    this.#retired = true
    this.#closeIfUnused()
  }

  #closeIfUnused(): void {
    // Not awaited, because releasing a snapshot cannot fail. In-flight reads can still use it.
    if (this.#refCount === 0 && this.#retired) void this.session.close()
  }
}
