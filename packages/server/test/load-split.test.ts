// @module-tag slow
import { sleep } from '@stratakv/core'
import { decodeKey } from '@stratakv/mvcc'
import type { ConfigInput, StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'

const config = { 'split.qps-threshold': 50, 'split.detect-times': 3, 'split.sample-threshold': 40 }
const keyOf = (index: number) => `key-${String(index).padStart(3, '0')}`
const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)

type Request = (node: StorageNode, index: number) => Promise<unknown>

const requestsPerSecond = 80

/**
 * Sends requests for 8 s, evenly over the stored keys 0 to 99. Returns the split keys, and the read requests per second
 * that PD was told of.
 */
async function run(request: Request, { isTxn = false, overrides = {} as ConfigInput } = {}) {
  await using simulated = await simulatedNode({ ...config, 'raftstore.pd-heartbeat-tick-interval': 2000, ...overrides })
  const { node, clock, pd, settle } = simulated
  const pairs = Array.from({ length: 100 }, (_, index) => ({ key: keyOf(index), value: 'v'.repeat(300) }))
  if (!isTxn) await settle(node.raw.batchPut(pairs))
  for (let version = 0; isTxn && version < 3; version++)
    await settle(node.txn((txn) => pairs.map(({ key, value }) => txn.put(key, value))))
  const load = async () => {
    for (let count = 0; count < 8 * requestsPerSecond; count++)
      await Promise.all([request(node, (count * 37) % 100), sleep(clock, 1000 / requestsPerSecond)])
  }
  await settle(load())
  const states = node.store.regions.map(({ id }) => pd.regions.byId(id)!)
  const keys = node.store.regions.map(({ startKey }) => startKey).filter(({ length }) => length > 0)
  const readRate = states.reduce((sum, { readQueries = 0, flowSeconds }) => sum + readQueries / flowSeconds, 0)
  return { keys: keys.map((key) => text(isTxn ? decodeKey(key) : key)), readRate }
}

const nearTheMiddle = [expect.stringMatching(/^key-0[3-6]\d$/)]

describe('load-based splitting', () => {
  it.each<[string, Request]>([
    ['reads', ({ raw }, index) => raw.get(keyOf(index))],
    ['writes', ({ raw }, index) => raw.put(keyOf(index), 'v')],
    ['reads of missing keys', ({ raw }, index) => raw.get(`${keyOf(index)}-missing`)],
  ])('splits at a stored key that divides the %s evenly', async (_, request) => {
    expect((await run(request, { overrides: { 'storage.stores-per-disk': 2 } })).keys).toEqual(nearTheMiddle)
  })

  it('does not split a lone store for writes', async () => {
    expect((await run(({ raw }, index) => raw.put(keyOf(index), 'v'))).keys).toEqual([])
  })

  it('keeps all versions of a key together, at a boundary that clients can decode', async () => {
    const read: Request = async (node, index) => (await node.snapshot()).get(keyOf(index))
    expect((await run(read, { isTxn: true })).keys).toEqual(nearTheMiddle)
  })

  it('splits by bytes read', async () => {
    const overrides = { 'split.qps-threshold': 0, 'split.byte-threshold': 18_000 }
    expect((await run(({ raw }, index) => raw.get(keyOf(index)), { overrides })).keys).toEqual(nearTheMiddle)
  })

  it.each<[string, Request, ConfigInput]>([
    ['a single hot key', ({ raw }) => raw.get(keyOf(50)), {}],
    ['missing keys between two stored keys', ({ raw }, index) => raw.get(`${keyOf(50)}-${index}`), {}],
    ['requests that span every split key', ({ raw }, index) => raw.batchGet([keyOf(index % 10), keyOf(99)]), {}],
    ['a load below the threshold', ({ raw }, index) => raw.get(keyOf(index)), { 'split.qps-threshold': 100 }],
    ['a threshold of 0', ({ raw }, index) => raw.get(keyOf(index)), { 'split.qps-threshold': 0 }],
  ])('does not split for %s, but reports the requests to PD', async (_, request, overrides) => {
    const { keys, readRate } = await run(request, { overrides })
    expect(keys).toEqual([])
    expect(readRate).toBeGreaterThanOrEqual(requestsPerSecond - 5)
    expect(readRate).toBeLessThan(requestsPerSecond + 5)
  })
})
