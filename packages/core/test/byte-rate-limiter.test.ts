import { describe, expect, it } from 'vitest'
import { ByteRateLimiter } from '../src/byte-rate-limiter.ts'

describe('ByteRateLimiter', () => {
  it('delays each caller by the bytes consumed before it', () => {
    const rate = new ByteRateLimiter(1000, 100)
    expect(rate.consume(500, 0)).toBe(0)
    expect(rate.consume(500, 0)).toBe(400)
    expect(rate.consume(500, 0)).toBe(900)
    expect(rate.consume(100, 1000)).toBe(400)
  })

  it('accumulates at most 100 ms of budget', () => {
    const rate = new ByteRateLimiter(1000, 100)
    rate.consume(100, 0)
    expect(rate.consume(100, 1_000_000)).toBe(0)
    expect(rate.consume(1, 1_000_000)).toBe(0)
    expect(rate.consume(1, 1_000_000)).toBe(1)
  })

  it('never delays when unlimited', () => {
    const rate = new ByteRateLimiter(Number.POSITIVE_INFINITY)
    for (let index = 0; index < 10; index++) expect(rate.consume(1e9, 0)).toBe(0)
  })
})
