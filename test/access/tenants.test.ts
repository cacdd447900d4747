import { keyspaceKey } from '@stratakv/api-v2'
import { emptyBytes, rpcStatus } from '@stratakv/core'
import { changeDataMethods, etcdKvMethods, pdMethods as pd, tikvMethods as tikv } from '@stratakv/proto'
import { ChangeDataRequest } from '@stratakv/proto/cdcpb'
import { TxnRequest } from '@stratakv/proto/etcdserverpb'
import { Mutation, Op } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bytes, rawKey, SharedCluster, text, txnKey } from './shared-cluster.ts'

let cluster: SharedCluster
const denied = { status: rpcStatus.permissionDenied }
const longTtl = 3_600_000

beforeAll(async () => {
  cluster = await SharedCluster.start()
  for (const keyspace of ['bank', 'blog'] as const) await cluster.split(txnKey(keyspace, 'secret'))
  await cluster.split(txnKey('shop', 'm'))
})
afterAll(() => cluster[Symbol.asyncDispose]())

async function prewrite(identity: string, keys: Uint8Array[], fields = {}) {
  const startVersion = await cluster.timestamp()
  const mutations = keys.map((key) => Mutation.create({ key, value: bytes('value') }))
  const request = {
    context: cluster.contextOf(keys[0]!),
    mutations,
    primaryLock: keys[0]!,
    startVersion,
    lockTtl: longTtl,
  }
  const { errors } = await cluster.call(identity, tikv.kvPrewrite, { ...request, ...fields })
  return { startVersion, error: errors[0]?.abort }
}

async function commit(identity: string, key: Uint8Array, startVersion: bigint) {
  const request = {
    context: cluster.contextOf(key),
    keys: [key],
    startVersion,
    commitVersion: await cluster.timestamp(),
  }
  return (await cluster.call(identity, tikv.kvCommit, request)).error
}

describe('an application', () => {
  it('uses its whole keyspace, across regions and in both directions', async () => {
    await using shop = await cluster.connect('write', 'shop')
    await using reader = await cluster.connect('read', 'shop')
    const changes = reader.changes({ from: await shop.timestamp() })[Symbol.asyncIterator]()
    await shop.txn((txn) => ['a', 'z'].forEach((key) => void txn.put(key, key)))
    await shop.raw.put('a', 'raw')
    const snapshot = await reader.snapshot()
    const keysOf = async (scan: AsyncIterable<{ key: Uint8Array }>) => {
      const keys = []
      for await (const { key } of scan) keys.push(text(key))
      return keys
    }
    expect(await keysOf(snapshot.scan({}))).toEqual(['a', 'z'])
    expect(await keysOf(snapshot.reverseScan({}))).toEqual(['z', 'a'])
    expect(await keysOf(reader.raw.reverseScan({}))).toEqual(['a'])
    expect((await changes.next()).done).toBe(false)
    await changes.return?.()
    await shop.raw.deleteRange({}, { allowAll: true })
    expect(await shop.import([{ key: 'b', value: 'b' }])).toBe(1)
  })

  it('gets an error at once outside its grants', async () => {
    await expect(cluster.connect('write', 'bank')).rejects.toMatchObject(denied)
    await expect(cluster.connect('stranger', 'shop')).rejects.toThrow(
      '"stranger" may not call GetMembers: it has no grants',
    )
    await using reader = await cluster.connect('read', 'shop')
    await expect(reader.raw.put('a', 'b')).rejects.toThrow('permission denied')
    await expect(reader.txn((txn) => txn.put('a', 'b'))).rejects.toThrow('permission denied')
    await using withoutKeyspace = await cluster.connect('write')
    await expect(withoutKeyspace.txn((txn) => txn.get('t1'))).rejects.toMatchObject(denied)
  })

  it('keeps working when its region splits', async () => {
    await using shop = await cluster.connect('write', 'shop')
    await shop.raw.put('q', '1')
    await cluster.split(rawKey('shop', 'k'))
    expect(text(await shop.raw.get('q'))).toBe('1')
  })
})

