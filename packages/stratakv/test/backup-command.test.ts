import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { parseSinceFlag, parseTimestampFlag } from '../src/backup-flags.ts'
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
    // This node has no status port from which the command could read the TTL setting.
    expect(run('backup', backup, '--raw', '--pd', source.pd)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^error: .*--no-ttl\)\n$/),
    })
    const taken = run('backup', backup, '--raw', '--no-ttl', '--pd', source.pd, '--json')
    expect(taken).toMatchObject({ status: 0 })
    const { count, crc64Xor } = JSON.parse(taken.stdout)
    expect(count).toBe(2000)
    const verified = run('backup', 'verify', backup)
    expect(verified.stdout).toMatch(/^verified: .*, raw, 2000 pairs, \d+ bytes, checksum \d+\n$/)
    await using target = await startNode()
    const restored = run('restore', backup, '--pd', target.pd, '--rate-limit', '100MiB')
    expect(restored).toMatchObject({ status: 0, stdout: expect.stringMatching(/^restored: /) })
    using store = new RpcClient(target.store)
    const { checksum, totalKvs } = await store.call(
      tikvMethods.rawChecksum,
      kvrpcpb.RawChecksumRequest.create({
        context: await contextOf(target),
        algorithm: kvrpcpb.ChecksumAlgorithm.Crc64_Xor,
        ranges: [kvrpcpb.KeyRange.create()],
      }),
    )
    expect([String(checksum), Number(totalKvs)]).toEqual([crc64Xor, 2000])

    expect(run('restore', backup, '--pd', target.pd)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/error: the target range is not empty .*--overwrite/),
    })
    expect(run('restore', backup, '--pd', target.pd, '--overwrite').status).toBe(0)
    expect(run('backup', backup, '--raw', '--pd', source.pd)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^error: .*already contains a complete backup/),
    })
    await target.stop('SIGTERM')
  })

  it('report errors in one line and exit with code 1', async () => {
    const backup = join(directory, 'backup')
    expect(run('backup', 'verify', backup).stderr).toMatch(/^error: no backup found in .*\n$/)
    expect(run('backup', backup, '--raw', '--no-ttl', '--pd', source.pd).status).toBe(0)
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
      ['--file-size', '1B'],
      ['--gc-ttl', 'soon'],
      ['--pd', ','],
    ] as const) {
      const rejected = run('backup', join(directory, 'other'), '--pd', source.pd, flag, value)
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
    expect(() => parseTimestampFlag('2026-02-30T00:00:00Z')).toThrow('a TSO timestamp or a time')
  })
})

it('--since accepts a backup, a TSO timestamp or a time', () => {
  for (const location of ['/backups/monday', '2026-11-25', '20261125222814', './2026-11-25T22:28', 's3://bucket/2026'])
    expect(parseSinceFlag(location)).toBe(location)
  for (const time of ['462345678901234567', '2026-11-25T22:28:14Z'])
    expect(parseSinceFlag(time)).toBe(parseTimestampFlag(time))
})
