import type { MaybePromise } from './maybe-promise.ts'

/** Key-value pairs in one buffer, which its producer reuses for the next batch. The consumer must not modify it. */
export interface PairBatch {
  readonly count: number
  readonly bytes: Uint8Array
  /** Four offsets into `bytes` for each pair: the start and the end of its key, and the start and the end of its value. */
  readonly offsets: Int32Array
}

/** Returns the pairs of a batch as views of one new buffer, which outlive the batch. The buffer has at most twice their size. */
export function copyPairs({ count, bytes, offsets }: PairBatch): { key: Uint8Array; value: Uint8Array }[] {
  const fieldCount = 2 * count
  let spanBytes = 0
  let pairBytes = 0
  for (let field = 0; field < fieldCount; field++) {
    spanBytes = Math.max(spanBytes, offsets[2 * field + 1]!)
    pairBytes += offsets[2 * field + 1]! - offsets[2 * field]!
  }

  // One copy is cheaper than one for each field, but the batch may be a small part of its buffer.
  const isDense = 2 * pairBytes >= spanBytes
  const copied = isDense ? new Uint8Array(bytes.subarray(0, spanBytes)) : new Uint8Array(pairBytes)
  const { buffer } = copied
  let usedBytes = 0
  const viewOf = (field: number) => {
    const start = offsets[2 * field]!
    const length = offsets[2 * field + 1]! - start
    if (isDense) return new Uint8Array(buffer, start, length)
    copied.set(bytes.subarray(start, start + length), usedBytes)
    usedBytes += length
    return new Uint8Array(buffer, usedBytes - length, length)
  }

  const pairs: { key: Uint8Array; value: Uint8Array }[] = []
  for (let field = 0; field < fieldCount; field += 2) pairs.push({ key: viewOf(field), value: viewOf(field + 1) })
  return pairs
}

/** Copies pairs into a new batch. It is the inverse of {@link copyPairs}. */
export function packPairs(pairs: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): PairBatch {
  const bytes = new Uint8Array(pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0))
  const offsets = new Int32Array(4 * pairs.length)
  let end = 0
  for (const [index, { key, value }] of pairs.entries()) {
    const valueStart = end + key.length
    bytes.set(key, end)
    bytes.set(value, valueStart)
    offsets[4 * index] = end
    offsets[4 * index + 1] = offsets[4 * index + 2] = valueStart
    end = valueStart + value.length
    offsets[4 * index + 3] = end
  }
  return { count: pairs.length, bytes, offsets }
}

/** The visible key-value pairs of a read, in batches. Await each call before the next one. */
export interface RangeScan {
  /**
   * Returns up to `limit` further pairs, or none at the end. The caller must not modify them. It first calls `pause`.
   * A lock fails the call that reaches it, after the pairs in front of it have been returned. That error has the
   * code `MVCC_KEY_IS_LOCKED`.
   */
  next(limit: number): MaybePromise<readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]>
  /** Like `next`, without an object for each pair. The batch is valid until the next call of either, or the end of the read. */
  nextBatch(limit: number): MaybePromise<PairBatch>
  /**
   * The applied index of the region's Raft log. Reads with the same index see the same data, except after UnsafeDestroyRange.
   * `undefined` if the store is not replicated.
   */
  appliedIndex(): MaybePromise<number | undefined>
  /** False if the pairs so far would be the same at any later timestamp, as long as the applied index stays the same. */
  readonly mayHaveNewerData: boolean
  /**
   * Yields to the event loop if the read has used up its time slice. Call it during long computations. Rejects if the
   * request's deadline has passed or the client has cancelled it.
   */
  pause(): MaybePromise<void>
  /** Lets other long reads run, of which the store runs one at a time. Call it before waiting for anything but this scan. */
  suspend(): void
  /**
   * Counts memory against the store's quota for responses, until the read ends. A negative number returns memory.
   * @throws ServerIsBusyError if other reads have used up the quota
   */
  charge(bytes: number): void
}
