import { routeHandler } from '@stratakv/grpc/http-router'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { commandMetrics, quantile } from '../../src/history/command-metrics.ts'
import { historyRoute } from '../../src/history/history-http.ts'
import { MetricHistory } from '../../src/history/metric-history.ts'
import { NodeHistory } from '../../src/history/node-history.ts'

const minute = 60_000

it('finds a quantile within its bucket', () => {
  const bounds = [1, 2, 4]
  expect(quantile(0.5, bounds, [0, 10, 0, 0])).toBe(1.5)
  expect(quantile(0.99, bounds, [98, 0, 2, 0])).toBe(3)
  expect(quantile(1, bounds, [5, 0, 0, 0])).toBe(1)
  // Observations above the highest bound count as that bound.
  expect(quantile(0.99, bounds, [1, 0, 0, 99])).toBe(4)
})

it('computes command metrics between two readings, excluding streams', () => {
  const bounds = [0.001, 0.002]
  const durations = (...all: [string, number[]][]) =>
    new Map(all.map(([kind, counts]) => [kind, { bounds, counts: Float64Array.from(counts) }]))
  const before = { durations: durations(['kv_get', [100, 0, 0]]), failures: new Map() }
  const after = {
    durations: durations(['kv_get', [100, 20, 0]], ['kv_scan', [0, 0, 0]], ['batch_commands', [0, 0, 9]]),
    failures: new Map([['kv_get', 5]]),
  }
  expect(Object.fromEntries(commandMetrics(before, after, 10))).toEqual({
    'rate:kv_get': 2,
    'p99_ms:kv_get': expect.closeTo(1.99, 5),
    'rate:kv_scan': 0,
    'failures:kv_get': 0.5,
  })
})

it('records metrics in aligned intervals, and serves them', async () => {
  const clock = simulatedClock({ unixMs: Date.UTC(2026, 11, 23, 3, 12, 4) })
  const telemetry = prometheusTelemetry({ clock }, { processMetrics: false })
  const durations = telemetry.histogram({ name: 'tikv_grpc_msg_duration_seconds', help: '-', labels: ['type'] })
  let cpuSeconds = 0
  const history = new NodeHistory({
    clock,
    metrics: new MetricHistory(),
    telemetry,
    loopDelay: { take: () => ({ p99Ms: 7, maxMs: 9 }), close() {} },
    processUsage: () => ({ cpuSeconds, memoryBytes: 1000 }),
    store: () => ({
      regionCount: 3,
      leaderCount: 2,
      diskSpace: { capacityBytes: 100, availableBytes: 40 },
    }),
  })
  const http = routeHandler([historyRoute(clock, history)])
  const send = async (query: string, method = 'GET') => {
    const response = await http({ method, path: '/history', query: new URLSearchParams(query), body: '' })
    return {
      status: response!.status,
      body: response!.status === 200 ? JSON.parse(String(response!.body)) : response!.body,
    }
  }
  await clock.advance(6000)
  durations.observe(0.01, 'kv_get')
  cpuSeconds = 5
  await clock.advance(10_000)
  const from = Date.UTC(2026, 11, 23, 3, 12)
  expect((await send(`from=${from}`)).body).toMatchObject({
    unix_ms: from + 20_000,
    from,
    interval_ms: 10_000,
    metrics: {
      'rate:kv_get': [null, 0.1, null],
      cpu_cores: [0, 0.5, null],
      loop_delay_p99_ms: [7, 7, null],
      leaders: [2, 2, null],
      disk_available_bytes: [40, 40, null],
    },
  })
  expect((await send('')).body.from).toBe(from + 20_000 - 60 * minute)
  for (const wrong of ['from=x', 'from=-1', 'from=9&to=8']) expect((await send(wrong)).status).toBe(400)
  expect((await send('', 'POST')).status).toBe(405)
  history.close()
  clock.assertIdle()
})
