import type { LevelDatabase } from './write-queue.ts'

export type LevelSnapshot = ReturnType<LevelDatabase['snapshot']>

/**
 * The state of the database between two writes, shared by all snapshots and iterators created in that interval.
 *
 * A LevelDB snapshot costs about as much as two point reads, and most are released before the next write. So a version
 * starts without one, and its users read the database directly. Before the next write, `pin` takes the snapshot, but
 * only if the version is still in use.
 *
 * No read can see part of that write: `pin` runs on the event loop immediately before the write is submitted, and a
 * threaded read fixes its view during the call that starts it.
 */
export class LevelVersion {
  readonly #db: LevelDatabase
  #snapshot: LevelSnapshot | undefined
  #refCount = 0
  /** True once the database has changed. A retired version gets no new users. */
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
   * Must be called before the database changes. Takes the snapshot if the version has users. Otherwise returns false,
   * and the version must not be used again.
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
    this.#free()
  }

  /** Must be called when the database has changed. The version must get no new users from then on. */
  retire(): void {
    this.#retired = true
    this.#free()
  }

  #free(): void {
    if (this.#refCount > 0 || !this.#retired) return
    // Not awaited: closing waits for running reads by itself, and cannot fail.
    void this.#snapshot?.close()
    this.#snapshot = undefined
  }
}
