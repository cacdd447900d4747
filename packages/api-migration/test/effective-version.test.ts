import { migrationStateName, v1, v2 } from '@stratakv/api-v2'
import { silentLogger } from '@stratakv/core'
import { createMemoryClusterRecords, createMemoryEngine } from '@stratakv/memory'
import { ApiVersionSwitchError, dataKey, joinCluster, type StoreDescription } from '@stratakv/raftstore'
import { expect, it } from 'vitest'
import { key, sampleDriver, storeMeta } from '../../pd-server/test/sample-driver.ts'
import { checkMigration } from '../../server/src/store/cluster-api-version.ts'
import { initialMigrationState } from '../src/migration-records.ts'
import { enterPhase } from '../src/migration-steps.ts'

it('a store restarted with its old config serves the version that the cluster has migrated to', async () => {
  const { pd } = await sampleDriver()
  const engine = createMemoryEngine()
  const records = createMemoryClusterRecords()
  const description: StoreDescription = storeMeta(1)
  const find = () => checkMigration({ engine, records, logger: silentLogger(), canMigrate: true }, v1())
  await joinCluster(engine, pd, description, 'V1')
  await engine.write([{ type: 'put', cf: 'default', key: dataKey(key('raw')), value: key('1') }], { sync: true })
  expect(await find()).toBeUndefined()
  await expect(joinCluster(engine, pd, description, 'V2')).rejects.toThrow(ApiVersionSwitchError)

  await records.replace(migrationStateName, 0, JSON.stringify(enterPhase(initialMigrationState, 'committed')))
  expect(await find()).toMatchObject({ name: 'V2' })
  await joinCluster(engine, pd, description, v2().name)
  await engine.close()
  await pd.close()
})
