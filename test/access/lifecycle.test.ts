import { readdirSync, statSync } from 'node:fs'
import { accessModeRecord } from '@stratakv/cluster-records'
import { type Rpc, RpcStatusError, rpcStatus } from '@stratakv/core'
import { etcdKvMethods, pdMethods, tikvMethods as tikv } from '@stratakv/proto'
import { RawGetRequest } from '@stratakv/proto/kvrpcpb'
import { PlacementDriverNode, StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { bytes, Certificates, modules, rawKey, SharedCluster, text } from './shared-cluster.ts'

const denied = { status: rpcStatus.permissionDenied }

describe('a node', () => {
  it('refuses settings under which access control would not work', async () => {
    await using certificates = await Certificates.create()
    const open = (config: object) =>
      StorageNode.open({ modules: modules(), config: { ...certificates.config(), ...config } })
    await expect(open({ 'security.ca-path': '' })).rejects.toThrow('requires mutual TLS')
    await expect(open({ 'dashboard.access': 'open' })).rejects.toThrow('dashboard.access')
    await expect(open({ 'resolved-ts.enable': false })).rejects.toThrow('resolved-ts.enable')
    await expect(open({ 'security.access-control.enable': false })).rejects.toThrow('security.audit-log.filename')
  })

  it('cannot join without access control, or without the role member', { tags: ['long'] }, async () => {
    await using cluster = await SharedCluster.start()
    const join = (identity: string, isEnabled: boolean) =>
      StorageNode.open({
        modules: modules(),
        config: { ...cluster.certificates.config(identity, { isEnabled }), 'pd.endpoints': [cluster.endpoints.pd] },
      })
    await expect(join('member', false)).rejects.toThrow('the cluster enforces access control')
    await expect(join('admin', true)).rejects.toThrow('needs the role member')
    await cluster.setMode('audit')
    await using joined = await join('member', false)
    await cluster.setMode('enforce')
    expect((await joined.failed).message).toContain('the cluster enforces access control')
  })

  it('does not restart without access control', { tags: ['long'] }, async () => {
    await using certificates = await Certificates.create()
    const directory = certificates.directory.path('pd')
    const open = (isEnabled: boolean) => {
      const { 'storage.engine': _, ...config } = certificates.config('node', { isEnabled })
      return PlacementDriverNode.open({ directory, modules: modules(), config })
    }
    {
      await using pd = await open(true)
      await pd.serve()
      expect((await pd.placementDriver!.records.read(accessModeRecord.name))[0]?.text).toBe('enforce')
    }
    await using pd = await open(false)
    await expect(pd.serve()).rejects.toThrow('the cluster enforces access control')
  })

  it('keeps its last grants without PD, and checks a request before it forwards it', { tags: ['long'] }, async () => {
    await using cluster = await SharedCluster.start()
    let isPdDown = false
    const pd = cluster.endpoints.pd
    const withoutPd = (rpc: Rpc): Rpc => ({
      supports: rpc.supports,
      close: () => rpc.close(),
      stream: (...args) => rpc.stream(...args),
      async unary(address, ...args) {
        const response = await rpc.unary(address, ...args)
        // A request that was in flight when PD went down is lost too.
        if (isPdDown && address === pd) throw new RpcStatusError(rpcStatus.unavailable, 'down')
        return response
      },
    })
    await using second = await StorageNode.open({
      modules: modules(),
      config: {
        ...cluster.certificates.config('member'),
        'pd.endpoints': [pd],
        'security.access-control.members': ['node'],
      },
      parts: { rpc: async ({ createDefault }) => withoutPd(await createDefault()) },
    })
    const { store } = await second.serve()
    const forward = async (identity: string, key: Uint8Array) => {
      const request = RawGetRequest.create({ context: cluster.contextOf(key), key })
      return cluster
        .rpc(identity)
        .unary(store, tikv.rawGet, request, { metadata: { 'tikv-forwarded-host': cluster.endpoints.store } })
    }
    await expect.poll(() => forward('write', rawKey('shop', 'a'))).toMatchObject({ notFound: true })
    isPdDown = true
    await cluster.grant('write', '')
    expect((await forward('write', rawKey('bank', 'a'))).error).toContain('permission denied')
    expect((await forward('write', rawKey('shop', 'a'))).error).toBe('')
    isPdDown = false
    await expect.poll(async () => (await forward('write', rawKey('shop', 'a'))).error).toContain('it has no grants')
  })
})

it('ends the change feeds and other streams of a revoked identity', { tags: ['long'] }, async () => {
  await using cluster = await SharedCluster.start()
  await using shop = await cluster.connect('write', 'shop')
  await using reader = await cluster.connect('read', 'shop')
  const changes = reader.changes({ from: await shop.timestamp() })[Symbol.asyncIterator]()
  await shop.txn((txn) => txn.put('a', '1'))
  await changes.next()
  await reader.raw.get('a')
  await cluster.grant('read', '', { waits: false })
  await expect(changes.next()).rejects.toThrow('permission denied')
  await expect(reader.raw.get('a')).rejects.toThrow('permission denied')
  await expect(reader.timestamp()).rejects.toMatchObject(denied)
  await shop.txn((txn) => txn.put('a', '2'))
})

it('only logs in the mode audit, and then ends the streams that it has tolerated', { tags: ['long'] }, async () => {
  await using cluster = await SharedCluster.start()
  await cluster.setMode('audit')
  await using stranger = await cluster.connect('stranger', 'bank')
  const changes = stranger.changes({ from: await stranger.timestamp() })[Symbol.asyncIterator]()
  await stranger.txn((txn) => txn.put('a', '1'))
  expect(text(await stranger.txn((txn) => txn.get('a')))).toBe('1')
  await changes.next()
  await expect
    .poll(() => cluster.auditLog())
    .toContainEqual(
      expect.objectContaining({ event: 'would-deny', identity: 'stranger', operation: tikv.kvPrewrite.path }),
    )
  await cluster.setMode('enforce')
  await expect(changes.next()).rejects.toThrow('permission denied')
})

describe('the audit log', () => {
  it('has denials, changes of grants and administrative operations, with identity and address', async () => {
    await using cluster = await SharedCluster.start()
    await cluster.call('admin', etcdKvMethods.put, {
      key: bytes('/stratakv/access/grants/new'),
      value: bytes('backup'),
    })
    await cluster.call('tidb', pdMethods.updateGCSafePoint, { safePoint: 0n })
    await cluster.http('admin', 'pd', 'DELETE', '/pd/api/v1/gc/external')
    await cluster.http('write', 'pd', 'GET', '/pd/api/v1/region/key/secret')
    await cluster.setMode('enforce')
    const address = expect.stringMatching(/^127\.0\.0\.1:\d+$/)
    for (const entry of [
      { event: 'operation', identity: 'admin', address, detail: 'put "/stratakv/access/grants/new" "backup"' },
      { event: 'policy', grantee: 'new', before: '', after: 'backup' },
      { event: 'operation', identity: 'tidb', address, operation: '/pdpb.PD/UpdateGCSafePoint' },
      { event: 'operation', identity: 'admin', address, operation: 'DELETE /pd/api/v1/gc/external' },
      { event: 'denied', identity: 'write', address, operation: 'GET /pd/api/v1/region/key' },
    ])
      await expect.poll(() => cluster.auditLog()).toContainEqual(expect.objectContaining(entry))
  })

  it('counts a flood of denials, and is rotated', { tags: ['long'] }, async () => {
    const config = { 'security.audit-log.max-size': 16_384, 'security.audit-log.max-backups': 2 }
    await using cluster = await SharedCluster.start({ config })
    for (let index = 0; index < 200; index++) await cluster.http('write', 'pd', 'GET', `/pd/api/v1/store/${index}`)
    await expect.poll(() => cluster.auditLog().filter(({ event }) => event === 'denied')).toHaveLength(20)
    for (let index = 0; index < 600; index++) await cluster.call('admin', pdMethods.allocID, {})
    await cluster.node.close()
    expect(cluster.auditLog().at(-1)).toMatchObject({ event: 'more-denials', identity: 'write', count: 180 })
    const { path } = cluster.certificates.directory
    const sizes = readdirSync(path('')).flatMap((name) => (name.startsWith('audit') ? [statSync(path(name)).size] : []))
    expect(sizes).toHaveLength(3)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(16_384)
  })
})
