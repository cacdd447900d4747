import { compareBytes, maxTimestamp, type Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { defaultModules, defineModule } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it, onTestFinished } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, serveTestNode } from './support/test-node.ts'

// client-rust 0.4.0 can ask a store to resolve all locks of a transaction in a region with the wrong outcome. These tests
// send its requests, in the orders that committed only part of a transaction.

const { Op, APIVersion, PrewriteRequest_PessimisticAction } = kvrpcpb
/** Long enough that the store does not resolve a lock by itself. */
const lockTtl = 3_600_000
const success = { error: undefined, regionError: undefined }

type Mode = 'pessimistic' | 'optimistic' | 'async'

/** A store with the keys `primary` and `secondary` in two regions, and functions that each send it one request. */
async function openStore(apiVersion: 1 | 2) {
  const statusChecks = { areFailing: false }
  const probe = defineModule({
    name: 'status-checks',
    setup: (node) =>
      node.intercept({
        kvCheckTxnStatus: (next) => (request, call) => {
          if (statusChecks.areFailing) throw new Error('the region of the primary is unavailable')
          return next(request, call)
        },
      }),
  })
  const served = await serveTestNode({ 'storage.api-version': apiVersion }, { modules: [...defaultModules(), probe] })
  onTestFinished(() => served[Symbol.asyncDispose]() as Promise<void>)
  const { node, store } = served
  const keyOf = (name: string) => bytes(apiVersion === 2 ? `x\0\0\0${name}` : name)
  const regionOf = (name: string) =>
    node.store.regions
      .filter(({ startKey }) => compareBytes(startKey, encodeBytes(keyOf(name))) <= 0)
      .sort((a, b) => compareBytes(b.startKey, a.startKey))[0]!
  await node.store.split(regionOf('primary'), [encodeBytes(keyOf('secondary'))])
  expect(regionOf('primary').id).not.toBe(regionOf('secondary').id)
  const contextOf = (name: string) => {
    const { id, epoch, peers } = regionOf(name)
    const peer = { id: peers[0]!.id, storeId: peers[0]!.storeId, role: 0, isWitness: false } as const
    const version = apiVersion === 2 ? APIVersion.V2 : APIVersion.V1
    return kvrpcpb.Context.create({ regionId: id, regionEpoch: epoch, peer, apiVersion: version })
  }
  const timestamp = () => node.placementDriver.timestamps(1)

  return {
    statusChecks,
    timestamp,
    async lock(name: string, startVersion: Timestamp, primary = 'primary') {
      const request = kvrpcpb.PessimisticLockRequest.create({
        context: contextOf(name),
        mutations: [kvrpcpb.Mutation.create({ op: Op.PessimisticLock, key: keyOf(name) })],
        primaryLock: keyOf(primary),
        startVersion,
        forUpdateTs: startVersion,
        lockTtl,
      })
      expect(await store.call(tikvMethods.kvPessimisticLock, request)).toMatchObject({
        errors: [],
        regionError: undefined,
      })
    },
    /** @returns the lock's `min_commit_ts` */
    async prewrite(name: string, startVersion: Timestamp, mode: Mode, primary = 'primary') {
      const request = kvrpcpb.PrewriteRequest.create({
        context: contextOf(name),
        mutations: [kvrpcpb.Mutation.create({ op: Op.Put, key: keyOf(name), value: bytes('new') })],
        primaryLock: keyOf(primary),
        startVersion,
        lockTtl,
        ...(mode === 'pessimistic' && {
          forUpdateTs: startVersion,
          pessimisticActions: [PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK],
        }),
        ...(mode === 'async' && { useAsyncCommit: true, secondaries: name === 'primary' ? [keyOf('secondary')] : [] }),
      })
      const response = await store.call(tikvMethods.kvPrewrite, request)
      expect(response).toMatchObject({ errors: [], regionError: undefined })
      return response.minCommitTs
    },
    async commit(name: string, startVersion: Timestamp) {
      const fields = { context: contextOf(name), keys: [keyOf(name)], startVersion, commitVersion: await timestamp() }
      return store.call(tikvMethods.kvCommit, kvrpcpb.CommitRequest.create(fields))
    },
    /** The status check of a client that has met an expired pessimistic lock. */
    async expirePessimisticLock(primary: string, lockTs: Timestamp) {
      const request = kvrpcpb.CheckTxnStatusRequest.create({
        context: contextOf(primary),
        primaryKey: keyOf(primary),
        lockTs,
        currentTs: maxTimestamp,
        rollbackIfNotExist: true,
        resolvingPessimisticLock: true,
        verifyIsPrimary: true,
      })
      return (await store.call(tikvMethods.kvCheckTxnStatus, request)).action
    },
    rollBackRegionOf(name: string, txn: Timestamp, { form = 'start_version', maxExecutionDurationMs = 0 } = {}) {
      const fields = form === 'txn_infos' ? { txnInfos: [kvrpcpb.TxnInfo.create({ txn })] } : { startVersion: txn }
      const request = kvrpcpb.ResolveLockRequest.create({
        context: { ...contextOf(name), maxExecutionDurationMs },
        ...fields,
      })
      return store.call(tikvMethods.kvResolveLock, request)
    },
    commitRegionOf(name: string, txn: Timestamp, status: Timestamp) {
      const fields = { context: contextOf(name), txnInfos: [kvrpcpb.TxnInfo.create({ txn, status })] }
      return store.call(tikvMethods.kvResolveLock, kvrpcpb.ResolveLockRequest.create(fields))
    },
    async stateOf(name: string) {
      const { info } = await store.call(tikvMethods.mvccGetByKey, { context: contextOf(name), key: keyOf(name) })
      if (info!.lock !== undefined) return 'locked'
      const { type } = info!.writes[0]!
      return type === Op.Rollback ? 'rolled back' : 'committed'
    },
  }
}

