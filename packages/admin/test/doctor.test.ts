// @module-tag long

import { chmod, cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeFileSystem } from '@stratakv/file-io'
import { appendTs, createLock, createWrite, encodeKey, encodeLock, encodeWrite } from '@stratakv/mvcc'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { applyRepair, planRepair } from '@stratakv/raft-engine/tools'
import { dataKey, regionStateKey } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import { DataDirectoryInUseError, type Parts, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { anyPorts, bytes } from '../../server/test/support/test-node.ts'
import type { DoctorProgress } from '../src/doctor/directory-inspection.ts'
import { type DoctorOptions, inspectDataDirectory } from '../src/doctor/doctor.ts'

/** A data directory with flushed raw keys and transactions in all states, copied for each test. */
let parent: string
let healthy: string
let dataDir: string

const context = { kv: { regionId: 2 } }
const large = new Uint8Array(400).fill(7)
const txnKey = (name: string) => encodeKey(bytes(name))

beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), 'stratakv-doctor-test-'))
  healthy = join(parent, 'healthy')
  await createHealthy(healthy)
})

async function createHealthy(path: string): Promise<void> {
  {
    await using node = await StorageNode.open({
      defaultApiVersion: 1,
      dataDir: path,
    })
    const pairs = Array.from({ length: 3000 }, (_, index) => ({
      key: bytes(`raw ${String(index).padStart(6, '0')}`),
      value: bytes(`value ${index} `.repeat(20)),
    }))
    await internalsOf(node.store).storage.raw.batchPut({ context, pairs })
  }
  const engine = await openRocksdbEngine({ path: await findDatabaseDirectory(join(path, 'kv')) })
  const put = (cf: 'lock' | 'write' | 'default', key: Uint8Array, value: Uint8Array) =>
    ({ type: 'put', cf, key: dataKey(key), value }) as const
  await engine.write(
    [
      put('write', appendTs(txnKey('a'), 20n), encodeWrite(createWrite('put', 10n, bytes('short')))),
      put('write', appendTs(txnKey('b'), 20n), encodeWrite(createWrite('put', 10n))),
      put('default', appendTs(txnKey('b'), 10n), large),
      put('write', appendTs(txnKey('b'), 40n), encodeWrite(createWrite('delete', 30n))),
      put('lock', txnKey('c'), encodeLock(createLock({ kind: 'put', primary: bytes('c'), startTs: 50n, ttlMs: 1 }))),
      put('default', appendTs(txnKey('c'), 50n), large),
      put('lock', txnKey('d'), encodeLock(createLock({ kind: 'delete', primary: bytes('c'), startTs: 50n, ttlMs: 1 }))),
    ],
    { sync: true },
  )
  await engine.close()
}
afterAll(() => rm(parent, { recursive: true }))
beforeEach(async () => {
  dataDir = join(parent, 'data')
  await cp(healthy, dataDir, { recursive: true })
})
afterEach(() => rm(dataDir, { recursive: true }))

const examine = ({ directory = dataDir, ...options }: DoctorOptions & { directory?: string } = {}) =>
  inspectDataDirectory(directory, { tempDirectory: parent, ...options })
const codes = async (repair = false) => (await examine({ repair })).findings.map(({ code }) => code)

/** Every file of a directory with its bytes, to verify that nothing has changed. */
async function content(directory: string): Promise<Map<string, string>> {
  const found = new Map<string, string>()
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && entry.name !== 'LOCK') found.set(path, (await readFile(path)).toString('base64'))
  }
  return found
}

async function flip(path: string, at: (size: number) => number): Promise<void> {
  const file = await readFile(path)
  file[at(file.length)]! ^= 0x10
  await writeFile(path, file)
}

const kvFile = async (pattern: RegExp) => {
  const directory = await findDatabaseDirectory(join(dataDir, 'kv'))
  const name = (await readdir(directory)).find((candidate) => pattern.test(candidate))
  return join(directory, name!)
}

async function writeRecords(
  records: readonly { cf: 'lock' | 'write' | 'default'; key: Uint8Array; value?: Uint8Array }[],
): Promise<void> {
  const engine = await openRocksdbEngine({ path: await findDatabaseDirectory(join(dataDir, 'kv')) })
  await engine.write(
    records.map(({ cf, key, value }) =>
      value === undefined
        ? ({ type: 'delete', cf, key: dataKey(key) } as const)
        : ({ type: 'put', cf, key: dataKey(key), value } as const),
    ),
    { sync: true },
  )
  await engine.close()
}

