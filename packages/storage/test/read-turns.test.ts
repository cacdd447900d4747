import { settled, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { ReadTurns } from '../src/read-turns.ts'

/** A read that needs `count` slices, and logs them. */
async function read(turns: ReadTurns, log: string[], name: string, count: number) {
  const long = turns.enter()
  for (let turn = 1; turn <= count; turn++) {
    await long.turn(turn * 20)
    log.push(name)
    // This simulates the work of the slice. No other read may start meanwhile.
    await settled()
    log.push(`${name} ends`)
    long.rest()
  }
}

it('runs one long read at a time and yields to the event loop between slices', async () => {
  const clock = simulatedClock()
  const turns = new ReadTurns(clock)
  const log: string[] = []
  const reads = ['a', 'b', 'c'].map((name) => read(turns, log, name, 3))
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
  const turns = new ReadTurns(clock)
  const order: string[] = []
  const take = async (name: string, usedMs: number) => {
    const long = turns.enter()
    await long.turn(usedMs)
    order.push(name)
    long.rest()
  }
  const reads = [take('long', 1000)]
  for (let count = 1; count <= 5; count++) reads.push(take(`short ${count}`, 5))
  await clock.settle(Promise.all(reads), 1000)
  expect(order).toEqual(['short 1', 'short 2', 'short 3', 'long', 'short 4', 'short 5'])
})
