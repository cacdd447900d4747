import { GiB, physicalMs } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { openEmbedded } from '../support/embedded.ts'

it.each([
  ['a writer', {}, 1],
  ['a reader', { readOnly: true }, 3],
  ['a tool', { isTool: true }, 3],
])('removes old versions only if the owner is a writer: %s', async (_, options, expectedCount) => {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const config = { 'gc.life-time': '10s', 'gc.run-interval': '1s' }
  const { database, put, get } = await openEmbedded(undefined, { clock, config, ...options })
  // It is `kv` that rejects the writes of a reader.
  for (const value of [1, 2, 3]) await put(value)
  const countVersionsAfter = async (seconds: number) => {
    for (let step = 0; step < 4 * seconds; step++) {
      await clock.advance(250)
      await new Promise(setImmediate)
    }
    const cursor = database.local!.store.engine.iterate('write')
    let count = 0
    for (let isValid = await cursor.seekToFirst(); isValid; isValid = await cursor.next()) count++
    cursor.close()
    return count
  }
  expect(await countVersionsAfter(8), 'within the life time').toBe(3)
  expect(await countVersionsAfter(12), 'after it').toBe(expectedCount)
  expect(await get()).toBe(3)
})

it('lets watches resume before a new node shortens the history on a full disk', async () => {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const startMs = clock.unixMs()
  const parts = { diskSpace: () => async () => ({ capacityBytes: GiB(1), availableBytes: 0 }) }
  const { database } = await openEmbedded(undefined, { clock, parts, config: { 'storage.reserve-space': '1MiB' } })
  const safePointMs = async () => physicalMs(await database.local!.store.placementDriver.gcSafePoint())

  await clock.advance(4000)
  expect(await safePointMs()).toBeLessThan(startMs - 60_000)

  await clock.advance(4000)
  expect(await safePointMs()).toBeGreaterThan(startMs)
})

it('keeps enough history on a full disk for a watch to resume from its checkpoint', async () => {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const parts = { diskSpace: () => async () => ({ capacityBytes: GiB(1), availableBytes: 0 }) }
  const { database } = await openEmbedded(undefined, { clock, parts, config: { 'storage.reserve-space': '1MiB' } })
  const batches = database.client.changes({ kind: 'txn' }).batches()[Symbol.asyncIterator]()
  await clock.settle(batches.next(), 4000)

  for (let second = 0; second < 10; second++) {
    await clock.advance(1000)
    const safePoint = await database.local!.store.placementDriver.gcSafePoint()
    expect(clock.unixMs() - physicalMs(safePoint)).toBeGreaterThanOrEqual(5000)
  }
  await batches.return?.()
})
