// @module-tag rocksdb
// @module-tag slow

import { spawnSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { cp, mkdtemp, readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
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
  SyncedWritesLostError,
  seededRandom,
} from '@stratakv/core'
import { openRocksdbEngine, resetSyncMarker } from '@stratakv/rocksdb-engine'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { fromRocksdbError } from '../src/rocksdb-errors.ts'
import { readSyncMarker, SyncMarker } from '../src/sync-marker.ts'
import { flipBit } from './flip-bit.ts'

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
  // The largest file comes first. The others belong to the column family `meta`.
  const tables = (await readdir(path)).filter((name) => name.endsWith('.sst'))
  return tables.sort((left, right) => statSync(join(path, right)).size - statSync(join(path, left)).size)
}

/** Closes the engine, and puts its files back as a crash would have left them: closing flushes the WAL. */
async function crash(engine: KvEngine): Promise<void> {
  await cp(path, `${path}.crashed`, { recursive: true })
  await engine.close()
  await rm(path, { recursive: true })
  await rename(`${path}.crashed`, path)
}

/** Creates a database whose data is in a WAL, and closes it. Returns the path of the WAL. */
async function writeLog(count: number, sync: boolean): Promise<string> {
  const engine = await openRocksdbEngine({ path })
  for (let index = 0; index < count; index++) await engine.write([put(index, noise(index, 100))], { sync })
  await crash(engine)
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
    expect(String(error)).toContain('other replicas')
  })

  it('is rejected if CURRENT is missing, instead of being recreated over its SST files', async () => {
    const tables = await writeTables()
    const current = await readFile(join(path, 'CURRENT'))
    await rm(join(path, 'CURRENT'))
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect(String(error)).toMatch(/CURRENT is corrupted: the file is missing, but \d+\.(sst|log) exists/)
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
    })
  }

  it('fails every kind of read of a block with a flipped bit, and names the SST file', async () => {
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
        for (let found = await iterator.seekToFirst(); found;) found = await iterator.next()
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
    expect((await engine.corrupted)?.path).toBe(join(path, table!))
    await engine.close()
  })

  const presentKeys = async (count: number) => {
    const engine = await openRocksdbEngine({ path })
    const values = await engine.getMany(
      'default',
      Array.from({ length: count }, (_, index) => key(index)),
    )
    await engine.close()
    return values.map((value) => (value === undefined ? '-' : 'x')).join('')
  }

  it('is rejected and left unchanged if the WAL has lost synced records, until the loss is accepted', async () => {
    const log = await writeLog(10, true)
    const bytes = await readFile(log)
    bytes[bytes.indexOf(noise(5, 100).subarray(20, 60))]! ^= 1
    await writeFile(log, bytes)
    const before = await contents()
    expect(await caught(() => openRocksdbEngine({ path }))).toBeInstanceOf(SyncedWritesLostError)
    expect(await contents()).toEqual(before)
    await resetSyncMarker(path)
    expect(await presentKeys(10)).toBe('xxxxx-----')
  })

  it('drops a torn last record that was not synced', async () => {
    const log = await writeLog(10, false)
    await truncate(log, (await readFile(log)).length - 20)
    expect(await presentKeys(10)).toBe('xxxxxxxxx-')
  })

  it('returns no wrong value and no shortened scan after any of 200 bit flips', { tags: 'long' }, async () => {
    // A third of the rows each are in SST files, in blob files, and in the WAL.
    const rows = Array.from({ length: 600 }, (_, index) => noise(index, index % 3 === 0 ? 2500 : 150))
    const fill = (engine: KvEngine, remainders: number[]) =>
      engine.write(
        rows.flatMap((value, index) => (remainders.includes(index % 3) ? [put(index, value)] : [])),
        { sync: true },
      )
    const first = await openRocksdbEngine({ path })
    await fill(first, [0, 1])
    await first.close()
    const second = await openRocksdbEngine({ path })
    await fill(second, [2])
    await crash(second)
    const random = seededRandom(32)
    let reportedCount = 0
    for (let round = 0; round < 200; round++) {
      const restore = await flipBit(path, random.uint32())
      let isReported = false
      const unlessReported = (read: () => Promise<void>) =>
        read().catch((error) => {
          if (!(error instanceof EngineCorruptionError)) throw error
          isReported = true
        })
      await unlessReported(async () => {
        const engine = await openRocksdbEngine({ path })
        const isRow = (value: Uint8Array | undefined, index: number) =>
          value && Buffer.compare(value, rows[index]!) === 0
        for (const index of rows.keys())
          await unlessReported(async () => expect(isRow(await engine.get('default', key(index)), index)).toBe(true))
        for (const isReverse of [false, true]) {
          await unlessReported(async () => {
            const iterator = engine.iterate('default')
            let count = 0
            let found = await (isReverse ? iterator.seekToLast() : iterator.seekToFirst())
            for (; found; count++, found = await (isReverse ? iterator.prev() : iterator.next()))
              expect(isRow(iterator.value, isReverse ? rows.length - 1 - count : count)).toBe(true)
            expect(count).toBe(rows.length)
          })
        }
        await engine.close()
      })
      if (isReported) reportedCount++
      await restore()
    }
    expect(reportedCount).toBeGreaterThan(150)
  })

  it('is rejected if its format is newer', async () => {
    await writeTables()
    // The bytes of FORMAT.md's example, with version 2.
    const bytes = Buffer.from('534b56524f434b5300000002000000000000000700000000', 'hex')
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 20)), 20)
    await writeFile(join(path, 'STRATAKV-SYNCED'), bytes)
    expect(String(await caught(() => openRocksdbEngine({ path })))).toContain('it has format version 2')
  })

  it('has the sync marker that FORMAT.md shows', async () => {
    await writeLog(7, true)
    const hex = await readFile(join(path, 'STRATAKV-SYNCED'), 'hex')
    const page = await readFile(new URL('../FORMAT.md', import.meta.url), 'utf8')
    expect(page.replaceAll(' ', '')).toContain(hex)
  })

  it('is rejected if it is a LevelDB database, which stays readable by LevelDB', async () => {
    const level = new ClassicLevel(path)
    await level.put('a', 'b', { sync: true })
    await level.close()
    const before = await readdir(path)
    const error = await caught(() => openRocksdbEngine({ path }))
    expect(error).toBeInstanceOf(EngineCorruptionError)
    expect(String(error)).toContain('not created by this engine')
    expect(await readdir(path)).toEqual(before)
    await level.open()
    expect(await level.get('a')).toBe('b')
    await level.close()
  })

  it('is not modified by a read-only engine, which sees the WAL and rejects writes', async () => {
    await writeLog(3, true)
    const before = await contents()
    const engine = await openRocksdbEngine({ path, readOnly: true })
    const iterator = engine.iterate('default')
    expect([await iterator.seekToLast(), iterator.key]).toEqual([true, key(2)])
    await expect(engine.write([put(9, noise(9, 1))], { sync: false })).rejects.toMatchObject({ errno: 'EROFS' })
    await engine.close()
    expect(await contents()).toEqual(before)
  })

  async function contents(): Promise<Record<string, string>> {
    const names = await readdir(path)
    return Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await readFile(join(path, name), 'latin1')])),
    )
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

