import { type KeyRange, keyInRange } from '@stratakv/core'

/** A period in which no range deletion began or ended. Only commands in flight keep old periods alive. */
export interface DeletionPeriod {
  readonly inFlight: readonly KeyRange[]
  next: DeletionPeriod | undefined
}

/**
 * Detects commands that have read keys before a range deletion and would write them after it. Latches cannot prevent
 * that, because they cover single keys. A commit would otherwise leave a write record whose value is deleted.
 */
export class RangeDeletionFence {
  #current: DeletionPeriod = { inFlight: [], next: undefined }

  /** A command reads this before it requests its snapshot. */
  get current(): DeletionPeriod {
    return this.#current
  }

  /** Call before the deletion is submitted to the Kv. Writes that were submitted earlier are applied before it. */
  begin(range: KeyRange): void {
    this.#advance([...this.#current.inFlight, range])
  }

  /** Call with the same object when the Kv has responded. */
  end(range: KeyRange): void {
    this.#advance(this.#current.inFlight.filter((each) => each !== range))
  }

  /** True if a deletion of one of the keys has been in flight during or after `since`. */
  conflicts(since: DeletionPeriod, keys: readonly Uint8Array[]): boolean {
    for (let period: DeletionPeriod | undefined = since; period !== undefined; period = period.next) {
      for (const { start, end } of period.inFlight) if (keys.some((key) => keyInRange(key, start, end))) return true
    }
    return false
  }

  #advance(inFlight: readonly KeyRange[]): void {
    const next = { inFlight, next: undefined }
    this.#current.next = next
    this.#current = next
  }
}
