import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ConfigInput, StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { modulesUnderTest } from '../../../../test/strict/environment.ts'
import { backUpCluster, inspectDataDirectory, restoreCluster, verifyBackup } from '../../src/index.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-backup-'))
})
afterEach(() => rm(directory, { recursive: true }))

const open = (config: ConfigInput = {}) =>
  StorageNode.open({ ...modulesUnderTest(), defaultApiVersion: 1, config: { 'storage.engine': 'memory', ...config } })

it('backs up and restores nodes that have no ports, and takes the TTL setting from the node', async () => {
  await using source = await open({ 'storage.enable-ttl': true })
  await source.raw.put('a', '1', { ttlSeconds: 600 })
  await source.raw.put('z', '2')
  const summary = await backUpCluster(source, directory, { range: { end: Uint8Array.of(0x6d) } })
  expect(summary).toMatchObject({
    apiVersion: 'V1ttl',
    count: 1,
    isSnapshot: false,
    omissions: ['raw keys outside the default column family', 'keys outside [, 6D)'],
  })
  expect(await verifyBackup(directory)).toEqual(summary)

  await using target = await open({ 'storage.api-version': 2 })
  const phases = new Set<string>()
  await restoreCluster(target, directory, { into: 'DEFAULT', onProgress: ({ phase }) => phases.add(phase) })
  expect([...phases]).toEqual(['verifying', 'restoring', 'comparing'])
  expect(await target.raw.getKeyTtl('a')).toBeGreaterThan(0)
  await expect(restoreCluster(target, directory, { into: 'DEFAULT' })).rejects.toHaveProperty(
    'code',
    'RESTORE_TARGET_NOT_EMPTY',
  )
  await restoreCluster(target, directory, { into: 'DEFAULT', overwrite: true })
})

it('stops when the signal aborts, and resumes at the same timestamp', async () => {
  await using node = await open()
  await node.txn((txn) => txn.put('a', '1'))
  const reason = new Error('stop')
  await expect(backUpCluster(node, directory, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
  await node.txn((txn) => txn.put('b', '2'))
  expect(await backUpCluster(node, directory)).toMatchObject({ count: 1 })
})

const cluster = { endpoints: ['127.0.0.1:1'] }
const key = Uint8Array.of(1)
it.each<[string, () => Promise<unknown>]>([
  ['cluster', () => backUpCluster('127.0.0.1:1' as never, directory)],
  ['cluster.tls', () => backUpCluster({ ...cluster, tls: {} } as never, directory)],
  ['directory', () => restoreCluster(cluster, '')],
  ['options.keyspace', () => backUpCluster(cluster, directory, { tidb: true, keyspace: 'a' })],
  ['options.overwrite', () => restoreCluster(cluster, directory, { replace: true, overwrite: true })],
  ['options.into', () => restoreCluster(cluster, directory, { into: 'a/b' })],
  ['options.range', () => backUpCluster(cluster, directory, { range: { start: key, end: key } })],
  ['options.maxFileBytes', () => backUpCluster(cluster, directory, { maxFileBytes: 1 })],
  ['options.concurrency', () => restoreCluster(cluster, directory, { concurrency: 0 })],
  ['options.repair', () => verifyBackup(directory, { repair: true } as never)],
  ['options.fix', () => inspectDataDirectory(directory, { fix: true } as never)],
])('rejects an invalid %s before it writes anything', async (argument, call) => {
  await expect(call()).rejects.toMatchObject({ code: 'CORE_INVALID_ARGUMENT', argument })
  expect(await readdir(directory)).toEqual([])
})
