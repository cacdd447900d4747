import { describe, expect, it } from 'vitest'
import { TransferWindow } from '../src/transfer-window.ts'
import { sampleStore } from './sample-view.ts'

const [minWindow, maxWindow] = [4, 128]
const heartbeatMs = 10_000

/** Simulates stores that execute `capacity` concurrent transfers in 20 ms each. Further transfers are queued. */
function transfer(window: TransferWindow, { capacity = 1000, count }: { capacity?: number; count: number }): void {
  for (let ended = 0; ended < count; ended++) window.onTransferFinished(20 * Math.max(1, window.size / capacity))
}

/** A transfer is slow above twice the shortest duration plus 10 ms, or 50 ms. The window overshoots that by one. */
const largestWindowFor = (capacity: number) => Math.floor((capacity * 50) / 20) + 1

describe('transfer window', () => {
  it('finds the capacity of the stores within a few hundred transfers, and adapts when it changes', () => {
    const window = new TransferWindow()
    transfer(window, { capacity: 20, count: 300 })
    expect(window.size).toBeGreaterThan(20)
    expect(window.size).toBeLessThanOrEqual(largestWindowFor(20))
    transfer(window, { capacity: 5, count: 300 })
    expect(window.size).toBeLessThanOrEqual(largestWindowFor(5))
    transfer(window, { count: 20_000 })
    expect(window.size).toBe(maxWindow)
  })

  it('keeps its size when the stores are slower for another reason', () => {
    const window = new TransferWindow()
    transfer(window, { capacity: 20, count: 300 })
    // Each transfer takes five times as long, however few there are.
    for (let ended = 0; ended < 1500; ended++) window.onTransferFinished(100 * Math.max(1, window.size / 20))
    expect(window.size).toBeGreaterThan(20)
    expect(window.size).toBeLessThanOrEqual(largestWindowFor(20))
  })

  it('keeps client latency near its baseline, and grows again when latency has dropped', () => {
    const window = new TransferWindow()
    const counts: number[] = []
    // Clients wait for 10 ms, and longer when more than 30 leaders move at a time.
    const waitMs = (capacity: number) => 10 + Math.max(0, window.size - capacity)
    window.observe(sampleStore(1, { reportedAtMs: 1, commitLatencyMs: 10 }))
    for (let report = 1; report <= 40; report++) {
      transfer(window, { count: 500 })
      window.observe(
        sampleStore(1, { reportedAtMs: report * heartbeatMs, commitLatencyMs: waitMs(report <= 20 ? 30 : 1000) }),
      )
      counts.push(window.size)
    }
    // The latency limit is 1.5 times the baseline plus 5 ms, and each healthy heartbeat widens the window by 16.
    const [toleratedExtraMs, increment] = [10, 16]
    expect(Math.max(...counts.slice(5, 20))).toBeLessThanOrEqual(30 + toleratedExtraMs + increment)
    expect(counts.at(-1)).toBe(maxWindow)
    expect(window.slowStore).toBe(undefined)
  })

  it('never closes, and ignores a store that is slow without any transfers', () => {
    const window = new TransferWindow()
    const heartbeat = (report: number, loopDelayMs: number) =>
      window.observe(sampleStore(1, { reportedAtMs: report * heartbeatMs, loopDelayMs }))
    heartbeat(1, 5)
    heartbeat(2, 500)
    expect(window.slowStore).toBe(undefined)
    for (let report = 3; report < 20; report++) {
      transfer(window, { count: 100 })
      heartbeat(report, 500 * 2 ** report)
    }
    expect(window.slowStore).toMatchObject({ storeId: 1, metric: 'loopDelayMs' })
    expect(window.size).toBe(minWindow)
    // The store is gone. Others report that they are healthy.
    for (let report = 24; report < 40; report++) window.observe(sampleStore(2, { reportedAtMs: report * heartbeatMs }))
    expect(window.slowStore).toBe(undefined)
    transfer(window, { count: 2000 })
    expect(window.size).toBeGreaterThan(50)
  })

  it('is not throttled by latency from before the transfers, or during only a few of them', () => {
    const window = new TransferWindow()
    const heartbeat = (report: number, commitLatencyMs: number) =>
      window.observe(sampleStore(1, { reportedAtMs: report * heartbeatMs, commitLatencyMs }))
    heartbeat(1, 10)
    // A store was restarted, and clients had to wait. Now it is back.
    transfer(window, { count: 20 })
    heartbeat(2, 600)
    // This heartbeat is the first with many transfers, so it may still cover the time before them.
    transfer(window, { count: 1000 })
    heartbeat(3, 600)
    expect(window.slowStore).toBe(undefined)
    transfer(window, { count: 1000 })
    heartbeat(4, 600)
    expect(window.slowStore).toMatchObject({ storeId: 1, ms: 600 })
  })
})