it('lets one of two concurrent calls create a database', async () => {
  const options = { path: join(path, 'new', 'db') }
  const [engine, error] = await Promise.all([openRocksdbEngine(options), caught(() => openRocksdbEngine(options))])
  expect(error).toBeInstanceOf(FileLockedError)
  await engine.close()
})

it('creates two databases under the same missing parents concurrently', async () => {
  const engines = await Promise.all(['x', 'y'].map((name) => openRocksdbEngine({ path: join(path, 'a', 'b', name) })))
  for (const engine of engines) await engine.close()
})

it('never replaces the sync marker that a concurrent caller has created', async () => {
  const directory = join(path, 'new')
  const markers = await Promise.all([SyncMarker.open(directory), SyncMarker.open(directory)])
  for (const [index, marker] of markers.entries()) {
    await marker.update(index + 1)
    expect(await readSyncMarker(directory)).toBe(index + 1)
    await marker.close()
  }
})

it('creates the database after a crash has left only an empty sync marker', async () => {
  await writeFile(join(path, 'STRATAKV-SYNCED'), '')
  await (await openRocksdbEngine({ path })).close()
  expect(await readSyncMarker(path)).toBe(0)
})

it("classifies RocksDB's messages", () => {
  const native = (text: string) => fromRocksdbError('/db', 'read', new Error(`Get failed: ${text}`))
  expect(native('IO error: While pread offset 0 len 8170: /db/000008.sst: Input/output error')).toBeInstanceOf(
    FileIoError,
  )
  expect(native('IO error: While lock file: /db/LOCK: Resource temporarily unavailable')).toBeInstanceOf(
    FileLockedError,
  )
  expect(native('IO error: While appending to file: /db/000009.log: Disk quota exceeded')).toBeInstanceOf(NoSpaceError)
  expect(
    native('IO error: No such file or directory: While open a file for random read: /db/000008.sst'),
  ).toMatchObject({
    code: 'ENGINE_CORRUPTION',
    path: '/db/000008.sst',
  })
})

describe('a full disk', () => {
  const mounted = spawnSync('mount', ['--version']).status === 0 && process.getuid?.() === 0 && mayMount()
  const skipReason = mounted ? '' : ' (skipped: mounting a small disk needs Linux and root)'

  it.skipIf(!mounted)(
    `fails the write, poisons the engine and keeps serving reads${skipReason}`,
    { tags: 'long' },
    async () => {
      mount(path, ['-t', 'tmpfs', '-o', 'size=8m', 'none'])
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

        mount(path, ['-o', `remount,size=${MiB(256)}`])
        engine = await openRocksdbEngine({ path, memtableBytes: KiB(256) })
        // The machine did not crash, so even unsynced writes are present.
        expect(await countIntact(engine, acknowledged)).toBe(acknowledged)
        await engine.write([put(acknowledged, noise(acknowledged, KiB(4)))], { sync: true })
        expect(await countIntact(engine, acknowledged + 1)).toBe(acknowledged + 1)
      } finally {
        await engine?.close()
        spawnSync('umount', [path])
      }
    },
  )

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
