import { MiB } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { describe, expect, it } from 'vitest'
import { MetadataStore } from '../src/metadata-store.ts'
import { encodeDecimal, encodeJson, metadataKeys } from '../src/persisted-values.ts'
import { directory, key, type SampleDriver, sampleDriver } from './sample-driver.ts'

const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }

/** Runs `body` on the metadata file while PD is stopped. */
async function withMetadata<T>(sample: SampleDriver, body: (store: MetadataStore) => T | Promise<T>): Promise<T> {
  await sample.pd.close()
  const store = await MetadataStore.open(sample.disk, { directory, rewriteAfterBytes: MiB(64) })
  const result = await body(store)
  await store.close()
  await sample.reopen()
  return result
}

const storedRevisions = (sample: SampleDriver) =>
  withMetadata(sample, (store) =>
    store.entries(metadataKeys.etcdHistoryPrefix).map(([name]) => Number(name.split('/')[1])),
  )

describe('the etcd history', () => {
  it('has the same events and old revisions after a restart', async () => {
    const sample = await sampleDriver()
    await sample.pd.etcd.put(key('a'), key('1'))
    await sample.pd.etcd.put(key('a'), key('2'))
    const put = { kind: 'put', key: key('b'), value: key('3') } as const
    await sample.pd.etcd.transact({ comparisons: [], success: [put, { kind: 'delete', range: all }], failure: [] })
    await sample.pd.etcd.put(key('a'), key('4'))
    const history = () =>
      [1, 2, 3, 4, 5].map((revision) => ({
        events: sample.pd.etcd.eventsAt(revision),
        values: sample.pd.etcd.range(all, 0, { revision }).entries.map(({ value }) => value),
      }))
    const before = history()
    expect(before.map(({ values }) => values)).toEqual([[], [key('1')], [key('2')], [], [key('4')]])
    await sample.reopen()
    expect(history()).toEqual(before)

    await sample.pd.etcd.compact(3)
    expect(await storedRevisions(sample)).toEqual([3, 4, 5])
    expect(sample.pd.etcd.eventsAt(3)).toEqual(before[2]!.events)
    expect(() => sample.pd.etcd.range(all, 0, { revision: 2 })).toThrow('compacted')
    await sample.pd.close()
  })

  it('counts as compacted up to a write by a version that kept no history', async () => {
    const sample = await sampleDriver()
    await sample.pd.etcd.put(key('a'), key('1'))
    await withMetadata(sample, (store) =>
      store.commit([
        { key: metadataKeys.etcd('61'), value: encodeJson({ value: toHex(key('2')), create: 2, mod: 3, version: 2 }) },
        { key: metadataKeys.etcdRevision, value: encodeDecimal(3) },
      ]),
    )
    expect(() => sample.pd.etcd.eventsAt(3)).toThrow('compacted')
    expect(sample.pd.etcd.range(all, 0, { revision: 3 }).entries).toMatchObject([{ value: key('2') }])
    await sample.pd.etcd.put(key('a'), key('3'))
    expect(await storedRevisions(sample)).toEqual([4])
    expect(sample.pd.etcd.compactRevision).toBe(4)
    await sample.pd.close()
  })

  it('keeps 1,000 revisions', async () => {
    const sample = await sampleDriver()
    for (let count = 0; count < 1005; count++) await sample.pd.etcd.put(key('a'), key(''))
    expect(sample.pd.etcd.compactRevision).toBe(7)
    expect(await storedRevisions(sample)).toEqual(Array.from({ length: 1000 }, (_, index) => index + 7))
    await sample.pd.close()
  })

  it('is limited in size, and keeps a very large revision only in memory', { tags: 'long' }, async () => {
    const sample = await sampleDriver()
    for (let count = 0; count < 20; count++) await sample.pd.etcd.put(key(`${count % 9}`), new Uint8Array(MiB(1)))
    expect(sample.pd.etcd.compactRevision).toBe(15)
    await sample.pd.etcd.delete(all)
    expect(sample.pd.etcd.eventsAt(22)).toHaveLength(9)
    expect(await storedRevisions(sample)).toEqual([])
    expect(() => sample.pd.etcd.eventsAt(22)).toThrow('compacted')
    await sample.pd.close()
  })
})
