import { createMemoryClusterRecords } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { defaultMoveFollowerOptions, MoveFollower, type MovingStore } from '../../src/api-move/move-follower.ts'

it('closes while PD does not respond to a poll of the migration state', async () => {
  const clock = simulatedClock()
  const records = createMemoryClusterRecords()
  const follower = new MoveFollower({
    ...{ clock, records, storeId: 1, store: {} as MovingStore, onState() {}, onError() {} },
    placementDriver: { stores: async () => [] },
  })
  await follower.start()
  let hangingCount = 0
  records.read = () => new Promise(() => hangingCount++)
  await clock.advance(defaultMoveFollowerOptions.idleMs)
  expect(hangingCount).toBe(1)
  await clock.settle(follower.close(), 1000)
  clock.assertIdle()
})
