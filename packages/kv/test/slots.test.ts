import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { Slots } from '../src/slots.ts'
import { Write } from '../src/write.ts'

it('admits writes by their size, and further ones while the stores of those in flight are down', async () => {
  const clock = simulatedClock()
  const writes = Array.from({ length: 100 }, () => new Write([], undefined, 2 ** 20))
  const granted: number[] = []
  const slots = new Slots(clock, 128, (write) => granted.push(writes.indexOf(write)))
  for (const write of writes) void slots.acquire(write)

  await clock.advance(999)
  expect(granted).toEqual([0, 1, 2, 3])
  slots.release(writes[1]!)
  await clock.advance(999)
  expect(granted).toEqual([0, 1, 2, 3, 4])
  await clock.advance(1)
  expect(granted).toHaveLength(9)
})
