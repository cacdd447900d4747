import { compareBytes, equalBytes, type KeyRange, type RegionWithLeader, type Timestamp } from '@stratakv/core'
import type { CallScope } from '../call-scope.ts'
import type { ChangeSource } from './change-source.ts'

/** A subrange of the subscribed range, with its own resolved timestamp. */
export interface Span {
  readonly source: ChangeSource
  /** The range, encoded like region boundaries. */
  readonly keys: KeyRange
  /** All changes to these keys up to this timestamp have arrived. */
  resolvedTs: Timestamp
  /** Backoff state accumulated since the span's subscription was last live. Undefined if there has been no backoff. */
  scope: CallScope | undefined
}

/** The subrange that one region holds, and that region's route. */
export interface RoutedRange {
  readonly keys: KeyRange
  readonly route: RegionWithLeader
}

/**
 * Splits a range by region. `rest` starts at the first key that none of the regions covers, and is undefined if they
 * cover the whole range.
 */
export function splitRangeByRegion(
  keys: KeyRange,
  routes: readonly RegionWithLeader[],
): { readonly subranges: readonly RoutedRange[]; readonly rest: KeyRange | undefined } {
  const subranges: RoutedRange[] = []
  let rest = keys
  for (;;) {
    const { start, end } = rest
    const route = routes.find(
      ({ region }) => compareBytes(region.startKey, start) <= 0 && isBeforeEnd(start, region.endKey),
    )
    if (route === undefined) return { subranges, rest }
    const { endKey } = route.region
    if (endKey.length === 0 || (end.length > 0 && compareBytes(end, endKey) <= 0)) {
      subranges.push({ keys: rest, route })
      return { subranges, rest: undefined }
    }
    subranges.push({ keys: { start, end: endKey }, route })
    rest = { start: endKey, end }
  }
}

export function isWithinRegion(keys: KeyRange, route: RegionWithLeader): boolean {
  return splitRangeByRegion(keys, [route]).rest === undefined
}

/** Merges adjacent spans. All resulting spans get the lowest resolved timestamp of the input. */
export function mergeAdjacentSpans(spans: readonly Span[]): readonly Span[] {
  let { resolvedTs } = spans[0]!
  for (const span of spans) if (span.resolvedTs < resolvedTs) resolvedTs = span.resolvedTs
  const joined: Span[] = []
  for (const span of [...spans].sort((left, right) => compareBytes(left.keys.start, right.keys.start))) {
    const last = joined[joined.length - 1]
    const { start, end } = span.keys
    if (last !== undefined && last.keys.end.length > 0 && equalBytes(last.keys.end, start)) {
      joined[joined.length - 1] = { ...last, keys: { start: last.keys.start, end } }
    } else joined.push({ ...span, resolvedTs })
  }
  return joined
}

function isBeforeEnd(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0
}
