import {
  composeTimestamp,
  EpochNotMatchError,
  type MemoryLocks,
  type Modify,
  maxTimestamp,
  noMemoryLocks,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import {
  AlreadyExistError,
  encodeKey,
  InvalidTxnRequestError,
  KeyIsLockedError,
  LockTypeNotMatchError,
  MvccKeyTooLargeError,
  MvccWriteConflictError,
} from '@stratakv/mvcc'
import { flushPromises, type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { plainMemoryLocks } from '@stratakv/testkit/internal'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import type { PessimisticLockRequest } from '../src/commands/pessimistic-lock.ts'
import { type PrewriteRequest, prewriteCommand } from '../src/commands/prewrite.ts'
import { resolveLockCommand, resolveLockLiteCommand } from '../src/commands/resolve-lock.ts'
import { batchRollbackCommand, cleanupCommand, pessimisticRollbackCommand } from '../src/commands/rollback.ts'
import { checkSecondaryLocksCommand, checkTxnStatusCommand, txnHeartbeatCommand } from '../src/commands/txn-status.ts'
import { defaultStorageOptions, type Storage } from '../src/storage.ts'
import { bytes, type MemoryKv, memoryKv, text, wholeRegion } from './memory-kv.ts'
import { type PlainWaiterManager, plainWaiterManager } from './plain-waiter-manager.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 } }

let clock: SimulatedClock
let locks: MemoryLocks
let waits: PlainWaiterManager
let kv: MemoryKv
let storage: Storage
let pessimisticLocks: { pipelined: boolean; inMemory: boolean; maxWaitMs: number }

function open(memoryLocks: MemoryLocks): void {
  clock = simulatedClock()
  locks = memoryLocks
  waits = plainWaiterManager(clock)
  kv = memoryKv([wholeRegion], locks)
  pessimisticLocks = { ...defaultStorageOptions.pessimisticLocks }
  storage = storageOn([wholeRegion], { pessimisticLocks }, { kv, clock, waiterManager: waits }).storage
}

beforeEach(() => open(plainMemoryLocks({ maxLockCount: 10 })))

function lock(startTs: Timestamp, names: string, more: Partial<PessimisticLockRequest> = {}) {
  const keys = [...names].map((name) => ({ key: bytes(name) }))
  const fixed = { context, keys, primary: bytes(names[0] ?? 'p'), startTs, lockTtlMs: 3000, forUpdateTs: startTs }
  return storage.lockKeys({ ...fixed, ...more })
}

function prewrite(startTs: Timestamp, names: string, more: Partial<PrewriteRequest> = {}) {
  const mutations = [...names].map((name) => {
    return { kind: 'put', key: bytes(name), value: bytes(`${name}@${startTs}`), isPessimisticLock: true } as const
  })
  const fixed = { context, mutations, primary: bytes(names[0]!), startTs, lockTtlMs: 3000, forUpdateTs: startTs }
  return storage.execute(prewriteCommand({ ...fixed, ...more }))
}

const commit = (startTs: Timestamp, commitTs: Timestamp, names: string) =>
  storage.execute(commitCommand({ context, keys: [...names].map(bytes), startTs, commitTs }))

function throwing(error: Error): never {
  throw error
}

/** The keys that are locked, with the kind of each lock. */
async function locked(): Promise<string[]> {
  const range = { startKey: bytes(''), endKey: bytes(''), limit: 0 }
  const found = await storage.scanLock({ context, maxVersion: maxTimestamp, ...range })
  return found.map(({ key, kind, startTs }) => `${text(key)} ${kind}@${startTs}`)
}

const inMemory = (name: string) => locks.get(encodeKey(bytes(name))) !== undefined

describe('a pessimistic lock is stored', () => {
  it('in memory while there is capacity, and on disk after that', async () => {
    await lock(5n, 'abcdefghij')
    expect(kv.writes).toEqual([])
    await lock(5n, 'k')
    expect([inMemory('j'), inMemory('k'), kv.writes.length]).toEqual([true, false, 1])
    expect(await locked()).toEqual([...'abcdefghijk'].map((name) => `${name} pessimistic@5`))
  })

  it.each([
    [{ pipelined: true, inMemory: false }],
    [{ pipelined: false, inMemory: true }],
    [{ pipelined: false, inMemory: false }],
  ])('on disk with %o, from the next request on', async (changed) => {
    await lock(5n, 'a')
    Object.assign(pessimisticLocks, changed)
    await lock(5n, 'b')
    expect([inMemory('a'), inMemory('b')]).toEqual([true, false])
    expect(await locked()).toEqual(['a pessimistic@5', 'b pessimistic@5'])
  })

  it('on disk after a heartbeat, or when a reader has pushed its min_commit_ts', async () => {
    await lock(5n, 'a')
    await storage.execute(txnHeartbeatCommand({ context, primary: bytes('a'), startTs: 5n, adviseLockTtlMs: 9000 }))
    expect(inMemory('a')).toBe(false)
    await lock(6n, 'b', { minCommitTs: 7n })
    const flags = { rollbackIfNotExist: false, forceSyncCommit: false, resolvingPessimisticLock: false }
    const status = checkTxnStatusCommand({
      context,
      primary: bytes('b'),
      lockTs: 6n,
      callerStartTs: 20n,
      currentTs: 0n,
      ...flags,
    })
    expect(await storage.execute(status)).toMatchObject({ minCommitTs: 'pushed', lock: { minCommitTs: 21n } })
    expect(inMemory('b')).toBe(false)
    expect(await locked()).toEqual(['a pessimistic@5', 'b pessimistic@6'])
  })
})

describe.each([
  ['in memory', () => plainMemoryLocks()],
  ['on disk', noMemoryLocks],
])('a pessimistic lock %s', (_, create) => {
  beforeEach(() => open(create()))

  it('can be committed', async () => {
    await lock(5n, 'ab')
    await prewrite(5n, 'ab')
    expect(await locked()).toEqual(['a put@5', 'b put@5'])
    expect([inMemory('a'), inMemory('b')]).toEqual([false, false])
    await commit(5n, 7n, 'ab')
    expect(text(await storage.get({ context, key: bytes('a'), version: 8n }))).toBe('a@5')
    expect(await locked()).toEqual([])
  })

  it('can be committed in one phase', async () => {
    await lock(5n, 'ab')
    expect(await prewrite(5n, 'ab', { tryOnePhase: true })).toMatchObject({ onePhaseCommitTs: 6n })
    expect(await locked()).toEqual([])
    expect(waits.releases).toEqual([{ startTs: 5n, commitTs: 6n, keys: [bytes('a'), bytes('b')] }])
  })

  it('does not block readers', async () => {
    await lock(5n, 'a')
    expect(await storage.get({ context, key: bytes('a'), version: 9n })).toBeUndefined()
  })

  it('is removed by its transaction, up to the statement that is undone', async () => {
    await lock(5n, 'a')
    await lock(5n, 'b', { forUpdateTs: 9n })
    const undo = { context, keys: [bytes('a'), bytes('b'), bytes('c')], startTs: 5n, forUpdateTs: 8n }
    await storage.execute(pessimisticRollbackCommand(undo))
    expect(await locked()).toEqual(['b pessimistic@5'])
    expect(waits.releases).toEqual([{ startTs: 5n, commitTs: 0n, keys: [bytes('a')] }])
  })

  it('a pessimistic rollback without keys removes the matching pessimistic locks in the whole region', async () => {
    await lock(5n, 'abcdefghijk')
    await lock(5n, 'b', { forUpdateTs: 9n })
    await lock(6n, 'l')
    await prewrite(5n, 'c')
    const everywhere = { context, keys: [], startTs: 5n, forUpdateTs: 8n }
    await storage.execute(pessimisticRollbackCommand(everywhere))
    expect(await locked()).toEqual(['b pessimistic@5', 'c put@5', 'l pessimistic@6'])
    expect(waits.releases.flatMap(({ keys }) => keys)).toEqual([...'adefghijk'].map(bytes))
  })

  it('ResolveLock without keys removes all pessimistic locks of the transaction', async () => {
    await lock(5n, 'abc')
    await lock(6n, 'd')
    await storage.execute(resolveLockCommand({ context, txns: new Map([[5n, 0n]]) }))
    expect(await locked()).toEqual(['d pessimistic@6'])
    const delayed = lock(5n, 'a')
    await expect(delayed).rejects.toMatchObject({ variant: 'PessimisticLockRolledBack' })
  })

  it('is removed when its range is deleted', async () => {
    await lock(5n, 'abcd')
    await storage.deleteRange({ context, startKey: bytes('b'), endKey: bytes('d') })
    expect(await locked()).toEqual(['a pessimistic@5', 'd pessimistic@5'])
  })

  it('returns the state of the keys in request order', async () => {
    await prewrite(1n, 'a')
    await commit(1n, 2n, 'a')
    const there = { exists: true, value: bytes('a@1') }
    const absent = { exists: false, value: undefined }
    expect(await lock(5n, 'bab', { returns: 'value' })).toEqual([absent, there, absent])
    expect(await lock(5n, 'ab', { returns: 'existence' })).toEqual([{ ...there, value: undefined }, absent])
    expect(await locked()).toEqual(['a pessimistic@5', 'b pessimistic@5'])
  })

  it('is acquired on all keys or on none', async () => {
    await lock(5n, 'c')
    await expect(lock(6n, 'abcd', { waitTimeoutMs: -1 })).rejects.toBeInstanceOf(KeyIsLockedError)
    await prewrite(7n, 'x')
    await commit(7n, 9n, 'x')
    await expect(lock(8n, 'abx')).rejects.toBeInstanceOf(MvccWriteConflictError)
    const insert = { keys: [{ key: bytes('a') }, { key: bytes('x'), mustNotExist: true }], forUpdateTs: 9n }
    await expect(lock(8n, '', insert)).rejects.toBeInstanceOf(AlreadyExistError)
    await prewrite(5n, 'c')
    await expect(lock(5n, 'ac')).rejects.toBeInstanceOf(LockTypeNotMatchError)
    expect(await locked()).toEqual(['c put@5'])
  })
})

it('is not reported as lost when its region has changed', async () => {
  const moved = { ...plainMemoryLocks(), get: () => throwing(new EpochNotMatchError(1, wholeRegion.epoch, [])) }
  open(moved)
  for (const command of [prewrite(5n, 'a'), lock(5n, 'a')]) {
    await expect(command).rejects.toBeInstanceOf(EpochNotMatchError)
  }
})

it.each([
  ['proposed', { pipelined: true, inMemory: false }, plainMemoryLocks],
  ['proposed', { pipelined: true, inMemory: true }, noMemoryLocks],
  ['applied', { pipelined: true, inMemory: true }, () => plainMemoryLocks({ maxLockCount: 0 })],
  ['applied', { pipelined: false, inMemory: true }, plainMemoryLocks],
])('is acknowledged when its write is %s, with %o', async (stage, changed, create) => {
  open(create())
  Object.assign(pessimisticLocks, changed)
  const { write } = kv
  let apply!: () => void
  kv.write = async (context, changes, onStage) => {
    onStage?.('proposed')
    await new Promise<void>((resolve) => {
      apply = resolve
    })
    return write(context, changes)
  }
  let hasResponded = false
  const running = lock(5n, 'a').then(() => {
    hasResponded = true
  })
  await flushPromises()
  expect(hasResponded).toBe(stage === 'proposed')
  apply()
  await running
})

it('rejects invalid requests', async () => {
  await expect(lock(0n, 'a')).rejects.toBeInstanceOf(InvalidTxnRequestError)
  await expect(lock(5n, 'a', { primary: bytes('') })).rejects.toBeInstanceOf(InvalidTxnRequestError)
  await expect(lock(5n, '', { keys: [{ key: bytes('k'.repeat(9000)) }] })).rejects.toBeInstanceOf(MvccKeyTooLargeError)
  expect(await lock(5n, '')).toEqual([])
  expect(await locked()).toEqual([])
})

describe('a lock wait', () => {
  it('ends with a conflict when the lock is released', async () => {
    await lock(5n, 'a')
    const waiting = lock(6n, 'ba', { isFirstLock: true, tag: bytes('tag') })
    const notified = expect(waiting).rejects.toMatchObject({
      variant: 'WriteConflict',
      startTs: 6n,
      conflictStartTs: 5n,
      conflictCommitTs: 8n,
      key: bytes('a'),
      primary: bytes('b'),
    })
    await flushPromises()
    expect(waits.waiting).toEqual([
      expect.objectContaining({ key: bytes('a'), startTs: 6n, lockTs: 5n, isFirstLock: true, tag: bytes('tag') }),
    ])
    await prewrite(5n, 'a')
    expect(waits.waiting).toHaveLength(1)
    await commit(5n, 8n, 'a')
    await notified
    await lock(6n, 'ba', { forUpdateTs: 8n })
    clock.assertIdle()
  })

  it('times out as set by the client and the configuration', async () => {
    await lock(5n, 'a')
    const begunAt = clock.now()
    for (const [waitTimeoutMs, waitedMs] of [
      [0, 1000],
      [300, 300],
      [5000, 1000],
      [-1, 0],
    ] as const) {
      const before = clock.now()
      const failed = expect(lock(6n, 'a', { waitTimeoutMs })).rejects.toMatchObject({ lockInfo: { startTs: 5n } })
      await clock.settle(failed, 10_000)
      expect(clock.now() - before).toBe(waitedMs)
    }
    pessimisticLocks.maxWaitMs = 50
    await clock.settle(expect(lock(6n, 'a')).rejects.toBeInstanceOf(KeyIsLockedError), 10_000)
    expect(clock.now() - begunAt).toBe(2350)
  })

  it('reports a deadlock', async () => {
    await lock(5n, 'a')
    const notified = expect(lock(6n, 'a')).rejects.toMatchObject({
      variant: 'Deadlock',
      startTs: 6n,
      lockTs: 5n,
      key: bytes('a'),
      deadlockKeyHash: 77n,
      chain: [],
    })
    await flushPromises()
    waits.endFirst({ type: 'deadlock', deadlockKeyHash: 77n, chain: [] })
    await notified
  })

  it('ends when the client cancels', async () => {
    await lock(5n, 'a')
    const client = new AbortController()
    const notified = expect(lock(6n, 'a', { context: { ...context, signal: client.signal } })).rejects.toThrow()
    await flushPromises()
    client.abort()
    await notified
    expect(waits.waiting).toEqual([])
  })

  it('is registered before the next command can release the lock', async () => {
    await lock(5n, 'a')
    await prewrite(5n, 'a')
    // Both are submitted together. The commit acquires the latch in the same step in which the lock request releases
    // it.
    const notified = expect(lock(6n, 'a')).rejects.toBeInstanceOf(MvccWriteConflictError)
    await commit(5n, 8n, 'a')
    await notified
    clock.assertIdle()
  })

  it('does not block the key for other commands', async () => {
    await lock(5n, 'a')
    const waiting = lock(6n, 'a')
    await flushPromises()
    expect(storage.pendingWriteBytes()).toBe(0)
    await prewrite(5n, 'a')
    const notified = expect(waiting).rejects.toBeInstanceOf(KeyIsLockedError)
    await clock.settle(notified, 10_000)
  })
})

describe('waiters are notified', () => {
  const rolledBack = [{ startTs: 5n, commitTs: 0n, keys: [bytes('a')] }]
  const keys = [bytes('a')]
  const startTs = 5n
  const check = { context, primary: bytes('a'), lockTs: 5n, callerStartTs: 0n, currentTs: maxTimestamp }
  const flags = { rollbackIfNotExist: true, forceSyncCommit: false }

  it.each([
    ['rollback', () => batchRollbackCommand({ context, keys, startTs })],
    ['cleanup', () => cleanupCommand({ context, key: bytes('a'), startTs, currentTs: 0n })],
    ['resolve lock', () => resolveLockCommand({ context, txns: new Map([[5n, 0n]]) })],
    ['resolve lock for given keys', () => resolveLockLiteCommand({ context, keys, startTs, commitTs: 0n })],
    ['check of secondary locks', () => checkSecondaryLocksCommand({ context, keys, startTs })],
    [
      'check of an expired transaction',
      () => checkTxnStatusCommand({ ...check, ...flags, resolvingPessimisticLock: false }),
    ],
  ])('of a %s', async (_, command) => {
    await lock(5n, 'a')
    await storage.execute<unknown>(command())
    expect(waits.releases).toEqual(rolledBack)
    expect(await locked()).toEqual([])
    // The second time, there is no lock to release.
    await storage.execute<unknown>(command())
    expect(waits.releases).toHaveLength(1)
  })

  it('lock waiters are woken when CheckTxnStatus removes an expired pessimistic lock', async () => {
    await lock(5n, 'a')
    const command = checkTxnStatusCommand({ ...check, ...flags, resolvingPessimisticLock: true })
    expect(await storage.execute(command)).toEqual({ type: 'pessimistic-rolled-back' })
    expect([await locked(), waits.releases]).toEqual([[], rolledBack])
  })

  it('of nothing by commands that keep the lock', async () => {
    await lock(5n, 'a')
    await prewrite(5n, 'a')
    await storage.execute(txnHeartbeatCommand({ context, primary: bytes('a'), startTs, adviseLockTtlMs: 9000 }))
    await storage.execute(batchRollbackCommand({ context, keys, startTs: 4n }))
    expect(waits.releases).toEqual([])
  })
})

it('writes only the required changes', async () => {
  await lock(5n, 'ab')
  await prewrite(5n, 'a')
  const changed = (changes: readonly Modify[]) => changes.map(({ type, cf }) => `${type} ${cf}`)
  expect(kv.writes.map(changed)).toEqual([['put lock']])
})

it('a blocked lock request also reports the expired locks of other transactions, with and without a wait', async () => {
  const at = (ms: number) => composeTimestamp(ms, 0)
  storage.concurrency.timestamps.recordIssued(at(10_000))
  await lock(at(1), 'abc')
  await lock(at(2), 'd')
  await prewrite(at(2), 'd')
  await lock(at(9000), 'e')
  await lock(at(3), 'f')

  for (const waitTimeoutMs of [-1, 100]) {
    const failure = lock(at(3), 'abcdefg', { waitTimeoutMs }).catch((error) => error)
    await flushPromises()
    await clock.advance(100)
    const { lockInfo, expiredLocks } = await failure
    expect([lockInfo, ...expiredLocks].map(({ key }) => text(key))).toEqual([...'abcd'])
  }
})

it.each([
  { owner: 'dead', primary: 'a', ttlMs: 3000, reportedCount: 0, remainingCount: 0 },
  { owner: 'alive', primary: 'a', ttlMs: 60_000, reportedCount: 0, remainingCount: 20 },
  { owner: 'decided in another region', primary: 'z', ttlMs: 3000, reportedCount: 19, remainingCount: 20 },
])('many expired locks of a transaction that is $owner', async ({ primary, ttlMs, reportedCount, remainingCount }) => {
  storage = storageOn([{ ...wholeRegion, endKey: encodeKey(bytes('y')) }]).storage
  const [startTs, now] = [composeTimestamp(1, 0), composeTimestamp(10_000, 0)]
  storage.concurrency.timestamps.recordIssued(now)
  const names = 'abcdefghijklmnopqrst'
  await lock(startTs, 'a', { primary: bytes(primary), lockTtlMs: ttlMs })
  await lock(startTs, names.slice(1), { primary: bytes(primary) })

  const error = await lock(now, names, { waitTimeoutMs: -1 }).catch((error) => error)
  expect(error.expiredLocks).toHaveLength(reportedCount)
  expect(await locked()).toHaveLength(remainingCount)
})

/** Locks key `a`, and expects the deadline to pass while the engine is reading. Resolves when the engine has responded. */
async function lockPastDeadline(startTs: Timestamp): Promise<void> {
  const open = kv.snapshot.bind(kv)
  kv.snapshot = async (kvContext) => {
    const snapshot = await open(kvContext)
    return { ...snapshot, get: (...args) => sleep(clock, 1000).then(() => snapshot.get(...args)) }
  }
  const locking = lock(startTs, 'a', { context: { ...context, maxExecutionDurationMs: 500 }, waitTimeoutMs: 60_000 })
  await expect(clock.settle(locking, 500)).rejects.toHaveProperty('reason', 'deadline is exceeded')
  await clock.settle(storage.awaitWritesInFlight(), 10_000)
}

describe('after its deadline, when the engine responds at last, a request', () => {
  it('acquires no in-memory lock', async () => {
    Object.assign(pessimisticLocks, { pipelined: true, inMemory: true })
    await lockPastDeadline(10n)
    await clock.settle(lock(20n, 'a', { waitTimeoutMs: -1 }), 10_000)
  })

  it('does not wait for the lock of another transaction', async () => {
    Object.assign(pessimisticLocks, { inMemory: false, maxWaitMs: 60_000 })
    await lock(10n, 'a')
    const wait = vi.spyOn(waits, 'wait')
    await lockPastDeadline(20n)
    expect(wait).not.toHaveBeenCalled()
  })
})
