import type { KeyChange } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { appendTs, createLock, createWrite, encodeLock, encodeWrite, openScanner } from '../src/index.ts'
import { packingReader } from './support/packing-reader.ts'
import { bytes, key, text } from './support/percolator-store.ts'

const kinds = ['put', 'delete', 'lock', 'rollback'] as const
/** Every sequence of three records, which are committed at 10, 20 and 30. */
const histories = kinds.flatMap((first) => kinds.flatMap((second) => kinds.map((third) => [first, second, third])))

it.each([9, 10, 20, 29, 30])(
  'returns from packed entries what is visible at %i, and no deleted key',
  async (readTs) => {
    const engine = createMemoryEngine()
    const visible = new Map<string, string>()
    for (const history of histories) {
      const name = history.join()
      for (const [index, kind] of history.entries()) {
        const commitTs = BigInt(10 * (index + 1))
        const value = encodeWrite(createWrite(kind, commitTs - 1n, kind === 'put' ? bytes(`${commitTs}`) : undefined))
        await engine.write([{ type: 'put', cf: 'write', key: appendTs(key(name), commitTs), value }], { sync: false })
        if (commitTs > readTs) continue
        if (kind === 'put') visible.set(name, `${commitTs}`)
        if (kind === 'delete') visible.delete(name)
      }
    }
    for (const batchSize of [8, 10, 200]) {
      const source = packingReader(engine, () => batchSize)
      const scanner = openScanner(source, { readTs: BigInt(readTs), isolation: 'si', order: 'ascending' })
      const entries = await scanner.scan({ limit: 100 })
      scanner.close()
      expect(entries.map(({ key, value }) => [text(key), text(value)])).toEqual([...visible].sort())
    }
  },
)

async function manyRows(isLocked: (index: number) => boolean) {
  const engine = createMemoryEngine()
  const record = encodeWrite(createWrite('put', 1n, new Uint8Array(200)))
  const lock = encodeLock(createLock({ kind: 'delete', primary: bytes('p'), startTs: 3n, ttlMs: 1 }))
  const changes: KeyChange[] = []
  for (let index = 0; index < 200; index++) {
    changes.push({ type: 'put', cf: 'write', key: appendTs(key(`${index}`), 2n), value: record })
    if (isLocked(index)) changes.push({ type: 'put', cf: 'lock', key: key(`${index}`), value: lock })
  }
  await engine.write(changes, { sync: false })
  return engine
}

it('returns entries that keep little more than their own bytes alive, also between locks', async () => {
  const engine = await manyRows((index) => index % 2 === 0)
  const scanner = openScanner(engine, { readTs: 9n, isolation: 'si', order: 'ascending' })
  const buffers = new Set((await scanner.scan({ limit: 200 })).map(({ value }) => value?.buffer))
  scanner.close()
  expect([...buffers].reduce((sum, buffer) => sum + (buffer?.byteLength ?? 0), 0)).toBeLessThan(2 * 100 * 203)
})

it('closes after the engine has failed to read the next batch', async () => {
  const packing = packingReader(await manyRows(() => false), () => 10)
  const iterate: typeof packing.iterate = (cf, options) => {
    const iterator = packing.iterate(cf, options)
    let hasFailed = false
    iterator.skip = () => expect(hasFailed).toBe(false)
    iterator.next = () => {
      hasFailed = true
      throw new Error('bad block')
    }
    return iterator
  }
  const scanner = openScanner({ ...packing, iterate }, { readTs: 9n, isolation: 'si', order: 'ascending' })
  expect(() => scanner.read(100)).toThrow('bad block')
  scanner.close()
})
