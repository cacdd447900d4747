import { expect, it } from 'vitest'
import { MetricHistory } from '../../src/history/metric-history.ts'
import { MetricRing } from '../../src/history/metric-ring.ts'

const start = Date.UTC(2026, 11, 23, 3)
const second = 1000
const minute = 60 * second
const hour = 60 * minute

it('keeps intervals up to its capacity, with gaps where the node was not running', () => {
  const ring = new MetricRing({ intervalMs: second, intervalCount: 4, maxSeries: 2 })
  ring.set(start, new Map([['leaders', 1]]))
  ring.set(start + 2500, new Map([['leaders', 3]]))
  const leaders = (from: number, to: number) => ring.read(start + from, start + to).metrics.get('leaders')
  expect(leaders(0, 3000)).toEqual([1, undefined, 3, undefined])
  // The slot of the first second is also that of the fifth.
  expect(leaders(0, 4000)).toEqual([undefined, 3, undefined, undefined])
  ring.set(start + 4000, new Map([['regions', 9]]))
  expect(leaders(0, 4000)).toEqual([undefined, 3, undefined, undefined])
  expect(ring.read(start + 4000, start + 4000).metrics).toEqual(new Map([['regions', [9]]]))
  // The series limit is reached.
  ring.set(start + 4000, new Map([['another', 9]]))
  expect(ring.read(start + 4000, start + 4000).metrics).toEqual(new Map())
})

it('keeps working when the wall clock is set back', () => {
  const ring = new MetricRing({ intervalMs: second, intervalCount: 4, maxSeries: 2 })
  for (const at of [10, 11, 8]) ring.set(start + at * second, new Map([['leaders', at]]))
  expect(ring.read(start + 8000, start + 11_000).metrics.get('leaders')).toEqual([8, undefined, 10, 11])
})

it('keeps 3 hours of short and 3 days of long intervals, preserving latency spikes', () => {
  const history = new MetricHistory()
  const now = start + 4 * hour
  for (let at = start; at < now; at += 10 * second) {
    const isSlow = at === start + 2 * minute
    history.add(at, new Map(Object.entries({ 'rate:kv_get': isSlow ? 30 : 0, 'p99_ms:kv_get': isSlow ? 900 : 3 })))
  }
  const long = history.read(start, start + 9 * minute, now)
  expect(long).toMatchObject({ from: start, intervalMs: 5 * minute })
  expect(long.metrics).toEqual(
    new Map([
      ['rate:kv_get', [1, 0]],
      ['p99_ms:kv_get', [900, 3]],
    ]),
  )
  const short = history.read(now - 20 * second, now - 1, now)
  expect(short).toMatchObject({ from: now - 20 * second, intervalMs: 10 * second })
  expect(short.metrics.get('p99_ms:kv_get')).toEqual([3, 3])
})
