import type { StoreStats } from '@stratakv/core'
import { expect, it } from 'vitest'
import { SlowStoreDetector } from '../src/slow-store-detector.ts'

/** The slow scores. A suspect becomes slow after two seconds. */
const [healthy, suspect, slow] = [1, 50, 100]

/** A number is a log latency. */
type Report = number | (Partial<StoreStats> & { readonly host?: string; readonly isEvicted?: boolean })

/** Returns a function that reports all stores, and gives their scores `waitMs` later. */
function detect() {
  const detector = new SlowStoreDetector()
  let now = 0
  return (reports: readonly Report[], { waitMs = 2000 } = {}) => {
    const stores = reports.map((report, storeId) => {
      const { host = '', isEvicted = false, ...stats } = typeof report === 'number' ? { logLatencyMs: report } : report
      return {
        isEvicted,
        labels: [{ key: 'host', value: host }],
        stats: { storeId, logLatencyMs: 1, ...stats } as StoreStats,
      }
    })
    detector.observe(stores, now)
    now += waitMs
    return stores.map(({ stats }) => detector.scoreOf(stats, now))
  }
}

const backlog = { engineLatencyMs: 400, applyDelayMs: 900 }
const onHost = { host: 'a', logLatencyMs: 200 }

// Each row has a report for each store, and the positions of the stores that are slow.
it.each<[string, Report[], number[]]>([
  ['one slow log', [200, 1, 2], [0]],
  ['one apply backlog', [1, backlog, 1], [1]],
  ['a backlog for lack of CPU', [1, { applyDelayMs: 5000, engineLatencyMs: 30 }, 1], []],
  [
    'a latency within the noise of busy event loops',
    [{ logLatencyMs: 97, loopWaitMs: 27 }, { loopWaitMs: 50 }, { loopWaitMs: 7 }],
    [],
  ],
  ['an evicted store that is idle because it is behind', [{ applyDelayMs: 5000, isEvicted: true }, 1, 1], [0]],
  ['one of the two stores that are up', [200, 1], [0]],
  ['two of five', [200, 90, 1, 1, 1], [0, 1]],
  ['the stores of one host', [onHost, onHost, onHost, 1, 1], [0, 1, 2]],
  ['a difference that clients do not notice', [10, 0.1, 0.1], []],
  ['equally slow disks', [600, 200, 300], []],
  ['a majority', [200, 200, 1], []],
  ['the three stores of a busy region', [200, 200, 200, 1, 1, 1, 1, 1, 1], []],
  ['a backlog while its leader throttles', [backlog, { isThrottled: true }, 1], []],
  [
    'a throttled leader whose peers compact with ease',
    [{ isThrottled: true, compactionMs: 20_000 }, { compactionMs: 2000 }, 1],
    [0],
  ],
  [
    'a throttled leader whose peers compact as long',
    [{ isThrottled: true, compactionMs: 20_000 }, { compactionMs: 9000 }, 1],
    [],
  ],
  ['a long compaction that delays nobody', [{ compactionMs: 20_000 }, 1, 1], []],
  ['a single store', [900], []],
])('judges %s', (_, reports, slowStores) => {
  expect(detect()(reports).flatMap((score, id) => (score === slow ? id : []))).toEqual(slowStores)
})

it('waits for the other reports when all disks slow down', () => {
  const report = detect()
  expect(report([200, 1, 1], { waitMs: 1500 })).toEqual([suspect, healthy, healthy])
  expect(report([200, 200, 200])).toEqual([healthy, healthy, healthy])
})

it('releases a store once it has been well within the limits for ten seconds', () => {
  const report = detect()
  const scoreAfter = (waitMs: number, logLatencyMs: number) => report([logLatencyMs, 1, 1], { waitMs })[0]
  expect(scoreAfter(2000, 25)).toBe(slow)

  expect(scoreAfter(60_000, 15), 'within the limit, but not within half of it').toBe(slow)
  expect(scoreAfter(9000, 1), 'fast for nine seconds').toBe(slow)
  expect(scoreAfter(1000, 1), 'fast for ten seconds').toBe(healthy)
  expect(scoreAfter(1000, 25), 'a relapse needs confirmation too').toBe(suspect)
})

it('does not release a slow store that is the first to report to a new PD leader', () => {
  expect(detect()([200])).toEqual([suspect])
})

it('judges a recovered store like any other, although it is still evicted for flapping', () => {
  const report = detect()
  expect(report([{ isEvicted: true }, 1, 1], { waitMs: 10_000 })[0]).toBe(suspect)
  // Ten seconds later it has recovered, and delays that would keep a slow store slow no longer count.
  expect(report([{ isEvicted: true, applyDelayMs: 5000, compactionMs: 9000 }, 1, 1])[0]).toBe(healthy)
})
