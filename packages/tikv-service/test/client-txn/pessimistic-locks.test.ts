import {
  createClient,
  KeyLockedError,
  type TikvClient,
  type Transaction,
  TransactionRolledBackError,
  type TxnClientOptions,
} from '@stratakv/client'
import { composeTimestamp, noTelemetry, sleep } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { faultyRpc, type RpcFault, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { encodeBytes } from '@stratakv/wasm'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openTestCluster, type TestCluster } from './test-cluster.ts'

const mode = 'pessimistic'
const settleMs = 600_000
const text = (bytes: Uint8Array | undefined) => (bytes === undefined ? undefined : new TextDecoder().decode(bytes))

describe('the locks of a pessimistic transaction', () => {
  let clock: SimulatedClock
  let cluster: TestCluster
  const clients: TikvClient[] = []

  beforeEach(async () => {
    clock = simulatedClock()
    cluster = await openTestCluster({ clock, random: seededRandom(1) }, { allowsAsyncCommit: true })
    await cluster.kv.splitAt(encodeBytes(new TextEncoder().encode('m')))
  })

  afterEach(async () => {
    for (const client of clients.splice(0)) await clock.settle(client.close(), settleMs)
    await cluster.close()
    clock.assertIdle()
  })

  function connect(
    fault: (path: string, request: unknown) => RpcFault | undefined = () => undefined,
    txn: Partial<TxnClientOptions> = {},
  ) {
    const rpc = faultyRpc(cluster.connect(), { clock }, { fault: ({ path, request }) => fault(path, request) })
    const { placementDriver } = cluster
    const client = createClient(
      { rpc, placementDriver, clock, random: seededRandom(2), telemetry: noTelemetry() },
      { txn },
    )
    clients.push(client)
    return client
  }

  const settle = <T>(promise: Promise<T>) => clock.settle(promise, settleMs)

  it('are released by an abort, even if the function hangs', async () => {
    const [holder, other, abort] = [connect(), connect(), new AbortController()]
    let [isLocked, resume] = [false, () => {}]
    const done = holder.txn(
      async (txn) => {
        await txn.lock(['a'])
        isLocked = true
        await new Promise<void>((resolve) => (resume = resolve))
      },
      { mode, signal: abort.signal },
    )
    const outcome = done.catch((error) => error)
    await clock.advance(100)
    expect(isLocked).toBe(true)
    abort.abort()
    await clock.advance(100)
    await settle(other.txn((txn) => txn.lock(['a']), { mode, lockWaitTimeoutMs: 0 }))
    resume()
    expect(await settle(outcome)).toMatchObject({ name: 'CallAbortedError' })
  })

  it('do not make each of many optimistic writes poll for them', async () => {
    let prewriteCount = 0
    const client = connect((path) => void (path === tikvMethods.kvPrewrite.path && prewriteCount++))
    const keys = Array.from({ length: 200 }, (_, index) => `key ${index}`)
    const holder = await settle(connect().begin({ mode }))
    await settle(holder.lock(keys))
    const writes = Promise.all(keys.map((key) => client.txn((txn) => txn.put(key, 'v'), { lockAfterConflicts: 2 })))
    await clock.advance(1000)
    // On its own, each would have retried nine times.
    expect(prewriteCount).toBeGreaterThanOrEqual(keys.length)
    expect(prewriteCount).toBeLessThan(3 * keys.length)
    await settle(holder.rollback())
    await settle(writes)
  })

  it('do not make a write that they have blocked leave a rollback record', async () => {
    const paths: string[] = []
    const client = connect((path) => void paths.push(path))
    const older = await settle(client.begin())
    const holder = await settle(connect().begin({ mode }))
    await settle(holder.lock(['a']))
    older.put('a', 'v')
    await expect(settle(older.commit())).rejects.toMatchObject({ name: 'WriteConflictError' })
    await settle(holder.rollback())
    await clock.advance(1000)
    expect(paths).toContain(tikvMethods.kvPrewrite.path)
    expect(paths).not.toContain(tikvMethods.kvBatchRollback.path)
  })

  it('do not hide a commit from a transaction whose abandoned request has locked the key', async () => {
    await settle(connect().txn((txn) => txn.put('a', 'old')))
    const txn = await settle(connect().begin({ mode }))
    await settle(connect().txn((other) => other.put('a', 'new')))
    // The fair lock request that the transaction has given up on.
    const { startTs } = txn
    const key = new TextEncoder().encode('a')
    const context = { kv: { regionId: (await cluster.placementDriver.regionByKey(encodeBytes(key)))!.region.id } }
    const request = { context, keys: [{ key }], primary: key, startTs, forUpdateTs: startTs, lockTtlMs: 3000 }
    await settle(cluster.storage.lockKeys({ ...request, allowsConflict: true }))

    const [value] = await settle(txn.lock(['a', 'b']))
    expect(text(value)).toBe('new')
    await settle(txn.rollback())
  })

  describe('with lockAfterConflicts', () => {
    const options = { lockAfterConflicts: 1, lockTtlMs: 3000 }
    /** Makes the first attempt conflict on `a`, and runs `retry` in the later ones. */
    function afterConflict(retry: (txn: Transaction) => unknown) {
      const rival = connect()
      let attemptCount = 0
      const work = async (txn: Transaction) => {
        if (attemptCount++ > 0) return void (await retry(txn))
        txn.put('a', 'lost')
        txn.put('x', 'lost')
        await rival.txn((other) => other.put('a', 'rival'))
      }
      return settle(connect().txn(work, options)).then(() => attemptCount)
    }
    const isLocked = async (key: string) => (await connect().versions(key)).lock !== undefined

    it('cover the previous attempt, outlive their TTL, and are released if nothing is written', async () => {
      const attemptCount = await afterConflict(async (txn) => {
        expect([text(await txn.get('a')), txn.readTs > txn.startTs]).toEqual(['rival', true])
        const waiter = await connect().begin({ mode, lockWaitTimeoutMs: 30_000 })
        await expect(waiter.lock(['x'])).rejects.toThrow(KeyLockedError)
      })
      expect([attemptCount, await settle(isLocked('a')), await settle(isLocked('x'))]).toEqual([2, false, false])
    })

    it.each([false, true])(
      'lose no update beside reads ahead of PD; the store trusts them, like TiKV: %s',
      async (isTrusting) => {
        if (isTrusting) cluster.storage.concurrency.timestamps.isIssued = () => true
        const increment = async (txn: Transaction) => {
          const count = Number(text(await txn.get('a')) ?? 0)
          cluster.storage.concurrency.updateMaxTs(composeTimestamp(clock.unixMs() + 100, 0))
          txn.put('a', String(count + 1))
        }
        await settle(Promise.all([1, 2, 3, 4].map(() => connect().txn(increment, options))))

        await clock.advance(1000)
        expect(text(await settle(connect().txn((txn) => txn.get('a'))))).toBe('4')
      },
    )

    it.each(['put', 'lock'] as const)('do not hide a conflict on another key after %s', async (method) => {
      const seen: unknown[] = []
      await afterConflict(async (txn) => {
        if (seen.push(text(await txn.get('b'))) === 1) await connect().txn((other) => other.put('b', 'rival'))
        if (method === 'put') txn.put('b', 'own')
        else txn.lock('b')
      })
      expect(seen).toEqual([undefined, 'rival'])
    })

    it('get a longer TTL each time they expire without heartbeats', async () => {
      const client = connect((path) =>
        path === tikvMethods.kvTxnHeartBeat.path ? { type: 'lose-request' } : undefined,
      )
      const rival = connect()
      const rivalWrites: Promise<unknown>[] = []
      const work = async (txn: Transaction) => {
        txn.put('a', 'own')
        rivalWrites.push(rival.txn((other) => other.put('a', 'rival')))
        await sleep(clock, 10_000)
      }
      await settle(client.txn(work, options))
      await settle(Promise.all(rivalWrites))
      // The first attempt has no locks, and the others have TTLs of 3, 6 and 12 seconds.
      expect(rivalWrites).toHaveLength(4)
    })

    it('do not skip the check of an insert', async () => {
      await expect(afterConflict((txn) => txn.insert('a', 'own'))).rejects.toMatchObject({ name: 'KeyExistsError' })
      expect(await settle(isLocked('a'))).toBe(false)
    })

    it('are not for begin or a pessimistic transaction', async () => {
      const invalid = { argument: 'options.lockAfterConflicts' }
      await expect(connect().begin(options)).rejects.toMatchObject(invalid)
      await expect(connect().txn(() => {}, { ...options, mode })).rejects.toMatchObject(invalid)
    })
  })

  it('are requested per region, primary first, and flagged in the prewrite', async () => {
    const locks: kvrpcpb.PessimisticLockRequest[] = []
    const prewrites: kvrpcpb.PrewriteRequest[] = []
    const client = connect((path, request) => {
      if (path === tikvMethods.kvPessimisticLock.path) locks.push(request as kvrpcpb.PessimisticLockRequest)
      if (path === tikvMethods.kvPrewrite.path) prewrites.push(request as kvrpcpb.PrewriteRequest)
      return undefined
    })
    const txn = await settle(client.begin({ mode }))
    await settle(connect().txn((other) => other.put('x', 'newer')))
    expect((await settle(txn.lock(['x', 'b', 'a']))).map(text)).toEqual(['newer', undefined, undefined])
    txn.put('c', 'v')
    await settle(txn.commit())
    const seen = locks.map(({ mutations, primaryLock, isFirstLock, forUpdateTs }) => ({
      keys: mutations.map(({ key }) => text(key)).join(''),
      primary: text(primaryLock),
      isFirstLock,
      isRaised: forUpdateTs > txn.startTs,
    }))
    expect(seen).toEqual([
      { keys: 'ab', primary: 'a', isFirstLock: true, isRaised: false },
      // With fair locking, one request locks the newer version.
      { keys: 'x', primary: 'a', isFirstLock: false, isRaised: false },
      // Written without a lock: it must not have changed since the start timestamp.
      { keys: 'c', primary: 'a', isFirstLock: false, isRaised: false },
    ])
    expect(prewrites.map(({ pessimisticActions }) => pessimisticActions)).toEqual([[1, 1, 1], [1]])
    for (const { forUpdateTs, primaryLock } of prewrites) {
      // Raised to the version that fair locking found.
      expect([forUpdateTs > txn.startTs, text(primaryLock)]).toEqual([true, 'a'])
    }
  })

  it('are kept as long as their client lives, and no longer', async () => {
    let isCutOff = false
    const holder = connect(() => (isCutOff ? { type: 'lose-request' } : undefined))
    const txn = await settle(holder.begin({ mode }))
    await settle(txn.lock(['a', 'x']))
    await clock.advance(300_000)
    const other = await settle(connect().begin({ mode }))
    const requestedAt = clock.now()
    expect(await settle(other.lock(['x'], { lockWaitTimeoutMs: 5000 }).catch((error) => error))).toBeInstanceOf(
      KeyLockedError,
    )
    expect(clock.now() - requestedAt).toBeGreaterThanOrEqual(5000)
    expect(clock.now() - requestedAt).toBeLessThan(6000)
    isCutOff = true
    await settle(other.lock(['a', 'x']))
    expect(clock.now() - requestedAt).toBeLessThan(30_000)
    await settle(other.rollback())
    await settle(txn.rollback())
  })

  it('cause a retry of the transaction when they are lost', async () => {
    let isCutOff = false
    const client = connect((path) =>
      isCutOff && path === tikvMethods.kvTxnHeartBeat.path ? { type: 'lose-request' } : undefined,
    )
    const failures: unknown[] = []
    const work = client.txn(
      async (txn) => {
        const count = Number(text(await txn.getForUpdate('count')) ?? 0)
        txn.put('count', String(count + 1))
        if (failures.length > 0) return
        isCutOff = true
        await connect().txn(async (other) => other.put('count', String(10 + (await other.lock(['count'])).length)), {
          mode,
        })
        await txn.commit().catch((error) => {
          failures.push(error)
          throw error
        })
      },
      { mode },
    )
    await settle(work)
    expect(failures[0]).toBeInstanceOf(TransactionRolledBackError)
    expect(text(await settle((await settle(client.snapshot())).get('count')))).toBe('12')
  })

  it('are acquired once when the response is lost, and none is left by a failed call', async () => {
    let lost = 0
    const client = connect((path) =>
      path === tikvMethods.kvPessimisticLock.path && lost++ < 2 ? { type: 'lose-response' } : undefined,
    )
    const holder = await settle(connect().begin({ mode }))
    await settle(holder.lock(['x']))
    const txn = await settle(client.begin({ mode }))
    const failed = await settle(txn.lock(['a', 'b', 'x'], { lockWaitTimeoutMs: 0 }).catch((error) => error))
    expect(failed).toBeInstanceOf(KeyLockedError)
    expect(lost).toBeGreaterThan(2)
    await settle(holder.lock(['a', 'b'], { lockWaitTimeoutMs: 1000 }))
    await settle(holder.rollback())
    txn.put('x', 'v')
    await settle(txn.commit())
    const left = await settle(client.resolveLocksBefore(await settle(client.timestamp())))
    expect(left).toMatchObject({ resolvedCount: 0, aliveCount: 0 })
  })
})
