import type { ColumnFamily, Region } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { dataKey } from '../src/keys.ts'
import { scanForSplit } from '../src/worker/split-checker.ts'

const text = (word: string) => new TextEncoder().encode(word)
const versionOf = (key: string, recency: number) =>
  Uint8Array.from([...encodeBytes(text(key)), recency, 0, 0, 0, 0, 0, 0, 0])

it('never splits a region at or before its start key', async () => {
  const engine = createMemoryEngine()
  const keys = [versionOf('a', 1), versionOf('a', 2), versionOf('a', 3), versionOf('b', 1)]
  await engine.write(
    keys.map((key) => ({ type: 'put', cf: 'default', key: dataKey(key), value: text('value') })),
    { sync: false },
  )
  // A boundary of raw bytes, which happens to fall between the versions of `a`.
  const startKey = versionOf('a', 1)
  const region: Region = { id: 1, startKey, endKey: text('z'), epoch: { confVer: 1, version: 1 }, peers: [] }
  const options = { splitBytes: 1, maxBytes: 1, splitKeys: 1, maxKeys: 1, maxSplitKeyCount: 10 }
  const { splitKeys } = await scanForSplit(engine, region, options, () => Promise.resolve())
  expect(splitKeys).toEqual([encodeBytes(text('b'))])
})

describe('the limit on keys', () => {
  const region: Region = { id: 1, startKey: text(''), endKey: text(''), epoch: { confVer: 1, version: 1 }, peers: [] }
  const options = { splitBytes: 1e6, maxBytes: 1e6, splitKeys: 2, maxKeys: 3, maxSplitKeyCount: 10 }

  /** Scans a region with one entry for each letter. The write column family has the smallest values. */
  async function scan(letters: Partial<Record<ColumnFamily, string>>) {
    const engine = createMemoryEngine()
    for (const [cf, keys] of Object.entries(letters) as [ColumnFamily, string][]) {
      const value = new Uint8Array(cf === 'write' ? 1 : 300)
      await engine.write(
        [...keys].map((key) => ({ type: 'put', cf, key: dataKey(versionOf(key, 1)), value })),
        { sync: false },
      )
    }
    return scanForSplit(engine, region, options, () => Promise.resolve())
  }

  it('does not count raw keys, values or locks', async () => {
    expect(await scan({ default: 'abcdef', lock: 'abcdef', write: 'ab' })).toMatchObject({ keyCount: 2, splitKeys: [] })
  })

  it('splits at keys of the write column family, even if another one is larger', async () => {
    const { splitKeys } = await scan({ default: 'abcdef', write: 'uvwxyz' })
    // Every `splitKeys` keys.
    expect(splitKeys).toEqual([encodeBytes(text('w')), encodeBytes(text('y'))])
  })
})
