import { composeTimestamp, logicalPart, physicalMs, type Timestamp } from '@stratakv/core'
import { logicalCount } from '@stratakv/core/internal'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { defaultTsoOptions, TsoAllocator } from '../src/tso.ts'

const start = 1_700_000_000_000

/** An allocator whose first window is saved, as after a start. */
function started(savedEndMs = 0, unixMs = start): TsoAllocator {
  const allocator = new TsoAllocator(defaultTsoOptions, savedEndMs, unixMs, 0)
  const result = allocator.allocate(unixMs, 0, 1)
  expect(result.kind).toBe('window')
  if (result.kind === 'window') allocator.onWindowSaved(result.endMs)
  return allocator
}

function granted(allocator: TsoAllocator, unixMs: number, now: number, count: number): Timestamp {
  const result = allocator.allocate(unixMs, now, count)
  expect(result.kind).toBe('granted')
  return result.kind === 'granted' ? result.timestamp : 0n
}

describe('timestamp allocator', () => {
  it('issues nothing before a window is persisted', () => {
    const allocator = new TsoAllocator(defaultTsoOptions, 0, start, 0)
    expect(allocator.allocate(start, 0, 1)).toEqual({ kind: 'window', endMs: start + 3000 })
    expect(allocator.allocate(start + 1, 1, 1)).toEqual({ kind: 'window', endMs: start + 3001 })
  })

  it('gets ahead of a disk that takes longer to save a window than the window lasts', () => {
    const allocator = new TsoAllocator(defaultTsoOptions, 0, start, 0)
    const saveMs = 10_000
    let now = 0
    const requested: number[] = []
    for (let result = allocator.allocate(start, now, 1); result.kind === 'window';) {
      requested.push(result.endMs - start)
      expect(requested.length).toBeLessThan(4)
      now += saveMs
      allocator.onWindowSaved(result.endMs)
      result = allocator.allocate(start + now, now, 1)
    }
    expect(requested).toEqual([3000, saveMs + 3000 + saveMs])
    expect(physicalMs(granted(allocator, start + now, now, 1))).toBe(start + 2 * saveMs)
  })

  it('follows the clock and counts within a millisecond', () => {
    const allocator = started()
    expect(granted(allocator, start, 0, 1)).toBe(composeTimestamp(start, 1))
    expect(granted(allocator, start, 0, 10)).toBe(composeTimestamp(start, 11))
    expect(granted(allocator, start + 1, 1, 1)).toBe(composeTimestamp(start + 1, 1))
  })

  it('starts after the persisted window, however much of it was used', () => {
    for (const unixMs of [start, start - 5000, start + 2999, start + 3000]) {
      const allocator = started(start + 3000, unixMs)
      expect(physicalMs(granted(allocator, unixMs, 0, 1))).toBe(start + 3001)
    }
    const late = started(start + 3000, start + 9000)
    expect(physicalMs(granted(late, start + 9000, 0, 1))).toBe(start + 9000)
  })

  it('does not get further ahead of the clock with each restart', () => {
    let savedEndMs = 0
    for (let unixMs = start; unixMs < start + 10_000; unixMs += 100) {
      const allocator = new TsoAllocator(defaultTsoOptions, savedEndMs, unixMs, 0)
      savedEndMs = (allocator.allocate(unixMs, 0, 1) as { endMs: number }).endMs
      allocator.onWindowSaved(savedEndMs)
      expect(physicalMs(granted(allocator, unixMs, 0, 1)) - unixMs).toBeLessThanOrEqual(3000)
      expect(allocator.nextWindowEndIfDue()).toBe(undefined)
    }
  })

  it('holds the physical part while the clock is behind, then follows it again', () => {
    const allocator = started()
    expect(granted(allocator, start + 100, 100, 1)).toBe(composeTimestamp(start + 100, 1))
    expect(granted(allocator, start - 60_000, 200, 1)).toBe(composeTimestamp(start + 100, 2))
    expect(granted(allocator, start + 101, 300, 1)).toBe(composeTimestamp(start + 101, 1))
  })

  it('issues all timestamps of a millisecond except the first, then waits for the next', () => {
    const allocator = started()
    expect(logicalPart(granted(allocator, start, 0, logicalCount - 1))).toBe(logicalCount - 1)
    expect(allocator.allocate(start, 0, 1)).toEqual({ kind: 'wait', delayMs: 1 })
    expect(granted(allocator, start + 1, 1, 1)).toBe(composeTimestamp(start + 1, 1))
  })

  it('wastes the rest of a millisecond rather than split a request', () => {
    const allocator = started()
    granted(allocator, start, 0, logicalCount - 2)
    expect(allocator.allocate(start, 0, 2).kind).toBe('wait')
    expect(granted(allocator, start, 0, 1)).toBe(composeTimestamp(start, logicalCount - 1))
  })

  it('moves ahead of a clock that was set back by 1 ms each 50 ms at most', () => {
    const allocator = started()
    granted(allocator, start, 0, logicalCount - 1)
    const back = start - 10_000
    expect(allocator.allocate(back, 10, 1)).toEqual({ kind: 'wait', delayMs: 40 })
    expect(granted(allocator, back, 50, logicalCount - 1)).toBe(composeTimestamp(start + 1, logicalCount - 1))
    expect(allocator.allocate(back, 51, 1)).toEqual({ kind: 'wait', delayMs: 49 })
    expect(physicalMs(granted(allocator, back, 100, 1))).toBe(start + 2)
  })

  it('requests the next window before the current one ends, and never passes it', () => {
    const allocator = started()
    granted(allocator, start + 1999, 1999, 1)
    expect(allocator.nextWindowEndIfDue()).toBe(undefined)
    granted(allocator, start + 2000, 2000, 1)
    expect(allocator.nextWindowEndIfDue()).toBe(start + 5000)
    granted(allocator, start + 2999, 2999, 1)
    expect(allocator.allocate(start + 3000, 3000, 1)).toEqual({ kind: 'window', endMs: start + 6000 })
    allocator.onWindowSaved(start + 6000)
    expect(granted(allocator, start + 3001, 3001, 1)).toBe(composeTimestamp(start + 3001, 1))
  })

  it('does not issue timestamps from before an idle period', () => {
    const allocator = started()
    granted(allocator, start, 0, 1)
    const result = allocator.allocate(start + 3_600_000, 3_600_000, 1)
    expect(result).toEqual({ kind: 'window', endMs: start + 3_603_000 })
  })

  it('never repeats or decreases, under any clock changes and crashes', async () => {
    const step = fc.record({
      wallMs: fc.oneof(fc.integer({ min: 0, max: 100 }), fc.integer({ min: -100_000, max: 100_000 })),
      monotonicMs: fc.integer({ min: 0, max: 200 }),
      count: fc.oneof(fc.integer({ min: 1, max: 10 }), fc.integer({ min: 1, max: logicalCount - 1 })),
      outcome: fc.constantFrom('run', 'run', 'run', 'die', 'die after saving', 'save late', 'close'),
    })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        let [unixMs, now, savedEndMs, last] = [start, 0, 0, -1n]
        let allocator = new TsoAllocator(defaultTsoOptions, savedEndMs, unixMs, now)
        for (const { wallMs, monotonicMs, count, outcome } of steps) {
          unixMs = Math.max(1, unixMs + wallMs)
          now += monotonicMs
          const result = allocator.allocate(unixMs, now, count)
          if (result.kind === 'granted') {
            expect(result.timestamp - BigInt(count - 1) > last).toBe(true)
            expect(physicalMs(result.timestamp)).toBeLessThan(savedEndMs)
            last = result.timestamp
          }
          const endMs = result.kind === 'window' ? result.endMs : allocator.nextWindowEndIfDue()
          if (endMs !== undefined && outcome !== 'die' && outcome !== 'save late') {
            savedEndMs = Math.max(savedEndMs, endMs)
            if (outcome === 'run') allocator.onWindowSaved(endMs)
          }
          if (outcome === 'close') savedEndMs = allocator.usedWindowEnd() ?? savedEndMs
          if (outcome.startsWith('die') || outcome === 'close')
            allocator = new TsoAllocator(defaultTsoOptions, savedEndMs, unixMs, now)
        }
      }),
      { numRuns: 300 },
    )
  })
})