describe('a tenant cannot', () => {
  it('reach beyond its keyspace with a range', async () => {
    const [key, end] = [rawKey('shop', 'x'), rawKey('blog', '')]
    const scan = (startKey: Uint8Array, endKey: Uint8Array, reverse = false) =>
      cluster.call('write', tikv.rawScan, { context: cluster.contextOf(key), startKey, endKey, reverse, limit: 9 })
    await scan(key, end)
    await scan(end, key, true)
    for (const other of [emptyBytes, rawKey('blog', '\0'), bytes('s'), rawKey('bank', 'z'), txnKey('shop', 'z')]) {
      await expect(scan(key, other)).rejects.toMatchObject(denied)
      await expect(scan(other, key, true)).rejects.toMatchObject(denied)
    }
  })

  it('point a lock into another keyspace, even into one of its own', async () => {
    await cluster.grant('stranger', 'write:shop:2 write:blog:3')
    for (const other of [txnKey('bank', 'a'), txnKey('blog', 'a'), bytes('t1'), emptyBytes])
      for (const fields of [{ primaryLock: other }, { useAsyncCommit: true, secondaries: [other] }])
        expect((await prewrite('stranger', [txnKey('shop', 'p')], fields)).error).toContain('permission denied')
    await cluster.grant('stranger', '')
  })

  it("resolve the locks in another tenant's region", async () => {
    const key = txnKey('bank', 'locked')
    const { startVersion } = await prewrite('bank', [key])
    const context = cluster.contextOf(key)
    expect((await cluster.call('write', tikv.kvResolveLock, { context, startVersion })).error?.abort).toContain(
      'denied',
    )
    expect(await commit('bank', key, startVersion)).toBeUndefined()
  })

  it('learn the boundaries of other regions from errors or from PD', async () => {
    const leaks = (message: object) =>
      JSON.stringify(message, (_, value) =>
        value instanceof Uint8Array ? text(value) : typeof value === 'bigint' ? 0 : value,
      ).includes('secr')
    const [own, foreign] = [txnKey('shop', 'a'), cluster.contextOf(txnKey('bank', 'z'))]
    for (const version of [0, foreign.regionEpoch!.version, 1000]) {
      const context = { ...foreign, regionEpoch: { confVer: 1, version } }
      expect(leaks(await cluster.call('write', tikv.kvGet, { context, key: own, version: 1n }))).toBe(false)
    }
    const queries = [
      (identity: string) => cluster.call(identity, pd.getRegionByID, { regionId: foreign.regionId }),
      (identity: string) => cluster.call(identity, pd.getPrevRegion, { regionKey: encodeBytes(own) }),
      (identity: string) => cluster.call(identity, pd.getRegion, { regionKey: encodeBytes(txnKey('blog', '')) }),
      (identity: string) => cluster.call(identity, pd.scanRegions, { startKey: encodeBytes(own) }),
      (identity: string) =>
        cluster.call(identity, pd.batchScanRegions, { ranges: [{ startKey: encodeBytes(own), endKey: emptyBytes }] }),
    ]
    for (const query of queries)
      expect([leaks(await query('admin')), leaks(await query('write'))]).toEqual([true, false])
    await expect(
      cluster.call('write', pd.getRegion, { regionKey: encodeBytes(txnKey('blog', 'a')) }),
    ).rejects.toMatchObject(denied)
  })

  it('subscribe to a whole region with a malformed range', async () => {
    const { id: regionId, epoch } = cluster.regionOf(txnKey('bank', 'a'))
    const stream = cluster.rpc('write').stream(cluster.endpoints.store, changeDataMethods.eventFeed)
    const range = { startKey: txnKey('shop', 'a'), endKey: txnKey('shop', 'b') }
    stream.write(ChangeDataRequest.create({ regionId, regionEpoch: { ...epoch }, kvApi: 2, ...range }))
    expect(await new Promise((resolve) => stream.onEnd(resolve))).toMatchObject(denied)
  })

  it("follow the resolved timestamps of another tenant's region", async () => {
    const { id: regionId, epoch } = cluster.regionOf(txnKey('bank', 'a'))
    const stream = cluster.rpc('write').stream(cluster.endpoints.store, changeDataMethods.eventFeed)
    const range = { startKey: encodeBytes(txnKey('shop', 'a')), endKey: encodeBytes(txnKey('shop', 'b')) }
    stream.write(ChangeDataRequest.create({ regionId, regionEpoch: { ...epoch }, ...range }))
    expect(await new Promise((resolve) => stream.onMessage(resolve))).toMatchObject({
      events: [{ event: { value: { regionNotFound: { regionId } } } }],
    })
  })

  it('get around the limit of a batch with commands that are denied', async () => {
    const stream = cluster.rpc('read').stream(cluster.endpoints.store, tikv.batchCommands)
    const requestIds = Array.from({ length: 20_000 }, (_, index) => index)
    const cmd = { case: 'rawPut', value: tikv.rawPut.request.decode(emptyBytes) } as const
    stream.write({
      ...tikv.batchCommands.request.decode(emptyBytes),
      requestIds,
      requests: requestIds.map(() => ({ cmd })),
    })
    expect(await new Promise((resolve) => stream.onEnd(resolve))).toMatchObject({ status: rpcStatus.resourceExhausted })
  })

  it('keep locks that cannot be resolved from an administrator', async () => {
    await using admin = await cluster.connect('admin', 'blog')
    const [a, b, forever, primary, secondary, again, early, late] = [...'abcdefgh'].map((key) =>
      txnKey('blog', `stuck-${key}`),
    )
    const { startVersion } = await prewrite('admin', [a!], { primaryLock: b, lockTtl: 1 })
    await prewrite('admin', [b!], { primaryLock: a, lockTtl: 1, startVersion })
    await prewrite('admin', [forever!], { lockTtl: Number.MAX_SAFE_INTEGER })
    await commit('admin', primary!, (await prewrite('admin', [primary!, secondary!])).startVersion)
    const first = await prewrite('admin', [again!])
    await commit('admin', again!, first.startVersion)
    await prewrite('admin', [again!], { ...first, primaryLock: a, skipConstraintCheck: true })
    const range = { start: 'stuck', end: 'stucl' }
    const pushed = await prewrite('admin', [early!])
    await commit('admin', early!, pushed.startVersion)
    const minCommitTs = (await admin.timestamp()) + 1n
    await prewrite('admin', [late!], { ...pushed, primaryLock: early, minCommitTs })
    await expect(admin.resolveLocksBefore(await admin.timestamp(), range)).rejects.toThrow(
      new RegExp(`start ts ${pushed.startVersion} on key 737475636B2D68.* --abort`),
    )
    await admin.resolveLocksBefore(await admin.timestamp(), range, { force: true })
    expect(await admin.resolveLocksBefore(await admin.timestamp(), range)).toMatchObject({
      resolvedCount: 0,
      aliveCount: 0,
    })
    const left = []
    for await (const { key } of (await admin.snapshot()).scan(range)) left.push(text(key))
    expect(left).toEqual(['stuck-d', 'stuck-e', 'stuck-f', 'stuck-g'])
  })

  it("abort another tenant's transaction with a forged deadlock", async () => {
    const [first, second] = [await cluster.timestamp(), await cluster.timestamp()]
    const lock = async (identity: string, key: Uint8Array, startVersion: bigint) => {
      const mutations = [Mutation.create({ op: Op.PessimisticLock, key })]
      const request = {
        context: cluster.contextOf(key),
        mutations,
        primaryLock: key,
        lockTtl: longTtl,
        waitTimeout: 200,
      }
      return (
        await cluster.call(identity, tikv.kvPessimisticLock, { ...request, startVersion, forUpdateTs: startVersion })
      ).errors[0]
    }
    const [theirs, own] = [txnKey('bank', 'wait'), txnKey('shop', 'wait')]
    await lock('bank', theirs, first)
    await lock('write', own, second)
    const errors = await Promise.all([lock('bank', theirs, second), lock('write', own, first)])
    expect(errors.map((error) => error?.locked?.key)).toEqual([theirs, own])
  })

  it("make a resolver or a backup take another tenant's transaction for its own", async () => {
    const startVersion = await cluster.timestamp()
    const [theirs, primary, secondary] = [txnKey('blog', 'live'), txnKey('shop', 'f1'), txnKey('shop', 'f2')]
    await prewrite('admin', [theirs], { startVersion, minCommitTs: startVersion + 1n })
    await prewrite('write', [primary, secondary], { startVersion })
    await commit('write', primary, startVersion)
    await using all = cluster.node.store.createClient({ keyspace: '*' })
    const snapshot = await all.snapshot()
    expect([text(await snapshot.get(secondary)), await snapshot.get(theirs)]).toEqual(['value', undefined])
    expect(await all.resolveLocksBefore(startVersion, { start: theirs, end: txnKey('blog', 'm') })).toMatchObject({
      aliveCount: 1,
    })
  })

  it("touch StrataKV's records, and neither can TiDB", async () => {
    const put = (key: string) =>
      ({
        request: { case: 'requestPut', value: { ...etcdKvMethods.put.request.decode(emptyBytes), key: bytes(key) } },
      }) as const
    const nested = {
      request: { case: 'requestTxn', value: TxnRequest.create({ failure: [put('/stratakv/access/grants/x')] }) },
    } as const
    for (const identity of ['write', 'tidb', 'backup']) {
      await expect(cluster.call(identity, etcdKvMethods.txn, { success: [nested] })).rejects.toMatchObject(denied)
      for (const [key, rangeEnd] of [
        ['stratakv/dashboard-token', ''],
        ['s', 't'],
        ['/', '\0'],
        ['/tidb/store/gcworker/saved_safe_point', '\0'],
      ])
        await expect(
          cluster.call(identity, etcdKvMethods.range, { key: bytes(key!), rangeEnd: bytes(rangeEnd!) }),
        ).rejects.toMatchObject(denied)
    }
  })

  it('use a region that another keyspace shares', async () => {
    await cluster.grant('stranger', 'write:unsplit:9')
    const key = keyspaceKey('raw', 9, bytes('a'))
    const { regionError } = await cluster.call('stranger', tikv.rawPut, {
      context: cluster.contextOf(key),
      key,
      value: key,
    })
    expect(regionError?.readIndexNotReady?.reason).toContain('has not been split')
    await cluster.grant('stranger', '')
  })
})

