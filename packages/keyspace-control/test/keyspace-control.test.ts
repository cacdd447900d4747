// @module-tag slow

import { randomBytes } from 'node:crypto'
import { backupSource } from '@stratakv/cluster-records'
import { keyspaceControl } from '@stratakv/keyspace-control'
import { defaultModules, StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'

async function open(config: Record<string, string> = {}) {
  const node = await StorageNode.open({
    modules: [...defaultModules(), keyspaceControl()],
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
      'server.status-addr': '127.0.0.1:0',
    },
  })
  onTestFinished(() => node.close())
  const { pdHttp } = node.store
  await pdHttp.callV2('POST', '/keyspaces', { name: 'shop', config })
  await pdHttp.callV2('POST', '/keyspaces', { name: 'blog' })
  const report = async (name: string) => {
    const response = await fetch(`http://${status}/keyspaces`)
    return ((await response.json()) as { keyspaces: { name: string }[] }).keyspaces.find((each) => each.name === name)
  }
  const { status } = await node.serve()
  return { node, pdHttp, report, shop: await node.keyspace('shop'), blog: await node.keyspace('blog') }
}

const outcomeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    (error) => error.message,
  )

it('counts the requests and bytes of each keyspace, and of TiDB', async () => {
  const { node, shop, blog, report } = await open()
  await shop.raw.put('key', 'x'.repeat(100))
  await shop.raw.get('key')
  await blog.raw.get('key')
  await using tidb = node.store.createClient()
  await tidb.txn((txn) => txn.put('t1', 'row'))
  expect(await report('shop')).toMatchObject({ read_bytes: 100, rejections: 0 })
  expect(await report('blog')).toMatchObject({ read_bytes: 0, written_bytes: 0 })
  expect(await report('(TiDB)')).toMatchObject({ requests: 1, written_bytes: 5 })
})

it('bounds the number of labels', async () => {
  const { node, report } = await open()
  // A request that meets one of the first splits is retried, and counts twice.
  await expect.poll(() => node.store.regions.length).toBeGreaterThan(5)
  await using client = node.store.createClient({ keyspace: '*' })
  for (let id = 10; id < 120; id++) await client.raw.get(Uint8Array.of(0x72, 0, 0, id, 0))
  expect(await report('(other)')).toMatchObject({ requests: 10 })
})

it('stops a tenant at its size quota, lets it read and delete, and leaves the others alone', async () => {
  const { shop, blog, pdHttp } = await open({ 'stratakv.size-quota': '1000000' })
  const write = (index: number) => outcomeOf(shop.txn((txn) => txn.put(`key ${index}`, randomBytes(100_000))))
  let count = 0
  while ((await write(count)) === 'ok') count++
  expect(count).toBeLessThanOrEqual(10)
  expect(count).toBeGreaterThan(6)
  expect(await outcomeOf(shop.raw.put('a', 'v'))).toContain('keyspace shop has reached its size quota of 1000000 bytes')
  expect(await (await shop.snapshot()).get('key 0')).toHaveLength(100_000)
  await shop.txn((txn) => txn.delete('key 0'), { mode: 'pessimistic' })
  await shop.raw.delete('a')
  await shop.raw.deleteRange({ prefix: 'a' })
  await blog.txn((txn) => txn.put('post', randomBytes(100_000)))
  await pdHttp.callV2('PATCH', '/keyspaces/shop/config', { config: { 'stratakv.size-quota': null } })
  await expect.poll(() => write(0)).toBe('ok')
})

