import { accessModeRecord } from '@stratakv/cluster-records'
import { noTelemetry } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { openSimulated } from '../support/simulated-node.ts'

async function joinCluster(mode: string): Promise<void> {
  const deps = { clock: simulatedClock({ unixMs: 1_700_000_000_000 }), random: seededRandom(1) }
  const pd = await openPlacementDriver(
    { ...deps, fs: createMemoryDisk({ random: deps.random }), telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  try {
    await pd.records.replace(accessModeRecord.name, 0, mode)
    const node = await openSimulated({ ...deps, modules: [] }, { placementDriver: () => pd })
    await deps.clock.settle(node.close(), 60_000)
  } finally {
    await deps.clock.settle(pd.close(), 60_000)
  }
}

it.each(['enforce', 'unknown'])('keeps a node without access control out of a cluster in the mode %s', async (mode) => {
  await expect(joinCluster(mode)).rejects.toThrow('the cluster enforces access control')
})

it('admits it in the mode audit', () => joinCluster('audit'))

it('names the record if the mode is malformed', () =>
  expect(joinCluster('junk')).rejects.toThrow(accessModeRecord.name))
