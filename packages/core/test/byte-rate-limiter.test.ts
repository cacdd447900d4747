import { describe, expect, it } from 'vitest'
import { ByteRateLimiter } from '../src/byte-rate-limiter.ts'

describe('ByteRateLimiter', () => {
  // One byte takes one millisecond.
  const bytesPerSecond = 1000
  const burstMs = 100

  it('delays each caller by the bytes consumed before it', () => {
    const rate = new ByteRateLimiter(bytesPerSecond, burstMs)
    expect(rate.consume(500, 0)).toBe(0)
    expect(rate.consume(500, 0)).toBe(500 - burstMs)
    expect(rate.consume(500, 0)).toBe(2 * 500 - burstMs)

    const laterMs = 1000
    expect(rate.consume(100, laterMs)).toBe(3 * 500 - burstMs - laterMs)
  })

  it('accumulates at most 100 ms of budget', () => {
    const rate = new ByteRateLimiter(bytesPerSecond, burstMs)
    const burstBytes = (bytesPerSecond * burstMs) / 1000
    const muchLaterMs = 1_000_000
    rate.consume(burstBytes, 0)

    expect(rate.consume(burstBytes, muchLaterMs), 'delay of the burst').toBe(0)
    expect(rate.consume(1, muchLaterMs), 'delay of the byte that overdraws the budget').toBe(0)
    expect(rate.consume(1, muchLaterMs), 'delay of the byte after it').toBe(1)
  })

  it('never delays when unlimited', () => {
    const rate = new ByteRateLimiter(Number.POSITIVE_INFINITY)
    for (let index = 0; index < 10; index++) expect(rate.consume(1e9, 0)).toBe(0)
  })
})
