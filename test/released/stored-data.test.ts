// @module-tag slow
// The archives are written by tools/release/write-fixtures.mjs. If a test here fails, add an upgrade path. Never rewrite an archive.

import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { restoreCluster } from '@stratakv/admin'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { structuredCodec } from '@stratakv/kv/structured'
import { productVersion, StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { text } from '../../packages/server/test/support/composition.ts'
import { temporaryDirectory } from '../../packages/server/test/support/embedded.ts'

const testdata = join(import.meta.dirname, 'testdata')
const archives = readdirSync(testdata)
const longValue = 'long '.repeat(200)

it('has the data of the current minor version', () => {
  expect(archives).toContain(productVersion.replace(/\d+$/, '0.tar.gz'))
})

describe.each(archives)('the data in %s', (archive) => {
  const extract = (name: string) => {
    const directory = temporaryDirectory()
    execFileSync('tar', ['-xzf', join(testdata, archive), '-C', directory, '--no-same-owner'])
    return join(directory, name)
  }

  for (const engine of ['rocksdb', 'sqlite']) {
    it(`opens as a database on ${engine}`, { tags: engine === 'rocksdb' ? [engine] : [] }, async () => {
      await using db = await open(extract(`database-${engine}`))
      const keysOf = async (prefix: string) => (await db.page([prefix])).entries.map(({ key }) => key[1])
      expect([await keysOf('users'), await keysOf('sessions')]).toEqual([['long', 1], ['live']])
      expect([await db.get(['users', 1]), await db.get(['users', 'long'])]).toEqual([{ name: 'Ada' }, longValue])
      expect(await db.subspace(['structured'], { codec: structuredCodec }).get([1n])).toEqual(
        new Map([[new Date(0), Uint8Array.of(1)]]),
      )
      const jobs: unknown[] = []
      const queue = new Queue(db.subspace(['mail']))
      expect((await queue.list().next()).value).toMatchObject({ payload: { to: 'ada' }, state: 'waiting', attempts: 0 })
      await using _consumer = queue.listen(({ payload }) => void jobs.push(payload))
      await expect.poll(() => jobs).toEqual([{ to: 'ada' }])
      await expect.poll(() => queue.count()).toBe(0)
    })
  }

  const hasCrashedQueue = !['0.1.0.tar.gz', '0.2.0.tar.gz'].includes(archive)
  if (hasCrashedQueue) {
    it('has the dead letter, the delayed job and the interrupted job of a queue', async () => {
      await using db = await open(extract('queue'))
      const queue = new Queue(db.subspace(['jobs']))
      const jobs = []
      for await (const job of queue.list()) jobs.push(job)

      expect((await queue.deadLetters().next()).value).toMatchObject({
        payload: 'fails',
        error: 'TypeError: cannot send\nCaused by: Error: no route',
      })
      expect(jobs).toContainEqual(expect.objectContaining({ id: 'chosen', payload: 'later', state: 'delayed' }))
      expect(jobs).toContainEqual(expect.objectContaining({ payload: 'runs', state: 'waiting', interruptions: 1 }))
    })
  }

  it.for([1, 2])('recovers as a node with API V%i', { tags: 'rocksdb' }, async (apiVersion) => {
    await using node = await StorageNode.open({ dataDir: extract(`node-v${apiVersion}`) })
    const client = apiVersion === 2 ? await node.keyspace('shop') : node
    const values = [...(await client.raw.batchGet(['raw', 'last'])), await (await client.snapshot()).get('txn')]
    expect(values.map(text)).toEqual(['first', 'write', longValue])
    await client.txn((txn) => txn.put('txn', 'new'))
    expect(text(await (await client.snapshot()).get('txn'))).toBe('new')
  })

  it('restores from a full and an incremental backup', async () => {
    await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
    await restoreCluster(node, [extract('backup-full'), extract('backup-incremental')])
    const shop = await node.keyspace('shop')
    expect([await shop.raw.get('raw'), await (await shop.snapshot()).get('txn')].map(text)).toEqual([
      'first',
      longValue,
    ])
    expect(await shop.raw.getKeyTtl('raw')).toBeGreaterThan(0)
  })
})
