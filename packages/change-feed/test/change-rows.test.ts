import { keyspaceKey, v2 } from '@stratakv/api-v2'
import { createLock, encodeKey, MvccTxn } from '@stratakv/mvcc'
import { flushPromises } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { bytes, CapturedStore, defaultRequest, formatEvent, TestStream } from './support/captured-store.ts'
import { TestTransactions } from './support/transactions.ts'

const long = 'v'.repeat(300)

/** A store with a subscriber that has consumed all events so far. */
async function subscribed(request: Partial<typeof defaultRequest> = {}, options = {}) {
  const store = new CapturedStore(options)
  const stream = new TestStream(store)
  store.capture.subscribe({ ...defaultRequest, ...request }, stream.queue)
  await flushPromises()
  expect(stream.read().flatMap(formatEvent)).toEqual(['initialized'])
  const events = async () => {
    await flushPromises()
    return stream.read().flatMap(formatEvent)
  }
  return { store, transactions: new TestTransactions(store.regions), events }
}

describe('a write of a transaction', () => {
  it('is emitted as a prewrite, and then as a commit', async () => {
    const { transactions, events } = await subscribed()
    await transactions.prewrite(10n, [
      { kind: 'put', key: 'a', value: 'short' },
      { kind: 'put', key: 'b', value: long },
      { kind: 'delete', key: 'c' },
    ])
    expect(await events()).toEqual([
      'prewrite put a = short start 10',
      'prewrite put b = 300 bytes start 10',
      'prewrite delete c start 10',
    ])
    await transactions.commit(10n, 12n, ['a', 'b', 'c'])
    expect(await events()).toEqual([
      'commit put a = short start 10 commit 12',
      'commit put b start 10 commit 12',
      'commit delete c start 10 commit 12',
    ])
  })

  it('extending the TTL of a lock does not emit a CDC prewrite event that lacks the long value', async () => {
    const { store, transactions, events } = await subscribed()
    await transactions.prewrite(10n, [{ kind: 'put', key: 'a', value: long }])
    const txn = new MvccTxn(10n)
    txn.putLock(encodeKey(bytes('a')), createLock({ kind: 'put', primary: bytes('a'), startTs: 10n, ttlMs: 9000 }))
    await store.regions.write({ regionId: 1 }, txn.changes)
    expect(await events()).toEqual(['prewrite put a = 300 bytes start 10'])
  })

  it('is emitted as a rollback', async () => {
    const { transactions, events } = await subscribed()
    await transactions.prewrite(10n, [{ kind: 'put', key: 'a', value: 'x' }])
    await transactions.rollback(10n, ['a'])
    expect(await events()).toEqual(['prewrite put a = x start 10', 'rollback a start 10'])
  })

  it('that only locks a key is not emitted', async () => {
    const { transactions, events } = await subscribed()
    await transactions.lock(10n, ['a'])
    await transactions.prewrite(10n, [{ kind: 'lock', key: 'b' }])
    await transactions.commit(10n, 11n, ['b'])
    expect(await events()).toEqual([])
  })

  it('in one phase is self-contained, even after a pessimistic lock', async () => {
    const { transactions, events } = await subscribed()
    await transactions.lock(10n, ['a', 'b', 'd'])
    await transactions.commitOnePhase(10n, 12n, [
      { kind: 'put', key: 'a', value: 'x' },
      { kind: 'put', key: 'b', value: long },
      { kind: 'put', key: 'c', value: long },
      { kind: 'delete', key: 'd' },
    ])
    expect(await events()).toEqual([
      'committed put a = x start 10 commit 12',
      'committed put b = 300 bytes start 10 commit 12',
      'committed put c = 300 bytes start 10 commit 12',
      'committed delete d start 10 commit 12',
    ])
  })

  it('includes the old value if the subscriber requests it', async () => {
    const { transactions, events } = await subscribed({ includeOldValues: true })
    await transactions.commitOnePhase(10n, 11n, [{ kind: 'put', key: 'a', value: 'first' }])
    await transactions.prewrite(20n, [{ kind: 'put', key: 'a', value: 'second' }])
    await transactions.commit(20n, 21n, ['a'])
    await transactions.commitOnePhase(30n, 31n, [{ kind: 'delete', key: 'a' }])
    expect(await events()).toEqual([
      'committed put a = first start 10 commit 11',
      'prewrite put a = second start 20 before first',
      'commit put a = second start 20 commit 21',
      'committed delete a start 30 commit 31 before second',
    ])
  })

  it('that rewrites a record for a rollback is emitted as that rollback', async () => {
    const { store, transactions, events } = await subscribed()
    await transactions.commitOnePhase(10n, 20n, [{ kind: 'put', key: 'a', value: 'x' }])
    await events()
    const txn = new MvccTxn(20n)
    const write = {
      kind: 'put',
      startTs: 10n,
      shortValue: bytes('x'),
      hasOverlappedRollback: true,
      lastChangeTs: undefined,
      gcFence: 0n,
    } as const
    txn.putWrite(encodeKey(bytes('a')), 20n, write)
    await store.regions.write({ regionId: 1 }, txn.changes)
    expect(await events()).toEqual(['rollback a start 20'])
  })
})

describe('a raw write of API V2', () => {
  const apiVersion = v2()
  const raw = keyspaceKey('raw', 0, bytes('a'))
  const version = (timestamp: bigint, key = raw) =>
    apiVersion.rawVersions!.versionKey(apiVersion.encodeRawKey(key), timestamp)

  it('is emitted as a version, with its expiry or as a deletion', async () => {
    const { store, events } = await subscribed({ mode: 'raw' }, { apiVersion })
    const put = (key: Uint8Array, value: Uint8Array) =>
      store.regions.write({ regionId: 1 }, [{ type: 'put', cf: 'default', key, value }])
    await put(version(5n), apiVersion.encodeRawValue(bytes('v'), 0))
    await put(version(6n), apiVersion.encodeRawValue(bytes('w'), 99))
    await put(version(7n), apiVersion.rawVersions!.tombstone)
    // Transactional keys go to other subscribers.
    await put(version(8n, keyspaceKey('txn', 0, bytes('a'))), bytes('x'))
    const key = 'r\0\0\0a'
    expect(await events()).toEqual([
      `committed put ${key} = v start 5 commit 5`,
      `committed put ${key} = w start 6 commit 6 expires 99`,
      `committed delete ${key} start 7 commit 7`,
    ])
  })
})
