import { createClient } from '@stratakv/client'
import { noTelemetry } from '@stratakv/core'
import * as pb from '@stratakv/proto/kvrpcpb'
import { flushPromises, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { allowHandPickedTimestamps } from '../../storage/test/hand-picked-timestamps.ts'
import { createTxnCommands } from '../src/txn-commands.ts'
import { openTestCluster, type TestCluster } from './client-txn/test-cluster.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const key = bytes('k')
const context = pb.Context.create({
  regionId: 2,
  regionEpoch: { confVer: 1, version: 1 },
  peer: { id: 3, storeId: 1, role: 0, isWitness: false },
})
const { LockResultNormal, LockResultLockedWithConflict, LockResultFailed } = pb.PessimisticLockKeyResultType

let clock: SimulatedClock
let cluster: TestCluster
let kv: ReturnType<typeof createTxnCommands>

beforeEach(async () => {
  clock = simulatedClock()
  cluster = await openTestCluster({ clock, random: seededRandom(1) }, { allowsAsyncCommit: true })
  allowHandPickedTimestamps(cluster.storage)
  kv = createTxnCommands(cluster.storage, (error) => expect.unreachable(String(error)))
})
afterEach(() => cluster.close())

async function lock(startVersion: bigint, more: Partial<pb.PessimisticLockRequest> = {}, assertion = 0) {
  const mutations = [pb.Mutation.create({ op: pb.Op.PessimisticLock, key, assertion: assertion as pb.Assertion })]
  const fields = { context, mutations, primaryLock: key, startVersion, forUpdateTs: startVersion, lockTtl: 20_000 }
  return kv.kvPessimisticLock(
    pb.PessimisticLockRequest.create({ ...fields, wakeUpMode: 1, ...more }),
    new AbortController(),
  )
}

/** Writes the start timestamp as the value. */
async function commit(startVersion: bigint, commitVersion: bigint, op: pb.Op = pb.Op.Put) {
  const mutations = [pb.Mutation.create({ op, key, value: bytes(`${startVersion}`) })]
  const fields = { context, mutations, primaryLock: key, startVersion, forUpdateTs: startVersion }
  expect((await kv.kvPrewrite(pb.PrewriteRequest.create(fields))).errors).toEqual([])
  expect(
    (await kv.kvCommit(pb.CommitRequest.create({ context, keys: [key], startVersion, commitVersion }))).error,
  ).toBeUndefined()
}

const rollBack = (startVersion: bigint, forUpdateTs = startVersion) =>
  kv.kvPessimisticRollback(pb.PessimisticRollbackRequest.create({ context, keys: [key], startVersion, forUpdateTs }))

const isFree = async () => (await lock(999n, { waitTimeout: -1 })).errors.length === 0

describe('WakeUpModeForceLock', () => {
  it('hands the lock to the waiters in the order of their start timestamps, with the newest value', async () => {
    expect((await lock(10n)).results).toMatchObject([{ type: LockResultNormal }])
    const granted: unknown[] = []
    for (const startTs of [13n, 11n, 12n])
      void lock(startTs).then(({ results: [result] }) =>
        granted.push([startTs, result!.lockedWithConflictTs, result!.value]),
      )
    for (const [index, startTs] of [10n, 11n, 12n].entries()) {
      await clock.advance(100)
      expect(granted).toHaveLength(index)
      await commit(startTs, 10n * startTs)
    }
    await flushPromises()
    expect(granted).toEqual([
      [11n, 100n, bytes('10')],
      [12n, 110n, bytes('11')],
      [13n, 120n, bytes('12')],
    ])
  })

  it('reports the conflict again to a retry, and keeps the commit above the conflicting version', async () => {
    await commit(20n, 30n)
    const expected = [
      { type: LockResultLockedWithConflict, lockedWithConflictTs: 30n, existence: true, value: bytes('20') },
    ]
    for (const _ of ['first', 'retry']) expect((await lock(10n)).results).toMatchObject(expected)
    expect((await lock(40n, { waitTimeout: -1 })).errors[0]!.locked).toMatchObject({
      lockForUpdateTs: 30n,
      minCommitTs: 31n,
    })
  })

  it('reports the current holder when the wait times out', async () => {
    await lock(10n)
    const [, last] = [lock(11n), lock(12n, { waitTimeout: 500 })]
    await clock.advance(100)
    await rollBack(10n)
    await clock.advance(400)
    expect(await last).toMatchObject({
      results: [{ type: LockResultFailed }],
      errors: [{ locked: { lockVersion: 11n } }],
    })
  })

  it('does not lock for a transaction that has given up its wait', async () => {
    await lock(10n)
    const waiting = lock(11n)
    await flushPromises()
    await rollBack(11n)
    await rollBack(10n)
    expect([(await waiting).results[0]!.type, await isFree()]).toEqual([LockResultFailed, true])
  })

  it.each([
    ['an insert of a key that exists by now', pb.Op.Put, {}, pb.Assertion.NotExist],
    [
      'lock_only_if_exists on a key that is deleted by now',
      pb.Op.Del,
      { lockOnlyIfExists: true, returnValues: true },
      0,
    ],
  ])('returns a write conflict for %s', async (_, op, more, assertion) => {
    await commit(20n, 30n, op)
    expect((await lock(10n, more, assertion)).errors).toMatchObject([{ conflict: { conflictCommitTs: 30n } }])
    expect(await isFree()).toBe(true)
  })

  it('does not lock for a transaction that was rolled back', async () => {
    await kv.kvCleanup(pb.CleanupRequest.create({ context, key, startVersion: 10n }))
    await commit(20n, 30n)
    expect([(await lock(10n)).results[0]!.type, await isFree()]).toEqual([LockResultFailed, true])
  })
})

it('the client does not commit if a delayed request has locked a newer version after its lock was lost', async () => {
  const { placementDriver } = cluster
  const client = createClient({
    rpc: cluster.connect(),
    placementDriver,
    clock,
    random: seededRandom(2),
    telemetry: noTelemetry(),
  })
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, 60_000)
  const txn = await settle(client.begin({ mode: 'pessimistic' }))
  await settle(txn.getForUpdate(key))
  await rollBack(txn.startTs)
  await settle(client.txn((other) => other.put(key, 'other')))
  expect((await lock(txn.startTs)).results[0]!.type).toBe(LockResultLockedWithConflict)
  txn.put(key, 'lost update')
  await expect(settle(txn.commit())).rejects.toMatchObject({ name: 'TransactionRolledBackError' })
  await settle(client.close())
})
