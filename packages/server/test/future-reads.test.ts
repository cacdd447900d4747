import { composeTimestamp, emptyBytes, ReadIndexNotReadyError, type Timestamp } from '@stratakv/core'
import { MvccWriteConflictError } from '@stratakv/mvcc'
import { internalsOf } from '@stratakv/server/internal'
import {
  batchRollbackCommand,
  checkSecondaryLocksCommand,
  checkTxnStatusCommand,
  cleanupCommand,
  commitCommand,
  type PessimisticLockRequest,
  type PrewriteRequest,
  prewriteCommand,
  type WriteCommand,
} from '@stratakv/storage'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'

// These tests check the rule that storage/src/timestamp-guard.ts states.

const key = Uint8Array.of(1)
const otherKey = Uint8Array.of(2)
const hourMs = 3_600_000
const fastCommitModes = [{ tryOnePhase: true }, { asyncCommitSecondaries: [] }]

let world: Awaited<ReturnType<typeof simulatedNode>>
beforeEach(async () => {
  world = await simulatedNode()
})
afterEach(() => world[Symbol.asyncDispose]())

const storage = () => internalsOf(world.node.store).storage
const execute = <R>(command: WriteCommand<R>) => world.settle(storage().execute(command))
/** A new timestamp from PD. */
const now = () => world.settle(world.pd.timestamps(1))
const ahead = async (ms: number) => (await now()) + composeTimestamp(ms, 0)
/** A store cannot tell from its clock that this is in the future. */
const laterInThisMillisecond = async () => (await now()) + 1000n
const get = (version: Timestamp) => storage().get({ context: world.context, key, version })

function prewriteOf(startTs: Timestamp, fields: Partial<PrewriteRequest> = { tryOnePhase: true }) {
  const mutations = [{ kind: 'put' as const, key, value: key }]
  return prewriteCommand({ context: world.context, mutations, primary: key, startTs, lockTtlMs: 3000, ...fields })
}

const prewrite = (...args: Parameters<typeof prewriteOf>) => execute(prewriteOf(...args))

function commit(startTs: Timestamp, commitTs: Timestamp) {
  return execute(commitCommand({ context: world.context, keys: [key], startTs, commitTs }))
}

function lock(startTs: Timestamp, fields: Partial<PessimisticLockRequest> = {}) {
  const request = { context: world.context, keys: [{ key }], primary: key, lockTtlMs: 3000 }
  return world.settle(storage().lockKeys({ ...request, startTs, forUpdateTs: startTs, ...fields }))
}

/** Checks the status of the transaction `lockTs`, on behalf of a reader at `callerStartTs`. */
function checkStatus(primary: Uint8Array, lockTs: Timestamp, callerStartTs: Timestamp, currentTs: Timestamp) {
  const flags = { rollbackIfNotExist: true, forceSyncCommit: false, resolvingPessimisticLock: false }
  return execute(checkTxnStatusCommand({ context: world.context, primary, lockTs, callerStartTs, currentTs, ...flags }))
}

/** Every request that raises `max_ts`. The write commands do so even if they then fail. */
const readers: Record<string, (version: Timestamp) => unknown> = {
  get,
  'lock scan': (maxVersion) =>
    storage().scanLock({ context: world.context, maxVersion, startKey: key, endKey: emptyBytes, limit: 1 }),
  'replica read': (readTs) => storage().replicaReadGuard.check({ readTs, ranges: [] }),
  'status check': (ts) => checkStatus(otherKey, 1n, ts, ts),
  'check of secondaries': (startTs) =>
    execute(checkSecondaryLocksCommand({ context: world.context, keys: [otherKey], startTs })).catch(() => {}),
  cleanup: (startTs) =>
    execute(cleanupCommand({ context: world.context, key: otherKey, startTs, currentTs: 0n })).catch(() => {}),
  'locking read': (ts) => lock(ts, { keys: [{ key: otherKey }], primary: otherKey, returns: 'value' }).catch(() => {}),
  insert: (ts) => prewrite(ts, { mutations: [{ kind: 'insert', key: otherKey }], primary: otherKey }).catch(() => {}),
}

describe.each(Object.entries(readers))('after a %s in the future', (_, read) => {
  describe.each(fastCommitModes)('a prewrite with %j', (commitMode) => {
    it.each([1, 400, hourMs])('gets a commit timestamp that the next snapshot sees: %i ms ahead', async (aheadMs) => {
      const startTs = await now()
      await read(await ahead(aheadMs))
      const { onePhaseCommitTs, minCommitTs } = await prewrite(startTs, commitMode)

      const commitTs = onePhaseCommitTs || minCommitTs
      expect(commitTs).toBeGreaterThan(startTs)
      expect(commitTs).toBeLessThanOrEqual(await now())
    })
  })
})

