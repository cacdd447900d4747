import { systemClock } from '@stratakv/core'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ReadPool } from '../src/read-pool.ts'

/** A read that needs `count` slices, and logs them. */
async function read(readPool: ReadPool, log: string[], name: string, count: number) {
  const long = readPool.enter()
  for (let slice = 1; slice <= count; slice++) {
    await long.acquire(slice * 20)
    log.push(name)
    // This simulates the work of the slice. No other read may start meanwhile.
    await flushPromises()
    log.push(`${name} ends`)
    long.release()
  }
}

it('runs one long read at a time and yields to the event loop between slices', async () => {
  const clock = simulatedClock()
  const readPool = new ReadPool(clock)
  const log: string[] = []
  const reads = ['a', 'b', 'c'].map((name) => read(readPool, log, name, 3))
  let otherCount = 0
  const other = (): void => {
    otherCount++
    clock.after(0, other)
  }
  clock.after(0, other)
  await clock.settle(Promise.all(reads), 1000)
  for (const [index, entry] of log.entries()) {
    if (index % 2 === 0) expect(log[index + 1]).toBe(`${entry} ends`)
  }
  expect(otherCount).toBeGreaterThanOrEqual(9)
})

it('runs short reads before long ones without starving the oldest', async () => {
  const clock = simulatedClock()
  const readPool = new ReadPool(clock)
  const order: string[] = []
  const take = async (name: string, usedMs: number) => {
    const long = readPool.enter()
    await long.acquire(usedMs)
    order.push(name)
    long.release()
  }
  const reads = [take('long', 1000)]
  for (let count = 1; count <= 5; count++) reads.push(take(`short ${count}`, 5))
  await clock.settle(Promise.all(reads), 1000)
  expect(order).toEqual(['short 1', 'short 2', 'short 3', 'long', 'short 4', 'short 5'])
})

it('waits for no timer between slices', async () => {
  const clock = { ...systemClock(), after: () => expect.unreachable('a timer costs a millisecond') }
  const log: string[] = []
  await read(new ReadPool(clock), log, 'a', 3)
  expect(log).toHaveLength(6)
})
