// @module-tag slow
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Backend, type Key, open, type Subspace, type Transaction } from '@stratakv/kv'
import { describe, expect, it } from 'vitest'
import { collect, openDatabase } from './open-database.ts'
import { temporaryDirectory } from './support/opener.ts'
import { holdTimers } from './support/timers.ts'

const range = (count: number) => Array.from({ length: count }, (_, index) => index)

describe('a hot key', () => {
  it('does not starve a transaction, which sees a consistent snapshot and keeps versions in order', async () => {
    const { db, node } = await openDatabase()
    await using other = await open<number>(node)
    const keys = range(20).map((index) => ['hot', index])
    const changes = db.watch(keys[0])
    let rival: Promise<unknown> = Promise.resolve()
    let attemptCount = 0
    await (db as Subspace<number>).transaction(async (tx) => {
      const values = await tx.getMany(keys)
      expect(new Set(values).size).toBe(1)
      rival = other.transaction(async (tx) => {
        const value = (await tx.get(keys[0]!)) ?? 0
        for (const key of keys) tx.set(key, value + 1)
      })
      // The rival always gets in first, unless it has to wait for this transaction.
      if (++attemptCount <= 2) await rival
      else expect(await Promise.race([rival, sleep(200, 'waiting')])).toBe('waiting')
      for (const key of keys) tx.set(key, (values[0] ?? 0) + 100, { ttlMs: 3_600_000 })
    })
    await rival
    const seen = await collect(changes, 4)
    expect([attemptCount, seen.map(({ value }) => value)]).toEqual([3, [1, 2, 102, 103]])
    expect(seen.map(({ version }) => version).sort()).toEqual(seen.map(({ version }) => version))
  })

  it('does not deadlock a transaction that has locked it with a write of the same database', async () => {
    const { db } = await openDatabase()
    let attemptCount = 0
    let queued: Promise<unknown> | undefined
    await db.transaction(async (tx) => {
      await tx.get(['k'])
      if (++attemptCount <= 2) await db.set(['k'], 0)
      if (attemptCount === 3) {
        queued = db.transaction((tx) => ['k', 'new'].map((name) => tx.set([name], 'queued')))
        await db.snapshot()
      }
      tx.set([attemptCount < 3 ? 'k' : 'new'], 'transaction')
    })
    await queued
    expect(await db.getMany([['k'], ['new']])).toEqual(['queued', 'transaction'])
  })

  it('does not hold up the writes of other keys', async () => {
    const { db } = await openDatabase()
    let doneCount = 0
    const hot = range(2000).map((index) => db.set(['hot'], index).then(() => doneCount++))
    await db.set(['other'], 0)
    expect(doneCount).toBeLessThan(100)
    await Promise.all(hot)
  })

  /** Starts a transaction that locks `keys`, and then waits for `release`. */
  async function holdLocks(db: Subspace, keys: readonly Key[], signal?: AbortSignal) {
    let attemptCount = 0
    const events = new EventEmitter()
    const work = async (tx: Transaction) => {
      for (const key of keys) tx.set(key, 0)
      if (++attemptCount <= 2) return void (await db.set(keys[0]!, attemptCount))
      events.emit('locked')
      await once(events, 'release')
    }
    const done = db.transaction(work, { signal })
    await once(events, 'locked')
    return { done, release: () => events.emit('release') }
  }

  it.each(['set', 'increment'] as const)('does not let %s keep its slot while it waits for a lock', async (method) => {
    const { db } = await openDatabase()
    const keys = range(300).map((index) => ['locked', index])
    const { done, release } = await holdLocks(db, keys)
    // The scheduler must not need its timeout for outages.
    holdTimers(1000)
    const waiting = keys.map((key) => db[method](key, 7))
    await db.set(['other'], 0)
    release()
    await Promise.all([done, ...waiting])
    expect(await db.getMany(keys)).toEqual(keys.map(() => 7))
  })

  it('is released when the transaction that has locked it is aborted, even if its function hangs', async () => {
    const { db } = await openDatabase()
    const abort = new AbortController()
    const { done, release } = await holdLocks(db, [['k']], abort.signal)
    abort.abort()
    expect(await db.increment(['k'])).toBe(3)
    release()
    await expect(done).rejects.toMatchObject({ name: 'CallAbortedError' })
    expect(await db.get(['k'])).toBe(3)
  })
})

describe('the event loop', () => {
  it.each<[string, (db: Subspace) => Promise<unknown>]>([
    ['get', (db) => db.get(['k'])],
    ['list', (db) => db.count()],
    ['snapshot', (db) => db.snapshot()],
    ['transaction', (db) => db.transaction((tx) => tx.get(['k']))],
    ['a failing write', (db) => db.set(['k'], 0, { ifVersion: null }).catch(() => {})],
  ])('runs during a loop of %s', async (_, call) => {
    await using db = await open(':memory:')
    await db.set(['k'], 0)
    for (const _ of range(3)) {
      let hasFired = false
      setTimeout(() => (hasFired = true))
      for (let count = 0; count < 200_000 && !hasFired; count++) await call(db)
      expect(hasFired).toBe(true)
    }
  })

  it('has a bounded number of writes in flight, also if transactions wait for further ones', async () => {
    const { node } = await openDatabase()
    const counts = { inFlight: 0, peak: 0 }
    const backend: Backend = {
      txn(work, options) {
        counts.peak = Math.max(counts.peak, ++counts.inFlight)
        return node.txn(work, options).finally(() => counts.inFlight--)
      },
      snapshot: (options) => node.snapshot(options),
      changes: (options) => node.changes(options),
      import: (pairs, options) => node.import(pairs, options),
    }
    await using db = await open(backend)
    holdTimers(1000)
    const abort = new AbortController()
    const writes = range(1500).flatMap((n) => [
      db.set([n], n),
      db.increment([n]),
      db.transaction((tx) => tx.set([n, 0], 0)),
    ])
    const aborted = db.set(['aborted'], 0, { signal: abort.signal })
    abort.abort()
    await expect(aborted).rejects.toMatchObject({ name: 'CallAbortedError' })
    await Promise.all(writes)
    expect(counts.peak).toBeLessThan(500)
    await Promise.all(range(1000).map((n) => db.transaction(async (tx) => tx.set([n, 1], await db.increment([n])))))
    expect([await db.get([999, 1]), await db.count()]).toEqual([1001, 4000])
  })
})

describe('close', () => {
  it('finishes the writes that were called before it, and rejects later ones at once', async () => {
    const directory = temporaryDirectory()
    const db = await open(directory)
    let isClosed = false
    async function* slowEntries() {
      for (const index of range(3))
        yield await new Promise<{ key: Key; value: number }>((resolve) =>
          setImmediate(resolve, { key: ['i', index], value: 0 }),
        )
    }
    const calls = [...range(300).map((index) => db.set(['k'], index)), db.increment(['k']), db.import(slowEntries())]
    const hung = db.transaction(() => new Promise(() => {})).catch(({ name }) => name)
    const endGracePeriod = holdTimers(5000)
    const closed = db.close().then(() => (isClosed = true))
    for (const call of [db.set(['k'], 0), db.get(['k']), db.increment(['k']), db.import([]), db.transaction(() => {})])
      await expect(call).rejects.toMatchObject({ name: 'ClosedError' })
    await Promise.all(calls)
    expect(isClosed).toBe(false)
    endGracePeriod()
    await closed
    await using reopened = await open(directory)
    expect([await hung, await reopened.get(['k']), await reopened.count(['i'])]).toEqual(['ClosedError', 300, 3])
  })
})
