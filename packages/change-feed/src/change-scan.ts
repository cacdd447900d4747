import { compareBytes, type EngineIterator, type MaybePromise, type RequestRange } from '@stratakv/core'
import { isVersionOf, type Steps, versionsEnd, wait } from '@stratakv/mvcc'
import type { ChangeRow } from './change-row.ts'

/** Reads, page by page, what was changed in a region before a subscription began. */
export interface ChangeScan {
  /** The next rows, perhaps none; `undefined` at the end. Looks at a limited number of records, so that it does not block others for long. */
  next(): MaybePromise<readonly ChangeRow[] | undefined>
  /** Idempotent. The snapshot stays open. */
  close(): void
}

/** Records that one page looks at. A thousand of them take a few milliseconds. */
export const maxPageRecords = 1024
/** Size at which a page is full. The row that reaches it is still included. */
export const maxPageBytes = 1024 * 1024

/** Older versions of a key that are stepped over one by one before the cursor seeks the next key. */
const stepsBeforeSeek = 8

/** Moves the cursor from a version of `key` behind the last one. */
export function* leaveKey(cursor: EngineIterator, key: Uint8Array): Steps<void> {
  for (let step = 0; step < stepsBeforeSeek; step++) {
    yield* wait(cursor.next())
    if (!cursor.valid || !isVersionOf(cursor.key, key)) return
  }
  yield* wait(cursor.seek(versionsEnd(key)))
}

/** The keys that are in both ranges. `undefined`: there are none. */
export function commonRange(left: RequestRange, right: RequestRange): RequestRange | undefined {
  const start = compareBytes(left.start, right.start) >= 0 ? left.start : right.start
  const isLeftEnd = right.end.length === 0 || (left.end.length > 0 && compareBytes(left.end, right.end) <= 0)
  const end = isLeftEnd ? left.end : right.end
  return end.length > 0 && compareBytes(start, end) >= 0 ? undefined : { start, end }
}
