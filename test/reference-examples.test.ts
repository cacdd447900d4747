// @module-tag slow
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { commentExamples } from './comment-examples.ts'
import { makeExampleDirectory } from './markdown-examples.ts'

/** The exports with which a user starts. The doc comment of each must have an example. */
const mainEntryPoints = {
  'api-v2': 'v1 v1Ttl v2 keyspaceKey',
  client: 'connect createClient RawClient Transaction PessimisticTransaction Snapshot Changes PdHttpClient',
  core: 'systemClock seededRandom',
  'file-io': 'createNodeFileSystem',
  'flow-control': 'AdaptivePolicy FlowController levelSignals rocksdbSignals tikvPolicy WriteThrottle',
  kv: 'open Database Subspace Transaction Watch Queue KeyvStore KvLevel kvDriver structuredCodec',
  memory: 'inProcessRpc',
  'pd-scheduler': 'createScheduler createClusterView checkRegion Scheduler',
  'pessimistic-lock': 'createDeadlockDetector KeyLocks createLockTable WaitForGraph createWaiterManager',
  profiler: 'startProfiler profileThread decodeProfile memoryBreakdown',
  raft: 'startReplica SyncNode AsyncReadyNode MemoryRaftStorage DurableRaftStorage encodeMessage',
  'raft-engine': 'openRaftEngine openKvRaftLog checkLog planRepair',
  server: 'defineModule StorageNode PlacementDriverNode',
  wasm: 'createChecksum createCompressor createKernels encodeBytes',
}

const root = join(import.meta.dirname, '..')
const loader = new URL('run-typescript.mjs', import.meta.url).href
let directory: string
const fileOf = (index: number) => join(directory, `${commentExamples[index]!.path.replaceAll(/\W/g, '-')}-${index}.ts`)

beforeAll(() => {
  directory = makeExampleDirectory(root)
  for (const [index, { code }] of commentExamples.entries()) writeFileSync(fileOf(index), code)
})
afterAll(() => rmSync(directory, { recursive: true }))

function expectSuccess(args: string[], cwd: string) {
  // The timeout only catches a program that never exits.
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout: 300_000 })
  expect(status, stdout + stderr).toBe(0)
}

it.each(Object.entries(mainEntryPoints))('each main entry point of %s has an example', (name, exports) => {
  const owners = commentExamples.filter((each) => each.packageName === `@stratakv/${name}`).map(({ owner }) => owner)
  expect(exports.split(' ').filter((each) => !owners.includes(each))).toEqual([])
})

it('the examples compile', () => {
  const config = { extends: join(root, 'tsconfig.json'), compilerOptions: { incremental: false }, include: ['*.ts'] }
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config))
  expectSuccess([join(root, 'node_modules/typescript/bin/tsc')], directory)
})

for (const [index, { path, code }] of commentExamples.entries()) {
  it(`the example at ${path} runs and exits`, () => {
    expect(code, 'an example is a complete program in a ts code block').toContain("from '@stratakv/")
    const cwd = mkdtempSync(join(tmpdir(), 'example-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    expectSuccess(['--conditions=stratakv-source', '--import', loader, fileOf(index)], cwd)
  })
}