describe.each([1, 2] as const)('with API V%i, a rollback of a whole region', (apiVersion) => {
  /** A resolver removes the primary's expired pessimistic lock, and the owner then prewrites both keys. */
  async function prewriteAfterExpiry() {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    for (const key of ['primary', 'secondary']) await store.lock(key, startTs)
    expect(await store.expirePessimisticLock('primary', startTs)).toBe(kvrpcpb.Action.TTLExpirePessimisticRollback)
    for (const key of ['primary', 'secondary']) await store.prewrite(key, startTs, 'pessimistic')
    return { store, startTs }
  }

  it.each(['start_version', 'txn_infos'] as const)('by %s keeps the primary from committing', async (form) => {
    const { store, startTs } = await prewriteAfterExpiry()

    expect(await store.rollBackRegionOf('secondary', startTs, { form })).toMatchObject(success)

    expect(await store.stateOf('secondary')).toBe('rolled back')
    expect((await store.commit('primary', startTs)).error?.retryable).toContain('TxnLockNotFound')
  })

  it('is rejected once the primary has committed, and leaves the secondary to be committed', async () => {
    const { store, startTs } = await prewriteAfterExpiry()
    await store.commit('primary', startTs)

    const { error } = await store.rollBackRegionOf('secondary', startTs)

    expect(error?.abort).toContain('Committed')
    expect(await store.commit('secondary', startTs)).toMatchObject(success)
    expect(await store.stateOf('secondary')).toBe('committed')
  })

  it('is rejected if it follows a stale lock that names a former primary of a committed transaction', async () => {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    await store.lock('stale', startTs, 'former primary')
    for (const key of ['primary', 'secondary']) await store.prewrite(key, startTs, 'pessimistic')
    await store.commit('primary', startTs)
    expect(await store.expirePessimisticLock('former primary', startTs)).toBe(kvrpcpb.Action.LockNotExistDoNothing)

    const { error } = await store.rollBackRegionOf('stale', startTs)

    expect(error?.abort).toContain('Committed')
    expect(await store.stateOf('stale')).toBe('rolled back')
    expect(await store.stateOf('secondary')).not.toBe('rolled back')
  })

  it('checks each primary if two transactions have the same start timestamp', async () => {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    for (const key of ['primary', 'secondary']) await store.prewrite(key, startTs, 'pessimistic')
    await store.commit('primary', startTs)
    await store.prewrite('unrelated', startTs, 'pessimistic', 'unrelated')

    const { error } = await store.rollBackRegionOf('secondary', startTs)

    expect(error?.abort).toContain('Committed')
    expect(await store.stateOf('secondary')).not.toBe('rolled back')
  })

  it('commits an async commit transaction instead, if all its keys are prewritten', async () => {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    for (const key of ['primary', 'secondary']) await store.prewrite(key, startTs, 'async')

    const { error } = await store.rollBackRegionOf('primary', startTs, { form: 'txn_infos' })

    expect(error?.abort).toContain('Committed')
    expect(await store.stateOf('primary')).toBe('committed')
    expect(await store.stateOf('secondary')).toBe('committed')
  })

  it('rolls back an async commit transaction that lacks a prewrite', async () => {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    await store.prewrite('primary', startTs, 'async')

    expect(await store.rollBackRegionOf('primary', startTs)).toMatchObject(success)

    expect(await store.stateOf('primary')).toBe('rolled back')
  })

  it('keeps the lock and returns a region error at its deadline if the primary cannot be reached', async () => {
    const { store, startTs } = await prewriteAfterExpiry()
    store.statusChecks.areFailing = true

    const { regionError } = await store.rollBackRegionOf('secondary', startTs, { maxExecutionDurationMs: 1000 })

    expect(regionError?.readIndexNotReady?.reason).toMatch(/^cannot check the primary.*abort/)
    expect(await store.stateOf('secondary')).toBe('locked')
  })

  it('needs no primary for pessimistic locks and optimistic two-phase commits', async () => {
    const store = await openStore(apiVersion)
    store.statusChecks.areFailing = true
    const [pessimisticTs, optimisticTs] = [await store.timestamp(), await store.timestamp()]
    await store.lock('stale', pessimisticTs)
    await store.prewrite('secondary', optimisticTs, 'optimistic')

    for (const startTs of [pessimisticTs, optimisticTs]) await store.rollBackRegionOf('secondary', startTs)

    expect(await store.stateOf('stale')).toBe('rolled back')
    expect(await store.stateOf('secondary')).toBe('rolled back')
  })
})

