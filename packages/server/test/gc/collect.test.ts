// @module-tag slow

import { keyspaceKey } from '@stratakv/api-v2'
import { SnapshotTooOldError } from '@stratakv/client'
import { type KvEngine, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { encodeKey } from '@stratakv/mvcc'
import { openPlacementDriver } from '@stratakv/pd-server'
import type { ConfigInput, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { commitCommand, type PrewriteRequest, prewriteCommand } from '@stratakv/storage'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, vi } from 'vitest'
import { allowHandPickedTimestamps } from '../../../storage/test/hand-picked-timestamps.ts'
import { openSimulatedOnDisk } from '../support/simulated-node.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

async function countOf(engine: KvEngine, cf: 'write' | 'default'): Promise<number> {
  let count = 0
  // User data only, without the store's own records.
  const cursor = engine.iterate(cf, { lowerBound: bytes('z') })
  for (let valid = await cursor.seekToFirst(); valid; valid = await cursor.next()) count++
  cursor.close()
  return count
}

async function openNode(config: ConfigInput = {}) {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const random = seededRandom(1)
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const engine = createMemoryEngine()
  const node = await openSimulatedOnDisk({ clock, random, config }, { engine, placementDriver })
  return { clock, placementDriver, engine, node }
}

async function write({ store }: StorageNode, key: string, value: string, startTs: bigint, commitTs: bigint) {
  const { storage, regions } = internalsOf(store)
  allowHandPickedTimestamps(storage)
  const context = { kv: { regionId: regions[0]!.id } }
  const primary = bytes(key)
  const mutations = [{ kind: 'put' as const, key: primary, value: bytes(value) }]
  await storage.execute(prewriteCommand({ context, mutations, primary, startTs, lockTtlMs: 3000 }))
  await storage.execute(commitCommand({ context, keys: [primary], startTs, commitTs }))
}

describe('a node whose safe point advances', () => {
  it('wakes only the hibernating regions that have garbage', async () => {
    // Built-in GC would wake all regions, with its scan for locks.
    const { clock, placementDriver, engine, node } = await openNode({ 'gc.enable': false })
    for (const version of [10n, 20n]) await write(node, 'a', 'value', version, version + 5n)
    await write(node, 'z', 'value', 10n, 15n)
    await node.store.split(node.store.regions[0]!, [encodeKey(bytes('m'))])
    await clock.advance(60_000)
    const idle = [...internalsOf(node.store).raftStore.replicas.values()].find(
      ({ region }) => region.endKey.length === 0,
    )!
    expect(idle.isHibernating).toBe(true)
    const onActivity = vi.spyOn(idle, 'onActivity')
    await placementDriver.updateGcSafePoint(1_000_000n)
    await clock.advance(30_000)
    expect(await countOf(engine, 'write'), 'one version of each key').toBe(2)
    expect(onActivity).not.toHaveBeenCalled()
    await node.close()
    await placementDriver.close()
  })

  it('keeps one version of each key of the thousands that were written', async () => {
    const { clock, placementDriver, engine, node } = await openNode()
    const versionCount = 1000
    for (let version = 1; version <= versionCount; version++) {
      for (const key of ['short', 'long']) {
        const value = key === 'long' ? `${version}${'.'.repeat(300)}` : `${version}`
        await write(node, key, value, BigInt(10 * version), BigInt(10 * version + 5))
      }
    }
    // One poll records the initial safe point, the next sees it advance, and GC runs an interval later.
    await clock.advance(10_000)
    expect(await countOf(engine, 'write')).toBe(2 * versionCount)
    expect(await countOf(engine, 'default'), 'only long values are stored there').toBe(versionCount)
    await placementDriver.updateGcSafePoint(1_000_000n)
    await clock.advance(10_000)
    expect(await countOf(engine, 'write')).toBe(2 * versionCount)
    await clock.advance(10_000)
    expect(await countOf(engine, 'write')).toBe(2)
    expect(await countOf(engine, 'default')).toBe(1)
    const context = { kv: { regionId: node.store.regions[0]!.id } }
    const got = await internalsOf(node.store).storage.get({ context, key: bytes('short'), version: 1_000_000n })
    expect(got).toEqual(bytes(`${versionCount}`))
    await node.close()
    await placementDriver.close()
    clock.assertIdle()
  })
})

describe('a node with built-in GC', () => {
  it('resolves the locks of crashed clients by their transaction status before deleting anything', async () => {
    const { clock, placementDriver, engine, node } = await openNode()
    const { storage } = internalsOf(node.store)
    const context = { kv: { regionId: node.store.regions[0]!.id } }
    const timestamp = () => placementDriver.timestamps(1)
    const prewrite = async (keys: string[], more: Partial<PrewriteRequest> = {}) => {
      const startTs = await timestamp()
      const mutations = keys.map((key) => ({ kind: 'put' as const, key: bytes(key), value: bytes('new') }))
      const primary = bytes(keys[0]!)
      const response = await storage.execute(
        prewriteCommand({ context, mutations, primary, startTs, lockTtlMs: 3000, ...more }),
      )
      return { startTs, minCommitTs: response.minCommitTs }
    }
    const pairOf = (name: string) => [`${name} 1`, `${name} 2`]
    const keys = ['committed', 'uncommitted', 'async', 'half'].flatMap(pairOf)
    for (const key of keys) {
      for (const value of ['older', 'old']) await write(node, key, value, await timestamp(), await timestamp())
    }
    const committed = await prewrite(pairOf('committed'))
    const commitTs = await timestamp()
    await storage.execute(
      commitCommand({ context, keys: [bytes('committed 1')], startTs: committed.startTs, commitTs }),
    )
    await prewrite(pairOf('uncommitted'))
    await prewrite(pairOf('async'), { asyncCommitSecondaries: [bytes('async 2')] })
    await prewrite(['half 1'], { asyncCommitSecondaries: [bytes('half 2')] })

    // Life time, run interval, the wait for clients, and two polls.
    for (let minutes = 0; minutes < 25; minutes++) await clock.advance(60_000)
    const lock = engine.iterate('lock')
    expect(await lock.seekToFirst()).toBe(false)
    lock.close()
    const version = await timestamp()
    const read = async (key: string) =>
      new TextDecoder().decode(await storage.get({ context, key: bytes(key), version }))
    const readPair = (name: string) => Promise.all(pairOf(name).map(read))
    expect(await readPair('committed'), 'its primary is committed').toEqual(['new', 'new'])
    expect(await readPair('uncommitted'), 'its primary has expired').toEqual(['old', 'old'])
    expect(await readPair('async'), 'an async commit with all its locks').toEqual(['new', 'new'])
    expect(await readPair('half'), 'an async commit that lacks a lock').toEqual(['old', 'old'])
    expect(await countOf(engine, 'write'), 'one version of each key').toBe(keys.length)
    expect(await placementDriver.gcSafePoint()).toBeGreaterThan(commitTs)
    await node.close()
    await placementDriver.close()
    clock.assertIdle()
  })

  it('with API V2, GC resolves the locks of crashed clients in every keyspace and in the TiDB key ranges', async () => {
    const { clock, placementDriver, engine, node } = await openNode({ 'storage.api-version': 2 })
    const ofShop = keyspaceKey('txn', 5, bytes('key'))
    const ofDefault = keyspaceKey('txn', 0, bytes('key'))
    for (const [key, apiVersion] of [
      [ofShop, 2],
      [ofDefault, 2],
      [bytes('t1'), 0],
    ] as const) {
      const context = { kv: { regionId: node.store.regions[0]!.id }, apiVersion }
      const mutations = [{ kind: 'put' as const, key, value: bytes('new') }]
      const startTs = await placementDriver.timestamps(1)
      await internalsOf(node.store).storage.execute(
        prewriteCommand({ context, mutations, primary: key, startTs, lockTtlMs: 3000 }),
      )
    }
    for (let minutes = 0; minutes < 25; minutes++) await clock.advance(60_000)
    const lock = engine.iterate('lock')
    expect(await lock.seekToFirst()).toBe(false)
    lock.close()
    expect(await placementDriver.gcSafePoint()).toBeGreaterThan(0n)
    await node.close()
    await placementDriver.close()
  })

  it('GC keeps the versions that a service safe point protects, and deletes them after it is removed', async () => {
    const { clock, placementDriver, engine, node } = await openNode()
    await node.txn((txn) => txn.put('key', 'old'))
    const snapshot = await node.snapshot()
    await placementDriver.updateServiceSafePoint('report', snapshot.timestamp, 3600)
    await node.txn((txn) => txn.put('key', 'new'))
    for (let minutes = 0; minutes < 40; minutes++) await clock.advance(60_000)
    expect(await snapshot.get('key')).toEqual(bytes('old'))
    expect(await countOf(engine, 'write')).toBe(2)
    await placementDriver.updateServiceSafePoint('report', 0n, 0)
    for (let minutes = 0; minutes < 25; minutes++) await clock.advance(60_000)
    await expect(snapshot.get('key')).rejects.toBeInstanceOf(SnapshotTooOldError)
    expect(await countOf(engine, 'write')).toBe(1)
    await node.close()
    await placementDriver.close()
    clock.assertIdle()
  })

  it('does not advance the safe point when GC is disabled', async () => {
    const { clock, placementDriver, node } = await openNode({ 'gc.enable': false })
    for (let minutes = 0; minutes < 25; minutes++) await clock.advance(60_000)
    expect(await placementDriver.gcSafePoint()).toBe(0n)
    await node.close()
    await placementDriver.close()
    clock.assertIdle()
  })
})