it('commits above a valid read that a read in the future has hidden', async () => {
  const startTs = await now()
  await get(await ahead(hourMs))
  const readTs = await world.pd.timestamps(10)
  await get(readTs)
  expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(readTs)
})

it('keeps a read repeatable that arrives while a prewrite waits for PD', async () => {
  world.link.responseDelayMs = 50
  const startTs = await now()
  await get(await ahead(hourMs))
  const prewritten = storage().execute(prewriteOf(startTs))
  await world.clock.advance(10)

  // PD has served the store's request, so this timestamp is above the commit timestamp.
  const readTs = await world.pd.timestamps(10)
  const value = await world.settle(Promise.resolve(get(readTs)))
  expect((await prewritten).onePhaseCommitTs).toBeLessThanOrEqual(readTs)
  expect(value).toEqual(key)
})

it('commits in one phase even if PD takes two seconds to respond', async () => {
  world.link.responseDelayMs = 2000
  const startTs = await now()
  await get(await ahead(hourMs))
  expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(startTs)
})

it.each([20, 300])('accepts a timestamp %i ms above its estimate without waiting for a silent PD', async (lagMs) => {
  world.link.responseDelayMs = lagMs
  await world.settle(storage().concurrency.timestamps.fetchIssued())
  world.link.responseDelayMs = 60_000
  const prewritten = storage().execute(prewriteOf(await now(), {}))
  expect(await world.clock.settle(prewritten, 500)).toMatchObject({ locked: [] })
})

it('does not rely on a response that PD sent before a read', async () => {
  world.link.responseDelayMs = 50
  const startTs = await now()
  void storage().concurrency.timestamps.fetchIssued()
  await world.clock.advance(10)
  const readTs = await world.pd.timestamps(10)
  await get(readTs)
  expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(readTs)
})

it.each([hourMs, -hourMs])(
  'reads at valid timestamps are accepted and stay repeatable after the PD clock jumps by %i ms',
  async (offsetMs) => {
    const startTs = await now()
    world.link.pdClockOffsetMs = offsetMs
    await world.clock.advance(100)
    const readTs = await now()
    expect(await get(readTs)).toBeUndefined()
    await world.clock.advance(1)
    expect((await prewrite(startTs)).onePhaseCommitTs).toBeGreaterThan(readTs)
    expect(await get(await now())).toEqual(key)
  },
)

describe('a reader that meets a lock', () => {
  it('pushes its commit past a timestamp from PD', async () => {
    const lockTs = await now()
    await prewrite(lockTs, { minCommitTs: lockTs + 1n })
    expect(await checkStatus(key, lockTs, await now(), await now())).toMatchObject({ minCommitTs: 'pushed' })
    await commit(lockTs, await now())
  })

  it.each([1, 400, hourMs])('does not push its commit %i ms into the future', async (aheadMs) => {
    const lockTs = await now()
    await prewrite(lockTs, { minCommitTs: lockTs + 1n })
    expect(await checkStatus(key, lockTs, await ahead(aheadMs), await now())).toMatchObject({
      minCommitTs: 'unchanged',
    })
    await commit(lockTs, await now())
  })

  it('does not push its commit to a current_ts in the future', async () => {
    const lockTs = await now()
    await prewrite(lockTs, { minCommitTs: lockTs + 1n })
    expect(await checkStatus(key, lockTs, await now(), await ahead(400))).toMatchObject({ minCommitTs: 'unchanged' })
    await commit(lockTs, await now())
  })
})

describe.each<[string, (ts: Timestamp) => Promise<unknown>]>([
  ['commit', (ts) => prewrite(ts)],
  ['rollback', (startTs) => execute(batchRollbackCommand({ context: world.context, keys: [key], startTs }))],
])("another client's %s in the future", (_, write) => {
  it('is a conflict for a fair lock until PD has reached it', async () => {
    const startTs = await now()
    await write(await laterInThisMillisecond())
    await expect(lock(startTs, { allowsConflict: true })).rejects.toThrow(MvccWriteConflictError)

    await world.clock.advance(200)
    const [locked] = await lock(startTs, { allowsConflict: true })
    expect(locked?.conflictTs).toBeLessThan(await now())
  })

  it.each([{}, ...fastCommitModes])('delays a prewrite with %j that checks for no conflicts', async (commitMode) => {
    const startTs = await now()
    const fields = { forUpdateTs: startTs, ...commitMode }
    await write(await laterInThisMillisecond())
    await expect(prewrite(startTs, fields)).rejects.toThrow(ReadIndexNotReadyError)

    await world.clock.advance(200)
    const { onePhaseCommitTs, minCommitTs } = await prewrite(startTs, fields)
    if (onePhaseCommitTs === 0n) await commit(startTs, minCommitTs || (await now()))
    expect(await get(await now())).toEqual(key)
  })
})

