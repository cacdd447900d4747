import { renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type EngineSnapshot,
  emptyBytes,
  FileLockedError,
  InvalidArgumentError,
  type KeyChange,
  KiB,
  MiB,
  randomBelow,
  seededRandom,
} from '@stratakv/core'
import { expect, it } from 'vitest'
import { keyOf, open, put, puts, readAll, readFiles, temporaryDirectory, writeFiles } from './engine-files.ts'

const unsynced = { sync: false }
const sorted = (values: Map<number, string>) => [...values].sort(([left], [right]) => left - right)

it('serves overlapping snapshots as a model does, and frees what they have kept', async () => {
  const path = temporaryDirectory()
  const engine = await open(path, { cacheBytes: KiB(64), checkpointBytes: KiB(512) })
  const emptyFileBytes = statSync(join(path, 'pages.db')).size
  const random = seededRandom(1)
  const below = (limit: number) => randomBelow(random, limit)
  const model = new Map<number, string>()
  const snapshots: [EngineSnapshot, Map<number, string>][] = []
  for (let step = 0; step < 200; step++) {
    const batch = Array.from({ length: below(12) }, (): KeyChange => {
      const index = below(40)
      if (below(3) === 0) {
        model.delete(index)
        return { type: 'delete', cf: 'default', key: keyOf(index) }
      }
      model.set(index, `${step},`.repeat([0, 3, 400, 2000][below(4)]!))
      return put(index, model.get(index)!)
    })
    await engine.write(batch, unsynced)
    if (step % 50 === 0) await engine.compactRange!('default', emptyBytes, emptyBytes)
    if (below(2) === 0) snapshots.push([engine.snapshot(), new Map(model)])
    for (const [snapshot, expected] of snapshots.splice(below(8), 1)) {
      expect([...(await readAll(snapshot))]).toEqual(sorted(expected))
      expect([...(await readAll(snapshot, 'prev'))].reverse()).toEqual(sorted(expected))
      const indexes = [...new Array(40).keys()]
      const values = await snapshot.getMany('default', indexes.map(keyOf))
      expect(values.map((value) => value && `${Buffer.from(value)}`)).toEqual(
        indexes.map((index) => expected.get(index)),
      )
      snapshot.release()
    }
  }
  engine.snapshot()
  await engine.deleteRange('default', emptyBytes, emptyBytes, unsynced)
  await engine.close()
  await (await open(path)).compactRange!('default', emptyBytes, emptyBytes)
  expect(['pages.db', 'pages.wal'].map((name) => statSync(join(path, name)).size)).toEqual([emptyFileBytes, 0])
})

it('lets writes overtake a range deletion, which leaves them in place', async () => {
  const engine = await open()
  await engine.write(puts(2000, 'old'), unsynced)
  const deleted = engine.deleteRange('default', emptyBytes, emptyBytes, unsynced)
  await engine.write([put(1999, 'new')], unsynced)
  expect(engine.get('default', keyOf(1998))).toBeDefined()
  await deleted
  expect([...(await readAll(engine))]).toEqual([[1999, 'new']])
})

it('estimates sizes, and bounds its memory and WAL while a snapshot is open', { tags: 'slow' }, async () => {
  const path = temporaryDirectory()
  const engine = await open(path, { cacheBytes: MiB(1), checkpointBytes: MiB(1) })
  engine.snapshot()
  for (let first = 0; first < 60_000; first += 1000) await engine.write(puts(1000, 'x'.repeat(480), first), unsynced)
  for (const [count, precision] of [
    [100, 1],
    [40_000, 0.3],
  ] as const)
    expect(
      (await engine.approximateSizeBytes('default', keyOf(1000), keyOf(1000 + count))) / (500 * count),
    ).toBeCloseTo(1, precision)
  expect(engine.memoryUsage!()[0]!.bytes).toBe(MiB(16))
  expect(statSync(join(path, 'pages.wal')).size).toBeLessThan(MiB(2))
})

it('reads the WAL of a crashed engine without changing a file', async () => {
  const path = temporaryDirectory()
  await (await open(path)).write([put(1, 'logged')], { sync: true })
  const files = readFiles(path)
  const copy = writeFiles(files)
  const reader = await open(copy, { readOnly: true })
  expect([...(await readAll(reader))]).toEqual([[1, 'logged']])
  await expect(reader.write([put(2, '')], unsynced)).rejects.toThrow('EROFS')
  await reader.close()
  expect(Object.entries(readFiles(copy)).filter(([name, bytes]) => !files[name]?.equals(bytes))).toEqual([])
})

it('rejects a directory that is open, or that belongs to RocksDB', async () => {
  const [path, foreign] = [temporaryDirectory(), temporaryDirectory()]
  await open(path)
  for (const readOnly of [false, true]) await expect(open(path, { readOnly })).rejects.toThrow(FileLockedError)
  writeFileSync(join(foreign, 'CURRENT'), 'MANIFEST-000001\n')
  await expect(open(foreign)).rejects.toThrow(InvalidArgumentError)
})

it.skipIf(process.platform === 'win32')('leaves alone the database that has replaced its directory', async () => {
  const path = join(temporaryDirectory(), 'data')
  const moved = await open(path)
  renameSync(path, `${path}.old`)
  await (await open(path)).write([put(1, 'new')], { sync: true })
  await moved.write([put(1, 'old')], unsynced)
  await moved.close()
  expect([...(await readAll(await open(writeFiles(readFiles(path)))))]).toEqual([[1, 'new']])
})
