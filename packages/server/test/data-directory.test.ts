// @module-tag slow

import { mkdir, mkdtemp, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { EngineCorruptionError, KiB, type Logger, silentLogger } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { MetadataError } from '@stratakv/pd-server'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import { DataDirectoryError, DataDirectoryInUseError, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { seededRandom } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type DataDirectory, openDataDirectory, validateMarker } from '../src/data-directory/data-directory.ts'
import { encodeMarker, readMarker } from '../src/data-directory/marker.ts'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, serveTestNode } from './support/test-node.ts'

const openOn = (disk: MemoryDisk, path: string): Promise<DataDirectory> =>
  openDataDirectory(disk, { path, version: '1.2.3' })

const newDisk = () => createMemoryDisk({ random: seededRandom(3) })

async function write(disk: MemoryDisk, path: string, content: string): Promise<void> {
  const file = await disk.open(path, 'create')
  await file.truncate(0)
  await file.append([bytes(content)])
  await file.close()
}

const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => {
      throw new Error('nothing was thrown')
    },
    (error: unknown) => error,
  )

describe('openDataDirectory', () => {
  it('durably creates the directory and all its parents', async () => {
    for (const path of ['/srv/kv/node', '/node', '/srv/node/']) {
      const disk = newDisk()
      const directory = await openOn(disk, path)
      for (let seed = 1; seed <= 20; seed++) {
        const after = disk.cloneAfterPowerFailure(seededRandom(seed))
        expect(await after.stat(`${path}/STRATAKV`), `${path}, seed ${seed}`).toBeDefined()
      }
      await directory.release()
    }
  })

  it('completes a start that was interrupted at any point', async () => {
    const disk = newDisk()
    const cuts: MemoryDisk[] = []
    const random = seededRandom(11)
    disk.onSync(() => {
      for (let cut = 0; cut < 5; cut++) cuts.push(disk.cloneAfterPowerFailure(random))
    })
    await (await openOn(disk, '/srv/node')).release()
    expect(cuts.length, 'simulated power failures').toBeGreaterThan(15)
    for (const cut of cuts) {
      const directory = await openOn(cut, '/srv/node')
      expect(await cut.stat('/srv/node/STRATAKV')).toBeDefined()
      await directory.release()
    }
  })

  it('allows only one holder at a time', async () => {
    const disk = newDisk()
    const first = await openOn(disk, '/node')
    const rejection = await failure(openOn(disk, '/node'))
    expect(rejection).toBeInstanceOf(DataDirectoryInUseError)
    expect(String(rejection)).toContain('/node is in use by')
    expect(String(rejection)).toContain('use another directory')
    await first.release()
    await (await openOn(disk, '/node')).release()
  })

  /** Appends the checksum trailer. */
  const sealed = (fields: string) => `${fields},"crc32":"${crc32(fields).toString(16).padStart(8, '0')}"}\n`

  const rejected: Record<string, [marker: string, error: new (...parts: never[]) => Error, message: RegExp]> = {
    'of a newer format': [
      sealed('{"product":"stratakv","format":4,"lastOpenedBy":"9.1.0"'),
      DataDirectoryError,
      /has format 4, but this version supports only formats up to 1: run version 9\.1\.0, which wrote it, or a newer one/,
    ],
    'of a newer format without a writer version': [
      sealed('{"product":"stratakv","format":7'),
      DataDirectoryError,
      /run the version that wrote it or a newer one/,
    ],
    'of a newer format without its checksum': [
      '{"product":"stratakv","format":3,"engine":"rocksdb"}',
      DataDirectoryError,
      /its checksum is missing/,
    ],
    'of another engine': [
      sealed('{"product":"stratakv","format":1,"engine":"custom","clusterId":null,"parts":[]'),
      DataDirectoryError,
      /created with a custom engine part, but the node uses a built-in engine/,
    ],
    'of another product': ['{"product":"tikv","format":1}', DataDirectoryError, /not written by StrataKV/],
    'that is null': ['null', DataDirectoryError, /not written by StrataKV/],
    'that is empty': ['', DataDirectoryError, /\/node\/STRATAKV is corrupted/],
    'that is truncated': [
      '{"product":"strat',
      DataDirectoryError,
      /stratakv doctor --repair.*replace the file with this line: \{"product":"stratakv","format":1,"engine":"rocksdb",.*\}$/,
    ],
    'without a format': ['{"product":"stratakv","engine":"rocksdb"}', DataDirectoryError, /Restore it from a backup/],
    'without an engine': [sealed('{"product":"stratakv","format":1'), DataDirectoryError, /Restore it from a backup/],
  }
  for (const [name, [marker, error, message]] of Object.entries(rejected)) {
    it(`rejects a marker ${name}, changes nothing and holds no lock`, async () => {
      const disk = newDisk()
      await (await openOn(disk, '/node')).release()
      const original = encodeMarker(validateMarker('/node', (await readMarker(disk, '/node'))!, ''))
      await write(disk, '/node/STRATAKV', marker)
      for (let attempt = 0; attempt < 2; attempt++) {
        const rejection = await failure(openOn(disk, '/node'))
        expect(rejection).toBeInstanceOf(error)
        expect(String(rejection)).toMatch(message)
      }
      const file = await disk.open('/node/STRATAKV', 'read')
      expect(await file.sizeBytes()).toBe(marker.length)
      // The line suggested in the corruption error restores the directory.
      const line = /replace the file with this line: (.*)$/.exec(String(await failure(openOn(disk, '/node'))))?.[1]
      await write(disk, '/node/STRATAKV', line === undefined ? original : `${line}\n`)
      await (await openOn(disk, '/node')).release()
    })
  }

  it('rejects the directory of another database and reports what it contains', async () => {
    const disk = newDisk()
    await disk.createDirectory('/home')
    await write(disk, '/home/CURRENT', 'MANIFEST-000001')
    const rejection = await failure(openOn(disk, '/home'))
    expect(rejection).toHaveProperty('code', 'SERVER_FOREIGN_DATA_DIRECTORY')
    expect(String(rejection)).toContain('CURRENT')
    expect(await disk.stat('/home/STRATAKV')).toBeUndefined()
  })

  it('rejects a file', async () => {
    const disk = newDisk()
    await write(disk, '/letter.txt', 'dear')
    expect(String(await failure(openOn(disk, '/letter.txt')))).toMatch(/it is a file. Use an empty/)
  })
})

