import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { Deadlines } from '../src/deadlines.ts'

it.each([1, 2, 3])('fires the same timers at the same times as the clock (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const clock = simulatedClock()
  const deadlines = new Deadlines(clock)
  const [actual, expected] = [new Map<number, number>(), new Map<number, number>()]
  const cancels: (() => void)[] = []
  for (let id = 0; id < 500; id++) {
    const delayMs = random.uint32() % 50
    const shared = deadlines.at(clock.now() + delayMs, () => actual.set(id, clock.now()))
    const own = clock.after(delayMs, () => expected.set(id, clock.now()))
    cancels.push(() => {
      shared.cancel()
      own.cancel()
    })
    cancels.at(-1 - (random.uint32() % 10))?.()
    await clock.advance(random.uint32() % 8)
  }
  await clock.advance(50)
  expect(expected.size).toBeGreaterThan(100)
  expect(actual).toEqual(expected)
})
