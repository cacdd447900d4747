import { randomBytes } from 'node:crypto'
import { cp, mkdtemp, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EngineMigrationError, inspectDataDirectory, type MigrationProgress, migrateEngine } from '@stratakv/admin'
import { EngineCorruptionError } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { DataDirectoryInUseError, StorageNode } from '@stratakv/server'
import { readMarker, writeMarker } from '@stratakv/server/internal'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'

let parent: string
let dataDir: string
const rows = new Map(Array.from({ length: 400 }, (_, index) => [`row/${1000 + index}`, randomBytes(10_000)]))

beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), 'stratakv-migrate-'))
  dataDir = join(parent, 'data')
  await using node = await StorageNode.open({
    defaultApiVersion: 1,
    dataDir: join(parent, 'level'),
    config: { 'storage.engine': 'level' },
  })
  await node.txn((txn) => {
    for (const [key, value] of rows) txn.put(key, value)
  })
})
afterAll(() => rm(parent, { recursive: true }))
beforeEach(async () => {
  await rm(dataDir, { recursive: true, force: true })
  await cp(join(parent, 'level'), dataDir, { recursive: true })
})

async function expectRows(engine: 'rocksdb' | 'level', expected: ReadonlyMap<string, Uint8Array> = rows) {
  await using node = await StorageNode.open({ dataDir, config: { 'storage.engine': engine } })
  const found: string[] = []
  for await (const { key, value } of (await node.snapshot()).scan({ prefix: 'row/' })) {
    const name = Buffer.from(key).toString()
    found.push(Buffer.compare(value, expected.get(name)!) === 0 ? name : 'wrong')
  }
  expect(found).toEqual([...expected.keys()])
}

/** Stops a migration after it has copied 2 MiB. */
async function interrupt() {
  const controller = new AbortController()
  const onProgress = ({ phase, doneBytes }: MigrationProgress) => {
    if (phase === 'copy' && doneBytes > 2e6) controller.abort(new Error('stopped'))
  }
  await expect(migrateEngine(dataDir, { onProgress, signal: controller.signal })).rejects.toThrow('stopped')
}

it('converts a directory that the default configuration had opened on LevelDB, with a warning', async () => {
  const warnings: string[] = []
  const logger = { debug() {}, info() {}, error() {}, warn: (message: string) => void warnings.push(message) }
  await (await StorageNode.open({ dataDir, logger })).close()
  expect(warnings).toEqual([expect.stringMatching(/does not verify checksums.*stratakv migrate engine/)])
  await expect(expectRows('rocksdb')).rejects.toThrow('stratakv migrate engine')
  await expect(StorageNode.open({ dataDir, config: { 'rocksdb.max-open-files': 99 } })).rejects.toThrow('LevelDB')
  expect([await migrateEngine(dataDir), await migrateEngine(dataDir)]).toEqual([true, false])
  expect((await inspectDataDirectory(dataDir)).findings).toEqual([])
  await expectRows('rocksdb')
  expect(await readdir(dataDir)).not.toContain('kv.rocksdb')
})

it('continues an interrupted copy', async () => {
  await interrupt()
  let copiedBytes = 0
  const onProgress = ({ phase, doneBytes }: MigrationProgress) => {
    if (phase === 'copy') copiedBytes = doneBytes
  }
  await migrateEngine(dataDir, { onProgress })
  expect(copiedBytes).toBeLessThan(2.5e6)
  await expectRows('rocksdb')
})

it('starts over if the node has run since the interruption', async () => {
  await interrupt()
  await expectRows('level')
  const value = randomBytes(5000)
  {
    await using node = await StorageNode.open({ dataDir })
    await node.txn((txn) => txn.put('row/1000', value))
  }
  await migrateEngine(dataDir)
  await expectRows('rocksdb', new Map(rows).set('row/1000', value))
})

/** Leaves the directory as a crash does after this many of the two renames. */
async function crashInSwap(renameCount: number) {
  const fs = createNodeFileSystem()
  await migrateEngine(dataDir)
  const result = await readMarker(fs, dataDir)
  if (result?.kind === 'marker') await writeMarker(fs, dataDir, { ...result.marker, engine: 'migrating' })
  if (renameCount < 2) await rename(join(dataDir, 'kv'), join(dataDir, 'kv.rocksdb'))
  await cp(join(parent, 'level', 'kv'), join(dataDir, renameCount === 0 ? 'kv' : 'kv.replaced'), { recursive: true })
}

it.each([0, 1, 2])('finishes after a crash that followed %i renames', async (renameCount) => {
  await crashInSwap(renameCount)
  await expect(StorageNode.open({ dataDir })).rejects.toThrow('run "stratakv migrate engine" again')
  const { findings } = await inspectDataDirectory(dataDir, { repair: true })
  expect(findings.map(({ code }) => code)).toEqual(['MIGRATION_UNFINISHED'])
  expect(await migrateEngine(dataDir)).toBe(true)
  await expectRows('rocksdb')
  expect((await readdir(dataDir)).filter((name) => name.startsWith('kv'))).toEqual(['kv'])
})

it.each([
  { renameCount: 0, lost: '' },
  { renameCount: 0, lost: '.blob' },
  { renameCount: 2, lost: '.blob' },
])('copies again if the verified copy is damaged after a crash: %o', async ({ renameCount, lost }) => {
  await crashInSwap(renameCount)
  const copy = join(dataDir, renameCount === 0 ? 'kv.rocksdb' : 'kv')
  await rm(join(copy, lost && (await readdir(copy)).find((name) => name.endsWith(lost))!), { recursive: true })
  expect(await migrateEngine(dataDir)).toBe(true)
  await expectRows('rocksdb')
})

it('does not report success if the original is gone', async () => {
  await crashInSwap(1)
  await rm(join(dataDir, 'kv.replaced'), { recursive: true })
  await expect(migrateEngine(dataDir)).rejects.toThrow('the LevelDB files are in neither')
})

it('does not move the data off the disk that kv/ links to', async () => {
  await rename(join(dataDir, 'kv'), join(dataDir, 'elsewhere'))
  await symlink('elsewhere', join(dataDir, 'kv'))
  await expect(migrateEngine(dataDir)).rejects.toThrow('symbolic link')
  await expectRows('level')
})

it('does not copy corrupt data', async () => {
  await expectRows('level')
  const table = join(dataDir, 'kv', (await readdir(join(dataDir, 'kv'))).find((name) => name.endsWith('.ldb'))!)
  const bytes = await readFile(table)
  bytes[bytes.length >> 1]! ^= 1
  await writeFile(table, bytes)
  await expect(migrateEngine(dataDir)).rejects.toThrow(EngineCorruptionError)
})

it('rejects a directory that is in use or is no data directory', async () => {
  await expect(migrateEngine(parent)).rejects.toThrow(EngineMigrationError)
  await using _ = await StorageNode.open({ dataDir })
  await expect(migrateEngine(dataDir)).rejects.toThrow(DataDirectoryInUseError)
})