describe('a healthy directory', () => {
  it('of API V2 has no findings: raw key versions are not orphaned values', async () => {
    const directory = join(dataDir, 'v2')
    {
      await using node = await StorageNode.open({ dataDir: directory, config: { 'storage.api-version': 2 } })
      for (const value of ['1', '2']) await node.raw.put('a', value)
    }
    expect((await examine({ directory })).findings).toEqual([])
  })

  it('has no findings, is described, and is left byte-for-byte unchanged', async () => {
    const before = await content(dataDir)
    const progress: DoctorProgress[] = []
    const { findings, facts, repairs } = await examine({ onProgress: (step) => progress.push(step) })
    expect(findings).toEqual([])
    expect(repairs).toEqual([])
    expect(facts).toMatchObject({
      format: 1,
      storeId: 1,
      regionCount: 1,
      records: { locks: 2, writes: 3, values: 3002 },
    })
    const { marker, pd, kv } = facts.clusterIds
    expect(marker).toBeTypeOf('bigint')
    expect([pd, kv]).toEqual([marker, marker])
    expect(await content(dataDir)).toEqual(before)
    expect(progress.at(-1)!.done).toBe(progress.at(-1)!.total)
    // With nothing to repair, --repair changes nothing either.
    await examine({ repair: true })
    expect(await content(dataDir)).toEqual(before)
    // The doctor's temporary files are removed.
    expect((await readdir(parent)).sort()).toEqual(['data', 'healthy'])
  })
})

describe('the doctor rejects', () => {
  it('a missing or unrelated directory, without creating files in it', async () => {
    await expect(examine({ directory: join(parent, 'nowhere') })).rejects.toHaveProperty(
      'code',
      'DOCTOR_DIRECTORY_NOT_FOUND',
    )
    await expect(examine({ directory: parent })).rejects.toHaveProperty('code', 'SERVER_FOREIGN_DATA_DIRECTORY')
    expect((await readdir(parent)).sort()).toEqual(['data', 'healthy'])
    await writeFile(join(dataDir, 'STRATAKV'), '{"product":"other"}')
    await expect(examine()).rejects.toHaveProperty('code', 'SERVER_FOREIGN_DATA_DIRECTORY')
  })

  it('an empty directory, and asks for the directory of a node', async () => {
    const directory = await mkdtemp(join(dataDir, 'empty-'))
    await expect(examine({ directory })).rejects.toThrow('it is empty. Specify the data directory of a stopped node')
  })

  it('a directory in use', async () => {
    await using node = await StorageNode.open({ dataDir })
    await expect(examine()).rejects.toThrow(DataDirectoryInUseError)
    await node.close()
    expect(await codes()).toEqual([])
  })

  it('a directory of a newer version', async () => {
    await writeFile(join(dataDir, 'STRATAKV'), '{"product":"stratakv","format":9,"crc32":"NOT"}')
    expect(await codes()).toEqual(['MARKER_CORRUPTED'])
    const { crc32 } = await import('node:zlib')
    const fields = '{"product":"stratakv","format":9'
    await writeFile(join(dataDir, 'STRATAKV'), `${fields},"crc32":"${crc32(fields).toString(16).padStart(8, '0')}"}\n`)
    await expect(examine({ repair: true })).rejects.toHaveProperty('code', 'SERVER_DATA_DIRECTORY_TOO_NEW')
  })

  it.skipIf(process.getuid?.() === 0)('an unreadable file (skipped for root, who can read everything)', async () => {
    await chmod(await kvFile(/^STRATAKV-SYNCED$/), 0)
    await expect(examine()).rejects.toThrow(/EACCES/)
  })
})

describe('a corrupted marker', () => {
  const corruptions: Record<string, (path: string) => Promise<unknown>> = {
    truncated: async (path) => writeFile(path, (await readFile(path)).subarray(0, 30)),
    'with a flipped bit': (path) => flip(path, () => 60),
    empty: (path) => writeFile(path, ''),
    missing: (path) => rm(path),
  }
  for (const [name, inflict] of Object.entries(corruptions)) {
    it(`that is ${name} is detected, and rebuilt from kv/ and pd/`, async () => {
      const marker = join(dataDir, 'STRATAKV')
      const { clusterIds } = (await examine()).facts
      await inflict(marker)
      const broken = await readFile(marker).catch(() => undefined)
      const { findings } = await examine()
      expect(findings).toMatchObject([{ severity: 'error', repair: 'rewrite-marker', location: marker }])
      expect(findings[0]!.advice).toContain('--repair')
      const mended = await examine({ repair: true })
      expect(mended.findings).toEqual([])
      expect(mended.facts.clusterIds).toEqual(clusterIds)
      const kept = (await readdir(dataDir)).find((file) => file.startsWith('STRATAKV.before-'))
      if (broken === undefined) expect(kept).toBeUndefined()
      else expect(await readFile(join(dataDir, kept!))).toEqual(broken)
      await (await StorageNode.open({ dataDir })).close()
    })
  }
})

