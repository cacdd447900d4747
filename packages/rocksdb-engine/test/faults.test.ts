// @module-tag tools
import { spawnSync } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  EngineCorruptionError,
  EnginePoisonedError,
  FileIoError,
  FileLockedError,
  type KeyChange,
  KiB,
  type KvEngine,
  MiB,
  NoSpaceError,
} from '@stratakv/core'
import { inspectRocksdb, openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createDatabase } from '../src/rocksdb-binding.ts'
import { fromRocksdbError } from '../src/rocksdb-errors.ts'

let path: string

beforeEach(async () => {
  path = await mkdtemp(join(tmpdir(), 'rocksdb-faults-'))
})

afterEach(() => rm(path, { recursive: true }))

const key = (index: number): Uint8Array => new TextEncoder().encode(`key ${String(index).padStart(6, '0')}`)
const put = (index: number, value: Uint8Array): KeyChange => ({ type: 'put', cf: 'default', key: key(index), value })

/** A value that compression cannot make smaller. */
function noise(index: number, length: number): Uint8Array {
  let state = index + 1
  return Uint8Array.from({ length }, () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return state >>> 24
  })
}

async function caught(call: () => unknown): Promise<unknown> {
  try {
    await call()
  } catch (error) {
    return error
  }
  throw new Error('nothing was thrown')
}

/** Creates a database whose data is in SST files, and closes it. Returns the file names. */
async function writeTables(): Promise<string[]> {
  const engine = await openRocksdbEngine({ path })
  await engine.write(
    Array.from({ length: 2000 }, (_, index) => put(index, noise(index, 100))),
    { sync: true },
  )
  await engine.close()
  // On open, RocksDB flushes the WAL to an SST file.
  await (await openRocksdbEngine({ path })).close()
  return (await readdir(path)).filter((name) => name.endsWith('.sst'))
}

/** Creates a database whose data is in a WAL, and closes it. Returns the path of the WAL. */
async function writeLog(count: number): Promise<string> {
  const engine = await openRocksdbEngine({ path })
  for (let index = 0; index < count; index++) await engine.write([put(index, noise(index, 100))], { sync: true })
  await engine.close()
  for (const name of (await readdir(path)).filter((file) => file.endsWith('.log'))) {
    if ((await readFile(join(path, name))).length > 0) return join(path, name)
  }
  throw new Error('all WAL files are empty')
}

