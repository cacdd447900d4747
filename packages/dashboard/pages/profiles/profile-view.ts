import type { ProfileKind } from './stored-profile.ts'

const minuteMs = 60_000
const hourMs = 60 * minuteMs

/** The selectable time spans of the utilization chart. */
export const spans = {
  '1h': { title: '1 hour', hours: 1 },
  '6h': { title: '6 hours', hours: 6 },
  '1d': { title: '1 day', hours: 24 },
  '3d': { title: '3 days', hours: 3 * 24 },
  '30d': { title: '30 days', hours: 30 * 24 },
} as const

export const kinds: Readonly<Record<ProfileKind, { readonly title: string }>> = {
  cpu: { title: 'CPU' },
  heap: { title: 'Heap' },
  activity: { title: 'Activity' },
}

/** The predefined comparison targets. The user can also compare with a specific store or with the saved baseline. */
export const comparisons = {
  none: { title: 'nothing' },
  others: { title: 'the other stores' },
  before: { title: 'the preceding period' },
  hour: { title: 'an hour earlier' },
  day: { title: 'the same time yesterday' },
  week: { title: 'the same time a week ago' },
} as const

export type SpanName = keyof typeof spans

/** A time range in Unix milliseconds, end exclusive. */
export interface TimeRange {
  readonly fromMs: number
  readonly toMs: number
}

/** Selects the profiles to aggregate. */
export interface ProfileSelection extends TimeRange {
  /** `undefined` selects all stores. */
  readonly storeId: number | undefined
}

/** The state of the page, stored entirely in the URL. */
export interface ProfileView {
  /** The time span of the utilization chart. Default: one day, or less for a new cluster. */
  readonly span: SpanName | undefined
  /** The selected time range. Default: the last ten minutes. */
  readonly time: TimeRange | undefined
  readonly storeId: number | undefined
  readonly kind: ProfileKind
  /** Default: all threads. */
  readonly thread: string | undefined
  /** A key of `comparisons`, a store such as `store-3`, or `baseline`. */
  readonly compareWith: string
  /** The selection that the user saved with “Set as baseline”. */
  readonly baseline: ProfileSelection | undefined
  /** Highlights functions whose name or file contains this string. */
  readonly search: string
  /** The `FlameBox.id` of the box that the flame graph is zoomed in on. */
  readonly zoom: string | undefined
}

/** Length of the time range whose profiles are shown if the user has not selected a range. */
const defaultSelectionMs = 10 * minuteMs

/** Reads the view from the URL parameters, ignoring invalid values. */
export function parseProfileView(getParam: (name: string) => string | undefined): ProfileView {
  const oneOf = <T extends string>(name: string, choices: Readonly<Record<T, unknown>>): T | undefined => {
    const value = getParam(name)
    return value !== undefined && Object.hasOwn(choices, value) ? (value as T) : undefined
  }
  const parseInteger = (text: string | undefined) => (/^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined)
  const time = toTimeRange(parseInteger(getParam('from')), parseInteger(getParam('to')))
  const [baselineFrom, baselineTo, baselineStore] = (getParam('baseline') ?? '').split('-').map(parseInteger)
  const baselineTime = toTimeRange(baselineFrom, baselineTo)
  const compareWith = getParam('compareWith') ?? 'none'
  const isValidComparison =
    Object.hasOwn(comparisons, compareWith) ||
    /^store-\d{1,15}$/.test(compareWith) ||
    (compareWith === 'baseline' && baselineTime)
  return {
    span: oneOf('span', spans),
    time,
    storeId: parseInteger(getParam('node')),
    kind: oneOf('kind', kinds) ?? 'cpu',
    thread: getParam('thread') || undefined,
    compareWith: isValidComparison ? compareWith : 'none',
    baseline: baselineTime && { ...baselineTime, storeId: baselineStore },
    search: getParam('search') ?? '',
    zoom: getParam('zoom') || undefined,
  }
}

function toTimeRange(fromMs: number | undefined, toMs: number | undefined): TimeRange | undefined {
  if (fromMs === undefined || toMs === undefined) return undefined
  // Widen a single instant to 1 ms, so that it selects the profile that covers that instant.
  return fromMs <= toMs ? { fromMs, toMs: Math.max(toMs, fromMs + 1) } : undefined
}

/** Encodes the `baseline` URL parameter, which {@link parseProfileView} parses. */
export function encodeBaseline({ fromMs, toMs, storeId }: ProfileSelection): string {
  return [fromMs, toMs, ...(storeId === undefined ? [] : [storeId])].join('-')
}

/** Returns the selection of profiles that a view shows. */
export function selectedProfiles({ time, storeId }: ProfileView, nowMs: number): ProfileSelection {
  const toMs = Math.ceil(nowMs / minuteMs) * minuteMs
  return { ...(time ?? { fromMs: toMs - defaultSelectionMs, toMs }), storeId }
}

/**
 * Returns the selection to compare with, or `undefined` for no comparison. If `isExcluded` is set, the selection covers
 * all stores except `storeId`.
 */
export function comparisonSelection(
  { compareWith, baseline }: ProfileView,
  selected: ProfileSelection,
): (ProfileSelection & { readonly isExcluded?: boolean }) | undefined {
  const { fromMs, toMs, storeId } = selected
  const shiftBack = (ms: number) => ({ fromMs: fromMs - ms, toMs: toMs - ms, storeId })
  const [, store] = /^store-(\d+)$/.exec(compareWith) ?? []
  if (store !== undefined) return { ...selected, storeId: Number(store) }
  if (compareWith === 'baseline') return baseline
  if (compareWith === 'others') return { ...selected, isExcluded: true }
  // Each profile covers one minute. A range shorter than that is shifted by a full minute, so that it selects a
  // different profile.
  if (compareWith === 'before') return shiftBack(Math.max(minuteMs, toMs - fromMs))
  if (compareWith === 'hour') return shiftBack(hourMs)
  if (compareWith === 'day') return shiftBack(24 * hourMs)
  if (compareWith === 'week') return shiftBack(7 * 24 * hourMs)
  return undefined
}

/**
 * Returns the time range of the utilization chart. If the selection starts before the latest span, the range moves back
 * to it in steps of half a span, so that the chart does not shift on every click.
 */
export function chartRange({ span, time }: Pick<ProfileView, 'span' | 'time'>, nowMs: number): TimeRange {
  const lengthMs = spans[span ?? '1d'].hours * hourMs
  const endMs = Math.ceil(nowMs / minuteMs) * minuteMs
  const latest = { fromMs: endMs - lengthMs, toMs: endMs }
  if (time === undefined || time.fromMs >= latest.fromMs) return latest
  const middleMs = (time.fromMs + time.toMs) / 2
  const fromMs = Math.floor(middleMs / (lengthMs / 2) - 0.5) * (lengthMs / 2)
  return { fromMs, toMs: fromMs + lengthMs }
}

/**
 * Crops a range to the part that has data, so that the first minutes of a new cluster fill the chart instead of a small
 * part of a one-day axis.
 *
 * @param firstMs the earliest time that must be visible
 */
export function cropRange({ fromMs, toMs }: TimeRange, firstMs: number): TimeRange {
  const hours = [1 / 6, 1, 6].find((candidate) => firstMs >= toMs - candidate * hourMs)
  return { fromMs: hours === undefined ? fromMs : Math.max(fromMs, toMs - hours * hourMs), toMs }
}