it('keeps even an administrator from merging two keyspaces', async () => {
  const [source, target] = [cluster.regionOf(rawKey('shop', 'z')), cluster.regionOf(rawKey('blog', 'a'))]
  const { pdHttp } = cluster.node.store
  const merge = { name: 'merge-region', source_region_id: source.id, target_region_id: target.id }
  await expect(pdHttp.change('POST', '/operators', merge)).rejects.toThrow('not in the same keyspace')
  await expect(pdHttp.change('DELETE', '/config/region-label/rule/keyspaces%2F2')).rejects.toThrow('reserved')
})

it('lets a reader get past an abandoned lock, but not undo a committed transaction', { tags: ['long'] }, async () => {
  const [primary, secondary] = [txnKey('shop', 'c1'), txnKey('shop', 'c2')]
  const { startVersion } = await prewrite('write', [primary, secondary])
  await commit('write', primary, startVersion)
  const [context, far] = [cluster.contextOf(secondary), 2n ** 63n]
  await cluster.call('read', tikv.kvResolveLock, { context, startVersion })
  await cluster.call('read', tikv.kvCleanup, { context, key: secondary, startVersion })
  await cluster.call('read', tikv.kvCheckTxnStatus, {
    context,
    primaryKey: secondary,
    lockTs: startVersion,
    currentTs: far,
  })
  await prewrite('write', [txnKey('shop', 'c3')], { lockTtl: 100 })
  await using reader = await cluster.connect('read', 'shop')
  const snapshot = await reader.snapshot()
  expect([text(await snapshot.get('c2')), await snapshot.get('c3')]).toEqual(['value', undefined])
})

