import type { RocksdbDatabase, RocksdbSession } from './rocksdb-binding.ts'

/**
 * The state of the database between two writes, shared by all readers in that interval. It takes a RocksDB snapshot up
 * front, because reads start on another thread some time after the call, and must not see writes made since.
 */
export class RocksdbVersion {
  readonly session: RocksdbSession
  #refCount = 0
  /** True once the database has changed. A retired version gets no new users. */
  #retired = false

  constructor(db: RocksdbDatabase) {
    this.session = db.snapshot()
  }

  acquire(): void {
    this.#refCount++
  }

  release(): void {
    this.#refCount--
    this.#free()
  }

  /** Must be called when the database has changed. The version must get no new users from then on. */
  retire(): void {
    this.#retired = true
    this.#free()
  }

  #free(): void {
    // Not awaited, because releasing a snapshot cannot fail. Running reads can still use it.
    if (this.#refCount === 0 && this.#retired) void this.session.close()
  }
}
