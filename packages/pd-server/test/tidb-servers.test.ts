import { builtInGcCaller, externalGcRecord } from '@stratakv/cluster-records'
import { flushPromises } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import type { EmbeddedPlacementDriver } from '../src/placement-driver.ts'
import { sampleDriver } from './sample-driver.ts'

async function register(pd: EmbeddedPlacementDriver, id: number, version = '5.7.25-TiDB-v6.1.0'): Promise<void> {
  await write(pd, `/tidb/server/info/${id}`, JSON.stringify({ version, ip: '127.0.0.1', listening_port: 4000 + id }))
}

async function write(pd: EmbeddedPlacementDriver, name: string, text: string | undefined): Promise<void> {
  const [record] = await pd.records.read(name)
  await pd.records.replace(name, record?.revision ?? 0, text)
  await flushPromises()
}

it('built-in GC does not delete history after a restart of PD while TiDB is stopped', async () => {
  const sample = await sampleDriver()
  await register(sample.pd, 1)
  await write(sample.pd, '/tidb/server/info/1', undefined)
  await sample.reopen()
  expect(await sample.pd.updateGcSafePoint(5n, builtInGcCaller)).toBe(0n)
  await sample.pd.close()
})

it('a new PD leader completes the handover to TiDB that its predecessor did not save', async () => {
  const sample = await sampleDriver()
  await register(sample.pd, 1)
  await write(sample.pd, externalGcRecord.name, undefined)
  await sample.reopen()
  expect(await sample.pd.updateGcSafePoint(5n, builtInGcCaller)).toBe(0n)
  await sample.pd.close()
})

it("an application's safe point for gc_worker stops built-in GC, even if PD ignores it as too low", async () => {
  const { pd } = await sampleDriver()
  await pd.updateServiceSafePoint('gc_worker', 10n, Number.POSITIVE_INFINITY, builtInGcCaller)
  await pd.updateServiceSafePoint('backup', 20n, 60)
  expect(await pd.updateGcSafePoint(5n, builtInGcCaller)).toBe(5n)
  await pd.updateServiceSafePoint('gc_worker', 1n, Number.POSITIVE_INFINITY)
  expect(await pd.updateGcSafePoint(10n, builtInGcCaller)).toBe(5n)
  await pd.close()
})

it('reports a safe point that TiDB has left behind, and resumes built-in GC only then', async () => {
  const { pd } = await sampleDriver()
  await register(pd, 1)
  await pd.updateGcSafePoint(1n)
  expect(findClusterProblems(pd)).toEqual([])
  await expect(pd.gc.setExternal(false)).rejects.toThrow('stop the TiDB servers at 127.0.0.1:4001')
  await write(pd, '/tidb/server/info/1', undefined)
  expect(findClusterProblems(pd)).toMatchObject([{ type: 'gc-abandoned' }])
  await pd.gc.setExternal(false)
  expect(findClusterProblems(pd)).toEqual([])
  expect(await pd.updateGcSafePoint(5n, builtInGcCaller)).toBe(5n)
  await pd.close()
})

it('warns once about each TiDB server of an untested version', async () => {
  const warnings: object[] = []
  const { pd } = await sampleDriver({ onUntestedTidb: (server) => warnings.push(server) })
  await register(pd, 1)
  await register(pd, 2, '5.7.25-TiDB-v6.1.01')
  await register(pd, 2, '5.7.25-TiDB-v6.1.01')
  await write(pd, '/tidb/server/info/3', 'not JSON')
  await write(pd, '/tidb/server/info0', '{}')
  expect(warnings).toEqual([
    { address: '127.0.0.1:4002', version: 'v6.1.01', testedVersion: 'v6.1.0' },
    { address: 'unknown', version: 'unknown', testedVersion: 'v6.1.0' },
  ])
  await pd.close()
})
