import type { LevelDatabase } from './write-queue.ts'

export type LevelSnapshot = ReturnType<LevelDatabase['snapshot']>

/**
 * A lazy snapshot: the state of the database between two writes, shared by all snapshots and iterators created in that
 * interval. It is unrelated to LevelDB's own `Version`, which is a set of SST files.
 *
 * A LevelDB snapshot costs about as much as two point reads, and most readers finish before the next write. So a
 * version starts without a snapshot, and its readers read the database directly. Before the next write, `pin` takes the
 * snapshot, but only if the version is still in use.
 *
 * No read can see part of that write: `pin` runs on the event loop immediately before the write is submitted, and a
 * threaded read takes an implicit snapshot synchronously when it is submitted.
 */
export class LevelVersion {
  readonly #db: LevelDatabase
  #snapshot: LevelSnapshot | undefined
  #refCount = 0
  /** True once the database has changed. A retired version must not be acquired again. */
  #retired = false

  constructor(db: LevelDatabase) {
    this.#db = db
  }

  /** The LevelDB snapshot of this version. Undefined as long as the database has not changed; a read then needs no snapshot. */
  get snapshot(): LevelSnapshot | undefined {
    return this.#snapshot
  }

  /** Takes the LevelDB snapshot immediately. Needed if the version is created during a write. */
  takeSnapshot(): void {
    this.#snapshot ??= this.#db.snapshot()
  }

  /**
   * Must be called before the database changes. If the version is still in use, takes the snapshot and returns true.
   * Otherwise returns false, and the version must not be used again.
   */
  pin(): boolean {
    if (this.#refCount > 0) this.takeSnapshot()
    return this.#refCount > 0
  }

  acquire(): void {
    this.#refCount++
  }

  release(): void {
    this.#refCount--
    this.#closeIfUnused()
  }

  /** Must be called when the database has changed. The version must not be acquired afterwards. */
  retire(): void {
    this.#retired = true
    this.#closeIfUnused()
  }

  #closeIfUnused(): void {
    if (this.#refCount > 0 || !this.#retired) return
    // Not awaited: `close` itself waits for in-flight reads, and cannot fail.
    void this.#snapshot?.close()
    this.#snapshot = undefined
  }
}