describe('a Raft log that ends before the data', () => {
  const regionId = 2
  const openNode = () => StorageNode.open({ dataDir })

  /** Simulates a last page that never reached the disk. After a repair, the remaining log is valid by itself. */
  async function cutLog(): Promise<void> {
    const directory = join(dataDir, 'raft-engine')
    const name = (await readdir(directory))
      .filter((file) => file.endsWith('.raftlog'))
      .sort()
      .at(-1)!
    const file = await readFile(join(directory, name))
    let end = file.length
    while (file[end - 1] === 0) end--
    await writeFile(join(directory, name), file.subarray(0, end - 500))
    await expect(openNode()).rejects.toThrow('the end of the log is missing')
    const deps = { fileSystem: createNodeFileSystem() }
    await applyRepair(deps, await planRepair(deps, { paths: [directory] }))
  }

  beforeEach(async () => {
    await using node = await openNode()
    for (let count = 0; count < 10; count++) {
      await internalsOf(node.store).storage.raw.put({ context, key: bytes(`last ${count}`), value: large })
    }
  })

  it('is detected, and also fails startup', async () => {
    await cutLog()
    await expect(openNode()).rejects.toThrow(`region ${regionId}`)
    const before = await content(dataDir)
    expect((await examine()).findings).toMatchObject([
      { severity: 'error', code: 'RAFT_LOG_LOST', repair: 'skip-lost-log' },
    ])
    expect(await content(dataDir)).toEqual(before)
  })

  it('is skipped by --repair, which keeps all data and a backup copy', async () => {
    await cutLog()
    const { findings, repairs } = await examine({ repair: true })
    expect(findings.filter(({ severity }) => severity !== 'info')).toEqual([])
    expect(repairs[0]).toContain(`region ${regionId} resumes`)
    expect((await readdir(dataDir)).filter((name) => name.includes('.before-'))).toHaveLength(2)
    for (const round of ['first', 'second']) {
      await using node = await openNode()
      const value = await internalsOf(node.store).storage.raw.get({ context, key: bytes('last 9') })
      expect(Uint8Array.from(value!)).toEqual(large)
      await internalsOf(node.store).storage.raw.put({ context, key: bytes(`${round} start`), value: large })
    }
  })
})

describe('mismatched directories', () => {
  async function otherNode(): Promise<string> {
    const other = join(parent, 'other')
    await (await StorageNode.open({ dataDir: other })).close()
    return other
  }

  it('are reported: kv/ of another cluster', async () => {
    const other = await otherNode()
    await rm(join(dataDir, 'kv'), { recursive: true })
    await rename(join(other, 'kv'), join(dataDir, 'kv'))
    const { findings } = await examine()
    expect(findings).toMatchObject([
      { code: 'RAFT_LOG', detail: expect.stringContaining('use the data and Raft log directories of the same store') },
      { code: 'CLUSTER_MISMATCH', advice: expect.stringContaining('kv/ belongs to a different cluster') },
    ])
    expect(findings[0]).not.toHaveProperty('repair')
    await rm(other, { recursive: true })
  })

  it('are recorded in the marker by --repair when all were replaced', async () => {
    const other = await otherNode()
    for (const directory of ['kv', 'pd', 'raft-engine']) {
      await rm(join(dataDir, directory), { recursive: true })
      await rename(join(other, directory), join(dataDir, directory))
    }
    expect(await codes()).toEqual(['CLUSTER_MISMATCH'])
    await expect(StorageNode.open({ dataDir })).rejects.toThrow(/belongs to cluster/)
    expect(await codes(true)).toEqual([])
    await (await StorageNode.open({ dataDir })).close()
    await rm(other, { recursive: true })
  })

  it('are reported when they are missing', async () => {
    for (const directory of ['kv', 'pd']) {
      await rename(join(dataDir, directory), join(parent, 'aside'))
      const { findings } = await examine()
      expect(findings).toMatchObject([{ code: 'DIRECTORY_MISSING', location: join(dataDir, directory) }])
      await rename(join(parent, 'aside'), join(dataDir, directory))
    }
  })
})