it.each(['raw', 'txn'])('counts %s deletions against the quota, and admits those that free space', async (mode) => {
  const { shop } = await open({ 'stratakv.size-quota': '1000000' })
  const newKeys = () => Array.from({ length: 25 }, () => randomBytes(4000))
  const put = (key: Uint8Array) => (mode === 'raw' ? shop.raw.put(key, 'v') : shop.txn((txn) => txn.put(key, 'v')))
  const remove = (keys: Uint8Array[]) =>
    outcomeOf(mode === 'raw' ? shop.raw.batchDelete(keys) : shop.txn((txn) => keys.map((key) => txn.delete(key))))
  const existing = newKeys()
  for (const key of existing) await put(key)

  let count = 0
  while (count < 30 && (await remove(newKeys())) === 'ok') count++
  expect(count, 'requests of 100 kB').toBeLessThanOrEqual(20)
  expect(await outcomeOf(put(randomBytes(1)))).toContain('has reached its size quota')
  expect(await remove([...newKeys(), ...Array(30).fill(existing[0])])).toContain('would free no space')
  if (mode === 'txn') {
    expect(await remove([...existing, randomBytes(4000)])).toContain('would free no space')
    const lockAndDelete = (keys: Uint8Array[]) =>
      shop.txn((txn) => {
        txn.lock(...newKeys())
        for (const key of keys) txn.delete(key)
      })
    expect(await outcomeOf(lockAndDelete([existing.pop()!]))).toBe('ok')
  }
  expect(await remove(mode === 'raw' ? [...existing, randomBytes(4000)] : existing)).toBe('ok')
  expect(await remove(existing), 'the same keys again').toContain('would free no space')
  expect(await outcomeOf(shop.raw.deleteRange({ prefix: 'a' }))).toBe('ok')
})

it.each(['read', 'write'])('rejects what exceeds the %s limit with an error that the client retries', async (kind) => {
  const { shop, report } = await open({ [`stratakv.${kind}-limit`]: '10000' })
  await shop.raw.put('key', randomBytes(15_000))
  await shop.raw.get('key')
  await (kind === 'read' ? shop.raw.get('key') : shop.raw.put('key', 'v'))
  expect(await report('shop')).not.toMatchObject({ rejections: 0 })
})

it('has its limits checked by PD', async () => {
  const { pdHttp } = await open()
  const set = (config: object) => pdHttp.callV2('PATCH', '/keyspaces/shop/config', { config })
  await expect(set({ 'stratakv.size-quota': '1GiB' })).rejects.toThrow('must be a number of bytes')
  await expect(set({ 'stratakv.quota': '1' })).rejects.toThrow('is not one of')
})

it('applies the state of a keyspace to connected clients, but not to a backup', async () => {
  const { node, shop, blog, pdHttp } = await open()
  await shop.raw.put('key', 'value')
  await pdHttp.callV2('PUT', '/keyspaces/shop/state', { state: 'DISABLED' })
  await expect.poll(() => outcomeOf(shop.raw.get('key'))).toContain('keyspace shop is disabled')
  expect(await outcomeOf(shop.txn((txn) => txn.put('key', 'value')))).toContain('keyspace shop is disabled')
  await blog.raw.put('key', 'value')
  await using backup = node.store.createClient({ keyspace: { id: 1, name: 'shop' }, requestSource: backupSource })
  expect(await backup.raw.get('key')).toHaveLength(5)
  await pdHttp.callV2('PUT', '/keyspaces/shop/state', { state: 'ENABLED' })
  await expect.poll(() => outcomeOf(shop.raw.get('key'))).toBe('ok')
})

it('ends the change feeds of a disabled keyspace, and rejects new ones, except those of a backup', async () => {
  const { node, shop, blog, pdHttp } = await open()
  await using backup = node.store.createClient({ keyspace: { id: 1, name: 'shop' }, requestSource: backupSource })
  const from = await backup.timestamp()
  const feedOf = (client: Pick<typeof shop, 'changes'>) => client.changes({ from, kind: 'raw' })[Symbol.asyncIterator]()
  const [shopFeed, blogFeed] = [feedOf(shop), feedOf(blog)]
  await shop.raw.put('key', 'value')
  await shopFeed.next()
  const blogChange = blogFeed.next()
  await pdHttp.callV2('PUT', '/keyspaces/shop/state', { state: 'DISABLED' })
  expect(await outcomeOf(shopFeed.next())).toContain('keyspace shop is disabled')
  expect(await outcomeOf(feedOf(shop).next())).toContain('keyspace shop is disabled')
  expect(await outcomeOf(feedOf(backup).next())).toBe('ok')
  await blog.raw.put('key', 'value')
  expect(await outcomeOf(blogChange)).toBe('ok')
})
