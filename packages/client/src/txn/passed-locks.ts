import type { Timestamp } from '@stratakv/core'

/** Most transactions that a snapshot remembers. The oldest are forgotten, and looked up again when one of their locks is met. */
const maxTransactionCount = 1024

/**
 * Transactions whose locks a snapshot has met and need not wait for. Reads either step over their locks or read through them. This stays
 * true, because the snapshot's timestamp does not change.
 */
export class PassedLocks {
  readonly #passable = new Set<Timestamp>()
  readonly #readable = new Set<Timestamp>()

  get isEmpty(): boolean {
    return this.#passable.size === 0 && this.#readable.size === 0
  }

  /** False: all of them were known before. */
  add(passable: readonly Timestamp[], readable: readonly Timestamp[]): boolean {
    let isNew = false
    for (const startTs of passable) isNew = addTo(this.#passable, startTs) || isNew
    for (const startTs of readable) isNew = addTo(this.#readable, startTs) || isNew
    return isNew
  }

  /** New lists, because the request keeps them. */
  lists(): { resolvedLocks: Timestamp[]; committedLocks: Timestamp[] } {
    return { resolvedLocks: [...this.#passable], committedLocks: [...this.#readable] }
  }
}

function addTo(known: Set<Timestamp>, startTs: Timestamp): boolean {
  if (known.has(startTs)) return false
  if (known.size >= maxTransactionCount) {
    const [oldest] = known
    known.delete(oldest!)
  }
  known.add(startTs)
  return true
}
