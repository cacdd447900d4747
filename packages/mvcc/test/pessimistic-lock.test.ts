import type { Timestamp } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import {
  AlreadyExistError,
  acquirePessimisticLock,
  createRollback,
  createWrite,
  KeyIsLockedError,
  LockTypeNotMatchError,
  lockFromMemory,
  type PessimisticLockOutcome,
  type PessimisticLockProperties,
  PessimisticLockRolledBackError,
} from '../src/index.ts'
import { bytes, key, longValue, PercolatorStore } from './support/percolator-store.ts'

/** Requests a lock on `name` and writes it to the store. */
function lock(
  store: PercolatorStore,
  startTs: Timestamp,
  name: string,
  { mustNotExist = false, ...properties }: Partial<PessimisticLockProperties> & { mustNotExist?: boolean } = {},
): Promise<PessimisticLockOutcome> {
  const all: PessimisticLockProperties = {
    startTs,
    primary: bytes('p'),
    lockTtlMs: 3000,
    forUpdateTs: startTs,
    minCommitTs: 0n,
    returns: 'nothing',
    ...properties,
  }
  return store.act(startTs, function* (reader, txn) {
    const outcome = yield* acquirePessimisticLock(reader, all, store.timestamps, key(name), mustNotExist)
    if (outcome.lock !== undefined) txn.putLock(key(name), lockFromMemory(outcome.lock))
    return outcome
  })
}

describe('a pessimistic lock', () => {
  it('is acquired on a free key', async () => {
    const store = new PercolatorStore()
    await store.putCommitted(1n, 4n, 'a')
    await lock(store, 5n, 'a', { forUpdateTs: 7n, minCommitTs: 8n, lockTtlMs: 50 })
    expect(store.lock('a')).toMatchObject({
      kind: 'pessimistic',
      primary: bytes('p'),
      startTs: 5n,
      ttlMs: 50,
      forUpdateTs: 7n,
      minCommitTs: 8n,
      txnSize: 0,
    })
    // Nothing was read for the client.
    expect(store.maxTs).toBe(0n)
  })

  it('waits for the lock of another transaction, of any kind', async () => {
    const store = new PercolatorStore()
    await store.placeLock('a', { startTs: 3n, kind: 'pessimistic', forUpdateTs: 3n })
    await store.placeLock('b', { startTs: 9n, ttlMs: 70 })
    await expect(lock(store, 5n, 'a')).rejects.toBeInstanceOf(KeyIsLockedError)
    // Prewrites report a TTL of 0. Here the client needs the real one, to know whether waiting makes sense.
    await expect(lock(store, 5n, 'b')).rejects.toMatchObject({ lockInfo: { startTs: 9n, ttlMs: 70 } })
  })

  it('is not acquired on a key that the transaction has prewritten', async () => {
    const store = new PercolatorStore()
    await store.put(5n, 'a')
    const attempt = lock(store, 5n, 'a')
    await expect(attempt).rejects.toBeInstanceOf(LockTypeNotMatchError)
    await expect(attempt).rejects.toMatchObject({ pessimistic: false })
  })

  it('conflicts with a version that the statement has not seen, of any kind', async () => {
    const store = new PercolatorStore()
    for (const kind of ['put', 'delete', 'lock', 'rollback'] as const) {
      await store.placeWrite(kind, 9n, createWrite(kind, kind === 'rollback' ? 9n : 6n))
      await expect(lock(store, 5n, kind, { forUpdateTs: 8n })).rejects.toMatchObject({
        code: 'MVCC_WRITE_CONFLICT',
        startTs: 5n,
        conflictStartTs: kind === 'rollback' ? 9n : 6n,
        conflictCommitTs: 9n,
        key: bytes(kind),
        primary: bytes('p'),
      })
      await lock(store, 5n, kind, { forUpdateTs: 9n })
    }
  })

  it('is rejected after the transaction was rolled back on the key', async () => {
    const store = new PercolatorStore()
    await store.placeWrite('a', 5n, createRollback(5n, true))
    await store.placeWrite('b', 5n, { ...createWrite('put', 2n), hasOverlappedRollback: true })
    await store.placeWrite('c', 5n, createRollback(5n, true))
    await store.placeWrite('c', 7n, createWrite('put', 6n))
    for (const name of ['a', 'b', 'c']) {
      const attempt = lock(store, 5n, name, { forUpdateTs: 9n })
      await expect(attempt, name).rejects.toBeInstanceOf(PessimisticLockRolledBackError)
      await expect(attempt, name).rejects.toThrow('PessimisticLockRolledBack { start_ts: TimeStamp(5)')
    }
    // A commit at the same timestamp is no rollback, and neither is another transaction's.
    await store.placeWrite('d', 5n, createWrite('put', 2n))
    await store.placeWrite('e', 4n, createRollback(4n, true))
    for (const name of ['d', 'e']) await lock(store, 5n, name)
  })

  it('for an insert needs a key without a value', async () => {
    const store = new PercolatorStore()
    await store.putCommitted(1n, 2n, 'there')
    await store.placeWrite('there', 4n, createWrite('lock', 3n))
    await store.deleteCommitted(1n, 2n, 'gone')
    await expect(lock(store, 5n, 'there', { mustNotExist: true })).rejects.toBeInstanceOf(AlreadyExistError)
    await lock(store, 5n, 'gone', { mustNotExist: true })
    await lock(store, 5n, 'never', { mustNotExist: true, forUpdateTs: 8n })
    expect(store.maxTs).toBe(8n)
  })

  it('returns the state of the key, which counts as a read', async () => {
    const store = new PercolatorStore()
    const prepared: Record<string, Uint8Array | undefined> = {
      short: bytes('v'),
      long: longValue('v'),
      hidden: bytes('w'),
      deleted: undefined,
      never: undefined,
      fenced: undefined,
    }
    await store.putCommitted(1n, 2n, 'short', 'v')
    await store.putCommitted(1n, 2n, 'long', longValue('v'))
    await store.putCommitted(1n, 2n, 'hidden', 'w')
    await store.placeWrite('hidden', 4n, createWrite('lock', 3n))
    await store.deleteCommitted(1n, 2n, 'deleted')
    await store.placeWrite('fenced', 2n, { ...createWrite('put', 1n), hasOverlappedRollback: true, gcFence: 3n })
    for (const [name, value] of Object.entries(prepared)) {
      const exists = value !== undefined
      store.maxTs = 0n
      // The second request finds the transaction's own lock.
      expect(await lock(store, 5n, name, { returns: 'value' })).toMatchObject({ exists, value })
      expect(await lock(store, 5n, name, { returns: 'existence' })).toMatchObject({ exists, value: undefined })
      expect(store.maxTs).toBe(5n)
      expect(await lock(store, 5n, name)).toMatchObject({ exists: false, value: undefined })
    }
  })

  it('is updated only by a later statement, and keeps a raised TTL and min_commit_ts', async () => {
    const store = new PercolatorStore()
    const placed = { startTs: 5n, kind: 'pessimistic', forUpdateTs: 7n, ttlMs: 9000, minCommitTs: 40n } as const
    await store.placeLock('a', placed)
    for (const forUpdateTs of [6n, 7n]) {
      expect(await lock(store, 5n, 'a', { forUpdateTs })).toMatchObject({ lock: undefined })
    }
    await lock(store, 5n, 'a', { forUpdateTs: 8n, minCommitTs: 9n })
    expect(store.lock('a')).toMatchObject({ forUpdateTs: 8n, ttlMs: 9000, minCommitTs: 40n })
  })
})
