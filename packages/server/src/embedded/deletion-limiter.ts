import { type Kv, type Modify, StoreDiskFullError, type StoreId } from '@stratakv/core'

/**
 * Relative to its size, a deletion must find this much free space: it and then its garbage collection are each written to
 * the Raft log, the WAL and the data files, and half of the space is left to compactions.
 */
const spaceFactor = 12
const recordOverheadBytes = 32

interface DeletionLimiterDeps {
  /** Returns the free disk space if it is below `storage.reserve-space`. */
  scarceBytes(): number | undefined
  unixMs(): number
}

/**
 * A deletion takes disk space until GC has removed it, so it is accepted on a full disk. This keeps deletions from getting
 * so far ahead of GC that they use up the reserve, without which GC cannot run and the database cannot open.
 */
export class DeletionLimiter {
  readonly #deps: DeletionLimiterDeps
  #uncollectedBytes = 0
  #lastDeletionMs = 0

  constructor(deps: DeletionLimiterDeps) {
    this.#deps = deps
  }

  wrap(next: Kv, storeId: StoreId): Kv {
    const reason = 'too little space is left for more deletions until the earlier ones have been garbage collected'
    return {
      snapshot: (context, read) => next.snapshot(context, read),
      write: (context, changes, onStage) =>
        context.addsData === false && !this.#admit(changes)
          ? Promise.reject(new StoreDiskFullError([storeId], reason))
          : next.write(context, changes, onStage),
    }
  }

  /** Reports that the versions up to this time have been removed. */
  onCollected(safePointMs: number): void {
    if (safePointMs > this.#lastDeletionMs) this.#uncollectedBytes = 0
  }

  #admit(changes: readonly Modify[]): boolean {
    const scarceBytes = this.#deps.scarceBytes()
    if (scarceBytes === undefined) return true
    if (spaceFactor * this.#uncollectedBytes > scarceBytes) return false
    for (const change of changes)
      if (change.type === 'put') this.#uncollectedBytes += change.key.length + change.value.length + recordOverheadBytes
    this.#lastDeletionMs = this.#deps.unixMs()
    return true
  }
}
