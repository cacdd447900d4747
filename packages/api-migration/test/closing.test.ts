import { createMemoryClusterRecords } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { defaultMigrationRunnerOptions, type MigratingStore, MigrationRunner } from '../src/migration-runner.ts'

it('closes while PD does not respond to a poll of the migration state', async () => {
  const clock = simulatedClock()
  const records = createMemoryClusterRecords()
  const follower = new MigrationRunner({
    ...{ clock, records, storeId: 1, store: {} as MigratingStore, onState() {}, onError() {} },
    placementDriver: { stores: async () => [] },
  })
  await follower.start()
  let hangingCount = 0
  records.read = () => new Promise(() => hangingCount++)
  await clock.advance(defaultMigrationRunnerOptions.idlePollIntervalMs)
  expect(hangingCount).toBe(1)
  await clock.settle(follower.close(), 1000)
  clock.assertIdle()
})
