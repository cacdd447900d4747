import { type EngineIterator, isPromise, type MaybePromise } from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import { repeat, type TimeSlice } from './time-slice.ts'

/** Runs `body` with the cursor, and closes the cursor afterwards. */
export function withCursor<T>(
  cursor: EngineIterator,
  body: (cursor: EngineIterator) => MaybePromise<T>,
): MaybePromise<T> {
  return withFinally(
    () => body(cursor),
    () => cursor.close(),
  )
}

/** Number of entries visited between clock checks. */
const entriesPerClockCheck = 64

/**
 * Visits all entries within the cursor's bounds, in the given order, until `visit` returns false. Yields to the event
 * loop between time slices.
 */
export function scanCursor(
  cursor: EngineIterator,
  order: 'ascending' | 'descending',
  slice: TimeSlice,
  visit: (key: Uint8Array, value: Uint8Array) => boolean,
): MaybePromise<void> {
  let visitedCount = 0
  let moved = order === 'ascending' ? cursor.seekToFirst() : cursor.seekToLast()
  return repeat(slice, () => {
    for (;;) {
      if (isPromise(moved)) {
        return moved.then((valid) => {
          moved = valid
          return true
        })
      }
      if (!moved || !visit(cursor.key, cursor.value)) return false
      moved = order === 'ascending' ? cursor.next() : cursor.prev()
      // A move must not be in flight during a pause, because nothing would handle its rejection.
      if (++visitedCount % entriesPerClockCheck === 0 && !isPromise(moved)) return true
    }
  })
}
