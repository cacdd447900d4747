import type { StoreHistory } from '../data/store-histories.ts'

/** A named series with one value for each timestamp of its {@link SeriesSet}. `null` means no data. */
export interface Series {
  readonly name: string
  readonly values: readonly (number | null)[]
}

/** Series that share a time axis. */
export interface SeriesSet {
  /** Interval start times in Unix milliseconds, ascending. */
  readonly times: readonly number[]
  readonly intervalMs: number
  readonly series: readonly Series[]
}

/** The maximum value of a chart, with its series and time. */
export interface Peak {
  readonly seriesName: string
  readonly timeMs: number
  readonly value: number
}

/** Maximum number of command types in one chart. More would be hard to tell apart. */
const maxCommandTypes = 5

/** Returns the most frequent command types, such as `kv_get`. */
export function busiestCommands(histories: readonly StoreHistory[]): string[] {
  const sums = new Map<string, number>()
  for (const [name, values] of histories.flatMap(({ report }) => Object.entries(report?.metrics ?? {}))) {
    if (!name.startsWith('rate:')) continue
    const commandType = name.slice('rate:'.length)
    sums.set(commandType, (sums.get(commandType) ?? 0) + values.reduce<number>((sum, value) => sum + (value ?? 0), 0))
  }
  const ranked = [...sums].filter(([, sum]) => sum > 0).sort(([, left], [, right]) => right - left)
  return ranked.slice(0, maxCommandTypes).map(([commandType]) => commandType)
}

/** Returns one series per command type across all stores: the sum of `rate`, or the maximum of `p99_ms`. */
export function seriesByCommand(
  histories: readonly StoreHistory[],
  commandTypes: readonly string[],
  metric: 'rate' | 'p99_ms',
): SeriesSet {
  const combine = metric === 'rate' ? (left: number, right: number) => left + right : Math.max
  return buildSeriesSet(
    histories,
    commandTypes.map((commandType) => ({
      name: commandType,
      metrics: histories.map((history) => valuesByTime(history, `${metric}:${commandType}`)),
      combine,
    })),
  )
}

/** Returns failed requests per second, with one series for each store that has failures. */
export function failureSeries(histories: readonly StoreHistory[]): SeriesSet {
  const sources = histories.map((history) => {
    const names = Object.keys(history.report?.metrics ?? {}).filter((name) => name.startsWith('failures:'))
    const metrics = names.map((name) => valuesByTime(history, name))
    return { name: `Store ${history.storeId}`, metrics, combine: (left: number, right: number) => left + right }
  })
  return buildSeriesSet(
    histories,
    sources.filter(({ metrics }) => metrics.length > 0),
  )
}

/** Returns one series per store. */
export function seriesByStore(histories: readonly StoreHistory[], metric: string): SeriesSet {
  return buildSeriesSet(
    histories,
    histories.map((history) => ({
      name: `Store ${history.storeId}`,
      metrics: [valuesByTime(history, metric)],
      combine: Math.max,
    })),
  )
}

interface SeriesSource {
  readonly name: string
  readonly metrics: readonly ReadonlyMap<number, number>[]
  /** Combines values that have the same time. */
  readonly combine: (left: number, right: number) => number
}

function buildSeriesSet(histories: readonly StoreHistory[], sources: readonly SeriesSource[]): SeriesSet {
  const reports = histories.flatMap(({ report }) => (report === undefined ? [] : [report]))
  const times = new Set<number>()
  let firstMs = Number.POSITIVE_INFINITY
  for (const { from, interval_ms, metrics } of reports) {
    for (const values of Object.values(metrics)) {
      for (const [index, value] of values.entries()) {
        const time = from + index * interval_ms
        times.add(time)
        if (value !== null) firstMs = Math.min(firstMs, time)
      }
    }
  }
  // The axis starts at the first sample of any metric, so that a new cluster fills its charts and they stay aligned.
  // Later gaps remain, because they show when stores were down.
  const sorted = [...times].filter((time) => time >= firstMs).sort((left, right) => left - right)
  return {
    times: sorted,
    intervalMs: Math.max(0, ...reports.map(({ interval_ms }) => interval_ms)),
    series: sources.map(({ name, metrics, combine }) => ({
      name,
      values: sorted.map((time) => {
        const values = metrics.flatMap((byTime) => byTime.get(time) ?? [])
        return values.length === 0 ? null : values.reduce((left, right) => combine(left, right))
      }),
    })),
  }
}

function valuesByTime({ report }: StoreHistory, metric: string): ReadonlyMap<number, number> {
  const values = report?.metrics[metric] ?? []
  return new Map(
    values.flatMap((value, index) => {
      return value === null ? [] : [[report!.from + index * report!.interval_ms, value] as const]
    }),
  )
}

/** Returns the indexes of the values that have no neighbor, and that a line would therefore not show. */
export function isolatedIndexes(values: readonly (number | null)[]): number[] {
  const has = (index: number) => typeof values[index] === 'number'
  return [...values.keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1))
}

/** Returns the maximum over all series, or `undefined` if they are empty or all zero. */
export function findPeak({ times, series }: SeriesSet): Peak | undefined {
  let peak: Peak | undefined
  for (const { name, values } of series) {
    for (const [index, value] of values.entries()) {
      if (value !== null && value > (peak?.value ?? 0)) peak = { seriesName: name, timeMs: times[index]!, value }
    }
  }
  return peak
}

/**
 * Returns the store with the highest value at `timeMs` among the metrics whose names start with `metricPrefix`. Charts
 * use this to link from a peak to that store's profile.
 */
export function findPeakStore(
  histories: readonly StoreHistory[],
  metricPrefix: string,
  timeMs: number,
): number | undefined {
  let peak: { readonly storeId: number; readonly value: number } | undefined
  for (const { storeId, report } of histories) {
    if (report === undefined) continue
    const index = Math.floor((timeMs - report.from) / report.interval_ms)
    for (const [name, values] of Object.entries(report.metrics)) {
      const value = values[index]
      if (name.startsWith(metricPrefix) && typeof value === 'number' && value > (peak?.value ?? -1)) {
        peak = { storeId, value }
      }
    }
  }
  return peak?.storeId
}

/**
 * Downsamples the series to at most `maxRowCount` table rows, keeping each series' maximum within each row's time
 * interval.
 */
export function tableRows({ times, series }: SeriesSet, maxRowCount: number) {
  const pointsPerRow = Math.max(1, Math.ceil(times.length / maxRowCount))
  return Array.from({ length: Math.ceil(times.length / pointsPerRow) }, (_, row) => ({
    timeMs: times[row * pointsPerRow]!,
    values: series.map(({ values }) => {
      const samples = values.slice(row * pointsPerRow, (row + 1) * pointsPerRow).filter((value) => value !== null)
      return samples.length === 0 ? undefined : Math.max(...samples)
    }),
  }))
}
