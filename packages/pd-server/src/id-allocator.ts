import { assert } from '@stratakv/core/internal'
import { invalidCountError } from './errors.ts'

/**
 * Number of ids in an allocation window (PD's `allocStep`). Each window costs one disk write, and a crash skips at most
 * this many ids.
 */
const idAllocStep = 1000
/** Maximum number of ids per call. */
const maxIdCount = 1_000_000

/**
 * Allocates ids for stores, regions and peers from one shared sequence. Ids come from a window whose end is persisted.
 * After a restart, allocation resumes past that end, so no id is allocated twice.
 */
export class IdAllocator {
  readonly #saveEnd: (end: number) => Promise<void>
  #next: number
  /** The last id of the durable window. */
  #savedEnd: number
  #saving: Promise<void> | undefined

  /**
   * @param savedEnd the last id of the persisted window, or 0 if no window has been persisted
   * @param saveEnd persists the end of a new window
   */
  constructor(savedEnd: number, saveEnd: (end: number) => Promise<void>) {
    this.#next = savedEnd + 1
    this.#savedEnd = savedEnd
    this.#saveEnd = saveEnd
  }

  /**
   * Synchronous fast path of {@link IdAllocator.allocate}. Returns `undefined`, and allocates nothing, if a new window
   * must be persisted first.
   */
  tryAllocate(count: number): number | undefined {
    if (this.#next + count - 1 > this.#savedEnd) return undefined
    const first = this.#next
    this.#next += count
    return first
  }

  /**
   * Returns the first of `count` consecutive ids.
   * @throws PD_INVALID_COUNT, or the error from persisting a new window, in which case the ids are skipped
   */
  async allocate(count: number): Promise<number> {
    if (!Number.isInteger(count) || count < 1 || count > maxIdCount) throw invalidCountError('id', count, maxIdCount)
    // Reserved before the first `await`, so that two callers never see the same `#next`.
    const first = this.#next
    const last = first + count - 1
    assert(Number.isSafeInteger(last + idAllocStep), 'the id space is not exhausted')
    this.#next = last + 1
    while (last > this.#savedEnd) await (this.#saving ?? this.#extendWindow())
    return first
  }

  #extendWindow(): Promise<void> {
    // Extend by enough whole windows to cover all waiting callers.
    const end = this.#savedEnd + Math.ceil((this.#next - 1 - this.#savedEnd) / idAllocStep) * idAllocStep
    this.#saving = this.#saveEnd(end).then(
      () => {
        this.#saving = undefined
        this.#savedEnd = end
      },
      (error) => {
        this.#saving = undefined
        throw error
      },
    )
    return this.#saving
  }
}
