import { ParseError } from './parse-error.ts'

/**
 * Maximum number of fields in one network message, including nested fields and list elements. This is enough for
 * 600,000 key-value pairs with a TTL each, or 500,000 Raft entries. For comparison, clients split batches at 16 KiB and
 * Raft splits messages at 1 MiB.
 */
export const maxMessageFields = 2_500_000

/**
 * Counts and limits the fields that a decoder reads from one untrusted message. A size limit alone does not bound
 * memory, because two bytes on the wire can become an object of a hundred bytes.
 */
export class FieldBudget {
  readonly #maxCount: number
  #usedCount = 0

  constructor(maxCount: number = maxMessageFields) {
    this.#maxCount = maxCount
  }

  get usedCount(): number {
    return this.#usedCount
  }

  /**
   * Counts `count` fields or list elements against the limit. Call it before allocating them.
   * @throws TOO_MANY_FIELDS
   */
  take(count: number): void {
    this.#usedCount += count
    if (this.#usedCount > this.#maxCount)
      throw new ParseError(
        'TOO_MANY_FIELDS',
        `the message has more than ${this.#maxCount} fields and list elements; split it into smaller batches`,
      )
  }
}
