import type { Region } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { encodeBytes } from '@stratakv/wasm'
import { expect, it } from 'vitest'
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
