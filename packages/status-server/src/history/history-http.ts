import { type Clock, type HttpRequest, type HttpRoute, jsonResponse, textResponse } from '@stratakv/core'
import { productVersion } from '@stratakv/server'
import type { MemoryHistoryReport } from '../memory/memory-report.ts'
import type { HistoryReport } from './history-report.ts'
import type { MetricRange } from './metric-ring.ts'
import type { NodeHistory } from './node-history.ts'
import type { StoreHistory } from './store-history.ts'

const hourMs = 3_600_000

/** Serves the node's metric history at `GET /history`. */
export function historyRoute(clock: Clock, history: NodeHistory): HttpRoute {
  return timeRangeRoute(clock, '/history', (from, to, now) => toReport(history.read(from, to), now))
}

/** Serves the history of the node's memory owners and holders at `GET /memory/history`. */
export function memoryHistoryRoute(clock: Clock, { owners, holders }: StoreHistory): HttpRoute {
  return timeRangeRoute(clock, '/memory/history', (from, to, now): MemoryHistoryReport => {
    const range = owners.read(from, to, now)
    return { ...toReport(range, now), holders: holders.read(range.from, to) }
  })
}

/** The parameters `from` and `to` are Unix milliseconds; the default is the last hour. */
function timeRangeRoute(
  clock: Clock,
  path: string,
  read: (from: number, to: number, now: number) => HistoryReport,
): HttpRoute {
  const handle = ({ query }: HttpRequest) => {
    const now = clock.unixMs()
    const to = Math.min(now, Number(query.get('to') ?? now))
    const from = Number(query.get('from') ?? to - hourMs)
    if (!(from >= 0 && to >= from)) return textResponse(400, 'from and to must be Unix milliseconds, with from <= to\n')
    return jsonResponse(200, read(from, to, now))
  }
  return { method: 'GET', path, handle }
}

function toReport(range: MetricRange, now: number): HistoryReport {
  return {
    unix_ms: now,
    version: productVersion,
    from: range.from,
    interval_ms: range.intervalMs,
    metrics: Object.fromEntries([...range.metrics].map(([name, values]) => [name, values.map(roundForChart)])),
  }
}

/** Four significant digits are enough for a chart, and shrink the response to a third. */
function roundForChart(value: number | undefined): number | null {
  return value === undefined ? null : Number(value.toPrecision(4))
}
