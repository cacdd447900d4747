import { createMemoryClusterRecords, createMemoryEngine } from '@stratakv/memory'
import { storeIdentKey } from '@stratakv/raftstore'
import { expect, it } from 'vitest'
import { claimClusterApiVersion, publishClusterApiVersion } from '../src/store/cluster-api-version.ts'

const newStore = createMemoryEngine

it("a new store must use the cluster's API version", async () => {
  const records = createMemoryClusterRecords()
  await claimClusterApiVersion(newStore(), records, 'V2')
  await claimClusterApiVersion(newStore(), records, 'V2')
  const rejected = claimClusterApiVersion(newStore(), records, 'V1')
  await expect(rejected).rejects.toHaveProperty('code', 'SERVER_CLUSTER_API_VERSION')
  await expect(rejected).rejects.toThrow('the cluster uses API version V2, but this store is configured for V1')
})

it('new stores must match the version that an existing store has published', async () => {
  const records = createMemoryClusterRecords()
  await claimClusterApiVersion(newStore(), records, 'V1')
  const member = createMemoryEngine()
  await member.write([{ type: 'put', cf: 'default', key: storeIdentKey, value: Uint8Array.of(1) }], { sync: true })
  // A store that has an ident is a member already, and publishes its version instead of claiming it.
  await claimClusterApiVersion(member, records, 'V2')
  await publishClusterApiVersion(records, 'V2')
  await claimClusterApiVersion(newStore(), records, 'V2')
  await expect(claimClusterApiVersion(newStore(), records, 'V1')).rejects.toHaveProperty(
    'code',
    'SERVER_CLUSTER_API_VERSION',
  )
})

it('two new stores of different versions cannot both be the first', async () => {
  const records = createMemoryClusterRecords()
  const outcomes = await Promise.allSettled([
    claimClusterApiVersion(newStore(), records, 'V1'),
    claimClusterApiVersion(newStore(), records, 'V2'),
  ])
  expect(outcomes.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
})
