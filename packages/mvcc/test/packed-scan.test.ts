import { createMemoryEngine } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { appendTs, createWrite, encodeWrite, openScanner } from '../src/index.ts'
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
