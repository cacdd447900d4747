import { v1, v2 } from '@stratakv/api-v2'
import { createClient } from '@stratakv/client'
import { maxTimestamp, noTelemetry } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import * as pb from '@stratakv/proto/kvrpcpb'
import { faultyRpc, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { allowHandPickedTimestamps } from '../../storage/test/hand-picked-timestamps.ts'
import { createRawCommands } from '../src/raw-commands.ts'
import { createTxnCommands } from '../src/txn-commands.ts'
import { openTestCluster, type TestCluster } from './client-txn/test-cluster.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const context = pb.Context.create({
  regionId: 2,
  regionEpoch: { confVer: 1, version: 1 },
  peer: { id: 3, storeId: 1, role: 0, isWitness: false },
})
const retry = { context: { ...context, isRetryRequest: true } }
const { DO_PESSIMISTIC_CHECK, DO_CONSTRAINT_CHECK } = pb.PrewriteRequest_PessimisticAction
const rethrow = (error: unknown) => {
  throw error
}

let clock: SimulatedClock
let cluster: TestCluster
let kv: ReturnType<typeof createTxnCommands>

beforeEach(async () => {
  clock = simulatedClock()
  cluster = await openTestCluster({ clock, random: seededRandom(1) }, { allowsAsyncCommit: true })
  allowHandPickedTimestamps(cluster.storage)
  kv = createTxnCommands(cluster.storage, rethrow)
})
afterEach(() => cluster.close())

const mutation = (op: pb.Op, key: string, more: Partial<pb.Mutation> = {}) =>
  pb.Mutation.create({ op, key: bytes(key), ...more })

function lock(key: string, primary: string, startVersion: bigint, more: Partial<pb.PessimisticLockRequest> = {}) {
  const mutations = [mutation(pb.Op.PessimisticLock, key)]
  const fields = { context, mutations, primaryLock: bytes(primary), startVersion, forUpdateTs: startVersion }
  return kv.kvPessimisticLock(pb.PessimisticLockRequest.create({ ...fields, ...more }), new AbortController())
}

/** The value is the start timestamp. */
function prewrite(key: string, primary: string, startVersion: bigint, more: Partial<pb.PrewriteRequest> = {}) {
  const mutations = [mutation(pb.Op.Put, key, { value: bytes(`${startVersion}`) })]
  return kv.kvPrewrite(
    pb.PrewriteRequest.create({ context, mutations, primaryLock: bytes(primary), startVersion, ...more }),
  )
}

const commit = (key: string, startVersion: bigint, commitVersion: bigint) =>
  kv.kvCommit(pb.CommitRequest.create({ context, keys: [bytes(key)], startVersion, commitVersion }))
const rollback = (key: string, startVersion: bigint) =>
  kv.kvBatchRollback(pb.BatchRollbackRequest.create({ context, keys: [bytes(key)], startVersion }))
const resolve = (fields: Partial<pb.ResolveLockRequest>) =>
  kv.kvResolveLock(pb.ResolveLockRequest.create({ context, ...fields }))

async function put(key: string, startTs: bigint, commitTs: bigint) {
  await prewrite(key, key, startTs)
  expect((await commit(key, startTs, commitTs)).error).toBeUndefined()
}

/** Every lock counts as expired. */
function checkStatus(key: string, lockTs: bigint, more: Partial<pb.CheckTxnStatusRequest> = {}) {
  const fields = { context, primaryKey: bytes(key), lockTs, currentTs: maxTimestamp, verifyIsPrimary: true }
  return kv.kvCheckTxnStatus(pb.CheckTxnStatusRequest.create({ ...fields, ...more }))
}

const stored = async (key: string) => (await kv.mvccGetByKey({ context, key: bytes(key) })).info!