it('a store with an external PD needs no pd/', async () => {
  await using other = await StorageNode.open({ dataDir, config: anyPorts })
  const { pd } = await other.serve()
  const directory = join(parent, 'store')
  await (await StorageNode.open({ dataDir: directory, config: { ...anyPorts, 'pd.endpoints': [pd] } })).close()
  expect((await examine({ directory })).findings).toEqual([])
  await rm(directory, { recursive: true })
})

describe('corrupted PD metadata', () => {
  it('is reported with its offset, and left unchanged', async () => {
    await flip(join(dataDir, 'pd', 'metadata.log'), () => 40)
    const before = await content(dataDir)
    const { findings } = await examine({ repair: true })
    expect(findings).toMatchObject([{ code: 'PD_CORRUPTED', detail: expect.stringMatching(/corrupted at byte \d+/) }])
    expect(await content(dataDir)).toEqual(before)
  })

  it('is healthy if only its last record was truncated by a crash', async () => {
    const path = join(dataDir, 'pd', 'metadata.log')
    await writeFile(path, Buffer.concat([await readFile(path), Buffer.from([1, 2, 3])]))
    expect(await codes()).toEqual(['PD_TORN_TAIL'])
  })
})

describe('a corrupted RocksDB', () => {
  it('is reported with the affected table, and left unchanged by --repair', async () => {
    const tables = [...(await content(dataDir))].filter(([path]) => path.endsWith('.sst'))
    const [table] = tables.sort(([, left], [, right]) => right.length - left.length)[0]!
    await flip(table, (size) => size >> 2)
    const before = await content(dataDir)
    const { findings, repairs } = await examine({ repair: true })
    expect([findings, repairs]).toMatchObject([[{ code: 'ENGINE_FILE_CORRUPTED', location: table }], []])
    expect(await content(dataDir)).toEqual(before)
  })

  it('that may have lost synced writes starts only after --repair', async () => {
    await flip(await kvFile(/^STRATAKV-SYNCED$/), () => 15)
    await expect(StorageNode.open({ dataDir })).rejects.toThrow('synced writes')
    expect(await codes()).toEqual(['ENGINE_WRITES_LOST'])
    expect(await codes(true)).toEqual([])
    await (await StorageNode.open({ dataDir })).close()
  })
})

it('reports a corrupted Raft log in RocksDB, with raft-engine.enable = false', async () => {
  for (let start = 0; start < 2; start++)
    await (await StorageNode.open({ dataDir, config: { 'raft-engine.enable': false } })).close()
  const tables = (await readdir(join(dataDir, 'raft/db'))).filter((name) => name.endsWith('.sst'))
  const flipAll = () => Promise.all(tables.map((table) => flip(join(dataDir, 'raft/db', table), () => 10)))
  // The corrupted state comes first, because RocksDB's block cache would keep the intact blocks.
  await flipAll()
  expect(await codes()).toContain('RAFT_LOG')
  await flipAll()
  expect(await codes()).toEqual([])
})

describe('corrupted records', () => {
  it('are reported by column family and key', async () => {
    await writeRecords([
      { cf: 'lock', key: txnKey('x'), value: bytes('?') },
      { cf: 'write', key: appendTs(txnKey('y'), 9n), value: bytes('?') },
      { cf: 'write', key: bytes('no key'), value: encodeWrite(createWrite('delete', 1n)) },
    ])
    expect((await codes()).sort()).toEqual(['KEY_CORRUPTED', 'LOCK_CORRUPTED', 'WRITE_CORRUPTED'])
  })

  it('are errors if a value is missing, but not if a value is orphaned or a lock has no primary', async () => {
    await writeRecords([
      { cf: 'default', key: appendTs(txnKey('b'), 10n) },
      { cf: 'default', key: appendTs(txnKey('c'), 50n) },
      { cf: 'default', key: appendTs(txnKey('lonely'), 5n), value: large },
      {
        cf: 'lock',
        key: txnKey('stray'),
        value: encodeLock(createLock({ kind: 'delete', primary: bytes('absent'), startTs: 3n, ttlMs: 1 })),
      },
    ])
    const { findings } = await examine()
    expect(findings.map(({ severity, code }) => `${severity} ${code}`)).toEqual([
      'error VALUE_MISSING',
      'error VALUE_MISSING',
      'info LOCK_WITHOUT_PRIMARY',
      'info VALUE_ORPHANED',
    ])
    expect(findings[0]!.detail).toContain('with start_ts 10')
  })

  it('include a transaction that has committed a key twice', async () => {
    await writeRecords([{ cf: 'write', key: appendTs(txnKey('b'), 99n), value: encodeWrite(createWrite('put', 10n)) }])
    expect(await codes()).toEqual(['TXN_RECORDED_TWICE'])
  })

  it('are no errors if a crash has interrupted the deletion of their replica', async () => {
    await writeRecords([{ cf: 'default', key: appendTs(txnKey('b'), 10n) }])
    const engine = await openRocksdbEngine({ path: await findDatabaseDirectory(join(dataDir, 'kv')) })
    await engine.write([{ type: 'delete', cf: 'raft', key: regionStateKey(2) }], { sync: true })
    await engine.close()
    expect(await codes()).toEqual([])
  })

  it('are counted instead of listed when there are many', async () => {
    await writeRecords(
      Array.from({ length: 100 }, (_, index) => ({ cf: 'lock' as const, key: txnKey(`x${index}`), value: bytes('?') })),
    )
    const { findings } = await examine()
    expect(findings).toHaveLength(21)
    expect(findings.at(-1)!.detail).toBe('and 80 more of the same')
  })
})