describe.each([1, 2] as const)('with API V%i, a commit of the async commit locks in a whole region', (apiVersion) => {
  /** Prewrites both keys, so that the primary has the higher `min_commit_ts`, which is the commit timestamp. */
  async function prewritePrimaryLast() {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    const secondaryTs = await store.prewrite('secondary', startTs, 'async')
    // The status check of another transaction counts as a read at that one's start timestamp.
    await store.expirePessimisticLock('other', await store.timestamp())
    const primaryTs = await store.prewrite('primary', startTs, 'async')
    expect(primaryTs).toBeGreaterThan(secondaryTs)
    return { store, startTs, primaryTs, secondaryTs }
  }

  it('succeeds at the highest min_commit_ts', async () => {
    const { store, startTs, primaryTs } = await prewritePrimaryLast()

    expect(await store.commitRegionOf('secondary', startTs, primaryTs)).toMatchObject(success)

    expect(await store.stateOf('secondary')).toBe('committed')
  })

  it('is rejected at a lower timestamp, and all keys are committed at the right one', async () => {
    const { store, startTs, primaryTs, secondaryTs } = await prewritePrimaryLast()

    const { error } = await store.commitRegionOf('secondary', startTs, secondaryTs)

    expect(error?.abort).toContain(`commit_ts: TimeStamp(${primaryTs})`)
    expect(await store.stateOf('primary')).toBe('committed')
    expect(await store.stateOf('secondary')).toBe('committed')
  })

  it('is rejected if a prewrite is missing, and all keys are rolled back', async () => {
    const store = await openStore(apiVersion)
    const startTs = await store.timestamp()
    const minCommitTs = await store.prewrite('primary', startTs, 'async')

    const { error } = await store.commitRegionOf('primary', startTs, minCommitTs)

    expect(error?.retryable).toContain('TxnLockNotFound')
    expect(await store.stateOf('primary')).toBe('rolled back')
    expect(await store.stateOf('secondary')).toBe('rolled back')
  })
})
