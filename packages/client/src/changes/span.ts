import { compareBytes, equalBytes, type RegionWithLeader, type Timestamp } from '@stratakv/core'
import type { ByteRange } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import type { ChangeSource } from './change-source.ts'

/** A part of the followed keys, with its own progress. */
export interface Span {
  readonly source: ChangeSource
  /** In the form that the boundaries of regions have. */
  readonly keys: ByteRange
  /** Every change of these keys up to here has arrived. */
  resolved: Timestamp
  /** The waits since the keys were last followed. Absent: there were none. */
  scope: CallScope | undefined
}

/** The part of a range that one region holds. */
export interface RoutedKeys {
  readonly keys: ByteRange
  readonly route: RegionWithLeader
}

/**
 * Divides a range by the regions that hold it. `rest` begins at the first key that is in none of them; it is absent when all keys are.
 */
export function divideKeys(
  keys: ByteRange,
  routes: readonly RegionWithLeader[],
): { readonly parts: readonly RoutedKeys[]; readonly rest: ByteRange | undefined } {
  const parts: RoutedKeys[] = []
  let rest = keys
  for (;;) {
    const { start, end } = rest
    const route = routes.find(
      ({ region }) => compareBytes(region.startKey, start) <= 0 && isBeforeEnd(start, region.endKey),
    )
    if (route === undefined) return { parts, rest }
    const { endKey } = route.region
    if (endKey.length === 0 || (end.length > 0 && compareBytes(end, endKey) <= 0)) {
      parts.push({ keys: rest, route })
      return { parts, rest: undefined }
    }
    parts.push({ keys: { start, end: endKey }, route })
    rest = { start: endKey, end }
  }
}

export function isWithinRegion(keys: ByteRange, route: RegionWithLeader): boolean {
  return divideKeys(keys, [route]).rest === undefined
}

/** Joins spans that touch each other. They all count as resolved up to the lowest timestamp of any. */
export function joinSpans(spans: readonly Span[]): readonly Span[] {
  let { resolved } = spans[0]!
  for (const span of spans) if (span.resolved < resolved) resolved = span.resolved
  const joined: Span[] = []
  for (const span of [...spans].sort((left, right) => compareBytes(left.keys.start, right.keys.start))) {
    const last = joined[joined.length - 1]
    const { start, end } = span.keys
    if (last !== undefined && last.keys.end.length > 0 && equalBytes(last.keys.end, start)) {
      joined[joined.length - 1] = { ...last, keys: { start: last.keys.start, end } }
    } else joined.push({ ...span, resolved })
  }
  return joined
}

function isBeforeEnd(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0
}