describe('a directory with custom parts', () => {
  const engine: Parts['engine'] = ({ directory }) => openRocksdbEngine({ path: directory })
  const raftLog: Parts['raftLog'] = async ({ directory }) =>
    openKvRaftLog({ engine: await openRocksdbEngine({ path: directory }) })

  async function create(parts: Parts): Promise<void> {
    await rm(dataDir, { recursive: true })
    await using node = await StorageNode.open({ dataDir, parts })
    await node.raw.put('key', 'value')
  }
  /** Runs with `repair`, checks that no file has changed, and returns each finding as one line. */
  async function findingsWithoutChanges(): Promise<string[]> {
    const before = await content(dataDir)
    const { findings, repairs } = await examine({ repair: true })
    expect(repairs).toEqual([])
    expect(await content(dataDir)).toEqual(before)
    return findings.map(({ severity, code, location }) => `${severity} ${code} ${location.slice(dataDir.length + 1)}`)
  }

  it.each<[Parts, string[]]>([
    [{ engine }, ['engine']],
    [{ raftLog }, ['raft-log']],
    [{ engine, raftLog }, ['engine', 'raft-log']],
  ])('says what it cannot check, and changes nothing (%#)', async (parts, unchecked) => {
    await create(parts)
    expect(await findingsWithoutChanges()).toEqual(unchecked.map((name) => `info NOT_CHECKED ${name}`))
    const { findings, facts } = await examine()
    for (const { detail } of findings) expect(detail).toMatch(/custom .*were not checked/)
    expect(facts.records === undefined).toBe(unchecked.includes('engine'))
  })

  it('checks everything if the parts only wrap the defaults', async () => {
    await create({ engine: ({ createDefault }) => createDefault(), raftLog: ({ createDefault }) => createDefault() })
    expect(await findingsWithoutChanges()).toEqual([])
    await rm(join(dataDir, 'STRATAKV'))
    expect(await codes(true)).toEqual([])
  })

  it('does not rebuild a lost marker for a custom engine', async () => {
    await create({ engine, raftLog })
    await rm(join(dataDir, 'STRATAKV'))
    expect(await findingsWithoutChanges()).toEqual([
      'error MARKER_MISSING STRATAKV',
      'info NOT_CHECKED engine',
      'info NOT_CHECKED raft-log',
    ])
  })

  it('lists a custom Raft log in a rebuilt marker, so that the node does not start with an empty default log', async () => {
    await create({ raftLog })
    await rm(join(dataDir, 'STRATAKV'))
    expect(await codes(true)).toEqual(['NOT_CHECKED'])
    await expect(StorageNode.open({ dataDir })).rejects.toThrow('written by a different log engine')
  })

  it('still reports missing directories and a foreign pd/', async () => {
    await create({ engine, raftLog })
    for (const name of ['engine', 'raft-log', 'pd']) await rm(join(dataDir, name), { recursive: true })
    await cp(join(healthy, 'pd'), join(dataDir, 'pd'), { recursive: true })
    expect(await codes()).toEqual(['DIRECTORY_MISSING', 'DIRECTORY_MISSING', 'CLUSTER_MISMATCH'])
  })
})