describe('a transaction that has changed its primary', () => {
  /** The stale lock on `stale` names `old` as the primary. The transaction is committed at `new`, and `old` is still locked. */
  async function commitWithNewPrimary() {
    await lock('stale', 'old', 10n)
    for (const key of ['new', 'old']) {
      await lock(key, 'new', 10n, { forUpdateTs: 11n })
      await prewrite(key, 'new', 10n, { forUpdateTs: 11n, pessimisticActions: [DO_PESSIMISTIC_CHECK] })
    }
    await commit('new', 10n, 12n)
  }

  it.each([true, false])(
    'CheckTxnStatus on a former primary key returns PrimaryMismatch and does not roll it back (resolving a pessimistic lock: %s)',
    async (resolvingPessimisticLock) => {
      await commitWithNewPrimary()
      const { error } = await checkStatus('old', 10n, { resolvingPessimisticLock })
      expect(error?.primaryMismatch?.lockInfo?.primaryLock).toEqual(bytes('new'))
      expect((await commit('old', 10n, 12n)).error).toBeUndefined()
    },
  )

  it('is safe from clients that do not send verify_is_primary', async () => {
    await commitWithNewPrimary()
    const response = await checkStatus('old', 10n, { resolvingPessimisticLock: true, verifyIsPrimary: false })
    expect(response).toMatchObject({ error: undefined, action: pb.Action.LockNotExistDoNothing })
    expect((await commit('old', 10n, 12n)).error).toBeUndefined()
  })

  it('stays committed when our client resolves the stale lock', async () => {
    await commitWithNewPrimary()
    const verifies = new Set<boolean>()
    const rpc = faultyRpc(
      cluster.connect(),
      { clock },
      {
        fault({ path, request }) {
          if (path === tikvMethods.kvCheckTxnStatus.path)
            verifies.add((request as pb.CheckTxnStatusRequest).verifyIsPrimary)
          return undefined
        },
      },
    )
    const { placementDriver } = cluster
    const client = createClient({ rpc, placementDriver, clock, random: seededRandom(2), telemetry: noTelemetry() })
    const settle = <T>(promise: Promise<T>) => clock.settle(promise, 60_000)
    await settle(client.txn((txn) => txn.put('stale', 'v')))
    expect(await settle(client.txn((txn) => txn.get('old')))).toEqual(bytes('10'))
    expect([...verifies]).toEqual([true])
    await settle(client.close())
  })

  it('CheckTxnStatus does not take the transaction status from a stale pessimistic lock on the final primary key', async () => {
    await lock('new', 'old', 10n)
    expect((await checkStatus('new', 10n)).error?.txnNotFound).toBeDefined()
    expect((await checkStatus('new', 10n, { rollbackIfNotExist: true })).action).toBe(pb.Action.LockNotExistRollback)
    expect(await stored('new')).toMatchObject({ lock: undefined, writes: [{ type: pb.Op.Rollback }] })
  })
})

describe('resolving locks', () => {
  it.each([checkStatus, rollback])(
    'rolling back an optimistic primary records the rollback even if its start_ts equals the commit_ts of another transaction (%#)',
    async (rollBack) => {
      await put('k', 19n, 20n)
      await prewrite('k', 'k', 20n)
      await rollBack('k', 20n)
      expect((await prewrite('k', 'k', 20n)).errors[0]?.conflict).toBeDefined()
      expect(await stored('k')).toMatchObject({ lock: undefined, writes: [{ type: pb.Op.Put, startTs: 19n }] })
    },
  )

  it('resolving a stale pessimistic lock does not overwrite the commit record of another transaction', async () => {
    await put('k', 11n, 20n)
    await lock('k', 'p', 10n, { forUpdateTs: 20n })
    expect((await resolve({ startVersion: 10n, commitVersion: 20n })).error).toBeUndefined()
    expect(await stored('k')).toMatchObject({ lock: undefined, writes: [{ type: pb.Op.Put, startTs: 11n }] })
  })

  it('rejects a commit timestamp below the start timestamp, which would overwrite history', async () => {
    await put('k', 4n, 5n)
    await prewrite('k', 'k', 10n)
    const { error } = await resolve({ keys: [bytes('k')], startVersion: 10n, commitVersion: 5n })
    expect(error?.abort).toContain('InvalidTxnTso')
  })

  it('rejects a request that names transactions in two ways', async () => {
    const { error } = await resolve({ startVersion: 10n, txnInfos: [pb.TxnInfo.create({ txn: 11n })] })
    expect(error?.abort).toContain('txn_infos')
  })
})

describe('a pessimistic lock request', () => {
  it('a pessimistic lock request checks should_not_exist even if the transaction already holds the lock', async () => {
    await put('k', 4n, 5n)
    const insert = (key: string) => ({
      mutations: [mutation(pb.Op.PessimisticLock, key, { assertion: pb.Assertion.NotExist })],
    })
    for (const key of ['k', 'absent']) await lock(key, 'k', 10n)
    expect((await lock('k', 'k', 10n, insert('k'))).errors[0]?.alreadyExist).toBeDefined()
    expect((await lock('absent', 'k', 10n, insert('absent'))).errors).toEqual([])
  })

  it('locks only keys with a value if lock_only_if_exists is set', async () => {
    for (const key of ['k', 'deleted']) await put(key, 4n, 5n)
    await prewrite('deleted', 'deleted', 6n, { mutations: [mutation(pb.Op.Del, 'deleted')] })
    await commit('deleted', 6n, 7n)
    for (const key of ['k', 'deleted', 'absent']) {
      const { notFounds } = await lock(key, 'k', 10n, { lockOnlyIfExists: true, returnValues: true })
      expect(notFounds).toEqual([key !== 'k'])
      expect((await stored(key)).lock !== undefined).toBe(key === 'k')
    }
    expect((await lock('k', 'k', 10n, { lockOnlyIfExists: true })).errors[0]?.abort).toContain('return_values')
  })
})

