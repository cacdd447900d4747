import { ClosedError } from '@stratakv/core'
import type { TestApi } from '@stratakv/core/compliance'
import type { TikvClient } from '../src/client.ts'
import { CallAbortedError, InvalidArgumentError } from '../src/errors.ts'
import type { KeyValue } from '../src/raw-options.ts'
import {
  DeadlockError,
  EntryTooLargeError,
  KeyExistsError,
  KeyLockedError,
  KeyRejectedError,
  TransactionFinishedError,
  TransactionTooLargeError,
  WriteConflictError,
} from '../src/txn/errors.ts'
import type { PessimisticTransaction } from '../src/txn/pessimistic-transaction.ts'

/** Two clients of one cluster that has no transactional keys. */
export interface TxnClientFixture {
  readonly client: TikvClient
  readonly other: TikvClient
  dispose(): Promise<void> | void
}

/** The client that {@link txnClientCases} tests. */
export interface TxnClientCasesOptions {
  /** Called for each test. The fixture is disposed of after the test. */
  create(): Promise<TxnClientFixture>
}

/** Compliance suite for transactions. */
export function txnClientCases(t: TestApi, options: TxnClientCasesOptions): void {
  const { describe, it, expect } = t

  function test(name: string, body: (client: TikvClient, other: TikvClient) => Promise<void>): void {
    it(name, async () => {
      const fixture = await options.create()
      try {
        await body(fixture.client, fixture.other)
      } finally {
        await fixture.dispose()
      }
    })
  }

  describe('transactions: sequential', () => {
    test('read their own writes immediately, and expose them to others after the commit', async (client, other) => {
      const txn = await client.begin()
      txn.put('k', 'v')
      expect(textOf(await txn.get('k'))).toBe('v')
      expect(await (await other.snapshot()).get('k')).toBe(undefined)
      const commitTs = await txn.commit()
      expect(commitTs! > txn.startTs).toBe(true)
      expect(txn.state).toBe('committed')
      expect(textOf(await (await other.snapshot()).get('k'))).toBe('v')
    })

    test('delete, and distinguish an empty value from a missing one', async (client) => {
      await client.txn((txn) => {
        txn.put('a', '')
        txn.put('b', 'b')
      })
      await client.txn((txn) => txn.delete('b'))
      const snapshot = await client.snapshot()
      expect(bytesOf(await snapshot.get('a'))).toEqual([])
      expect(await snapshot.get('b')).toBe(undefined)
      expect((await snapshot.batchGet(['b', 'a', 'c', 'a'])).map(bytesOf)).toEqual([undefined, [], undefined, []])
    })

    test('return the result of the callback, and roll back when it throws', async (client) => {
      const value = await client.txn(async (txn) => {
        txn.put('k', 'v')
        return textOf(await txn.get('k'))
      })
      expect(value).toBe('v')
      const failed = await rejectionOf(
        client.txn((txn) => {
          txn.put('k', 'w')
          throw new RangeError('the work failed')
        }),
      )
      expect(failed).toBeInstanceOf(RangeError)
      expect(textOf(await (await client.snapshot()).get('k'))).toBe('v')
    })

    test('have no commit timestamp if they wrote nothing', async (client) => {
      const txn = await client.begin()
      await txn.get('k')
      expect(await txn.commit()).toBe(undefined)
    })

    test('write many keys and large values', async (client) => {
      const large = new Uint8Array(100_000).fill(7)
      await client.txn((txn) => {
        for (let index = 0; index < 600; index++) txn.put(`key ${String(index).padStart(3, '0')}`, `value ${index}`)
        txn.put('large', large)
      })
      const snapshot = await client.snapshot()
      const pairs = await collect(snapshot.scan({ prefix: 'key ' }, { pageSize: 100 }))
      expect(pairs.map(({ value }) => textOf(value))).toEqual(pairs.map((_, index) => `value ${index}`))
      expect(pairs.length).toBe(600)
      expect(bytesOf(await snapshot.get('large'))).toEqual(bytesOf(large))
    })

    test('copy buffers, so the caller may reuse them', async (client) => {
      const key = new TextEncoder().encode('k')
      const value = new TextEncoder().encode('v')
      await client.txn((txn) => {
        txn.put(key, value)
        key.fill(0)
        value.fill(0)
      })
      const first = (await (await client.snapshot()).get('k'))!
      expect(textOf(first)).toBe('v')
      first.fill(0)
      expect(textOf(await (await client.snapshot()).get('k'))).toBe('v')
    })

    test('finish only once', async (client) => {
      const committed = await client.begin()
      committed.put('k', 'v')
      await committed.commit()
      for (const call of [() => committed.commit(), () => committed.get('k'), () => committed.rollback()]) {
        expect(await rejectionOf(call())).toBeInstanceOf(TransactionFinishedError)
      }
      expect(() => committed.put('k', 'w')).toThrow(TransactionFinishedError)
      const rolledBack = await client.begin()
      rolledBack.put('k', 'w')
      await rolledBack.rollback()
      await rolledBack.rollback()
      expect(await rejectionOf(rolledBack.commit())).toBeInstanceOf(TransactionFinishedError)
      expect(textOf(await (await client.snapshot()).get('k'))).toBe('v')
    })

    test('are rolled back by leaving their scope', async (client) => {
      {
        await using txn = await client.begin()
        txn.put('k', 'v')
      }
      expect(await (await client.snapshot()).get('k')).toBe(undefined)
    })

    test('reject a write over a size limit and stay usable', async (client) => {
      const txn = await client.begin({ maxEntries: 2, maxEntryBytes: 10, maxTransactionBytes: 15 })
      expect(() => txn.put('k', '0123456789')).toThrow(EntryTooLargeError)
      txn.put('a', '01234567')
      expect(() => txn.put('b', '012345678')).toThrow(TransactionTooLargeError)
      txn.put('b', '01')
      expect(() => txn.put('c', '')).toThrow(TransactionTooLargeError)
      await txn.commit()
      expect((await collect((await client.snapshot()).scan())).map(({ key }) => textOf(key))).toEqual(['a', 'b'])
    })

    test('fail if a key is too long for the store', async (client) => {
      const rejected = await rejectionOf(client.txn((txn) => txn.put('k'.repeat(20_000), 'v')))
      expect(rejected).toBeInstanceOf(KeyRejectedError)
    })
  })

  describe('transactions: concurrent', () => {
    test('let the first of two writers win', async (client, other) => {
      const first = await client.begin()
      const second = await other.begin()
      first.put('k', 'first')
      second.put('k', 'second')
      const firstTs = await first.commit()
      const conflict = await rejectionOf(second.commit())
      expect(conflict).toBeInstanceOf(WriteConflictError)
      expect((conflict as WriteConflictError).startTs).toBe(second.startTs)
      expect((conflict as WriteConflictError).conflictCommitTs).toBe(firstTs)
      expect(second.state).toBe('rolled-back')
      expect(textOf(await (await client.snapshot()).get('k'))).toBe('first')
    })

    test('lose no update when retried on conflict', async (client, other) => {
      const increment = (txnClient: TikvClient) =>
        txnClient.txn(async (txn) => {
          const before = Number(textOf(await txn.get('counter')) ?? 0)
          txn.put('counter', String(before + 1))
        })
      await Promise.all(Array.from({ length: 10 }, (_, index) => increment(index % 2 === 0 ? client : other)))
      expect(textOf(await (await client.snapshot()).get('counter'))).toBe('10')
    })

    test('read from the snapshot at their start timestamp', async (client, other) => {
      await client.txn((txn) => {
        txn.put('a', 'old')
        txn.put('b', 'old')
      })
      const txn = await client.begin()
      await other.txn((writer) => {
        writer.put('a', 'new')
        writer.delete('b')
        writer.put('c', 'new')
      })
      expect(textOf(await txn.get('a'))).toBe('old')
      expect((await txn.batchGet(['b', 'c'])).map(textOf)).toEqual(['old', undefined])
      expect((await collect(txn.scan())).map(({ key }) => textOf(key))).toEqual(['a', 'b'])
    })

    test('see a commit when reading at its timestamp, but not before', async (client) => {
      const txn = await client.begin()
      txn.put('k', 'v')
      const commitTs = (await txn.commit())!
      expect(textOf(await (await client.snapshot({ at: commitTs })).get('k'))).toBe('v')
      expect(await (await client.snapshot({ at: commitTs - 1n })).get('k')).toBe(undefined)
      expect((await client.timestamp()) > txn.startTs).toBe(true)
    })

    test('insert only keys that do not exist', async (client, other) => {
      await client.txn((txn) => txn.put('k', 'v'))
      const exists = await rejectionOf(client.txn((txn) => txn.insert('k', 'w')))
      expect(exists).toBeInstanceOf(KeyExistsError)
      expect(textOf((exists as KeyExistsError).key)).toBe('k')
      await other.txn((txn) => txn.delete('k'))
      await client.txn((txn) => {
        txn.insert('k', 'again')
        expect(() => txn.insert('k', 'twice')).toThrow(KeyExistsError)
      })
      expect(textOf(await (await client.snapshot()).get('k'))).toBe('again')
    })

    test('check an inserted key even if they delete it again', async (client) => {
      await client.txn((txn) => txn.put('k', 'v'))
      const insertAndDelete = (key: string) =>
        client.txn((txn) => {
          txn.insert(key, 'w')
          txn.delete(key)
        })
      expect(await rejectionOf(insertAndDelete('k'))).toBeInstanceOf(KeyExistsError)
      await insertAndDelete('free')
      expect(await (await client.snapshot()).get('free')).toBe(undefined)
    })

    test('conflict when a key they locked has changed', async (client, other) => {
      await client.txn((txn) => txn.put('a', '1'))
      const reader = await client.begin()
      await reader.get('a')
      reader.lock('a')
      reader.put('b', 'because a is 1')
      await other.txn((txn) => txn.put('a', '2'))
      expect(await rejectionOf(reader.commit())).toBeInstanceOf(WriteConflictError)
      // Locking a key does not change its value.
      await client.txn((txn) => txn.lock('a'))
      expect(textOf(await (await client.snapshot()).get('a'))).toBe('2')
    })
  })

  describe('pessimistic transactions', () => {
    const mode = 'pessimistic'

    test('read the latest values of locked keys, in later reads too', async (client, other) => {
      await client.txn((txn) => {
        for (const key of ['a', 'b', 'c']) txn.put(key, 'old')
      })
      const txn = await client.begin({ mode })
      expect(textOf(await txn.get('c'))).toBe('old')
      await other.txn((writer) => {
        writer.put('a', 'new')
        writer.delete('b')
        writer.put('c', 'new')
        writer.put('d', 'new')
      })
      expect(textOf(await txn.getForUpdate('a'))).toBe('new')
      expect((await txn.lock(['d', 'b', 'a', 'e'])).map(textOf)).toEqual(['new', undefined, 'new', undefined])
      expect((await txn.batchGet(['a', 'b', 'c'])).map(textOf)).toEqual(['new', undefined, 'old'])
      for (const pageSize of [1, 100]) {
        const seen = (await collect(txn.scan({}, { pageSize }))).map(({ key, value }) => textOf(key)! + textOf(value))
        expect(seen).toEqual(['anew', 'cold', 'dnew'])
        const reversed = await collect(txn.reverseScan({}, { pageSize, limit: 2 }))
        expect(reversed.map(({ key }) => textOf(key))).toEqual(['d', 'c'])
      }
      txn.put('a', 'mine')
      expect(textOf(await txn.getForUpdate('a'))).toBe('mine')
      expect((await txn.commit())! > txn.startTs).toBe(true)
      expect((await (await other.snapshot()).batchGet(['a', 'b', 'd'])).map(textOf)).toEqual(['mine', undefined, 'new'])
    })

    test('block others from locking and writing their keys until they finish', async (client, other) => {
      const finishers = [
        (txn: PessimisticTransaction) => txn.commit(),
        (txn: PessimisticTransaction) => txn.rollback(),
        (txn: PessimisticTransaction) => txn[Symbol.asyncDispose](),
      ]
      for (const finish of finishers) {
        const txn = await client.begin({ mode })
        await txn.lock(['a', 'k'])
        const waiter = await other.begin({ mode })
        const locked = await rejectionOf(waiter.lock(['b', 'k'], { lockWaitTimeoutMs: 0 }))
        expect(locked).toBeInstanceOf(KeyLockedError)
        expect((locked as KeyLockedError).lockStartTs).toBe(txn.startTs)
        // The failed `lock` call must have released its lock on `b`.
        await client.txn((third) => third.getForUpdate('b', { lockWaitTimeoutMs: 0 }), { mode })
        expect(textOf((locked as KeyLockedError).key)).toBe('k')
        const waiting = waiter.getForUpdate('k')
        await finish(txn)
        await waiting
        waiter.put('k', 'late')
        await waiter.commit()
        expect(textOf(await (await client.snapshot()).get('k'))).toBe('late')
      }
    })

    test('preserve balances under contended transfers', async (client, other) => {
      const accounts = ['ann', 'bob', 'cid']
      await client.txn((txn) => {
        for (const account of accounts) txn.insert(account, '100')
      })
      let runCount = 0
      const transfer = (txnClient: TikvClient, index: number) =>
        txnClient.txn(
          async (txn) => {
            runCount++
            const [from, to] = [accounts[index % 3]!, accounts[(index + 1) % 3]!]
            const [fromBalance, toBalance] = (await txn.lock([from, to])).map((value) => Number(textOf(value)))
            txn.put(from, String(fromBalance! - index))
            txn.put(to, String(toBalance! + index))
          },
          { mode },
        )
      await Promise.all(Array.from({ length: 30 }, (_, index) => transfer(index % 2 === 0 ? client : other, index)))
      const balances = (await (await client.snapshot()).batchGet(accounts)).map((value) => Number(textOf(value)))
      // Account 0 sent 0 + 3 + ... + 27 and received 2 + 5 + ... + 29, and so on.
      expect(balances).toEqual([100 - 135 + 155, 100 - 145 + 135, 100 - 155 + 145])
      expect(runCount >= 30).toBe(true)
    })

    test('are retried after a deadlock', async (client, other) => {
      let runCount = 0
      let arrivedCount = 0
      let markBothLocked = () => {}
      const bothHoldFirstLock = new Promise<void>((resolve) => {
        markBothLocked = resolve
      })
      let markFinished = () => {}
      const firstFinished = new Promise<void>((resolve) => {
        markFinished = resolve
      })
      const failures: unknown[] = []
      const lockBoth = async (txnClient: TikvClient, first: string, second: string) => {
        await txnClient.txn(
          async (txn) => {
            // Delay the retry until the other transaction has finished. Otherwise the aborted transaction could
            // reacquire its first lock before the other transaction gets that lock, causing another deadlock.
            if (++runCount > 2) await firstFinished
            await txn.lock([first])
            if (++arrivedCount === 2) markBothLocked()
            await bothHoldFirstLock
            const values = txn.lock([second], { lockWaitTimeoutMs: 30_000 })
            values.catch((error) => failures.push(error))
            txn.put('seen', `${textOf(await txn.getForUpdate('seen')) ?? ''}${(await values).length}`)
          },
          { mode },
        )
        markFinished()
      }
      const outcomes = await Promise.allSettled([lockBoth(client, 'a', 'b'), lockBoth(other, 'b', 'a')])
      expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled'])
      expect(textOf(await (await client.snapshot()).get('seen'))).toBe('11')
      expect(failures.length).toBe(1)
      expect(failures[0]).toBeInstanceOf(DeadlockError)
      const { startTs, key, waitChain } = failures[0] as DeadlockError
      expect(waitChain.map((wait) => wait.waitsForTs)).toEqual([startTs, waitChain[0]!.startTs])
      expect(textOf(waitChain[1]!.key)).toBe(textOf(key))
    })

    test('check unlocked writes for conflicts at commit', async (client, other) => {
      await client.txn((txn) => txn.put('k', '1'))
      for (const locksFirst of [true, false]) {
        const txn = await client.begin({ mode })
        if (locksFirst) await txn.lock(['a'])
        txn.put('k', `${textOf(await txn.get('k'))}+1`)
        await other.txn((writer) => writer.put('k', '2'))
        expect(await rejectionOf(txn.commit())).toBeInstanceOf(WriteConflictError)
        expect(txn.state).toBe('rolled-back')
        // Nothing stays locked.
        await other.txn((next) => next.lock(['a', 'k'], { lockWaitTimeoutMs: 5000 }), { mode })
      }
      const increment = (txnClient: TikvClient) =>
        txnClient.txn(async (txn) => txn.put('count', String(Number(textOf(await txn.get('count')) ?? 0) + 1)), {
          mode,
        })
      await Promise.all(Array.from({ length: 10 }, (_, index) => increment(index % 2 === 0 ? client : other)))
      expect(textOf(await (await client.snapshot()).get('count'))).toBe('10')
    })

    test('insert only keys that do not exist', async (client) => {
      await client.txn((txn) => txn.put('k', 'v'))
      const insert = (lockedBefore: string[], lockedAfter: string[], isDeletedAgain = false) =>
        rejectionOf(
          client.txn(
            async (txn) => {
              await txn.lock(lockedBefore)
              for (const key of ['free', 'k']) txn.insert(key, 'w')
              await txn.lock(lockedAfter)
              if (isDeletedAgain) txn.delete('k')
            },
            { mode },
          ),
        )
      for (const isDeletedAgain of [false, true]) {
        for (const [before, after] of [
          [['k'], []],
          [['a'], ['k']],
          [['a'], []],
          [[], []],
        ] as const) {
          expect(await insert([...before], [...after], isDeletedAgain)).toBeInstanceOf(KeyExistsError)
        }
      }
      await client.txn((txn) => txn.delete('k'))
      expect(await insert(['k'], ['free'], true)).toBe(undefined)
      expect((await (await client.snapshot()).batchGet(['free', 'k'])).map(textOf)).toEqual(['w', undefined])
    })

    test('commit many locked keys', async (client) => {
      const keys = Array.from({ length: 600 }, (_, index) => `key ${String(index).padStart(3, '0')}`)
      await client.txn(
        async (txn) => {
          await txn.getForUpdate('key 599')
          await Promise.all([txn.lock(keys.slice(0, 400)), txn.lock(keys.slice(300, 500))])
          for (const key of keys) txn.put(key, key)
        },
        { mode },
      )
      const pairs = await collect((await client.snapshot()).scan({ prefix: 'key ' }))
      expect(pairs.map(({ value }) => textOf(value))).toEqual(keys)
    })

    test('abort lock waits on rollback or cancellation', async (client, other) => {
      await using holder = await client.begin({ mode })
      await holder.lock(['k'])
      const waiter = await other.begin({ mode })
      const lockResult = rejectionOf(waiter.lock(['a', 'k']))
      await waiter.rollback()
      expect(await lockResult).toBeInstanceOf(CallAbortedError)
      expect(await rejectionOf(waiter.lock(['a']))).toBeInstanceOf(TransactionFinishedError)
      await using cancelled = await other.begin({ mode })
      const signal = AbortSignal.abort(new Error('not any more'))
      expect(await rejectionOf(cancelled.getForUpdate('k', { signal }))).toBeInstanceOf(CallAbortedError)
      cancelled.put('a', 'v')
      await cancelled.commit()
    })
  })

  describe('transactions: scans', () => {
    const populate = (client: TikvClient) =>
      client.txn((txn) => {
        for (const key of ['a', 'b', 'c', 'd', 'e', 'f']) txn.put(key, key.toUpperCase())
      })

    test('work in both directions, with any page size', async (client) => {
      await populate(client)
      const snapshot = await client.snapshot()
      for (const pageSize of [1, 2, 3, 100]) {
        const keys = async (pairs: AsyncIterable<KeyValue>) => (await collect(pairs)).map(({ key }) => textOf(key))
        expect(await keys(snapshot.scan({}, { pageSize }))).toEqual(['a', 'b', 'c', 'd', 'e', 'f'])
        expect(await keys(snapshot.scan({ start: 'b', end: 'e' }, { pageSize }))).toEqual(['b', 'c', 'd'])
        expect(await keys(snapshot.reverseScan({}, { pageSize }))).toEqual(['f', 'e', 'd', 'c', 'b', 'a'])
        expect(await keys(snapshot.reverseScan({ start: 'b', end: 'e' }, { pageSize }))).toEqual(['d', 'c', 'b'])
        expect(await keys(snapshot.scan({ start: 'e', end: 'b' }, { pageSize }))).toEqual([])
        expect(await keys(snapshot.scan({ start: 'b' }, { pageSize, limit: 2 }))).toEqual(['b', 'c'])
        expect(await keys(snapshot.scan({}, { pageSize, limit: 0 }))).toEqual([])
      }
    })

    test('stop when the consumer breaks, and omit values with keyOnly', async (client) => {
      await populate(client)
      const snapshot = await client.snapshot()
      const seen: string[] = []
      for await (const { key, value } of snapshot.scan({}, { keyOnly: true, pageSize: 1 })) {
        expect(value.length).toBe(0)
        seen.push(textOf(key)!)
        if (seen.length === 2) break
      }
      expect(seen).toEqual(['a', 'b'])
    })

    test('merge their own writes with stored data', async (client) => {
      await populate(client)
      const txn = await client.begin()
      txn.put('aa', 'new')
      txn.put('c', 'changed')
      txn.delete('d')
      txn.delete('zz')
      txn.put('g', 'last')
      txn.lock('e')
      const expected = ['a=A', 'aa=new', 'b=B', 'c=changed', 'e=E', 'f=F', 'g=last']
      const formatPairs = async (pairs: AsyncIterable<KeyValue>) =>
        (await collect(pairs)).map(({ key, value }) => `${textOf(key)}=${textOf(value)}`)
      for (const pageSize of [1, 2, 100]) {
        expect(await formatPairs(txn.scan({}, { pageSize }))).toEqual(expected)
        expect(await formatPairs(txn.reverseScan({}, { pageSize }))).toEqual([...expected].reverse())
        expect(await formatPairs(txn.scan({ start: 'b', end: 'f' }, { pageSize, limit: 3 }))).toEqual(
          expected.slice(2, 5),
        )
      }
      // A loop may modify the keys it iterates over. The scan still returns the keys that existed when the scan
      // started.
      for await (const { key } of txn.scan()) txn.delete(key)
      await txn.commit()
      expect(await collect((await client.snapshot()).scan())).toEqual([])
    })

    test('reject an invalid page size or limit', async (client) => {
      const snapshot = await client.snapshot()
      for (const options of [{ pageSize: 0 }, { pageSize: 1.5 }, { limit: -1 }]) {
        const scan = async () => snapshot.scan({}, options)
        expect(await rejectionOf(scan())).toBeInstanceOf(InvalidArgumentError)
      }
    })
  })

  describe('transactions: the client', () => {
    test('aborts when the signal is aborted', async (client) => {
      const abortedSignal = AbortSignal.abort(new Error('not any more'))
      expect(await rejectionOf(client.begin({ signal: abortedSignal }))).toBeInstanceOf(CallAbortedError)
      const txn = await client.begin()
      txn.put('k', 'v')
      expect(await rejectionOf(txn.get('other', { signal: abortedSignal }))).toBeInstanceOf(CallAbortedError)
      expect(await rejectionOf(txn.commit({ signal: abortedSignal }))).toBeInstanceOf(CallAbortedError)
      expect(txn.state).toBe('rolled-back')
      expect(await (await client.snapshot()).get('k')).toBe(undefined)
    })

    test('resolves locks in a range that has none', async (client) => {
      await client.txn((txn) => txn.put('k', 'v'))
      const report = await client.resolveLocksBefore(await client.timestamp(), { prefix: 'no such' })
      expect(report).toEqual({ resolvedCount: 0, aliveCount: 0, oldestAliveStartTs: undefined })
    })

    test('rejects calls once closed', async (client) => {
      const snapshot = await client.snapshot()
      await client.close()
      for (const call of [client.begin(), client.timestamp(), snapshot.get('k'), client.txn(() => {})]) {
        expect(await rejectionOf(call)).toBeInstanceOf(ClosedError)
      }
    })
  })
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
}

function bytesOf(bytes: Uint8Array | undefined): number[] | undefined {
  return bytes === undefined ? undefined : [...bytes]
}

async function collect(pairs: AsyncIterable<KeyValue>): Promise<KeyValue[]> {
  const found: KeyValue[] = []
  for await (const pair of pairs) found.push(pair)
  return found
}

async function rejectionOf(call: Promise<unknown>): Promise<unknown> {
  try {
    await call
  } catch (error) {
    return error
  }
  return undefined
}
