import type { StoreHistory } from '../data/store-histories.ts'

/** One value per time of its {@link CurveSet}. `null` means no data. */
export interface Curve {
  readonly name: string
  readonly values: readonly (number | null)[]
}

/** Series that share a time axis. */
export interface CurveSet {
  /** Interval start times in Unix milliseconds, ascending. */
  readonly times: readonly number[]
  readonly intervalMs: number
  readonly curves: readonly Curve[]
}

/** The maximum value of a chart, with its series and time. */
export interface Peak {
  readonly curve: string
  readonly timeMs: number
  readonly value: number
}

/** More series than this are hard to distinguish in one chart. */
const maxKinds = 5

/** Returns the most frequent command types, such as `kv_get`. */
export function busiestKinds(histories: readonly StoreHistory[]): string[] {
  const sums = new Map<string, number>()
  for (const [name, values] of histories.flatMap(({ report }) => Object.entries(report?.figures ?? {}))) {
    if (!name.startsWith('rate:')) continue
    const kind = name.slice('rate:'.length)
    sums.set(kind, (sums.get(kind) ?? 0) + values.reduce<number>((sum, value) => sum + (value ?? 0), 0))
  }
  const busy = [...sums].filter(([, sum]) => sum > 0).sort(([, one], [, other]) => other - one)
  return busy.slice(0, maxKinds).map(([kind]) => kind)
}

/** Returns one series per command type across all stores: the sum of `rate`, or the maximum of `p99_ms`. */
export function curvesByKind(
  histories: readonly StoreHistory[],
  kinds: readonly string[],
  figure: 'rate' | 'p99_ms',
): CurveSet {
  const join = figure === 'rate' ? (one: number, other: number) => one + other : Math.max
  return curveSet(
    histories,
    kinds.map((kind) => ({
      name: kind,
      figures: histories.map((history) => valuesByTime(history, `${figure}:${kind}`)),
      join,
    })),
  )
}

/** Returns failed requests per second, with one series for each store that has failures. */
export function failureCurves(histories: readonly StoreHistory[]): CurveSet {
  const failing = histories.map((history) => {
    const names = Object.keys(history.report?.figures ?? {}).filter((name) => name.startsWith('failures:'))
    const figures = names.map((name) => valuesByTime(history, name))
    return { name: `Store ${history.storeId}`, figures, join: (one: number, other: number) => one + other }
  })
  return curveSet(
    histories,
    failing.filter(({ figures }) => figures.length > 0),
  )
}

/** Returns one series per store. */
export function curvesByStore(histories: readonly StoreHistory[], figure: string): CurveSet {
  return curveSet(
    histories,
    histories.map((history) => ({
      name: `Store ${history.storeId}`,
      figures: [valuesByTime(history, figure)],
      join: Math.max,
    })),
  )
}

interface CurveParts {
  readonly name: string
  readonly figures: readonly ReadonlyMap<number, number>[]
  /** Combines values that have the same time. */
  readonly join: (one: number, other: number) => number
}

function curveSet(histories: readonly StoreHistory[], parts: readonly CurveParts[]): CurveSet {
  const reports = histories.flatMap(({ report }) => (report === undefined ? [] : [report]))
  const times = new Set<number>()
  for (const { from, interval_ms, figures } of reports) {
    const count = Math.max(0, ...Object.values(figures).map(({ length }) => length))
    for (let index = 0; index < count; index++) times.add(from + index * interval_ms)
  }
  const sorted = [...times].sort((one, other) => one - other)
  return {
    times: sorted,
    intervalMs: Math.max(0, ...reports.map(({ interval_ms }) => interval_ms)),
    curves: parts.map(({ name, figures, join }) => ({
      name,
      values: sorted.map((time) => {
        const values = figures.flatMap((byTime) => byTime.get(time) ?? [])
        return values.length === 0 ? null : values.reduce((one, other) => join(one, other))
      }),
    })),
  }
}

function valuesByTime({ report }: StoreHistory, figure: string): ReadonlyMap<number, number> {
  const values = report?.figures[figure] ?? []
  return new Map(
    values.flatMap((value, index) => {
      return value === null ? [] : [[report!.from + index * report!.interval_ms, value] as const]
    }),
  )
}

/** Returns the maximum over all series, or `undefined` if they are empty or all zero. */
export function peakOf({ times, curves }: CurveSet): Peak | undefined {
  let peak: Peak | undefined
  for (const { name, values } of curves) {
    for (const [index, value] of values.entries()) {
      if (value !== null && value > (peak?.value ?? 0)) peak = { curve: name, timeMs: times[index]!, value }
    }
  }
  return peak
}

/**
 * Returns the store with the highest value at `timeMs` among the metrics with the given name prefix. Its profile best
 * explains a peak.
 */
export function storeAt(histories: readonly StoreHistory[], figure: string, timeMs: number): number | undefined {
  let found: { readonly storeId: number; readonly value: number } | undefined
  for (const { storeId, report } of histories) {
    if (report === undefined) continue
    const index = Math.floor((timeMs - report.from) / report.interval_ms)
    for (const [name, values] of Object.entries(report.figures)) {
      const value = values[index]
      if (name.startsWith(figure) && typeof value === 'number' && value > (found?.value ?? -1)) {
        found = { storeId, value }
      }
    }
  }
  return found?.storeId
}

/** Downsamples the series to at most `maxRowCount` table rows, keeping the maximum of each. */
export function tableRows({ times, curves }: CurveSet, maxRowCount: number) {
  const length = Math.max(1, Math.ceil(times.length / maxRowCount))
  return Array.from({ length: Math.ceil(times.length / length) }, (_, row) => ({
    timeMs: times[row * length]!,
    values: curves.map(({ values }) => {
      const known = values.slice(row * length, (row + 1) * length).filter((value) => value !== null)
      return known.length === 0 ? undefined : Math.max(...known)
    }),
  }))
}