it.each([{}, ...fastCommitModes])(
  'a repeated prewrite with %j does not acknowledge a commit before PD has reached it',
  async (commitMode) => {
    const startTs = await now()
    // A leader of version 0.2.0 chose such a timestamp by itself, after a read in the future.
    await prewrite(startTs, { tryOnePhase: true, minCommitTs: await laterInThisMillisecond() })
    await expect(prewrite(startTs, commitMode)).rejects.toThrow(ReadIndexNotReadyError)

    await world.clock.advance(200)
    expect(await prewrite(startTs, commitMode)).toMatchObject({ locked: [] })
    expect(await get(await now())).toEqual(key)
  },
)

it.each([{}, ...fastCommitModes])(
  'a prewrite with %j cannot take the start timestamp of a later transaction',
  async (commitMode) => {
    const startTs = await ahead(20)
    await expect(prewrite(startTs, commitMode)).rejects.toThrow('is in the future')

    await world.clock.advance(20)
    const mutations = [{ kind: 'put' as const, key, value: otherKey }]
    await prewrite(startTs, { mutations, tryOnePhase: true })
    await world.clock.advance(1)
    expect(await get(await now())).toEqual(otherKey)
  },
)

describe('a store that cannot reach PD', () => {
  beforeEach(async () => {
    world.link.isDown = true
    await world.clock.advance(30_000)
  })

  it('serves reads and two-phase commits', async () => {
    const startTs = await now()
    expect(await get(await now())).toBeUndefined()
    await prewrite(startTs, {})
    await commit(startTs, await now())
    expect(await get(await now())).toEqual(key)
  })

  it.each(fastCommitModes)('accepts a prewrite with %j that no read has passed', async (commitMode) => {
    const startTs = await now()
    const { onePhaseCommitTs, minCommitTs } = await prewrite(startTs, commitMode)
    expect(onePhaseCommitTs || minCommitTs).toBe(startTs + 1n)
  })

  it.each(fastCommitModes)('rejects any other prewrite with %j, instead of falling back', async (commitMode) => {
    const startTs = await now()
    await get(await now())
    await expect(prewrite(startTs, commitMode)).rejects.toThrow(ReadIndexNotReadyError)
    expect(await get(await now())).toBeUndefined()

    world.link.isDown = false
    await world.clock.advance(1000)
    const { onePhaseCommitTs, minCommitTs } = await prewrite(startTs, commitMode)
    expect(onePhaseCommitTs || minCommitTs).toBeGreaterThan(startTs)
  })

  it('repeats its response to a duplicate prewrite', async () => {
    const startTs = await now()
    const response = await prewrite(startTs, { asyncCommitSecondaries: [] })
    await storage().get({ context: world.context, key: otherKey, version: await now() })
    expect(await prewrite(startTs, { asyncCommitSecondaries: [] })).toEqual(response)
  })
})

it('can commit a secondary whose request fell back to two phases after a read in the future', async () => {
  const startTs = await now()
  const primary = Uint8Array.of(0)
  const mutations = [key, otherKey].map((key) => ({ kind: 'put' as const, key, value: key }))
  // An earlier attempt has left an ordinary lock on the second key.
  await prewrite(startTs, { primary, mutations: mutations.slice(1) })
  await get(await ahead(400))
  expect((await prewrite(startTs, { primary, mutations, asyncCommitSecondaries: [] })).minCommitTs).toBe(0n)
  await commit(startTs, await now())
  expect(await get(await now())).toEqual(key)
})

it('asks PD for no timestamp on behalf of reads', async () => {
  world.link.requestCount = 0
  for (let count = 0; count < 200; count++) {
    await get(await ahead(count % 2 === 0 ? 0 : hourMs))
    await world.clock.advance(5)
  }
  expect(world.link.requestCount).toBe(0)
})
