import { createClient, type TikvClient } from '@stratakv/client'
import { keyInRange, noTelemetry } from '@stratakv/core'
import { prewriteCommand } from '@stratakv/storage'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { encodeBytes } from '@stratakv/wasm'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { openTestCluster, type TestCluster } from './test-cluster.ts'

const settleMs = 60_000
const bytes = (text: string) => new TextEncoder().encode(text)
const keys = ['abc', 'raw:city', 'raw:city:1', 'txn', 'zzz']

let clock: SimulatedClock
let cluster: TestCluster
let client: TikvClient

const settle = <T>(promise: Promise<T>) => clock.settle(promise, settleMs)

/**
 * Raw and transactional keys share a cluster, and its regions end at raw keys; no transactional key is between the last
 * two.
 */
beforeEach(async () => {
  clock = simulatedClock()
  cluster = await openTestCluster({ clock, random: seededRandom(1) }, { allowsAsyncCommit: true })
  for (const boundary of ['b', 'raw:city', 'raw:city:1', 'y', 'y1']) await cluster.kv.splitAt(bytes(boundary))
  const { placementDriver } = cluster
  const deps = { rpc: cluster.connect(), placementDriver, clock, random: seededRandom(2), telemetry: noTelemetry() }
  client = createClient(deps)
  await settle(
    client.txn(async (txn) => {
      for (const key of keys) txn.put(key, '1')
    }),
  )
})

afterEach(async () => {
  await settle(client.close())
  await cluster.close()
})

it.each([1, 2, 256])('scans transactional keys across regions that end at raw keys, %i per page', async (pageSize) => {
  const found = async (order: 'scan' | 'reverseScan', range: { start?: string; end?: string }) => {
    const snapshot = await client.snapshot()
    const pairs: string[] = []
    for await (const { key } of snapshot[order](range, { pageSize })) pairs.push(new TextDecoder().decode(key))
    return pairs
  }
  expect(await settle(found('scan', {}))).toEqual(keys)
  expect(await settle(found('reverseScan', {}))).toEqual(keys.toReversed())
  const part = { start: 'raw:city', end: 'txn' }
  expect(await settle(found('scan', part))).toEqual(['raw:city', 'raw:city:1'])
  expect(await settle(found('reverseScan', part))).toEqual(['raw:city:1', 'raw:city'])
})

it('finds every lock, which GC depends on', async () => {
  const startTs = await settle(client.timestamp())
  for (const key of keys) {
    const stored = encodeBytes(bytes(key))
    const region = cluster.kv.regions.find(({ startKey, endKey }) => keyInRange(stored, startKey, endKey))!
    const mutations = [{ kind: 'put' as const, key: bytes(key), value: bytes('2') }]
    const context = { kv: { regionId: region.id } }
    await cluster.storage.execute(prewriteCommand({ context, mutations, primary: bytes('abc'), startTs, lockTtlMs: 1 }))
  }
  await clock.advance(10)
  const safePoint = await settle(client.timestamp())
  const { resolvedCount } = await settle(client.resolveLocksBefore(safePoint, {}, { pageSize: 1 }))
  expect(resolvedCount).toBe(keys.length)
})
