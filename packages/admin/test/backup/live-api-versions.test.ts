import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ApiVersionMismatchError } from '@stratakv/client'
import { systemClock, systemRandom } from '@stratakv/core'
import { type Config, defaultModules, StorageNode } from '@stratakv/server'
import { statusServer } from '@stratakv/status-server'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { connectCluster } from '../../src/backup/cluster-connection.ts'
import {
  type BackupOptions,
  backUpCluster,
  RestoreApiVersionError,
  type RestoreOptions,
  restoreCluster,
  TtlDetectionError,
} from '../../src/index.ts'

const tools = { clock: systemClock(), random: systemRandom() }
const text = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes)

interface Served extends AsyncDisposable {
  readonly node: StorageNode
  readonly pd: string
}

async function serve(config: Partial<Config>): Promise<Served> {
  const anyPort = '127.0.0.1:0'
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    modules: [...defaultModules(), statusServer()],
    config: {
      'storage.engine': 'memory',
      'server.addr': anyPort,
      'server.status-addr': anyPort,
      'embedded-pd.addr': anyPort,
      ...config,
    },
  })
  const { pd } = await node.serve()
  return { node, pd, [Symbol.asyncDispose]: () => node.close() }
}

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-backup-'))
})
afterEach(() => rm(directory, { recursive: true }))

const backUp = ({ pd }: Served, name: string, options: BackupOptions = {}) =>
  backUpCluster({ endpoints: [pd] }, join(directory, name), { mode: 'raw', ...options })
const restore = ({ pd }: Served, name: string, options: RestoreOptions = {}) =>
  restoreCluster({ endpoints: [pd] }, join(directory, name), options)

describe('a backup of values that expire', () => {
  it('restores from API V1TTL into an API V2 keyspace with the same expiry times', async () => {
    await using source = await serve({ 'storage.enable-ttl': true })
    await source.node.raw.put('for ever', 'f')
    await source.node.raw.put('session', 's', { ttlSeconds: 600 })
    await source.node.raw.batchPut(Array.from({ length: 2000 }, (_, index) => ({ key: `filler ${index}`, value: 'v' })))
    expect(await backUp(source, 'first')).toMatchObject({ apiVersion: 'v1ttl', keyspace: '' })

    await using plain = await serve({})
    await expect(restore(plain, 'first')).rejects.toThrow(RestoreApiVersionError)

    await using target = await serve({ 'storage.api-version': 2 })
    await restore(target, 'first', { keyspace: 'DEFAULT' })
    const { raw } = target.node
    expect(text(await raw.get('for ever'))).toBe('f')
    expect(await raw.getKeyTtl('for ever')).toBe(0)
    const left = (await raw.getKeyTtl('session'))!
    expect(left > 500 && left <= 600).toBe(true)
    expect((await raw.checksum({})).pairCount).toBe(2002)

    expect(await backUp(target, 'second', { keyspace: 'DEFAULT' })).toMatchObject({
      apiVersion: 'v2',
      keyspace: 'DEFAULT',
    })
    await expect(restore(plain, 'second')).rejects.toThrow(RestoreApiVersionError)
  })
})

describe('an API V1 backup', () => {
  it('of transactional keys can be restored into a keyspace', async () => {
    await using source = await serve({})
    await source.node.txn((txn) => txn.put('balance', '7'))
    expect(await backUp(source, 'txn', { mode: 'txn' })).toMatchObject({ apiVersion: 'v1' })
    await using target = await serve({ 'storage.api-version': 2 })
    // Without a keyspace this is rejected, because the keys are not TiDB's.
    await expect(restore(target, 'txn')).rejects.toThrow(ApiVersionMismatchError)
    await restore(target, 'txn', { keyspace: 'DEFAULT' })
    expect(text(await (await target.node.snapshot()).get('balance'))).toBe('7')
  })

  it("of keys that start like TiDB's is not restored outside the keyspaces of API V2", async () => {
    await using source = await serve({})
    await source.node.txn((txn) => txn.put('todo/1', 'x'))
    await backUp(source, 'txn', { mode: 'txn', range: { start: Uint8Array.of(0x74), end: Uint8Array.of(0x75) } })
    await using target = await serve({ 'storage.api-version': 2 })
    await expect(restore(target, 'txn')).rejects.toThrow(RestoreApiVersionError)
    // A node is restored into the keyspace that it uses itself, and backed up from there.
    await restoreCluster(target.node, join(directory, 'txn'))
    expect(text(await (await target.node.snapshot()).get('todo/1'))).toBe('x')
    expect(await backUpCluster(target.node, join(directory, 'again'))).toMatchObject({ keyspace: 'DEFAULT', count: 1 })
  })

  it('of raw keys leaves out the values of transactions', async () => {
    await using source = await serve({})
    await source.node.txn((txn) => txn.put('profile', 'p'.repeat(300)))
    await source.node.raw.put('cache', 'c')
    expect(await backUp(source, 'raw')).toMatchObject({ count: 1 })
  })

  it('of raw keys requires the TTL setting when no store can be queried', async () => {
    await using source = await serve({ 'server.status-addr': '' })
    await source.node.raw.put('k', 'v')
    await expect(backUp(source, 'raw')).rejects.toThrow(TtlDetectionError)
    expect(await backUp(source, 'explicit', { ttl: false })).toMatchObject({ apiVersion: 'v1' })
  })
})

describe('a cluster with API V2', () => {
  it("keeps TiDB's data outside of any keyspace", async () => {
    await using source = await serve({ 'storage.api-version': 2 })
    await using tidb = await connectCluster(tools, { endpoints: [source.pd] })
    const row = { key: Uint8Array.of(0x74, 0x80, 0, 0, 0, 0, 0, 0, 1), value: new TextEncoder().encode('row') }
    await tidb.cluster.write('txn', [row])
    const range = { start: Uint8Array.of(0x74), end: Uint8Array.of(0x75) }
    expect((await backUp(source, 'tidb', { mode: 'txn', range })).files.length).toBe(1)
    await using target = await serve({ 'storage.api-version': 2 })
    await restore(target, 'tidb')
    await using restored = await connectCluster(tools, { endpoints: [target.pd] })
    const found = []
    for await (const pairs of restored.cluster.scan({ mode: 'txn', range, ts: await restored.cluster.timestamp() })) {
      found.push(...pairs)
    }
    expect(found.map(({ value }) => text(value))).toEqual(['row'])
  })
})
