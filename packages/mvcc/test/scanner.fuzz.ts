import { deepStrictEqual } from 'node:assert/strict'
import type { EngineReader, KeyChange } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import {
  appendTs,
  createWrite,
  encodeKey,
  encodeWrite,
  MvccCorruptionError,
  openScanner,
  type ScanEntry,
  withOverlappedRollback,
} from '../src/index.ts'
import { packingReader } from './support/packing-reader.ts'

function scan(source: EngineReader, order: 'ascending' | 'descending' = 'ascending'): string[] {
  const scanner = openScanner(source, { order, isolation: 'si', readTs: 20n, keysOnly: false })
  const hex = (bytes?: Uint8Array) => Buffer.from(bytes ?? []).toString('hex')
  try {
    return (scanner.scan({ limit: 1000 }) as ScanEntry[]).map(({ key, value }) => `${hex(key)}=${hex(value)}`)
  } catch (error) {
    return [String(error)]
  }
}

/** The input is a sequence of keys and write records, each after a byte with its length. */
export const scannerTarget: FuzzTarget<string[]> = {
  name: 'mvcc/scanner',
  expectedErrors: [MvccCorruptionError],
  maxInputBytes: 2048,
  seeds() {
    const put = createWrite('put', 5n, Uint8Array.of(1, 2))
    const writes = [
      put,
      createWrite('delete', 5n),
      createWrite('lock', 2n ** 60n),
      put,
      withOverlappedRollback(put, 15n),
      createWrite('rollback', 5n),
      put,
    ]
    return [1, 2, 3].map((versionCount) => {
      const fields = Array.from({ length: 24 }, (_, index) => [
        appendTs(encodeKey(new Uint8Array(Math.floor(index / versionCount)).fill(7)), BigInt(10 + 7 * (index % 3))),
        encodeWrite(writes[index % writes.length]!),
      ])
      return Uint8Array.from(fields.flat().flatMap((field) => [field.length, ...field]))
    })
  },
  decode(input) {
    const fields: Uint8Array[] = []
    for (let at = 0; at < input.length; at += 1 + input[at]!) fields.push(input.slice(at + 1, at + 1 + input[at]!))
    const changes = fields.flatMap((key, index): KeyChange[] =>
      index % 2 === 0 && key.length > 0 && index + 1 < fields.length
        ? [{ type: 'put', cf: 'write', key, value: fields[index + 1]! }]
        : [],
    )
    const engine = createMemoryEngine()
    void engine.write(changes, { sync: false })
    const expected = scan(engine)
    deepStrictEqual(scan(packingReader(engine, () => 1000)), expected)
    deepStrictEqual(
      scan(
        packingReader(engine, () => 1000),
        'descending',
      ),
      scan(engine, 'descending'),
    )
    return expected
  },
}
