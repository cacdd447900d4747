import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyBytes, InvalidArgumentError, type KvEngine, seededRandom, systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { openRaftEngine } from '@stratakv/raft-engine'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { createChecksum, createKernels, createReferenceChecksum, findNativeChecksum } from '@stratakv/wasm'
import { describe, expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '..')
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

describe('exported functions and constructors', async () => {
  /** Control-flow primitives that accept any value, the checks themselves, and a parser with an error of its own. */
  const acceptsAnything =
    /^(assert|unreachable|chain|isPromise|wait|awaitPromise|runSteps|withDefaults|formatValueForError|check(Argument|Bytes|NoExtraArguments)|\w+Check|valid[A-Z]\w+|fromHex)$/
  const libraries = (await readdir(join(root, 'packages'))).filter((name) => name !== 'stratakv')
  const directories = [...libraries.map((name) => `packages/${name}`), 'wasm']

  async function rejectsSymbols(exported: (...args: unknown[]) => unknown): Promise<boolean> {
    const args = Array.from({ length: Math.max(1, exported.length) }, () => Symbol('wrong'))
    try {
      const result = await (String(exported).startsWith('class')
        ? Reflect.construct(exported, args)
        : exported(...args))
      // A generator runs its checks at the first step.
      await result?.next?.()
      return false
    } catch (error) {
      return error instanceof InvalidArgumentError
    }
  }

  for (const directory of directories) {
    it(`of ${directory} reject arguments of the wrong type`, async () => {
      const manifest = JSON.parse(await readFile(join(root, directory, 'package.json'), 'utf8'))
      const unchecked: string[] = []
      for (const entry of Object.values<Record<string, string>>(manifest.exports)) {
        const source = entry['stratakv-source']
        if (source === undefined || /compliance|\/gen\/|\/internal\.ts$/.test(source)) continue
        for (const [name, value] of Object.entries(await import(join(root, directory, source)))) {
          if (typeof value !== 'function' || value.prototype instanceof Error || acceptsAnything.test(name)) continue
          // A class with static factories has a private constructor.
          const factories = Object.getOwnPropertyNames(value).filter((each) => /^(open|load|create)/.test(each))
          for (const factory of factories) {
            if (!(await rejectsSymbols(Reflect.get(value, factory)))) unchecked.push(`${name}.${factory}`)
          }
          if (factories.length > 0) continue
          // `length` does not count parameters with defaults.
          const hasParameters = String(value).startsWith('class') ? /\bconstructor\([^)]/ : /^[^(]*\([^)]/
          if (hasParameters.test(String(value)) && !(await rejectsSymbols(value as never))) unchecked.push(name)
        }
      }
      expect(unchecked).toEqual([])
    })
  }
})

const engines: Record<string, (path: string) => Promise<KvEngine>> = {
  memory: async () => createMemoryEngine(),
  rocksdb: async (path) => (await import('@stratakv/rocksdb-engine')).openRocksdbEngine({ path }),
}
for (const [name, open] of Object.entries(engines)) {
  it(`invalid calls leave the ${name} engine unchanged`, async () => {
    const engine = await open(await temporaryDirectory())
    const put = { type: 'put', cf: 'default', key, value: key } as const
    const remove = { type: 'delete', cf: 'default', key }
    await engine.write([put], sync)
    await expectRejected('batch[1].value', engine, 'write', [remove, { ...put, value: 'text' }], sync)
    await expectRejected('batch[0].type', engine, 'write', [{ ...put, type: 'set' }], sync)
    await expectRejected('options.fsync', engine, 'write', [remove], { fsync: true })
    await expectRejected('end', engine, 'deleteRange', 'default', emptyBytes, '', sync)
    await expectRejected('cf', engine, 'get', 'users', key)
    await expectRejected('key', engine.snapshot(), 'get', 'default', 42)
    await expectRejected('options.start', engine, 'iterate', 'default', { start: key })
    await expectRejected('key', engine.iterate('default'), 'seek', 'a')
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
  await expectRejected('regionId', log, 'lastIndex', 1n)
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

it('checksums reject strings', async () => {
  const checksums = [
    createReferenceChecksum(),
    createChecksum({ kernels: createKernels(), native: findNativeChecksum() }),
  ]
  for (const checksum of checksums) {
    for (const method of ['crc32', 'crc32c', 'crc64']) {
      for (const text of ['a', 'a'.repeat(100_000)]) await expectRejected('data', checksum, method, text)
    }
  }
})
