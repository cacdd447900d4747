import { StrataError } from './errors.ts'

/**
 * Maximum number of fields in one network message, including nested fields and list elements. This is enough for
 * 600,000 key-value pairs with a TTL each, or 500,000 Raft entries. For comparison, clients split batches at 16 KiB and
 * Raft splits messages at 1 MiB.
 */
export const maxMessageFields = 2_500_000

/** A message has more fields than its {@link FieldBudget} allows. Not retryable. */
export class TooManyFieldsError extends StrataError {
  readonly code = 'TOO_MANY_FIELDS'

  constructor(maxCount: number) {
    super(`the message has more than ${maxCount} fields and list elements; split it into smaller batches`)
  }
}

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
   * @throws TooManyFieldsError
   */
  take(count: number): void {
    this.#usedCount += count
    if (this.#usedCount > this.#maxCount) throw new TooManyFieldsError(this.#maxCount)
  }
}
