import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GiB, systemClock } from '@stratakv/core'
import { type ConfigInput, StorageNode } from '@stratakv/server'
import { beforeEach, expect, it } from 'vitest'
import { encodeMarker } from '../src/data-directory/marker.ts'
import { EmbeddedDatabase } from '../src/embedded/embedded-database.ts'

let dataDir: string
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'stratakv-engines-'))
  return () => rmSync(dataDir, { recursive: true })
})

const [sqlite, rocksdb] = [{ 'storage.engine': 'sqlite' }, { 'storage.engine': 'rocksdb' }] as const
const mismatch = { code: 'SERVER_ENGINE_MISMATCH' }

async function engineOf(config: ConfigInput = {}): Promise<string> {
  await using node = await StorageNode.open({ dataDir, config })
  return node.implementations.engine.name
}

it('keeps SQLite for a directory that has it, even after its marker was replaced', async () => {
  const markerPath = join(dataDir, 'STRATAKV')
  expect(await engineOf(sqlite)).toBe('sqlite')
  expect(await engineOf(), 'without a configured engine').toBe('sqlite')
  await expect(engineOf(rocksdb)).rejects.toMatchObject(mismatch)
  writeFileSync(
    markerPath,
    encodeMarker({ engine: 'rocksdb', clusterId: undefined, parts: [], createdBy: undefined, lastOpenedBy: undefined }),
  )
  expect(await engineOf()).toBe('sqlite')
  expect(JSON.parse(readFileSync(markerPath, 'utf8')).engine).toBe('sqlite')
})

it('prefers RocksDB, and keeps it', { tags: 'rocksdb' }, async () => {
  expect(await engineOf()).toBe('rocksdb')
  await expect(engineOf(sqlite)).rejects.toMatchObject(mismatch)
})

it.each([
  ['rocksdb.max-open-files', 5],
  ['readpool.unified.max-thread-count', 2],
  ['raft-engine.enable', false],
  ['storage.block-cache.capacity', GiB(2)],
])('rejects %s = %s with SQLite', async (key, value) => {
  await expect(engineOf({ ...sqlite, [key]: value })).rejects.toMatchObject({ code: 'SERVER_CONFIG_VALUE', key })
})

it("compares the engine that a second opener names with the directory's", async () => {
  const open = (directory: string | undefined, engine: string) =>
    EmbeddedDatabase.open(directory, { clock: systemClock(), config: { 'storage.engine': engine } })
  await (await open(dataDir, 'sqlite')).close()
  const openers = [await open(dataDir, 'auto'), await open(dataDir, 'sqlite'), await open(dataDir, 'auto')]
  for (const [directory, engine] of [
    [dataDir, 'rocksdb'],
    [dataDir, 'memory'],
    [undefined, 'sqlite'],
  ])
    await expect(open(directory, engine!)).rejects.toMatchObject({ key: 'storage.engine' })
  for (const opener of openers) await opener.close()
})
