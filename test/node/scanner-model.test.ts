// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type ColumnFamily,
  emptyBytes,
  type KeyChange,
  type KvEngine,
  MiB,
  noTelemetry,
  type Random,
  randomBelow,
  seededRandom,
  systemClock,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import {
  appendTs,
  createLock,
  createWrite,
  encodeKey,
  encodeLock,
  encodeWrite,
  entriesOf,
  type Lock,
  MvccCorruptionError,
  MvccError,
  openRecordCache,
  openScanner,
  type ReadView,
  type Write,
  withOverlappedRollback,
} from '@stratakv/mvcc'
import { openWriteBackEngine } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { openSqliteEngine } from '@stratakv/sqlite-engine'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type NaiveKey, naiveRead } from '../../packages/mvcc/test/support/naive-reader.ts'

/** Real timestamps have 59 bits, so both halves of a suffix matter. */
const epoch = 2n ** 58n - 50n
const maxAge = 100
const keyCount = 600
const unsynced = { sync: false }
const bytes = (text: string) => new Uint8Array(Buffer.from(text))
const put = (cf: ColumnFamily, key: Uint8Array, value: Uint8Array): KeyChange => ({ type: 'put', cf, key, value })
/** The model holds a damaged record as a put of this value. */
const damaged = 'Corruption'
const fatalResults = ['WriteConflict', 'DefaultNotFound', damaged]

function randomKey(random: Random, index: number, hasFaults: boolean): { model: NaiveKey; changes: KeyChange[] } {
  const below = (limit: number) => randomBelow(random, limit)
  const name = `k${1000 + index}${'x'.repeat(below(100) === 0 ? 5000 : below(20))}`
  const key = encodeKey(bytes(name))
  const values = new Map<bigint, string>()
  const changes: KeyChange[] = []
  // Each hundred keys are of one kind: all deleted, with long values, or mixed.
  const section = Math.floor(index / 100)
  const storeValue = (startTs: bigint): Uint8Array | undefined => {
    const label = `${index}@${startTs}`
    if (section !== 2 && below(8) > 0) return bytes(below(10) === 0 ? '' : label.padEnd(below(256), '.'))
    if (hasFaults && below(200) === 0) return undefined
    values.set(startTs, label.padEnd([70_000, 5000][below(60)] ?? 300, '.'))
    changes.push(put('default', appendTs(key, startTs), bytes(values.get(startTs)!)))
    return undefined
  }
  const writes: { commitTs: bigint; write: Write }[] = []
  const maxGap = below(30) === 0 ? 2 : 90
  for (let age = 1 + below(5); age < maxAge; age += 1 + below(maxGap)) {
    const commitTs = epoch + BigInt(age)
    const startTs = commitTs - 1n
    const kind = section === 4 ? 'delete' : ((['delete', 'lock', 'rollback'] as const)[below(8)] ?? 'put')
    let write = createWrite(kind, startTs, kind === 'put' ? storeValue(startTs) : undefined)
    if (below(20) === 0) write = withOverlappedRollback(write, below(2) === 0 ? 0n : commitTs + BigInt(below(30)))
    let record = encodeWrite(write)
    if (hasFaults && below(300) === 0) {
      record = [record.subarray(0, 4), record.with(0, 0x3f), emptyBytes][below(3)]!
      write = createWrite('put', startTs, bytes(damaged))
    }
    writes.push({ commitTs, write })
    changes.push(put('write', appendTs(key, commitTs), record))
  }
  let lock: Lock | undefined
  if (below(section === 4 ? 150 : 25) === 0) {
    const kind = (['delete', 'pessimistic'] as const)[below(4)] ?? 'put'
    const startTs = epoch + BigInt(maxAge + below(3))
    const shortValue = kind === 'put' ? storeValue(startTs) : undefined
    lock = createLock({ kind, primary: bytes('primary'), startTs, ttlMs: 1, shortValue })
    changes.push(put('lock', key, encodeLock(lock)))
  }
  return { model: { name, lock, writes, values }, changes }
}

/** One line for each entry. A fatal error ends the list. */
function naiveScan(keys: readonly NaiveKey[], view: ReadView): string[] {
  const lines: string[] = []
  for (const key of keys) {
    const result = naiveRead(key, view)
    if (result !== undefined && fatalResults.includes(result)) return [...lines, result]
    if (result !== undefined) lines.push(`${key.name} ${result}`)
  }
  return lines
}