describe('a corrupt database', () => {
  it('is rejected if CURRENT is invalid', async () => {
    await writeTables()
    await writeFile(join(path, 'CURRENT'), 'nonsense')
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect((error as EngineCorruptionError).path).toBe(join(path, 'CURRENT'))
    expect(String(error)).toContain('"nonsense"')
    expect(String(error)).toContain('other replicas')
    expect((await inspectRocksdb(path)).corruptions).toMatchObject([{ in: 'tables' }])
  })

  it('is rejected if CURRENT is missing, instead of being recreated over its SST files', async () => {
    const tables = await writeTables()
    const current = await readFile(join(path, 'CURRENT'))
    await rm(join(path, 'CURRENT'))
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect(String(error)).toMatch(/CURRENT is corrupted: file is missing, but \d+\.(sst|log) exists/)
    expect(await readdir(path)).toEqual(expect.arrayContaining(tables))
    await writeFile(join(path, 'CURRENT'), current)
    const engine = await openRocksdbEngine({ path })
    expect(Uint8Array.from((await engine.get('default', key(7)))!)).toEqual(noise(7, 100))
    await engine.close()
  })

  for (const [what, corruptions] of [
    ['missing', (manifest: string) => rm(manifest)],
    ['truncated', (manifest: string) => truncate(manifest, 10)],
  ] as const) {
    it(`is rejected if the MANIFEST is ${what}`, async () => {
      await writeTables()
      const manifest = join(path, (await readFile(join(path, 'CURRENT'), 'latin1')).trim())
      await corruptions(manifest)
      const error = await caught(() => openRocksdbEngine({ path }))
      expect(error).toBeInstanceOf(EngineCorruptionError)
      expect((error as EngineCorruptionError).path).toBe(manifest)
    })
  }

  for (const [what, corruptions] of [
    ['missing', (table: string) => rm(table)],
    ['truncated', (table: string) => truncate(table, 5000)],
  ] as const) {
    it(`is rejected if an SST file is ${what}`, async () => {
      const [table] = await writeTables()
      await corruptions(join(path, table!))
      const error = await caught(() => openRocksdbEngine({ path }))
      expect(error).toBeInstanceOf(EngineCorruptionError)
      expect((error as EngineCorruptionError).path).toBe(join(path, table!))
      expect((await inspectRocksdb(path)).corruptions).toMatchObject([{ in: 'tables', isTail: false }])
    })
  }

  it('fails every kind of read of a block with a flipped bit; inspection names the SST file', async () => {
    const [table] = await writeTables()
    const bytes = await readFile(join(path, table!))
    const at = bytes.indexOf(noise(1500, 100).subarray(20, 60))
    expect(at).toBeGreaterThan(0)
    bytes[at]! ^= 1
    await writeFile(join(path, table!), bytes)
    const engine = await openRocksdbEngine({ path })
    for (const read of [
      () => engine.get('default', key(1500)),
      () => engine.getMany('default', [key(1), key(1500)]),
      () => engine.iterate('default').seek(key(1500)),
      async () => {
        const iterator = engine.iterate('default')
        for (let found = await iterator.seekToFirst(); found; ) found = await iterator.next()
      },
    ]) {
      const error = await caught(read)
      expect(error).toBeInstanceOf(EngineCorruptionError)
      expect((error as EngineCorruptionError).path).toBe(join(path, table!))
      expect(String(error)).toContain('checksum mismatch')
    }
    // All other data can be read, and writes work.
    expect((await engine.get('default', key(1)))?.length).toBe(100)
    await engine.write([put(5000, noise(1, 10))], { sync: true })
    await engine.close()
    const { corruptions, entryCount } = await inspectRocksdb(path)
    expect(corruptions).toMatchObject([{ in: 'tables', isTail: false }])
    expect(corruptions[0]!.detail).toContain(table)
    expect(entryCount).toBeGreaterThan(100)
  })

  it('silently loses the WAL records after a corruption, as RocksDB does; inspection reports it', async () => {
    const log = await writeLog(10)
    const bytes = await readFile(log)
    const at = bytes.indexOf(noise(5, 100).subarray(20, 60))
    bytes[at]! ^= 1
    await writeFile(log, bytes)
    expect((await inspectRocksdb(path)).corruptions).toMatchObject([{ in: 'log', isTail: false }])
    const again = await openRocksdbEngine({ path })
    const found = await again.getMany(
      'default',
      Array.from({ length: 10 }, (_, index) => key(index)),
    )
    expect(found.map((value) => value !== undefined)).toEqual([...Array(5).fill(true), ...Array(5).fill(false)])
    await again.close()
    expect((await inspectRocksdb(path)).corruptions).toEqual([])
  })

  it('drops a torn last record on open; inspection reports it as tail corruption', async () => {
    const log = await writeLog(10)
    await truncate(log, (await readFile(log)).length - 20)
    const inspection = await inspectRocksdb(path)
    expect(inspection.corruptions).toMatchObject([{ in: 'log', isTail: true }])
    // Nine entries, and the record of the format.
    expect(inspection.entryCount).toBe(10)
  })

  it('is rejected if it was created by another RocksDB application', async () => {
    await writeRaw(Uint8Array.of(0x61))
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect(String(error)).toContain('not created by this engine')
    expect((await inspectRocksdb(path)).corruptions).toMatchObject([{ in: 'format' }])
  })

  it('is rejected if its format is newer', async () => {
    await writeTables()
    await writeRaw(Uint8Array.of(0, 1), Uint8Array.of(0x52, 2))
    expect(String(await caught(() => openRocksdbEngine({ path })))).toContain('its format marker has the bytes 82 2')
  })

  it('is rejected if it is a LevelDB database, which stays readable by LevelDB', async () => {
    const level = new ClassicLevel(path)
    await level.put('a', 'b', { sync: true })
    await level.close()
    const before = await readdir(path)
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect(String(error)).toContain('not created by RocksDB')
    expect(await readdir(path)).toEqual(before)
    await level.open()
    expect(await level.get('a')).toBe('b')
    await level.close()
  })

  it('is not modified by inspection, which reads all of an intact database', async () => {
    await writeTables()
    const before = await contents()
    const progress: number[] = []
    const { corruptions, entryCount, byteCount } = await inspectRocksdb(path, (count) => progress.push(count))
    expect({ corruptions, entryCount, progress }).toEqual({
      corruptions: [],
      entryCount: 2001,
      progress: [1000, 2000, 2001],
    })
    expect(byteCount).toBe(2000 * (1 + 10 + 100) + 4)
    expect(await contents()).toEqual(before)
  })

  async function contents(): Promise<Record<string, string>> {
    const names = await readdir(path)
    return Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await readFile(join(path, name), 'latin1')])),
    )
  }

  async function writeRaw(rawKey: Uint8Array, value: Uint8Array = rawKey): Promise<void> {
    const db = createDatabase(path, {})
    await db.ready()
    const batch = db.write({ capacity: 1 })
    batch.tryPut(rawKey, value)
    await batch.flush()
    batch.destroy()
    await db.close()
  }
})

