import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { CallsInFlight } from '../src/calls-in-flight.ts'
import { WriteLimiter, WriteSlot } from '../src/write-limiter.ts'

it('drains for as long as writes succeed', async () => {
  const clock = Object.assign(simulatedClock(), { keepAlive: () => () => {} })
  const calls = new CallsInFlight(clock)
  calls.enter()
  const drained = calls.drain()
  for (let round = 0; round < 10; round++) {
    await clock.advance(44_000)
    calls.onProgress()
  }
  expect(calls.abandoned.aborted).toBe(false)
  await clock.advance(45_000)
  await drained
  expect(calls.abandoned.aborted).toBe(true)
})

it('admits writes by their size, and further ones when those in flight are stuck', async () => {
  const clock = simulatedClock()
  const limiter = new WriteLimiter(clock)
  let startedCount = 0
  for (let count = 0; count < 100; count++)
    void Promise.resolve(limiter.acquire(new WriteSlot(2 ** 20), undefined)).then(() => startedCount++)
  await clock.advance(500)
  expect(startedCount).toBe(4)
  await clock.advance(1000)
  expect(startedCount).toBe(8)
})
