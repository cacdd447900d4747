import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyspaceKey } from '@stratakv/api-v2'
import { emptyBytes, type KvEngine, noTelemetry, seededRandom, systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { createDeadlockDetector, createWaiterManager, inProcessDeadlockClient } from '@stratakv/pessimistic-lock'
import { openRaftEngine } from '@stratakv/raft-engine'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { planRepair } from '@stratakv/raft-engine/tools'
import { createChecksum, createReferenceChecksum } from '@stratakv/wasm'
import { expect, it, onTestFinished } from 'vitest'

const key = Uint8Array.of(1)
const sync = { sync: true }
const memoryDisk = () => createMemoryDisk({ random: seededRandom(1) })

async function temporaryDirectory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'stratakv-arguments-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

/** Calls a method as JavaScript would, and expects an error that names `argument`. */
async function expectRejected(argument: string, target: object, method: string, ...args: unknown[]): Promise<void> {
  const call = async () => Reflect.apply(Reflect.get(target, method), target, args)
  await expect(call()).rejects.toMatchObject({ code: 'CORE_INVALID_ARGUMENT', argument })
}

const engines: Record<string, (path: string) => Promise<KvEngine>> = {
  memory: async () => createMemoryEngine(),
  sqlite: async (path) => (await import('@stratakv/sqlite-engine')).openSqliteEngine({ path }),
  rocksdb: async (path) => (await import('@stratakv/rocksdb-engine')).openRocksdbEngine({ path }),
}
for (const [name, open] of Object.entries(engines)) {
  it(`invalid calls leave the ${name} engine unchanged`, { tags: name === 'rocksdb' ? [name] : [] }, async () => {
    const engine = await open(await temporaryDirectory())
    const put = { type: 'put', cf: 'default', key, value: key } as const
    const remove = { type: 'delete', cf: 'default', key }
    await engine.write([put], sync)
    await expectRejected('batch[1].value', engine, 'write', [remove, { ...put, value: 'text' }], sync)
    await expectRejected('batch[0].type', engine, 'write', [{ ...put, type: 'set' }], sync)
    await expectRejected('options.fsync', engine, 'write', [remove], { fsync: true })
    await expectRejected('end', engine, 'deleteRange', 'default', emptyBytes, '', sync)
    await engine.syncWal()
    expect([...(await engine.get('default', key))!]).toEqual([1])
    await engine.close()
  })
}

it.each([
  ['memory', async () => createMemoryRaftLog()],
  ['Raft Engine', () => openRaftEngine({ fileSystem: memoryDisk(), clock: systemClock() }, { directory: '/log' })],
  ['KvEngine', () => openKvRaftLog({ engine: createMemoryEngine() })],
])('invalid calls leave the %s Raft log unchanged and writable', async (_, open) => {
  const log = await open()
  const append = { type: 'append', regionId: 1, firstIndex: 1, entries: [key] } as const
  await expectRejected('changes[1].entries[0]', log, 'write', [append, { ...append, entries: ['text'] }], sync)
  await expectRejected('changes[0].regionId', log, 'write', [{ ...append, regionId: '1' }], sync)
  await expectRejected('changes[0].firstIndex', log, 'write', [{ ...append, firstIndex: 1.5 }], sync)
  await expectRejected('options', log, 'write', [append], true)
  expect(log.regions()).toEqual([])
  await log.write([append], sync)
  expect(log.lastIndex(1)).toBe(1)
  await log.close()
})

it.each([
  ['memory', memoryDisk],
  ['node:fs', createNodeFileSystem],
])('invalid calls leave a %s file unchanged', async (_, create) => {
  const [fileSystem, directory] = [create(), await temporaryDirectory()]
  await fileSystem.createDirectory(directory)
  await expectRejected('mode', fileSystem, 'open', `${directory}/file`, 'w')
  const file = await fileSystem.open(`${directory}/file`, 'create-new')
  await file.append([key])
  await expectRejected('chunks', file, 'append', key)
  await expectRejected('offset', file, 'writeAt', [key])
  await expectRejected('sizeBytes', file, 'truncate')
  expect(await file.append([key])).toBe(1)
  await file.close()
})

it('a repair rule with a misspelled filter does not apply to all regions', async () => {
  const options = { paths: ['/log'], rules: [{ on: 'entries', action: 'drop-incoming', region: [1] }] }
  await expectRejected('options.rules[0].region', { planRepair }, 'planRepair', { fileSystem: memoryDisk() }, options)
})

it('a keyspace ID must fit into three bytes', async () => {
  await expectRejected('id', { keyspaceKey }, 'keyspaceKey', 'raw', 2 ** 24, key)
})

it('lock waits reject invalid options at run time too', async () => {
  const deps = { clock: systemClock(), telemetry: noTelemetry() }
  const detector = createDeadlockDetector({ ...deps, client: inProcessDeadlockClient([]) })
  await expectRejected('options.timeoutMs', createWaiterManager({ ...deps, detector }), 'update', { timeoutMs: 1 })
})

it('checksums reject strings', async () => {
  const checksums = [createReferenceChecksum(), createChecksum()]
  for (const checksum of checksums) {
    for (const method of ['crc32', 'crc32c', 'crc64']) {
      for (const text of ['a', 'a'.repeat(100_000)]) await expectRejected('data', checksum, method, text)
    }
  }
})
