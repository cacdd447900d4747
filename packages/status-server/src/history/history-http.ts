import { type Clock, type HttpRequest, type HttpRoute, jsonResponse, textResponse } from '@stratakv/core'
import { productVersion } from '@stratakv/server'
import type { HistoryReport } from './history-report.ts'
import type { NodeHistory } from './node-history.ts'

const hourMs = 3_600_000

/**
 * Serves the node's metric history at `GET /history`. `from` and `to` are Unix milliseconds; the default is the last
 * hour.
 */
export function historyRoute(clock: Clock, history: NodeHistory): HttpRoute {
  const handle = ({ query }: HttpRequest) => {
    const now = clock.unixMs()
    const to = Math.min(now, Number(query.get('to') ?? now))
    const from = Number(query.get('from') ?? to - hourMs)
    if (!(from >= 0 && to >= from)) return textResponse(400, 'from and to must be Unix milliseconds, with from <= to\n')
    const range = history.read(from, to)
    const report: HistoryReport = {
      unix_ms: now,
      version: productVersion,
      from: range.from,
      interval_ms: range.intervalMs,
      metrics: Object.fromEntries([...range.metrics].map(([name, values]) => [name, values.map(roundForChart)])),
    }
    return jsonResponse(200, report)
  }
  return { method: 'GET', path: '/history', handle }
}

/** Four significant digits are enough for a chart, and shrink the response to a third. */
function roundForChart(value: number | undefined): number | null {
  return value === undefined ? null : Number(value.toPrecision(4))
}
