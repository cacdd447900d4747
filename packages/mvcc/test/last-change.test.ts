import type { EngineReader } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type CachingReader, getNewestVersion } from '../src/caching-reader.ts'
import { batchGet, gcKey, openScanner, pointGet, prewriteKey } from '../src/index.ts'
import {
  asyncEngine,
  bytes,
  key,
  keyMutation,
  PercolatorStore,
  prewriteProperties,
} from './support/percolator-store.ts'

const lockedKey = { name: 'k', kind: 'lock' } as const
const commitLock = {
  async 'two-phase'(store: PercolatorStore, startTs: bigint) {
    await store.prewrite(startTs, lockedKey)
    await store.commit(startTs, startTs + 1n, 'k')
  },
  'one-phase': (store: PercolatorStore, startTs: bigint) =>
    store.act(startTs, function* (reader, txn) {
      const properties = prewriteProperties(startTs, { commitKind: 'one-phase' })
      txn.commitDeferred(
        yield* prewriteKey(reader, txn, properties, store.timestamps, keyMutation(lockedKey), undefined),
      )
    }),
}

/** Reads the key in every way, and counts the steps of the cursors. */
async function read(store: PercolatorStore, readTs: bigint) {
  let stepCount = 0
  const engine = asyncEngine(store.engine)
  const source: EngineReader = {
    ...engine,
    iterate(cf, options) {
      const cursor = engine.iterate(cf, options)
      const counted = (move: typeof cursor.next) => () => {
        stepCount++
        return move()
      }
      return Object.assign(cursor, { next: counted(cursor.next), prev: counted(cursor.prev) })
    },
  }
  const view = { readTs, isolation: 'si' } as const
  const values = [await pointGet(source, key('k'), view), ...(await batchGet(source, [key('k')], view))]
  const cached: CachingReader = { ...source, getNewestVersion: (cf, newest) => getNewestVersion(source, cf, newest) }
  values.push(await pointGet(cached, key('k'), view))
  for (const order of ['ascending', 'descending'] as const) {
    const scanner = openScanner(source, { ...view, order })
    values.push((await scanner.next())?.value)
    scanner.close()
  }
  expect(values).toEqual(Array(5).fill(values[0]))
  return { value: values[0], stepCount }
}

describe.each(['two-phase', 'one-phase'] as const)('a key that %s commits lock without changing it', (kind) => {
  it.each(['put', 'deleted', 'absent'])('does not get slower to read if it is %s', async (state) => {
    const store = new PercolatorStore()
    if (state !== 'absent') await store.putCommitted(1n, 2n, 'k', 'v')
    if (state === 'deleted') await store.deleteCommitted(3n, 4n, 'k')
    for (let startTs = 10n; startTs < 3000n; startTs += 10n) {
      await store.rollback(startTs - 1n, 'k', 'protected')
      await commitLock[kind](store, startTs)
    }

    const value = state === 'put' ? bytes('v') : undefined
    for (const readTs of [1505n, 1509n, 5000n]) {
      const result = await read(store, readTs)
      expect(result.value).toEqual(value)
      expect(result.stepCount).toBeLessThan(100)
    }
    await store.act(0n, (reader, txn) => gcKey(reader, txn, key('k'), 2000n, Number.POSITIVE_INFINITY))
    expect(await read(store, 5000n)).toMatchObject({ value })
  })

  it('shows a put that has committed below a rollback record', async () => {
    const store = new PercolatorStore()
    await store.putCommitted(1n, 2n, 'k', 'old')
    for (const startTs of [10n, 20n]) await commitLock[kind](store, startTs)
    await store.put(30n, 'k', 'new')
    await store.rollback(40n, 'k', 'protected')
    await store.commit(30n, 35n, 'k')
    for (const startTs of [50n, 60n]) await commitLock[kind](store, startTs)
    expect([(await read(store, 25n)).value, (await read(store, 70n)).value]).toEqual([bytes('old'), bytes('new')])
  })
})
