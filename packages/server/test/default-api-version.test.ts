// @module-tag slow
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { v1Ttl } from '@stratakv/api-v2'
import type { ApiVersionName, PlacementDriver } from '@stratakv/core'
import { type ConfigInput, defineModule, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { failedOpen, inMemory, temporaryDirectory, text } from './support/composition.ts'
import { anyPorts } from './support/test-node.ts'

const configs: Record<ApiVersionName, ConfigInput> = {
  V1: { 'storage.api-version': 1 },
  V1ttl: { 'storage.api-version': 1, 'storage.enable-ttl': true },
  V2: { 'storage.api-version': 2 },
}
const versions = Object.keys(configs) as ApiVersionName[]

/** Opens a node and returns its API version, after checking that its config reports the same. */
async function versionOf(options: StorageNodeOptions): Promise<ApiVersionName> {
  await using node = await StorageNode.open(options)
  const { name } = node.store.apiVersion
  expect(node.config).toMatchObject({ 'storage.enable-ttl': name !== 'V1', ...configs[name] })
  return name
}

describe('a new cluster', () => {
  it.each<[ApiVersionName, StorageNodeOptions]>([
    ['V2', {}],
    ['V2', { config: { 'storage.enable-ttl': true } }],
    ['V1', { config: { 'storage.enable-ttl': false } }],
    ['V1', { config: configs.V1 }],
    ['V1', { defaultApiVersion: 1 }],
    ['V1ttl', { defaultApiVersion: 1, config: { 'storage.enable-ttl': true } }],
    ['V2', { defaultApiVersion: 1, config: configs.V2 }],
    ['V1ttl', { parts: { apiVersion: v1Ttl } }],
  ])('uses %s with %j', async (version, options) => {
    expect(await versionOf({ ...options, config: { ...inMemory, ...options.config } })).toBe(version)
  })

  it('keeps raw and transactional keys apart by default', async () => {
    await using node = await StorageNode.open({ config: inMemory })
    await node.raw.put('user/1/cache', 'c', { ttlSeconds: 60 })
    await node.txn((txn) => txn.put('user/1/profile', 'p'.repeat(300)))
    expect(await node.raw.batchScan([{}], 10), 'one range with one pair').toMatchObject([{ length: 1 }])
    await node.raw.deleteRange({ prefix: 'user/1/' })
    expect(await node.txn((txn) => txn.get('user/1/profile'))).toHaveLength(300)
  })

  it('keeps the version of a first start that failed after it had recorded the version', async () => {
    await using directory = await temporaryDirectory()
    const fail = () => Promise.reject(new Error('power loss'))
    const placementDriver = async ({ createDefault }: { createDefault(): Promise<PlacementDriver> }) =>
      Object.assign(await createDefault(), { allocateIds: fail })
    const dataDir = directory.path
    expect(String(await failedOpen({ dataDir, parts: { placementDriver } }))).toContain('power loss')
    expect(await versionOf({ dataDir, defaultApiVersion: 1 })).toBe('V2')
  })

  it('does not report "auto" in the config file as a change that needs a restart', async () => {
    await using directory = await temporaryDirectory()
    const configFile = join(directory.path, 'node.toml')
    const live = defineModule({ name: 'live', setup: ({ config }) => config })
    await writeFile(configFile, 'storage.engine = "memory"')
    await using node = await StorageNode.open({ configFile, modules: [live] })
    expect(await node.module(live).reload()).toEqual([])
    await writeFile(configFile, 'storage.engine = "memory"\nstorage.api-version = 1')
    expect(await node.module(live).reload()).toContain('storage.api-version')
  })
})

describe('an existing data directory', () => {
  it.each(versions)('keeps API %s, and rejects any other version without losing data', async (version) => {
    await using directory = await temporaryDirectory()
    const dataDir = directory.path
    {
      await using node = await StorageNode.open({ dataDir, config: configs[version] })
      await node.raw.put('todo/1', 'kept')
    }
    for (const other of versions.filter((each) => each !== version)) {
      const error = await failedOpen({ dataDir, config: configs[other] })
      expect(error).toHaveProperty('code', 'RAFTSTORE_API_VERSION_SWITCH')
      expect(error.message).toContain('docs/guides/api-v2-migration.md')
    }
    await using node = await StorageNode.open({ dataDir, defaultApiVersion: version === 'V2' ? 1 : 2 })
    expect(node.store.apiVersion.name).toBe(version)
    expect(text(await node.raw.get('todo/1'))).toBe('kept')
  })

  it("rejects API V2 if its transactional keys start like TiDB's", async () => {
    await using directory = await temporaryDirectory()
    const dataDir = directory.path
    {
      await using node = await StorageNode.open({ dataDir, config: configs.V1 })
      await node.txn((txn) => txn.put('member/1', 'x'))
    }
    expect(await failedOpen({ dataDir, config: configs.V2 })).toHaveProperty('code', 'RAFTSTORE_API_VERSION_SWITCH')
  })

  it('can switch while it is empty, and restarts with API V2 although that enables TTL', async () => {
    await using directory = await temporaryDirectory()
    const dataDir = directory.path
    expect(await versionOf({ dataDir, config: configs.V1 })).toBe('V1')
    expect(await versionOf({ dataDir, config: configs.V2 })).toBe('V2')
    expect(await versionOf({ dataDir, config: { 'storage.enable-ttl': true } })).toBe('V2')
  })
})

describe('a store that joins a cluster', () => {
  it.each(versions)("uses the cluster's API %s", async (version) => {
    await using first = await StorageNode.open({ config: { ...inMemory, ...configs[version] } })
    const config = { ...inMemory, 'pd.endpoints': [(await first.serve()).pd] }
    expect(await versionOf({ config, defaultApiVersion: version === 'V2' ? 1 : 2 })).toBe(version)
  })

  it('does not guess a version that PD has not recorded', async () => {
    await using first = await StorageNode.open({ config: { ...inMemory, ...configs.V1 } })
    const config = { ...inMemory, 'pd.endpoints': [(await first.serve()).pd] }
    const records = { read: async () => [], replace: async () => true }
    const placementDriver = async ({ createDefault }: { createDefault(): Promise<PlacementDriver> }) =>
      Object.assign(await createDefault(), { records })
    const error = await failedOpen({ config, parts: { placementDriver } })
    expect(error).toMatchObject({ code: 'SERVER_CONFIG_VALUE', key: 'storage.api-version' })
  })

  it('cannot switch later, even without data of its own', async () => {
    await using directory = await temporaryDirectory()
    await using first = await StorageNode.open({ config: { ...inMemory, ...configs.V1 } })
    const options = { dataDir: directory.path, config: { ...anyPorts, 'pd.endpoints': [(await first.serve()).pd] } }
    expect(await versionOf(options)).toBe('V1')
    const error = await failedOpen({ ...options, config: { ...options.config, ...configs.V2 } })
    expect(error).toHaveProperty('code', 'SERVER_CLUSTER_API_VERSION')
    expect(await versionOf(options)).toBe('V1')
  })
})
