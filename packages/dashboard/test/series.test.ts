import { describe, expect, it } from 'vitest'
import {
  busiestCommands,
  failureSeries,
  findPeak,
  findPeakStore,
  isolatedIndexes,
  seriesByCommand,
  seriesByStore,
  tableRows,
} from '../pages/charts/series.ts'
import { axisRange, parseTimeRange } from '../pages/charts/time-range.ts'
import type { StoreHistory } from '../pages/data/store-histories.ts'

const times = { error: undefined }

function history(storeId: number, from: number, metrics: Readonly<Record<string, readonly (number | null)[]>>) {
  return { storeId, ...times, report: { unix_ms: 0, version: '1', from, interval_ms: 10, metrics } }
}

/** The second store was started one interval later, and the third is unreachable. */
const histories: readonly StoreHistory[] = [
  history(1, 100, {
    'rate:kv_get': [1, 2, 3],
    'p99_ms:kv_get': [5, null, 7],
    'rate:kv_scan': [0, 0, 0],
    leaders: [4, 4, 4],
  }),
  history(2, 110, {
    'rate:kv_get': [10, 20],
    'rate:raw_put': [1, 1],
    'p99_ms:kv_get': [2, 9],
    'failures:kv_get': [0, 1],
  }),
  { storeId: 3, ...times, report: undefined, error: 'refused' },
]

describe('series', () => {
  it('of a command type sum the rates of all stores and take the worst latency', () => {
    expect(busiestCommands(histories)).toEqual(['kv_get', 'raw_put'])
    expect(seriesByCommand(histories, ['kv_get'], 'rate')).toEqual({
      times: [100, 110, 120],
      intervalMs: 10,
      series: [{ name: 'kv_get', values: [1, 12, 23] }],
    })
    expect(seriesByCommand(histories, ['kv_get'], 'p99_ms').series).toEqual([{ name: 'kv_get', values: [5, 2, 9] }])
  })

  it('of a store have a gap where it has no data', () => {
    expect(seriesByStore(histories, 'leaders').series).toEqual([
      { name: 'Store 1', values: [4, 4, 4] },
      { name: 'Store 2', values: [null, null, null] },
      { name: 'Store 3', values: [null, null, null] },
    ])
    expect(failureSeries(histories).series).toEqual([{ name: 'Store 2', values: [null, 0, 1] }])
    expect(seriesByStore([], 'leaders')).toEqual({ times: [], intervalMs: 0, series: [] })
  })

  it('have a peak, attributed to a store', () => {
    const latency = seriesByCommand(histories, ['kv_get'], 'p99_ms')
    expect(findPeak(latency)).toEqual({ seriesName: 'kv_get', timeMs: 120, value: 9 })
    expect(findPeakStore(histories, 'p99_ms:', 120)).toBe(2)
    expect(findPeakStore(histories, 'p99_ms:', 105)).toBe(1)
    expect(findPeakStore(histories, 'p99_ms:', 900)).toBeUndefined()
    expect(findPeak({ times: [1], intervalMs: 1, series: [{ name: 'a', values: [0] }] })).toBeUndefined()
  })

  it('are downsampled for the table without losing peaks', () => {
    const set = { times: [1, 2, 3, 4, 5], intervalMs: 1, series: [{ name: 'a', values: [1, 9, null, null, 2] }] }
    expect(tableRows(set, 3)).toEqual([
      { timeMs: 1, values: [9] },
      { timeMs: 3, values: [undefined] },
      { timeMs: 5, values: [2] },
    ])
  })
})

describe('the charts of a new cluster', () => {
  const emptyHour = Array.from({ length: 360 }, () => null)

  it('share an axis that starts at the first sample, and keeps later gaps', () => {
    const started = [
      history(1, 0, { leaders: [...emptyHour, 1, null, 2, null], 'rate:kv_get': [...emptyHour, null, null, 5, null] }),
    ]
    const leaders = seriesByStore(started, 'leaders')
    expect(leaders).toMatchObject({ times: [3600, 3610, 3620, 3630], series: [{ values: [1, null, 2, null] }] })
    expect(seriesByCommand(started, ['kv_get'], 'rate').times).toEqual(leaders.times)
  })

  it('have no axis before the first sample', () => {
    expect(seriesByStore([history(1, 0, { leaders: emptyHour })], 'leaders').times).toEqual([])
  })

  it('show a single sample as a point, on an axis of seconds', () => {
    expect(isolatedIndexes([0, null, 1, 2, null, 3])).toEqual([0, 5])
    expect(axisRange(50_000, 50_000)).toEqual([40_000, 60_000])
    expect(axisRange(50_000, 70_000)).toEqual([50_000, 70_000])
  })
})

it('the time range is read from the URL, ignoring invalid values', () => {
  const read = (query: string) => parseTimeRange((name) => new URLSearchParams(query).get(name) ?? undefined)
  expect(read('')).toEqual({ span: '1h', fixed: undefined })
  expect(read('span=3d&from=5&to=9')).toEqual({ span: '3d', fixed: { fromMs: 5, toMs: 9 } })
  expect(read('span=toString&from=9&to=5')).toEqual({ span: '1h', fixed: undefined })
})
