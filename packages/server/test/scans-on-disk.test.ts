// @module-tag slow
// Only a node on disk has the record cache and the packed entries, with which scans skip keys and versions.

import { keyInRange, type Region, randomBelow, seededRandom } from '@stratakv/core'
import { type CachingSnapshot, encodeKey } from '@stratakv/mvcc'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it } from 'vitest'
import { temporaryDirectory } from './support/composition.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (from: Uint8Array) => new TextDecoder().decode(from)
const keyAt = (index: number) => `k${`${index}`.padStart(4, '0')}`
const keysOf = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => keyAt(from + index))

it.each([false, true])(
  'ends an unbounded scan in a region that was split among deleted keys, reverse: %s',
  async (reverse) => {
    await using directory = await temporaryDirectory()
    await using node = await StorageNode.open({ dataDir: directory.path, defaultApiVersion: 1 })
    const { store } = node
    await node.txn((txn) => keysOf(0, 100).map((key) => txn.delete(key)))
    const scanAll = async () => {
      const { timestamp: version } = await node.snapshot()
      for (const { id, epoch, peers } of store.regions) {
        const context = { kv: { regionId: id, epoch, peer: peers[0]! } }
        const request = { context, startKey: bytes(''), endKey: bytes(''), version, limit: 1, reverse }
        expect(await internalsOf(store).storage.scan(request)).toEqual([])
      }
    }
    // The first scan only makes the cache track writes.
    for (let round = 0; round < 2; round++) await scanAll()
    await store.split(store.regions[0]!, [encodeKey(bytes(keyAt(50)))])
    await node.txn((txn) => txn.batchGet([keyAt(0), keyAt(99)]))
    await scanAll()
  },
)

it('knows the range of a bulk deletion before any scan of it', async () => {
  await using directory = await temporaryDirectory()
  await using node = await StorageNode.open({ dataDir: directory.path, defaultApiVersion: 1 })
  // The first deletion only makes the cache track writes.
  for (const from of [0, 300]) await node.txn((txn) => keysOf(from, from + 300).map((key) => txn.delete(key)))
  const [{ id, epoch }] = node.store.regions as [Region]
  const bounds = { start: encodeKey(bytes(keyAt(300))), end: encodeKey(bytes(keyAt(599))) }
  const findRange = async () => {
    const { timestamp } = await node.snapshot()
    const snapshot: CachingSnapshot = await node.store.kv.snapshot({ regionId: id, epoch })
    const range = snapshot.findDeletedRange!('txn', bounds, timestamp, false)
    snapshot.release()
    return range
  }
  await expect.poll(findRange).toEqual(bounds)
})

it.each([1, 2] as const)('scans raw keys among many deleted ones like a sorted map, API V%i', async (apiVersion) => {
  await using directory = await temporaryDirectory()
  await using node = await StorageNode.open({ dataDir: directory.path, config: { 'storage.api-version': apiVersion } })
  const random = seededRandom(apiVersion)
  const below = (limit: number) => randomBelow(random, limit)
  const keyCount = 400
  const model = new Map<string, string>()
  for (let version = 0; version < 3; version++)
    await node.raw.batchPut(keysOf(0, keyCount).map((key) => ({ key, value: 'old' })))
  await node.raw.batchDelete(keysOf(0, keyCount))
  for (let step = 0; step < 1500; step++) {
    // A key that extends another shows a range that ends too late.
    const key = keyAt(below(keyCount)) + ['', '', '\0', '/'][below(4)]
    const choice = below(10)
    if (step % 500 === 250) {
      const name = keyAt(Math.floor(step / 4))
      const at = apiVersion === 1 ? bytes(name) : encodeKey(bytes(`r\0\0\0${name}`))
      const region = node.store.regions.find(({ startKey, endKey }) => keyInRange(at, startKey, endKey))
      await node.store.split(region!, [at])
    } else if (choice === 0 && model.size < 8) {
      await node.raw.put(key, `${step}`)
      model.set(key, `${step}`)
    } else if (choice === 1) {
      const deleted = [...model.keys()][below(model.size + 3)] ?? key
      await node.raw.delete(deleted)
      model.delete(deleted)
    } else {
      const [start = '', end = ''] = below(2) === 0 ? ['', ''] : [key, keyAt(below(keyCount))].sort()
      const [isReverse, limit] = [below(2) === 0, [1, 2, 100][below(3)]!]
      const expected = [...model].filter(([each]) => each >= start && (end === '' || each < end))
      expected.sort(([left], [right]) => (left < right === isReverse ? 1 : -1))
      const found: string[][] = []
      for await (const pair of node.raw[isReverse ? 'reverseScan' : 'scan']({ start, end }, { limit }))
        found.push([text(pair.key), text(pair.value)])
      expect(found).toEqual(expected.slice(0, limit))
    }
  }
})

it.each(['txn', 'raw'] as const)('catches up on the %s changes among older versions', async (kind) => {
  await using directory = await temporaryDirectory()
  const options = { dataDir: directory.path, config: { 'storage.api-version': 2 } } as const
  const random = seededRandom(1)
  const expected: string[] = []
  {
    await using node = await StorageNode.open(options)
    for (let round = 0; round < 12; round++) {
      // Whole runs of keys in some rounds, and single keys in others.
      const keys = keysOf(0, 1500).filter((_, index) =>
        round % 3 === 0 ? index % 500 < 200 + round : randomBelow(random, round < 6 ? 2 : 100) === 0,
      )
      const pairs = keys.map((key, index) => ({ key, value: `${round} ${key}`.padEnd(index % 50 === 0 ? 10 : 300) }))
      if (kind === 'raw') await node.raw.batchPut(pairs)
      else await node.txn((txn) => pairs.map(({ key, value }) => txn.put(key, value)))
      if (round >= 6) expected.push(...pairs.map(({ key, value }) => `${key} ${value}`))
    }
  }
  await using node = await StorageNode.open(options)
  const read = async (from: bigint, isLast: (value: string) => boolean) => {
    const changes = []
    for await (const change of node.changes({ from, kind })) {
      changes.push({ timestamp: change.timestamp, line: `${text(change.key)} ${text(change.value!)}` })
      if (isLast(changes.at(-1)!.line)) break
    }
    return changes
  }
  // Starting from the last change before round 6, the feed has exactly the changes of the later rounds.
  const [before] = (await read(1n, (line) => line === expected[0])).slice(-2)
  const changes = await read(before!.timestamp, (line) => line === expected.at(-1))
  expect(changes.map(({ line }) => line)).toEqual(expected)
})