describe('a node on a real directory', () => {
  let parent: string
  let dataDir: string
  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'stratakv-server-'))
    dataDir = join(parent, 'data')
  })
  afterEach(() => rm(parent, { recursive: true }))

  const key = bytes('k')

  function contextOf() {
    // The only region: bootstrap allocates the first id to the store and the next to the region.
    return { kv: { regionId: 2 } }
  }

  async function put(node: StorageNode, value: string): Promise<void> {
    await internalsOf(node.store).storage.raw.put({ context: contextOf(), key, value: bytes(value) })
  }

  async function get(node: StorageNode): Promise<string> {
    const value = await internalsOf(node.store).storage.raw.get({ context: contextOf(), key })
    return new TextDecoder().decode(value)
  }

  async function nodeWith(directory: string, value: string): Promise<void> {
    await using node = await StorageNode.open({ dataDir: directory, defaultApiVersion: 1 })
    await put(node, value)
  }

  /**
   * Checks that opening fails twice in the same way (nothing stays locked), and that all data is intact after `repair`.
   */
  async function expectRejected(
    error: new (...parts: never[]) => Error,
    message: RegExp,
    repair: () => Promise<unknown>,
  ) {
    for (let attempt = 0; attempt < 2; attempt++) {
      const rejection = await failure(StorageNode.open({ dataDir }))
      expect(rejection).toBeInstanceOf(error)
      expect(String(rejection)).toMatch(message)
    }
    await repair()
    await using node = await StorageNode.open({ dataDir })
    expect(await get(node)).toBe('safe')
    await put(node, 'new')
  }

  it('keeps acknowledged writes across a restart', async () => {
    await nodeWith(dataDir, 'safe')
    await using node = await StorageNode.open({ dataDir })
    expect(await get(node)).toBe('safe')
  })

  it('locks out a second node in the same process', async () => {
    await using first = await StorageNode.open({ dataDir, defaultApiVersion: 1 })
    await put(first, 'safe')
    expect(await failure(StorageNode.open({ dataDir }))).toBeInstanceOf(DataDirectoryInUseError)
    expect(await get(first)).toBe('safe')
  })

  it('fails to open when kv/ and pd/ belong to different clusters', async () => {
    const other = join(parent, 'other')
    await nodeWith(dataDir, 'safe')
    await nodeWith(other, 'theirs')
    await rename(join(dataDir, 'pd'), join(parent, 'pd'))
    await rename(join(other, 'pd'), join(dataDir, 'pd'))
    await expectRejected(
      DataDirectoryError,
      /belongs to cluster \d+, but its pd\/ belongs to cluster \d+/,
      async () => {
        await rm(join(dataDir, 'pd'), { recursive: true })
        await rename(join(parent, 'pd'), join(dataDir, 'pd'))
      },
    )
  })

  it('fails to open when pd/ is missing', async () => {
    await nodeWith(dataDir, 'safe')
    await rename(join(dataDir, 'pd'), join(parent, 'pd'))
    await expectRejected(DataDirectoryError, /belongs to cluster \d+, but .*\/pd is missing/, async () => {
      await rename(join(parent, 'pd'), join(dataDir, 'pd'))
    })
  })

  it('fails to open when kv/ is missing, and explains how to start over', async () => {
    await nodeWith(dataDir, 'safe')
    await rename(join(dataDir, 'kv'), join(parent, 'kv'))
    await expectRejected(DataDirectoryError, /\/kv is missing.*start with an empty directory/, async () => {
      await rename(join(parent, 'kv'), join(dataDir, 'kv'))
    })
  })

  it("fails to open when PD's file is corrupted in the middle, reporting file and offset", async () => {
    await nodeWith(dataDir, 'safe')
    const path = join(dataDir, 'pd', 'metadata.log')
    const whole = await readFile(path)
    const corrupted = Buffer.from(whole)
    corrupted[40]! ^= 0xff
    await writeFile(path, corrupted)
    await expectRejected(MetadataError, /pd\/metadata\.log is corrupted at byte \d+.*Restore the file/s, () =>
      writeFile(path, whole),
    )
  })

  const enginePath = () => findDatabaseDirectory(join(dataDir, 'kv'))

  it("fails to open when the engine's manifest is corrupted, reporting the file and the fix", async () => {
    await nodeWith(dataDir, 'safe')
    const directory = await enginePath()
    const manifest = join(directory, (await readdir(directory)).find((name) => name.startsWith('MANIFEST'))!)
    const whole = await readFile(manifest)
    await writeFile(
      manifest,
      whole.map((byte, index) => (index > 10 ? byte ^ 0x55 : byte)),
    )
    await expectRejected(EngineCorruptionError, /data\/kv.* is corrupted.*restore a backup/s, async () =>
      writeFile(join(await enginePath(), basename(manifest)), whole),
    )
  })

  it('fails to open when an engine table is missing, naming it', async () => {
    await nodeWith(dataDir, 'safe')
    const directory = await enginePath()
    const table = (await readdir(directory)).find((name) => name.endsWith('.sst'))!
    await rename(join(directory, table), join(parent, table))
    await expectRejected(EngineCorruptionError, new RegExp(`${table} is corrupted`), async () =>
      rename(join(parent, table), join(await enginePath(), table)),
    )
  })

  it('keeps serving intact keys when a table is corrupted, and reports the file and the fix in the response and the log', async () => {
    await nodeWith(dataDir, 'safe')
    const pairs = Array.from({ length: 3000 }, (_, index) => ({
      key: bytes(`key ${String(index).padStart(6, '0')}`),
      value: bytes(`value ${index} `.repeat(20)),
    }))
    {
      await using node = await StorageNode.open({ dataDir })
      await internalsOf(node.store).storage.raw.batchPut({ context: contextOf(), pairs })
    }
    const logged: string[] = []
    const logger: Logger = {
      ...silentLogger(),
      error: (text, fields) => logged.push(`${text} ${JSON.stringify(fields)}`),
    }
    await using served = await serveTestNode({}, { dataDir, logger })
    const directory = await enginePath()
    const tables = (await readdir(directory)).filter((name) => name.endsWith('.sst'))
    for (const name of tables) {
      const file = await open(join(directory, name), 'r+')
      const { size } = await file.stat()
      if (size > KiB(32)) await file.write(new Uint8Array(size >> 3).fill(0xff), 0, size >> 3, size >> 2)
      await file.close()
    }
    const outcomes = await Promise.all(
      pairs.map(({ key }) =>
        served.store.call(tikvMethods.rawGet, kvrpcpb.RawGetRequest.create({ context: served.route.context, key })),
      ),
    )
    const failed = outcomes.filter(({ error }) => error !== '')
    const intact = outcomes.filter(
      ({ error, value }, index) => error === '' && Buffer.compare(value, pairs[index]!.value) === 0,
    )
    expect(failed.length).toBeGreaterThan(0)
    expect(intact.length).toBeGreaterThan(0)
    // A read either succeeds or fails. It never returns a wrong value or a missing key.
    expect(failed.length + intact.length).toBe(pairs.length)
    for (const { error } of failed) expect(error).toMatch(/data\/kv\S* is corrupted: .*restore a backup/)
    expect(logged.filter((line) => /request failed: internal error .*is corrupted/.test(line))).toHaveLength(
      failed.length,
    )
    expect(logged.filter((line) => /storage engine error .*\d+\.sst is corrupted/.test(line))).toHaveLength(1)
  })

  it('fails to open when a directory is in place of a file', async () => {
    await mkdir(join(dataDir, 'STRATAKV'), { recursive: true })
    const rejection = await failure(StorageNode.open({ dataDir }))
    expect(String(rejection)).toContain('STRATAKV')
  })

  it('fails immediately when a parent of the path is a file', async () => {
    await (await open(join(parent, 'file'), 'w')).close()
    const rejection = await failure(StorageNode.open({ dataDir: join(parent, 'file', 'data') }))
    expect(String(rejection)).toContain(join(parent, 'file'))
    expect(rejection).not.toBeInstanceOf(TypeError)
  })
})
