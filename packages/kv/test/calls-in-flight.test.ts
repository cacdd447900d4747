import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { CallsInFlight } from '../src/calls-in-flight.ts'

it('drains for as long as writes succeed', async () => {
  const clock = Object.assign(simulatedClock(), { keepAlive: () => () => {} })
  const calls = new CallsInFlight(clock)
  calls.enter()
  const drained = calls.drain()
  for (let round = 0; round < 10; round++) {
    await clock.advance(44_000)
    calls.onProgress()
  }
  expect(calls.isAbandoned).toBe(false)
  await clock.advance(45_000)
  await drained
  expect(calls.isAbandoned).toBe(true)
})
