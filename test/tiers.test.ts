import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tiers } from './tiers.ts'

const root = join(import.meta.dirname, '..')

function testFiles(path: string): string[] {
  if (path.endsWith('.test.ts')) return [join(root, path)]
  return readdirSync(join(root, path), { withFileTypes: true })
    .filter((entry) => (entry.isDirectory() ? entry.name !== 'node_modules' : entry.name.endsWith('.test.ts')))
    .flatMap(({ name }) => testFiles(join(path, name)))
}

it('`npm test` has tests of every package', () => {
  const packages = ['wasm', ...readdirSync(join(root, 'packages')).map((name) => `packages/${name}`)]
  const untested = packages
    .filter((path) => existsSync(join(root, path, 'package.json')))
    .filter((path) => !testFiles(`${path}/test`).some(tiers.quick.mayRun))
  expect(untested).toEqual([])
})

it.each([
  ['flow control', 'packages/storage/test/command-admission.test.ts'],
  ['asynchronous Raft log I/O', 'packages/raftstore/test/async-log-io.test.ts'],
  ['Raft Engine', 'packages/raft-engine/test/crash/power-cut.test.ts'],
  ['continuous profiling', 'packages/profiler/test/continuous-profiler.test.ts'],
  ['leader balancing', 'packages/pd-scheduler/test/balance-leader.test.ts'],
  ['in-memory pessimistic locks', 'packages/storage/test/pessimistic-locks.test.ts'],
  ['API V2', 'packages/storage/test/api-version-rules.test.ts'],
  ['a node on disk', 'packages/kv/test/shared-directory.test.ts'],
  ['a cluster of three', 'packages/server/test/cluster/three-stores.test.ts'],
])('`npm test` covers %s', (_, path) => {
  expect(tiers.quick.mayRun(join(root, path))).toBe(true)
})

it('exempts no test of the packages that guard data or access from `.ci/run`', () => {
  const packages = [
    'access-control',
    'mvcc',
    'raft',
    'raft-engine',
    'raftstore',
    'rocksdb-engine',
    'sqlite-engine',
    'storage',
  ]
  const paths = [
    ...packages.map((name) => `packages/${name}/test`),
    'test/access',
    'test/faulty-client',
    'test/outcomes',
  ]
  expect(paths.flatMap(testFiles).filter((path) => readFileSync(path, 'utf8').includes('low-risk'))).toEqual([])
})
