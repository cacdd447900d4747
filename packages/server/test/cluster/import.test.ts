// @module-tag slow
import { connect } from '@stratakv/client/grpc'
import { emptyBytes, KiB } from '@stratakv/core'
import { PlacementDriverNode, StorageNode } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { expect, it } from 'vitest'
import { becomesVoter, fastReplication, inMemory } from '../support/composition.ts'

const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString()

// The pairs take about 0.9 MB in the sort buffer. A chunk ends when the buffer is full, and is committed in batches.
it.each([
  { across: 'the batches of one chunk', sortBufferBytes: KiB(2000) },
  { across: 'several chunks', sortBufferBytes: KiB(400) },
])(
  'commits each region in one phase, and keeps the last value of a key across $across',
  async ({ sortBufferBytes }) => {
    await using node = await StorageNode.open({ config: { 'storage.engine': 'memory', 'storage.api-version': 1 } })
    const [keyCount, writesPerKey] = [500, 24]
    // Multiplying by a prime visits all keys, from `key 1000` to `key 1499`, in a scrambled order.
    const keyOf = (index: number) => `key ${1000 + ((index * 7919) % keyCount)}`
    await node.import(Array.from({ length: 10 }, (_, index) => ({ key: keyOf(index), value: 'old' })))
    await node.placementDriver.splitAndScatterRegions!([
      encodeBytes(Buffer.from('key 1100')),
      encodeBytes(Buffer.from('key 1333')),
    ])
    // The client learns of the new regions.
    for (const key of ['key 1000', 'key 1200', 'key 1400']) await (await node.snapshot()).get(key)
    let lockCount = 0
    node.store.observe({
      onWrite(_, { changes }) {
        lockCount += changes.filter(({ cf }) => cf === 'lock').length
      },
    })
    const pairs = Array.from({ length: keyCount * writesPerKey }, (_, index) => ({
      key: keyOf(index),
      value: `${index}`,
    }))
    const counts: number[] = []
    const onProgress = ({ count }: { count: number }) => counts.push(count)
    expect(await node.import(pairs, { sortBufferBytes, onProgress })).toBe(pairs.length)
    const stored = new Map<unknown, unknown>()
    for await (const { key, value } of (await node.snapshot()).scan()) stored.set(text(key), text(value))
    expect(stored, 'the last value of each key').toEqual(new Map(pairs.map(({ key, value }) => [key, value])))
    expect(node.store.regions).toHaveLength(3)
    expect(lockCount, 'a one-phase commit writes no locks').toBe(0)
    expect(counts.at(-1), 'the last progress report counts overwritten pairs too').toBe(pairs.length)
  },
)

it('stops at an invalid pair, a failed commit or an abort, with no write in flight', async () => {
  await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
  const pairs = Array.from({ length: 20_000 }, (_, index) => ({ key: `${index}`, value: '' }))
  await expect(node.import([pairs[0]!, { key: 1 as never, value: '' }])).rejects.toThrow('pairs[1].key')
  await expect(node.import('text' as never)).rejects.toThrow('iterable')
  let [startedCount, endedCount] = [0, 0]
  const commit = async () => {
    if (startedCount++ === 2) throw new Error('no luck')
    await node.txn(() => {})
    endedCount++
  }
  await expect(node.import(pairs, { commit })).rejects.toThrow('no luck')
  expect(startedCount - endedCount, 'only the failed commit has not ended').toBe(1)
  expect(startedCount, 'it stops early').toBeLessThan(10)
  const stop = new AbortController()
  const aborted = node.import(pairs, { signal: stop.signal, concurrency: 1, onProgress: () => stop.abort() })
  await expect(aborted).rejects.toMatchObject({ name: 'CallAbortedError' })
  expect(await (await node.snapshot()).get('9999')).toBeUndefined()
})

it('splits regions in advance and spreads them over the stores, in a keyspace', { tags: 'long' }, async () => {
  await using pd = await PlacementDriverNode.open({ config: { ...inMemory, 'schedule.leader-schedule-limit': 0 } })
  const { address } = await pd.serve()
  const start = async () => {
    const node = await StorageNode.open({
      config: { ...inMemory, ...fastReplication, 'storage.api-version': 2, 'pd.endpoints': [address] },
    })
    await node.serve()
    await becomesVoter(node)
    return node
  }
  await using first = await start()
  await using second = await start()
  await using third = await start()
  await using client = await connect({ pd: [address], keyspace: 'DEFAULT' })
  const value = new Uint8Array(KiB(100))
  const rowCount = 630
  const batchSizes: number[] = []
  // Nothing needs to be written to show the plan.
  const commit = async (pairs: readonly unknown[]) => batchSizes.push(pairs.length)
  await client.import(
    Array.from({ length: rowCount }, (_, index) => ({ key: `row ${index}`, value })),
    { commit },
  )
  const regions = await first.placementDriver.regionsInRange(emptyBytes, emptyBytes, 100)
  const splitCount = regions.filter(({ region }) => text(region.startKey)!.includes('row')).length
  expect(splitCount).toBe(3)
  expect(batchSizes.reduce((sum, count) => sum + count)).toBe(rowCount)
  await expect
    .poll(() => [first, second, third].filter(({ store }) => store.leaderRegions.length > 0).length)
    .toBeGreaterThan(1)
})