describe('a pessimistic prewrite', () => {
  it('a retried pessimistic prewrite conflicts only with commits above its for_update_ts', async () => {
    await put('k', 11n, 15n)
    expect((await prewrite('k', 'p', 10n, { ...retry, forUpdateTs: 14n })).errors[0]?.abort).toContain(
      'PessimisticLockNotFound',
    )
    expect((await prewrite('k', 'p', 10n, { ...retry, forUpdateTs: 15n })).errors).toEqual([])
  })

  it('a retried pessimistic prewrite ignores newer rollback records of other transactions', async () => {
    await put('written', 11n, 15n)
    for (const key of ['k', 'written']) await rollback(key, 30n)
    expect((await prewrite('k', 'p', 10n, { ...retry, forUpdateTs: 10n })).errors).toEqual([])
    expect((await prewrite('written', 'p', 10n, { ...retry, forUpdateTs: 10n })).errors).toHaveLength(1)
  })

  it('a pessimistic prewrite that arrives after its retry has committed does not lock the key again', async () => {
    const fields = { forUpdateTs: 10n, useAsyncCommit: true }
    const { minCommitTs } = await prewrite('k', 'p', 10n, { ...retry, ...fields })
    await commit('k', 10n, minCommitTs)
    await put('k', minCommitTs + 1n, minCommitTs + 2n)
    expect(await prewrite('k', 'p', 10n, fields)).toMatchObject({ errors: [], minCommitTs })
    expect((await stored('k')).lock).toBeUndefined()
  })

  it('checks conflicts and existence with DO_CONSTRAINT_CHECK', async () => {
    await put('k', 11n, 15n)
    const fields = { forUpdateTs: 20n, pessimisticActions: [DO_CONSTRAINT_CHECK] }
    expect((await prewrite('k', 'p', 10n, fields)).errors[0]?.conflict).toBeDefined()
    const mutations = [mutation(pb.Op.Insert, 'k')]
    expect((await prewrite('k', 'p', 16n, { ...fields, mutations })).errors[0]?.alreadyExist).toBeDefined()
    expect((await prewrite('k', 'p', 16n, fields)).errors).toEqual([])
  })

  it('a pessimistic prewrite checks the for_update_ts of the lock against for_update_ts_constraints', async () => {
    await lock('k', 'k', 10n, { forUpdateTs: 15n })
    const expecting = async (index: number, expectedForUpdateTs: bigint) => {
      const forUpdateTsConstraints = [{ index, expectedForUpdateTs }]
      const fields = { forUpdateTs: 12n, pessimisticActions: [DO_PESSIMISTIC_CHECK], forUpdateTsConstraints }
      return (await prewrite('k', 'k', 10n, fields)).errors
    }
    expect((await expecting(0, 12n))[0]?.abort).toContain('PessimisticLockNotFound')
    expect((await expecting(1, 15n))[0]?.abort).toContain('index 1')
    expect(await expecting(0, 15n)).toEqual([])
    expect((await prewrite('k', 'k', 20n)).errors[0]?.locked).toMatchObject({
      lockType: pb.Op.Put,
      lockForUpdateTs: 15n,
    })
  })
})

it('a repeated prewrite of a committed transaction does not fall back to two-phase commit when max_commit_ts is exceeded', async () => {
  const fields = { tryOnePc: true, skipConstraintCheck: true }
  const { onePcCommitTs } = await prewrite('k', 'k', 10n, fields)
  expect(onePcCommitTs).toBeGreaterThan(10n)
  await kv.kvGet(pb.GetRequest.create({ context, key: bytes('k'), version: onePcCommitTs }))
  expect(await prewrite('k', 'k', 10n, { ...fields, maxCommitTs: onePcCommitTs })).toMatchObject({
    errors: [],
    onePcCommitTs,
  })
  expect((await stored('k')).lock).toBeUndefined()
})

it.each([
  ['V1', v1()],
  ['V2', v2()],
] as const)('compares and deletes a raw key in API %s', async (name, version) => {
  await cluster.close()
  cluster = await openTestCluster({ clock, random: seededRandom(1) }, { allowsAsyncCommit: true, apiVersion: version })
  const raw = createRawCommands(cluster.storage.raw, rethrow)
  const fields = { context: { ...context, apiVersion: pb.APIVersion[name] }, key: bytes('r\0\0\0k'), cf: '' }
  await raw.rawPut(pb.RawPutRequest.create({ ...fields, value: bytes('v'), forCas: true }))
  for (const previous of ['other', 'v']) {
    const request = pb.RawCASRequest.create({ ...fields, previousValue: bytes(previous), delete: true })
    expect(await raw.rawCompareAndSwap(request)).toMatchObject({ error: '', succeed: previous === 'v' })
    expect((await raw.rawGet(fields)).notFound).toBe(previous === 'v')
  }
})
