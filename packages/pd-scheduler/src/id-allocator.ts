import { assert } from '@stratakv/core'
import { InvalidCountError } from './errors.ts'

/** Number of ids in a window. The disk is written once for each window, and a crash skips at most this many ids. */
export const idWindowCount = 1000
/** Most ids that one call may ask for. */
export const maxIdCount = 1_000_000

/**
 * Gives out ids for stores, regions and peers, which all share one sequence. Ids are taken from a window whose end is durable. A restart
 * goes on behind that end, so no id is given out twice.
 */
export class IdAllocator {
  readonly #saveEnd: (end: number) => Promise<void>
  #next: number
  /** The last id of the durable window. */
  #savedEnd: number
  #saving: Promise<void> | undefined

  /**
   * @param savedEnd the last id of the last window that was saved; 0 when none was
   * @param saveEnd makes the end of a window durable
   */
  constructor(savedEnd: number, saveEnd: (end: number) => Promise<void>) {
    this.#next = savedEnd + 1
    this.#savedEnd = savedEnd
    this.#saveEnd = saveEnd
  }

  /**
   * As {@link IdAllocator.take}, if the window has enough ids left. `undefined`: no id was taken, because the disk has to be written first.
   */
  tryTake(count: number): number | undefined {
    if (this.#next + count - 1 > this.#savedEnd) return undefined
    const first = this.#next
    this.#next += count
    return first
  }

  /** The first of `count` consecutive ids. @throws InvalidCountError, and the errors of saving; the ids are then skipped */
  async take(count: number): Promise<number> {
    if (!Number.isInteger(count) || count < 1 || count > maxIdCount)
      throw new InvalidCountError('id', count, maxIdCount)
    // Taken before the first `await`, so that two callers never see the same `#next`.
    const first = this.#next
    const last = first + count - 1
    assert(Number.isSafeInteger(last + idWindowCount), 'the id space is not used up')
    this.#next = last + 1
    while (last > this.#savedEnd) await (this.#saving ?? this.#extend())
    return first
  }

  #extend(): Promise<void> {
    // The new end covers all callers that wait already, in whole windows.
    const end = this.#savedEnd + Math.ceil((this.#next - 1 - this.#savedEnd) / idWindowCount) * idWindowCount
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
