import {
  type ColumnFamily,
  compareBytes,
  type EngineReader,
  type KeyRange,
  type MaybePromise,
  type Timestamp,
} from '@stratakv/core'
import { openVersionStream, type VersionStream } from '@stratakv/mvcc'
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

/** Opens the versions of the encoded `range`. Those above `checkpoint` are newer, and a row must copy what it keeps of one. */
export function openChanges(
  source: EngineReader,
  cf: ColumnFamily,
  { range, checkpoint }: { readonly range: KeyRange; readonly checkpoint: Timestamp },
): VersionStream {
  return openVersionStream(source, cf, {
    lowerBound: range.start,
    upperBound: range.end,
    timestamp: checkpoint,
    reusesBuffer: true,
  })
}

/** The intersection of two ranges; `undefined` if it is empty. */
export function intersectRanges(left: KeyRange, right: KeyRange): KeyRange | undefined {
  const start = compareBytes(left.start, right.start) >= 0 ? left.start : right.start
  const leftEndsFirst = right.end.length === 0 || (left.end.length > 0 && compareBytes(left.end, right.end) <= 0)
  const end = leftEndsFirst ? left.end : right.end
  return end.length > 0 && compareBytes(start, end) >= 0 ? undefined : { start, end }
}
