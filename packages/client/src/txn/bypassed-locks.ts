import type { Timestamp } from '@stratakv/core'

/**
 * Maximum number of transactions cached per snapshot. The oldest entry is evicted first. The status of an evicted
 * transaction is looked up again when one of its locks is encountered.
 */
const maxTransactionCount = 1024

/**
 * The transactions whose locks a snapshot has encountered and need not wait for. Reads either ignore their locks
 * (`resolved_locks`) or read the locked values as committed (`committed_locks`). Entries stay valid, because the
 * snapshot's timestamp never changes.
 */
export class BypassedLocks {
  readonly #ignorable = new Set<Timestamp>()
  readonly #accessible = new Set<Timestamp>()

  get isEmpty(): boolean {
    return this.#ignorable.size === 0 && this.#accessible.size === 0
  }

  /** Adds transactions by start timestamp. Returns false if all were already known. */
  add(ignorable: readonly Timestamp[], accessible: readonly Timestamp[]): boolean {
    let isNew = false
    for (const startTs of ignorable) isNew = addWithEviction(this.#ignorable, startTs) || isNew
    for (const startTs of accessible) isNew = addWithEviction(this.#accessible, startTs) || isNew
    return isNew
  }

  /** Returns new arrays, because the request keeps a reference to them. */
  toContextFields(): { resolvedLocks: Timestamp[]; committedLocks: Timestamp[] } {
    return { resolvedLocks: [...this.#ignorable], committedLocks: [...this.#accessible] }
  }
}

function addWithEviction(known: Set<Timestamp>, startTs: Timestamp): boolean {
  if (known.has(startTs)) return false
  if (known.size >= maxTransactionCount) {
    const [oldest] = known
    known.delete(oldest!)
  }
  known.add(startTs)
  return true
}
