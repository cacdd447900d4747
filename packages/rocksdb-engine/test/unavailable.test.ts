// @module-tag slow
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import Module from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openRocksdbEngine, RocksdbUnavailableError } from '@stratakv/rocksdb-engine'
import { expect, it, onTestFinished } from 'vitest'

/** The function that loads every module, also for `require`. Node's types do not have it. */
interface Loader {
  _load(request: string, ...rest: unknown[]): unknown
}

it('reports the platform and the install command if RocksDB has no binary for it', async () => {
  const path = await mkdtemp(join(tmpdir(), 'rocksdb-unavailable-'))
  const loader = Module as unknown as Loader
  const load = loader._load
  const cause = Object.assign(new Error('Cannot find addon'), { code: 'MODULE_NOT_FOUND' })
  loader._load = (request, ...rest) => {
    if (request.endsWith('rocksdb-js.node')) throw cause
    return load.call(loader, request, ...rest)
  }
  try {
    const error = await openRocksdbEngine({ path }).catch((thrown: unknown) => thrown)
    expect(error).toBeInstanceOf(RocksdbUnavailableError)
    expect(error).toMatchObject({ code: 'ROCKSDB_UNAVAILABLE', platform: `${process.platform}-${process.arch}`, cause })
    expect(String(error)).toMatch(/npm install @harperfast\/rocksdb-js-\S+@\d/)
  } finally {
    loader._load = load
    await rm(path, { recursive: true })
  }
})

it.each(['before', 'after'])('works in a program that imports the binding %s it opens an engine', async (when) => {
  const path = await mkdtemp(join(tmpdir(), 'rocksdb-shared-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const steps = [
    `await import('@harperfast/rocksdb-js')`,
    `await (await import('@stratakv/rocksdb-engine')).openRocksdbEngine({ path: process.argv[1] })`,
  ]
  const program = [...(when === 'before' ? steps : steps.toReversed()), 'process.exit()'].join('\n')
  const loader = new URL('../../../test/run-typescript.mjs', import.meta.url).href
  const flags = ['--conditions=stratakv-source', '--import', loader, '--input-type=module']
  expect(() =>
    execFileSync(process.execPath, [...flags, '-e', program, path], { cwd: import.meta.dirname }),
  ).not.toThrow()
})
