import { InvalidArgumentError } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { WriteRateLimiter } from '../src/index.ts'

it('releases a waiting write when the limit is lifted', async () => {
  const limiter = new WriteRateLimiter({ clock: simulatedClock() }, { maxWaitMs: 1000 })
  limiter.bytesPerSecond = 1000
  expect(limiter.acquire(500, Number.POSITIVE_INFINITY)).toBe('charged')
  // The next write would wait for 500 ms.
  const deadline = 100
  expect(limiter.acquire(500, deadline)).toBe('deadline')

  const waiting = limiter.acquire(500, Number.POSITIVE_INFINITY)
  limiter.bytesPerSecond = Number.POSITIVE_INFINITY
  await expect(waiting).resolves.toBe('charged')
})

it('rejects an invalid wait or rate', () => {
  const clock = simulatedClock()
  expect(() => new WriteRateLimiter({ clock }, { maxWaitMs: -1 })).toThrow(InvalidArgumentError)
  expect(() => {
    new WriteRateLimiter({ clock }, { maxWaitMs: 0 }).bytesPerSecond = Number.NaN
  }).toThrow(InvalidArgumentError)
})