it('rejects a database that is already open, and leaves it usable', async () => {
  const engine = await openRocksdbEngine({ path })
  expect(await caught(() => openRocksdbEngine({ path }))).toBeInstanceOf(FileLockedError)
  await engine.write([put(1, noise(1, 10))], { sync: true })
  await engine.close()
  const again = await openRocksdbEngine({ path })
  expect((await again.get('default', key(1)))?.length).toBe(10)
  await again.close()
})

it('distinguishes the errors that the binding maps to one errno', () => {
  const native = (code: string, text: string) =>
    fromRocksdbError(
      '/db',
      'read',
      new Error('Batch was not applied', { cause: Object.assign(new Error(text), { code }) }),
    )
  expect(native('EIO', 'While pread offset 0 len 8170: /db/000008.sst: Input/output error')).toBeInstanceOf(FileIoError)
  expect(native('EIO', 'While lock file: /db/LOCK: Resource temporarily unavailable')).toBeInstanceOf(FileLockedError)
  expect(native('ENOSPC', 'While appending to file: /db/000009.log: No space left on device')).toBeInstanceOf(
    NoSpaceError,
  )
  expect(native('EIO', 'While appending to file: /db/000009.log: Disk quota exceeded')).toBeInstanceOf(NoSpaceError)
  expect(native('ENOENT', 'While open a file for random read: /db/000008.sst: No such file')).toMatchObject({
    code: 'ENGINE_CORRUPTION',
    path: '/db/000008.sst',
  })
  expect(native('EIO', 'block checksum mismatch: stored = 1, computed = 2 in /db/000008.sst')).toBeInstanceOf(
    EngineCorruptionError,
  )
  expect(
    fromRocksdbError('/db', 'sync', Object.assign(new Error('EIO: i/o error'), { code: 'EIO', syscall: 'fdatasync' })),
  ).toBeInstanceOf(FileIoError)
})

describe('a full disk', () => {
  const mounted = spawnSync('mount', ['--version']).status === 0 && process.getuid?.() === 0 && mayMount()
  const skipReason = mounted ? '' : ' (skipped: mounting a small disk needs Linux and root)'

  it.skipIf(!mounted)(`fails the write, poisons the engine and keeps serving reads${skipReason}`, async () => {
    mount(path, ['-t', 'tmpfs', '-o', 'size=4m', 'none'])
    let engine: KvEngine | undefined
    try {
      engine = await openRocksdbEngine({ path, memtableBytes: KiB(256) })
      let acknowledged = 0
      const error = await caught(async () => {
        for (;;) {
          await engine!.write([put(acknowledged, noise(acknowledged, KiB(4)))], { sync: acknowledged % 4 === 0 })
          acknowledged++
        }
      })
      expect(error).toBeInstanceOf(NoSpaceError)
      expect(acknowledged).toBeGreaterThan(100)
      const rejected = await caught(() => engine!.write([put(0, noise(0, 1))], { sync: false }))
      expect(rejected).toBeInstanceOf(EnginePoisonedError)
      expect(String(rejected)).toContain('restart after freeing space')
      expect(await caught(() => engine!.deleteRange('default', key(0), key(9), { sync: false }))).toBeInstanceOf(
        EnginePoisonedError,
      )
      expect(await countIntact(engine, acknowledged)).toBe(acknowledged)
      await engine.close()

      mount(path, ['-o', `remount,size=${MiB(64)}`])
      engine = await openRocksdbEngine({ path, memtableBytes: KiB(256) })
      // The machine did not crash, so even unsynced writes are present.
      expect(await countIntact(engine, acknowledged)).toBe(acknowledged)
      await engine.write([put(acknowledged, noise(acknowledged, KiB(4)))], { sync: true })
      expect(await countIntact(engine, acknowledged + 1)).toBe(acknowledged + 1)
    } finally {
      await engine?.close()
      spawnSync('umount', [path])
    }
  })

  async function countIntact(engine: KvEngine, count: number): Promise<number> {
    let intact = 0
    for (let index = 0; index < count; index++) {
      const value = await engine.get('default', key(index))
      if (value !== undefined && Buffer.compare(value, noise(index, KiB(4))) === 0) intact++
    }
    return intact
  }
})

function mount(directory: string, options: string[]): void {
  const { status, stderr } = spawnSync('mount', [...options, directory], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`mount failed: ${stderr}`)
}

/** Whether this process may mount a disk. Containers often forbid it, even to root. */
function mayMount(): boolean {
  const probe = join(tmpdir(), `rocksdb-mount-probe-${process.pid}`)
  const { status } = spawnSync('sh', [
    '-c',
    'mkdir "$0" && mount -t tmpfs -o size=4k none "$0" && umount "$0"; s=$?; rmdir "$0"; exit $s',
    probe,
  ])
  return status === 0
}
