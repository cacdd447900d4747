import { compareBytes, type EngineIterator, type KeyRange, type MaybePromise, type Steps, wait } from '@stratakv/core'
import { isVersionOf, keyOf, PackedVersions, versionsEnd } from '@stratakv/mvcc'
import type { ChangeRow } from './change-row.ts'

/** An incremental scan: reads, page by page, a region's changes between a subscription's checkpoint and its start. */
export interface ChangeScan {
  /**
   * Returns the next rows, possibly none; `undefined` at the end. Visits a bounded number of records, so that it does
   * not block the event loop for long.
   */
  next(): MaybePromise<readonly ChangeRow[] | undefined>
  /** Idempotent. The snapshot stays open. */
  close(): void
}

/** Maximum number of records visited per page. Visiting this many takes a few milliseconds. */
export const maxPageRecords = 1024
/** Size at which a page is full. The row that crosses this limit is still included in the page. */
export const maxPageBytes = 1024 * 1024

/**
 * Number of `next` calls over the old versions of a key before the cursor falls back to a seek (TiKV's `SEEK_BOUND`).
 */
const seekBound = 8

/**
 * Moves the cursor, which is at a version up to the checkpoint, past that key or further, but not past any later change.
 * Returns the number of records that it has passed in the engine's buffer.
 *
 * @param checkpoint a result of `timestampSuffix`
 */
export function* skipOldVersions(cursor: EngineIterator, checkpoint: Uint8Array): Steps<number> {
  const packed = PackedVersions.at(cursor)
  let count = 1
  if (packed !== undefined) {
    while (count < packed.count && packed.isVersioned(count) && packed.isAtOrBelow(count, checkpoint)) count++
    cursor.skip!(count - 1)
  }
  yield* skipVersions(cursor, keyOf(cursor.key))
  return count
}

function* skipVersions(cursor: EngineIterator, key: Uint8Array): Steps<void> {
  for (let step = 0; step < seekBound; step++) {
    yield* wait(cursor.next())
    if (!cursor.valid || !isVersionOf(cursor.key, key)) return
  }
  yield* wait(cursor.seek(versionsEnd(key)))
}

/** The intersection of two ranges; `undefined` if it is empty. */
export function intersectRanges(left: KeyRange, right: KeyRange): KeyRange | undefined {
  const start = compareBytes(left.start, right.start) >= 0 ? left.start : right.start
  const leftEndsFirst = right.end.length === 0 || (left.end.length > 0 && compareBytes(left.end, right.end) <= 0)
  const end = leftEndsFirst ? left.end : right.end
  return end.length > 0 && compareBytes(start, end) >= 0 ? undefined : { start, end }
}
