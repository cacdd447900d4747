import { migrationStateName, parseMigrationState } from '@stratakv/api-v2'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { storeMeta } from '../../pd-server/test/sample-driver.ts'
import { MigrationController } from '../src/control/migration-controller.ts'
import { initialMigrationState, storeReportName } from '../src/migration-records.ts'
import { enterPhase } from '../src/migration-steps.ts'

const state = enterPhase(initialMigrationState, 'copying')

it('reports active API V1 clients immediately, without waiting for the copy', async () => {
  const records = createMemoryClusterRecords()
  await records.replace(migrationStateName, 0, JSON.stringify(state))
  const v1Callers = [{ address: '10.0.0.7:5511', silentSeconds: 3 }]
  const report = { step: state.step, done: [], v1Callers, obstacles: [], watchedSeconds: 60, waitingCount: 0 }
  await records.replace(storeReportName(1), 0, JSON.stringify(report))
  const migration = new MigrationController({
    ...{ clock: simulatedClock(), records, enforceBoundaries: async () => {}, onProgress() {} },
    placementDriver: { stores: async () => [storeMeta(1)] },
  })
  await expect(migration.commit()).rejects.toThrow('10.0.0.7:5511 sent an API V1 request to store 1, 3 s ago')
})

it('does not commit until every store is reachable and has copied its keys', async () => {
  const clock = simulatedClock()
  const records = createMemoryClusterRecords()
  await records.replace(migrationStateName, 0, JSON.stringify(state))
  const revisions = new Map<number, number>()
  let watchedSeconds = 60
  const report = async (id: number, done: readonly (readonly [string, string])[]) => {
    const counts = { watchedSeconds: watchedSeconds++, comparedCount: 0, copiedCount: 0, waitingCount: 0 }
    const text = JSON.stringify({ step: state.step, done, v1Callers: [], obstacles: [], ...counts })
    await records.replace(storeReportName(id), revisions.get(id) ?? 0, text)
    const [record] = await records.read(storeReportName(id))
    revisions.set(id, record!.revision)
  }
  const phase = async () => parseMigrationState((await records.read(migrationStateName))[0]!.text).phase
  const migration = new MigrationController({
    ...{ clock, records, enforceBoundaries: async () => {}, onProgress() {} },
    placementDriver: { stores: async () => [storeMeta(1), storeMeta(2)] },
  })
  await report(1, [['', '6d']])
  await report(2, [['6d', '']])
  const ended = new AbortController()
  const committed = migration.commit(ended.signal).catch(() => {})
  const pass = async () => {
    await report(1, [['', '6d']])
    await clock.advance(2000)
  }
  await pass()
  await pass()
  expect(await phase()).toBe('copying')
  // Store 2 has restarted and must verify its keys again.
  await report(2, [])
  await pass()
  expect(await phase()).toBe('copying')
  await report(2, [['6d', '']])
  await pass()
  await report(2, [['6d', '']])
  await pass()
  expect(await phase()).toBe('stopping')
  ended.abort()
  await clock.settle(committed, 2000)
})
