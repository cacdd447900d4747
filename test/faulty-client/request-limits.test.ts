import { readFileSync } from 'node:fs'
import { composeTimestamp, KiB, maxTimestamp, type Timestamp } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { Mutation, Op, TxnInfo } from '@stratakv/proto/kvrpcpb'
import { internalsOf } from '@stratakv/server/internal'
import { describe, expect, it } from 'vitest'
import { tableRows } from '../markdown-table.ts'
import { type Request, storedTimestamps, type WireNode, wireNode } from './wire-node.ts'

const page = (name: string) => readFileSync(new URL(`../../docs/${name}.md`, import.meta.url), 'utf8')
const rows = tableRows(page('request-limits'), '## Commands')
const hour = composeTimestamp(3_600_000, 0)
const key = Buffer.from('t1')
const largeKey = Buffer.alloc(KiB(8), 't')
const mutation = (op: Op, key: Uint8Array) => [Mutation.create({ op, key })]

/** A valid request of every command that can store a timestamp. Each of its timestamp fields is set. */
function requests(key: Uint8Array, startVersion: Timestamp, now: Timestamp): Request[] {
  const keys = [key]
  const lock = { primaryLock: key, startVersion, forUpdateTs: now, minCommitTs: now }
  const prewrite = { ...lock, mutations: mutation(Op.Put, key), maxCommitTs: now + hour }
  const status = { primaryKey: key, lockTs: startVersion, callerStartTs: now, currentTs: now, rollbackIfNotExist: true }
  return [
    ['kvPrewrite', prewrite],
    ['kvPrewrite', { ...prewrite, tryOnePc: true }],
    ['kvPrewrite', { ...prewrite, useAsyncCommit: true }],
    ['kvPessimisticLock', { ...lock, mutations: mutation(Op.PessimisticLock, key), waitTimeout: -1 }],
    ['kvCommit', { keys, startVersion, commitVersion: now }],
    ['kvBatchRollback', { keys, startVersion }],
    ['kvCleanup', { key, startVersion, currentTs: now }],
    ['kvCheckTxnStatus', status],
    ['kvCheckSecondaryLocks', { keys, startVersion }],
    ['kvResolveLock', { keys, startVersion, commitVersion: 0n }],
    ['kvResolveLock', { startVersion, commitVersion: now }],
  ]
}

function lock(world: WireNode, key: Uint8Array, startVersion: Timestamp) {
  const fields = { primaryLock: key, startVersion, minCommitTs: startVersion + 1n, lockTtl: 2 ** 52 }
  return world.send('kvPrewrite', { ...fields, mutations: mutation(Op.Put, key) })
}

describe('docs/request-limits.md', () => {
  const namesIn = (rows: string[][]) => rows.flatMap(([names]) => names!.split(', ')).sort()

  it('lists every command that a store serves', () => {
    const served = tableRows(page('compat'), '## RPCs')
      .filter(([path, status]) => path!.startsWith('/tikvpb.Tikv/') && status !== 'unimplemented')
      .map(([path]) => path!.split('/')[2])
    expect(namesIn(rows)).toEqual(served.sort())
  })

  it('lists timestamps for the commands that are tested here', () => {
    const tested = new Set(requests(key, 1n, 1n).map(([name]) => name.replace('kv', 'Kv')))
    expect(namesIn(rows.filter(([, timestamps]) => timestamps !== ''))).toEqual([...tested].sort())
  })
})

describe('a timestamp in the future', () => {
  it.each(['a free', 'a locked'])('is not stored by any field of any command on %s key', async (state) => {
    await using world = await wireNode()
    for (const [index, [name, template]] of requests(key, 1n, 1n).entries()) {
      for (const [field] of Object.entries(template).filter(([, value]) => typeof value === 'bigint')) {
        for (const future of [(await world.now()) + hour, maxTimestamp]) {
          const label = `${name} ${index} ${field} ${future}`
          const key = Buffer.from(label)
          const startVersion = await world.now()
          if (state === 'a locked') await lock(world, key, startVersion)
          const [, fields] = requests(key, startVersion, await world.now())[index]!
          await world.send(name, { ...fields, [field]: future })
          const limit = await world.now()
          expect(
            storedTimestamps(await world.history(key)).filter((ts) => ts > limit),
            label,
          ).toEqual([])
        }
      }
    }
  })

  it('gets an error that clients do not retry', async () => {
    await using world = await wireNode()
    const txn = await world.now()
    const { error } = await world.send('kvResolveLock', { txnInfos: [TxnInfo.create({ txn, status: txn + hour })] })
    expect(error?.abort).toContain('is in the future')
  })

  it('is a region error in KvCheckSecondaryLocks, because client-go takes a key error there for a rollback', async () => {
    await using world = await wireNode()
    const response = await world.send('kvCheckSecondaryLocks', {
      keys: [key],
      startVersion: (await world.now()) + hour,
    })
    expect(response.regionError?.message).toContain('is in the future')
    expect(response.error).toBeUndefined()
  })

  it("is retried while PD is unreachable, and accepted if PD's clock has jumped", async () => {
    await using world = await wireNode()
    Object.assign(world.link, { isDown: true, pdClockOffsetMs: 3_600_000 })
    const startVersion = await world.now()
    expect((await lock(world, key, startVersion)).regionError?.readIndexNotReady).toBeDefined()
    world.link.isDown = false
    await world.clock.advance(1000)
    await lock(world, key, startVersion)
    expect(await lock(world, key, startVersion)).toMatchObject({ regionError: undefined, errors: [] })
  })
})

describe.each([
  ['is too large', largeKey],
  ['belongs to the raw API', Buffer.from('r\0\0\0key')],
])('a key that %s', (_, invalidKey) => {
  it('is not stored by any transactional command, and no lock refers to it', async () => {
    await using world = await wireNode({ 'storage.api-version': 2 })
    const startVersion = await world.now()
    for (const [name, fields] of requests(invalidKey, startVersion, await world.now())) await world.send(name, fields)
    const prewrite = { startVersion, mutations: mutation(Op.Put, key), primaryLock: key }
    const pessimistic = { startVersion, forUpdateTs: startVersion, mutations: mutation(Op.PessimisticLock, key) }
    for (const { errors } of [
      await world.send('kvPrewrite', { ...prewrite, primaryLock: invalidKey }),
      await world.send('kvPrewrite', { ...prewrite, useAsyncCommit: true, secondaries: [invalidKey] }),
      await world.send('kvPessimisticLock', { ...pessimistic, primaryLock: invalidKey }),
    ])
      expect(errors[0]?.abort).toMatch(/KeyTooLarge|raw API/)
    expect(internalsOf(world.node.store).storage.writtenBytes()).toBe(0)
  })

  it('does not keep a rollback from releasing the other keys', async () => {
    await using world = await wireNode({ 'storage.api-version': 2 })
    const startVersion = await world.now()
    await lock(world, key, startVersion)
    await world.send('kvBatchRollback', { keys: [invalidKey, key], startVersion })
    expect(await world.history(key)).toMatchObject({ lock: undefined, writes: [{ commitTs: startVersion }] })
  })
})

it('rejects a split key that is far longer than any stored key', async () => {
  await using world = await wireNode()
  const { store } = world.node
  const split = (key: Uint8Array) => world.settle(store.split(store.regions[0]!, [encodeKey(key)]))
  await expect(split(Buffer.alloc(KiB(16), 't'))).rejects.toThrow('a split key')
  expect(await split(largeKey)).toHaveLength(2)
})