const engines: Record<string, (path: string) => Promise<KvEngine>> = {
  memory: async () => createMemoryEngine(),
  sqlite: (path) => openSqliteEngine({ path }),
  rocksdb: (path) => openRocksdbEngine({ path }),
}

for (const [engineName, openEngine] of Object.entries(engines)) {
  describe(`the scanner on ${engineName}`, { tags: engineName === 'rocksdb' ? ['rocksdb'] : [] }, () => {
    it.each([1, 2, 3, 4])('returns what a naive one does, during writes and compactions, seed %i', async (seed) => {
      const random = seededRandom(seed)
      const below = (limit: number) => randomBelow(random, limit)
      const hasFaults = seed % 2 === 0
      const path = await mkdtemp(join(tmpdir(), 'scanner-model-'))
      const base = await openEngine(path)
      // The layers of a node. Only a full buffer is flushed, so scans merge it with the engine.
      const buffered = openWriteBackEngine({ engine: base, clock: systemClock() }, { maxDelayMs: 600_000 })
      const engine = openRecordCache({ engine: buffered, telemetry: noTelemetry() }, { maxBytes: MiB(1) })
      onTestFinished(() => engine.close().finally(() => rm(path, { recursive: true })))

      const stored = Array.from({ length: keyCount }, (_, index) => randomKey(random, index, hasFaults))
      await engine.write(
        stored.flatMap(({ changes }) => changes),
        { sync: true },
      )
      const replaceKey = () => {
        const index = below(keyCount)
        const deletions = stored[index]!.changes.map(({ cf, key }): KeyChange => ({ type: 'delete', cf, key }))
        stored[index] = randomKey(random, index, hasFaults)
        return engine.write([...deletions, ...stored[index].changes], unsynced)
      }

      let entryCount = 0
      for (let round = 0; round < 16; round++) {
        const isolation = (['rc', hasFaults ? 'si' : 'rc-check-ts'] as const)[below(6)] ?? 'si'
        const view: ReadView = {
          readTs: epoch + BigInt(below(2) === 0 ? below(maxAge) : maxAge + 10),
          isolation,
          resolvedLocks: new Set([epoch + BigInt(maxAge)]),
          committedLocks: new Set([epoch + BigInt(maxAge + 1)]),
        }
        const from = below(2) * below(keyCount)
        const to = below(2) === 0 ? keyCount : from + 1 + below(keyCount - from)
        const order = round % 2 === 0 ? 'ascending' : 'descending'
        const keys = stored.slice(from, to).map(({ model }) => model)
        const expected = naiveScan(order === 'ascending' ? keys : keys.toReversed(), view)
        const maxLimit = [3, 50, 1000][below(3)]!

        const snapshot = engine.snapshot()
        const bound = (index: number) => (index % keyCount === 0 ? emptyBytes : encodeKey(bytes(`k${1000 + index}`)))
        const bounds = { lowerBound: bound(from), upperBound: bound(to) }
        const scanner = openScanner(snapshot, { ...view, ...bounds, order, expectedCount: maxLimit })
        const lines: string[] = []
        try {
          for (let isLast = false, readCount = 0; !isLast; readCount++) {
            const limit = 1 + below(maxLimit)
            const batch = await scanner.read(limit)
            if (readCount < 10) await replaceKey()
            if (readCount === 0 && round % 5 === 4) {
              await engine.syncWal()
              await base.compactRange?.('write', emptyBytes, emptyBytes)
            }
            const entries = entriesOf(batch)
            expect(entries.length).toBeLessThanOrEqual(limit)
            for (const { key, value, error } of entries)
              lines.push(`${Buffer.from(key)} ${error?.variant ?? Buffer.from(value!)}`)
            isLast = batch.isLast
          }
        } catch (error) {
          if (error instanceof MvccCorruptionError) lines.push(damaged)
          else if (error instanceof MvccError) lines.push(error.variant)
          else throw error
        } finally {
          scanner.close()
          snapshot.release()
        }
        expect(lines, `round ${round}: ${order} from ${from} to ${to}, ${isolation}`).toEqual(expected)
        entryCount += lines.length
      }
      expect(entryCount).toBeGreaterThan(500)
    })
  })
}
