// @module-tag long
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { open } from '@stratakv/kv'
import { beforeEach, expect, it, vi } from 'vitest'
import { bundledKv, Opener, temporaryDirectory } from '../../kv/test/support/opener.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let dataDir: string

// Child processes cannot load RocksDB.
beforeEach(async () => {
  command = await bundleCli()
  dataDir = join(temporaryDirectory(), 'data')
  vi.stubEnv(
    'NODE_OPTIONS',
    `--require ${JSON.stringify(fileURLToPath(new URL('../../../test/without-rocksdb.cjs', import.meta.url)))}`,
  )
  return () => void vi.unstubAllEnvs()
})

const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 300_000 })
const run = (...args: string[]) => node(command, ...args, '--data-dir', dataDir)
const runApplication = async () =>
  node(
    '--input-type=module',
    '-e',
    `const { open } = await import(${JSON.stringify(await bundledKv())}); await open(process.argv[1])`,
    dataDir,
  )

it('tells an application once that it gets SQLite, and why', async () => {
  expect((await runApplication()).stderr).toMatch(/KV_PORTABLE_ENGINE.*disabled for a test/)
  expect(await runApplication()).toMatchObject({ status: 0, stderr: '' })
})

it('names what runs in the banner and in doctor', async () => {
  await using server = await NodeProcess.start({ command, flags: [...anyPorts, '--data-dir', dataDir] })
  const { stdout } = await server.stop('SIGTERM')
  const lines = /engine +sqlite \(RocksDB cannot load: .*disabled for a test.*\n +file I\/O +n.*\n +kernels +s/
  expect(stdout).toMatch(lines)
  expect(run('doctor')).toMatchObject({ status: 0, stdout: expect.stringMatching(lines) })
})

it('does not fall back in a cluster', () => {
  expect(run('server', '--pd-endpoints', '127.0.0.1:1').stderr).toContain('set storage.engine = "sqlite"')
  expect(run('server', '--stores', '2').stderr).toContain('set storage.engine = "sqlite"')
  expect(existsSync(dataDir)).toBe(false)
})

it('leaves a single node as it is when it refuses to add stores', async () => {
  await runApplication()
  expect(run('server', '--stores', '2').stderr).toContain('set storage.engine = "sqlite"')
  expect(await runApplication()).toMatchObject({ status: 0, stderr: '' })
})

it('rejects the keys of RocksDB in --config-check', () => {
  writeFileSync(`${dataDir}.toml`, 'storage.engine = "sqlite"\nrocksdb.max-background-jobs = 3')
  expect(run('server', '-C', `${dataDir}.toml`, '--config-check').stderr).toContain('because the engine is SQLite')
})

it('changes nothing in a directory of RocksDB, and explains the way out', { tags: 'rocksdb' }, async () => {
  await (await open(dataDir)).close()
  const times = () =>
    ['.', ...readdirSync(dataDir, { recursive: true, encoding: 'utf8' })].map((name) => [
      name,
      statSync(join(dataDir, name)).mtimeMs,
    ])
  const before = times()
  const message = /created with RocksDB.*disabled for a test.*restore the backup/
  expect((await runApplication()).stderr).toMatch(message)
  expect(run('server', ...anyPorts).stderr).toMatch(message)
  expect(times()).toEqual(before)
  expect(run('doctor')).toMatchObject({ status: 2, stderr: expect.stringMatching(message) })
})

it('repairs and recovers a directory of SQLite, and finds a damaged page', async () => {
  const writer = await Opener.open(dataDir)
  await writer.run(({ db }) => db.set(['city'], 'Ulm on the Danube'))
  await writer.kill()
  for (const name of ['kv/sqlite/STRATAKV-SYNCED', 'STRATAKV']) {
    writeFileSync(join(dataDir, name), 'damaged')
    expect([run('doctor').status, run('doctor', '--repair').status]).toEqual([1, 0])
  }
  rmSync(join(dataDir, 'pd'), { recursive: true })
  expect(run('recover', 'pd', '--yes')).toMatchObject({ status: 0 })
  const db = await open(dataDir)
  expect(await db.get(['city'])).toBe('Ulm on the Danube')
  await db.close()
  const path = join(dataDir, 'kv/sqlite/pages.db')
  writeFileSync(path, readFileSync(path, 'latin1').replaceAll('Danube', 'Neckar'), 'latin1')
  expect(run('doctor').stdout).toContain(`ENGINE_FILE_CORRUPTED ${path}`)
  expect(run('recover', 'export', `${dataDir}-export`).stderr).toContain(`${path} is corrupted`)
})