it('keeps a reader from making a key unwritable, or a committed transaction unresolvable', async () => {
  const [key, secondary, long] = [txnKey('shop', 'r1'), txnKey('shop', 'r2'), txnKey('shop', 'r'.repeat(20_000))]
  const context = cluster.contextOf(key)
  const rollBack = async (key: Uint8Array, startVersion: bigint) => [
    await cluster.call('read', tikv.kvCleanup, { context, key, startVersion }),
    await cluster.call('read', tikv.kvCheckSecondaryLocks, { context, keys: [key], startVersion }),
    await cluster.call('read', tikv.kvCheckTxnStatus, {
      context,
      primaryKey: key,
      lockTs: startVersion,
      rollbackIfNotExist: true,
    }),
  ]
  for (const { error, regionError } of await rollBack(key, 2n ** 63n))
    expect(error?.abort ?? regionError?.message).toContain('is in the future')
  for (const { error, regionError } of await rollBack(long, await cluster.timestamp()))
    expect(error?.abort ?? regionError?.message).toMatch(/large/i)

  const { startVersion } = await prewrite('write', [key, secondary], { minCommitTs: 1n })
  const commitVersion = await cluster.timestamp()
  const commitKey = async (key: Uint8Array) =>
    (await cluster.call('write', tikv.kvCommit, { context, keys: [key], startVersion, commitVersion })).error
  expect(await commitKey(key)).toBeUndefined()
  const callerStartTs = await cluster.timestamp()
  await cluster.call('read', tikv.kvCheckTxnStatus, {
    context,
    primaryKey: secondary,
    lockTs: startVersion,
    callerStartTs,
  })
  expect(await commitKey(secondary)).toBeUndefined()
})

it("confines TiDB's data commands to its own keys", async () => {
  const destroy = (startKey: Uint8Array, endKey: Uint8Array) =>
    cluster.call('tidb', tikv.unsafeDestroyRange, { startKey, endKey })
  expect((await destroy(bytes('t1'), bytes('u'))).error).toBe('')
  for (const [start, end] of [
    ['t1', 'y'],
    ['m', 't1'],
    ['t1', 'u\0'],
  ])
    expect((await destroy(bytes(start!), bytes(end!))).error).toContain('permission denied')
  await using tidb = await cluster.connect('tidb')
  await tidb.txn((txn) => txn.put('t1', 'row'))
})

it('takes all data of API V1 for the keyspace DEFAULT', async () => {
  await using v1 = await SharedCluster.start({ defaultApiVersion: 1 })
  await expect(v1.connect('bank')).rejects.toMatchObject(denied)
  await v1.grant('write', 'write:DEFAULT:0')
  await v1.grant('read', 'read:DEFAULT:0')
  await using writer = await v1.connect('write')
  await using reader = await v1.connect('read')
  await writer.raw.put('a', '1')
  expect(text(await reader.raw.get('a'))).toBe('1')
  await expect(reader.raw.deleteRange({}, { allowAll: true })).rejects.toThrow('permission denied')
})
