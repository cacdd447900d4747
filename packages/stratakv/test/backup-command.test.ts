// @module-tag slow
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { parseTimestampFlag } from '../src/backup-flags.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let source: NodeProcess
let directory: string
beforeAll(async () => {
  command = await bundleCli()
  source = await startNode()
  const context = await contextOf(source)
  using store = new RpcClient(source.store)
  const pairs = Array.from({ length: 2000 }, (_, index) =>
    kvrpcpb.KvPair.create({ key: bytes(`key ${index}`), value: bytes(`value ${index}`) }),
  )
  await store.call(tikvMethods.rawBatchPut, kvrpcpb.RawBatchPutRequest.create({ context, pairs }))
})
afterAll(async () => {
  await source.stop('SIGTERM')
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-backup-command-'))
})
afterEach(() => rm(directory, { recursive: true }))

const startNode = () => NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })

async function contextOf(node: NodeProcess): Promise<kvrpcpb.Context> {
  using pd = new RpcClient(node.pd)
  return (await findRoute(pd)).context
}

function run(...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [command, ...args], { encoding: 'utf8' })
  return { status, stdout, stderr }
}

describe('stratakv backup and restore', { tags: 'long' }, () => {
  it('copy the data of one node to another', async () => {
    const backup = join(directory, 'backup')
    const taken = run('backup', backup, '--raw', '--pd', source.pd, '--json')
    expect(taken).toMatchObject({ status: 0 })
    expect(JSON.parse(taken.stdout)).toMatchObject({
      count: 2000,
      isSnapshot: false,
      omissions: ['transactional keys', 'raw keys outside the default column family'],
    })
    const verified = run('backup', 'verify', backup)
    expect(verified.stdout).toMatch(
      /^verified: .*: 2000 pairs, \d+ bytes\nleft out: transactional keys, and raw keys outside the default column family\nnot a snapshot/,
    )
    await using target = await startNode()
    const restored = run('restore', backup, '--pd', target.pd, '--rate-limit', '100MiB')
    expect(restored).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^restored: .*: 2000 added, 0 changed/s),
    })
    for (const command of ['backup', 'restore'])
      expect(run(command, backup, '--start', '61', '--start', '62').stderr).toContain('--start can be given only once')
    await using original = await connect({ pd: [source.pd] })
    await using copy = await connect({ pd: [target.pd] })
    expect(await copy.raw.checksum({})).toEqual(await original.raw.checksum({}))

    expect(run('restore', backup, '--pd', target.pd)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/error: the target is not empty: .*--overwrite.*\[RESTORE_TARGET_NOT_EMPTY\]/),
    })
    expect(run('restore', backup, '--pd', target.pd, '--overwrite').status).toBe(0)
    expect(run('backup', backup, '--raw', '--pd', source.pd)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^error: .*already contains a complete backup/),
    })
    await target.stop('SIGTERM')
  })

  it('replace keys only after a confirmation', async () => {
    const backup = join(directory, 'backup')
    await using node = await startNode()
    await using client = await connect({ pd: [node.pd] })
    await client.txn((txn) => txn.put('old', 'v'))
    expect(run('backup', backup, '--pd', node.pd).status).toBe(0)
    await client.txn((txn) => txn.put('new', 'v'))
    const replace = (...flags: string[]) => run('restore', backup, '--pd', node.pd, '--replace', ...flags)
    expect(replace()).toMatchObject({ status: 1, stdout: expect.stringContaining('0 added, 0 changed, 1 deleted') })
    expect(JSON.parse(replace('--dry-run', '--json').stdout).keys).toMatchObject([{ deletedCount: 1 }])
    expect(replace('--yes', '--overwrite').status).toBe(1)
    expect(await client.txn((txn) => txn.get('new'))).toBeDefined()
    expect(JSON.parse(replace('--yes', '--json').stdout)).toMatchObject({ count: 1 })
    expect(await client.txn((txn) => txn.get('new'))).toBeUndefined()
    expect(run('backup', 'verify', backup, '--keyspace', 'shop')).toMatchObject({
      status: 1,
      stderr: 'error: --keyspace does not apply to backup verify\n',
    })
  })

  it('report errors in one line and exit with code 1', async () => {
    const backup = join(directory, 'backup')
    expect(run('backup', 'verify', backup).stderr).toMatch(/^error: no backup found in .*\n$/)
    expect(run('backup', backup, '--raw', '--pd', source.pd).status).toBe(0)
    const path = join(backup, 'data-000001.skb')
    const original = await readFile(path)
    original[100]! ^= 1
    await writeFile(path, original)
    const corrupted = run('backup', 'verify', backup)
    expect(corrupted).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/data-000001\.skb is corrupted at byte \d+/),
    })
    for (const [flag, value] of [
      ['--at', 'yesterday'],
      ['--start', 'xyz'],
      ['--end', ''],
      ['--file-size', '1B'],
      ['--gc-ttl', 'soon'],
      ['--pd', ','],
    ] as const) {
      const pd = flag === '--pd' ? [] : ['--pd', source.pd]
      const rejected = run('backup', join(directory, 'other'), ...pd, flag, value)
      expect(rejected, flag).toMatchObject({
        status: 1,
        stderr: expect.stringMatching(new RegExp(`^error: invalid value ".*" for ${flag}: expected `)),
      })
    }
  })
})

describe('--at', () => {
  it('accepts a TSO timestamp or a time', () => {
    expect(parseTimestampFlag('462345678901234567')).toBe(462345678901234567n)
    expect(parseTimestampFlag('2026-11-25T22:28:14Z')).toBe(BigInt(Date.UTC(2026, 10, 25, 22, 28, 14)) << 18n)
    for (const text of ['2026-02-30T00:00:00Z', '2026-11-25', '11/12/2026', '5 minutes ago 1', '9'.repeat(20)])
      expect(() => parseTimestampFlag(text), text).toThrow('a TSO timestamp or a time')
  })
})
