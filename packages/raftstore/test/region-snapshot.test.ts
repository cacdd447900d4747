import type { KvEngine, Region } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { beforeEach, expect, it } from 'vitest'
import { dataKey } from '../src/keys.ts'
import { RegionSnapshot } from '../src/region-snapshot.ts'

const text = (string: string) => new TextEncoder().encode(string)
const region: Region = {
  id: 2,
  startKey: text('b'),
  endKey: text('y'),
  epoch: { confVer: 1, version: 4 },
  peers: [{ id: 3, storeId: 1, role: 'voter' }],
}

let engine: KvEngine
beforeEach(async () => {
  engine = createMemoryEngine()
  for (const key of ['a', 'b', 'x', 'y', 'z']) {
    await engine.write([{ type: 'put', cf: 'default', key: dataKey(text(key)), value: text(key) }], { sync: false })
  }
})

it('accepts origin keys, which the engine stores with the z prefix', async () => {
  expect(await engine.get('default', Uint8Array.of(0x7a, 0x62))).toEqual(text('b'))
  const snapshot = new RegionSnapshot(engine.snapshot(), region, 6)
  expect(await snapshot.get('default', text('b'))).toEqual(text('b'))
  snapshot.release()
})

it('exposes nothing outside its range to gets or iterators', async () => {
  const snapshot = new RegionSnapshot(engine.snapshot(), region, 6)
  expect(await snapshot.get('default', text('a'))).toBeUndefined()
  expect(await snapshot.get('default', text('y'))).toBeUndefined()
  expect(await snapshot.getMany('default', ['a', 'b', 'y', 'x'].map(text))).toEqual([
    undefined,
    text('b'),
    undefined,
    text('x'),
  ])
  const cursor = snapshot.iterate('default', { upperBound: text('zz') })
  const seen: string[] = []
  for (let more = await cursor.seekToFirst(); more; more = await cursor.next()) {
    seen.push(new TextDecoder().decode(cursor.key))
  }
  expect(seen).toEqual(['b', 'x'])
  expect(await cursor.seekToLast()).toBe(true)
  expect(cursor.key).toEqual(text('x'))
  cursor.close()
  snapshot.release()
})

it('reports the read flow once, when it is released', async () => {
  const reports: { bytes: number; keys: number }[] = []
  const snapshot = new RegionSnapshot(engine.snapshot(), region, 6, undefined, (bytes, keys) =>
    reports.push({ bytes, keys }),
  )
  await snapshot.get('default', text('b'))
  await snapshot.get('default', text('missing'))
  await snapshot.getMany('default', [text('x'), text('y')])
  const cursor = snapshot.iterate('default')
  for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
    // An entry counts once, however often it is accessed.
    expect([cursor.key, cursor.key, cursor.value]).toHaveLength(3)
  }
  cursor.close()
  expect(reports).toEqual([])

  snapshot.release()
  // The gets and the iterator have each found `b` and `x`, whose keys and values have one byte each.
  expect(reports).toEqual([{ bytes: 8, keys: 4 }])
})
