import { describe, expect, it } from 'vitest'
import { TransferWindow } from '../src/transfer-window.ts'
import { sampleStore } from './sample-view.ts'

/** Simulates stores that execute `capacity` concurrent transfers in 20 ms each. Further transfers are queued. */
function transfer(window: TransferWindow, capacity: number, count: number): void {
  for (let ended = 0; ended < count; ended++) window.onTransferFinished(20 * Math.max(1, window.size / capacity))
}

describe('transfer window', () => {
  it('finds the capacity of the stores within a few hundred transfers, and adapts when it changes', () => {
    const window = new TransferWindow()
    transfer(window, 20, 300)
    expect(window.size).toBeGreaterThan(20)
    expect(window.size).toBeLessThanOrEqual(51)
    transfer(window, 5, 300)
    expect(window.size).toBeLessThanOrEqual(13)
    transfer(window, 1000, 20_000)
    expect(window.size).toBe(128)
  })

  it('keeps its size when the stores are slower for another reason', () => {
    const window = new TransferWindow()
    transfer(window, 20, 300)
    // Each transfer takes five times as long, however few there are.
    for (let ended = 0; ended < 1500; ended++) window.onTransferFinished(100 * Math.max(1, window.size / 20))
    expect(window.size).toBeGreaterThan(20)
    expect(window.size).toBeLessThanOrEqual(51)
  })

  it('keeps client latency near its baseline, and grows again when latency has dropped', () => {
    const window = new TransferWindow()
    const counts: number[] = []
    // Clients wait for 10 ms, and longer when more than 30 leaders move at a time.
    const waitMs = (capacity: number) => 10 + Math.max(0, window.size - capacity)
    window.observe(sampleStore(1, { reportedAtMs: 1, commitLatencyMs: 10 }))
    for (let report = 1; report <= 40; report++) {
      transfer(window, 1000, 500)
      window.observe(
        sampleStore(1, { reportedAtMs: report * 10_000, commitLatencyMs: waitMs(report <= 20 ? 30 : 1000) }),
      )
      counts.push(window.size)
    }
    expect(Math.max(...counts.slice(5, 20))).toBeLessThanOrEqual(30 + 10 + 16)
    expect(counts.at(-1)).toBe(128)
    expect(window.slowStore).toBe(undefined)
  })

  it('never closes, and ignores a store that is slow without any transfers', () => {
    const window = new TransferWindow()
    const note = (report: number, loopDelayMs: number) =>
      window.observe(sampleStore(1, { reportedAtMs: report * 10_000, loopDelayMs }))
    note(1, 5)
    note(2, 500)
    expect(window.slowStore).toBe(undefined)
    for (let report = 3; report < 20; report++) {
      transfer(window, 1000, 100)
      note(report, 500 * 2 ** report)
    }
    expect(window.slowStore).toMatchObject({ storeId: 1, metric: 'loopDelayMs' })
    expect(window.size).toBe(4)
    // The store is gone. Others report that they are healthy.
    for (let report = 24; report < 40; report++) window.observe(sampleStore(2, { reportedAtMs: report * 10_000 }))
    expect(window.slowStore).toBe(undefined)
    transfer(window, 1000, 2000)
    expect(window.size).toBeGreaterThan(50)
  })

  it('is not throttled by latency from before the transfers, or during only a few of them', () => {
    const window = new TransferWindow()
    const note = (report: number, commitLatencyMs: number) =>
      window.observe(sampleStore(1, { reportedAtMs: report * 10_000, commitLatencyMs }))
    note(1, 10)
    // A store was restarted, and clients had to wait. Now it is back.
    transfer(window, 1000, 20)
    note(2, 600)
    transfer(window, 1000, 1000)
    note(3, 600)
    expect(window.slowStore).toBe(undefined)
    transfer(window, 1000, 1000)
    note(4, 600)
    expect(window.slowStore).toMatchObject({ storeId: 1, ms: 600 })
  })
})
