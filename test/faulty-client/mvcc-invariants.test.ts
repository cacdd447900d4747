import assert from 'node:assert/strict'
import { composeTimestamp, emptyBytes, type Random, type Timestamp } from '@stratakv/core'
import { isProtectedRollback, type KeyHistory } from '@stratakv/mvcc'
import { IsolationLevel, Mutation, Op } from '@stratakv/proto/kvrpcpb'
import { internalsOf } from '@stratakv/server/internal'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { FindingList } from '../../packages/admin/src/doctor/finding.ts'
import { MvccRecordChecker } from '../../packages/admin/src/doctor/mvcc-record-checker.ts'
import { randomRequest } from './random-requests.ts'
import { type Fields, storedTimestamps, type WireNode, wireNode } from './wire-node.ts'

const afterAllKeys = Uint8Array.of(0xff)

const text = (value: Uint8Array | undefined) => value && Buffer.from(value).toString()

interface Commit {
  readonly commitTs: Timestamp
  readonly startTs: Timestamp
  readonly kind: string
  readonly value: string | undefined
}

/** Everything that was ever decided on one key. Unlike the store, it forgets nothing in GC. */
class KeyModel {
  /** Oldest first. */
  readonly commits: Commit[] = []
  readonly #rolledBack = new Set<Timestamp>()

  /** Checks the invariants of docs/request-limits.md, and learns the new records. */
  update({ lock, writes, values }: KeyHistory, safePoint: Timestamp): void {
    const records = [...(lock === undefined ? [] : [lock]), ...writes.map(({ write }) => write)]
    assert.equal(new Set(records.map(({ startTs }) => startTs)).size, records.length, 'a transaction has two records')
    const longPuts = records.filter(({ kind, shortValue }) => kind === 'put' && shortValue === undefined)
    assert.deepEqual(values.map(({ startTs }) => startTs).sort(), longPuts.map(({ startTs }) => startTs).sort())

    const rolledBack = new Set<Timestamp>()
    for (const { commitTs, write } of writes.toReversed()) {
      const { kind, startTs, shortValue } = write
      if (isProtectedRollback(write) || write.hasOverlappedRollback) rolledBack.add(commitTs)
      if (kind === 'rollback') continue
      const value = text(shortValue ?? values.find((each) => each.startTs === startTs)?.value)
      this.#checkCommit({ commitTs, startTs, kind, value })
    }
    for (const { commitTs, startTs } of this.commits)
      assert(commitTs <= safePoint || writes.some(({ write }) => write.startTs === startTs), 'a commit is lost')
    for (const startTs of this.#rolledBack) assert(startTs < safePoint || rolledBack.has(startTs), 'a rollback is lost')
    for (const startTs of rolledBack) this.#rolledBack.add(startTs)
  }

  valueAt(version: Timestamp): string | undefined {
    return this.commits.findLast(({ commitTs, kind }) => commitTs <= version && kind !== 'lock')?.value
  }

  #checkCommit(commit: Commit): void {
    const { commitTs, startTs, kind, value } = commit
    const known = this.commits.find((each) => each.startTs === startTs)
    if (known !== undefined) {
      assert.deepEqual(commit, known)
      return
    }
    assert(commitTs > startTs, 'a transaction has committed before its start')
    assert(commitTs > (this.commits.at(-1)?.commitTs ?? 0n), 'a commit is not above the earlier ones')
    assert(!this.#rolledBack.has(startTs), 'a transaction has committed after its rollback')
    assert(kind !== 'put' || value?.startsWith(`${startTs} `), "a commit has another transaction's value")
    this.commits.push(commit)
  }
}

/** Reads the committed values with gets and with a scan, past any lock. */
async function checkReads(world: WireNode, models: ReadonlyMap<Uint8Array, KeyModel>, version: Timestamp) {
  const context = { ...world.wireContext, isolationLevel: IsolationLevel.RC }
  for (const [key, model] of models) {
    const { value, notFound } = await world.send('kvGet', { context, key, version })
    assert.equal(notFound ? undefined : text(value), model.valueAt(version))
  }
  const { pairs } = await world.send('kvScan', { context, version, limit: 10 })
  assert.deepEqual(
    pairs.map(({ value }) => text(value)),
    [...models.values()].flatMap((model) => model.valueAt(version) ?? []),
  )
}

async function doctorFindings({ node, engine, clock }: WireNode) {
  // The write-back buffer is flushed meanwhile.
  await clock.advance(1000)
  const findings = new FindingList()
  await new MvccRecordChecker(engine, { apiVersion: 'V1', regions: node.store.regions }, findings, () => {}).run()
  return findings.all
}

/** Returns the number of commits. */
async function runFaultyClient(random: Random): Promise<number> {
  const oneIn = (count: number) => random.uint32() % count === 0
  await using world = await wireNode({ 'pessimistic-txn.in-memory': oneIn(2), 'pessimistic-txn.pipelined': true })
  const keys = [Buffer.from('a'), Buffer.from('b')]
  const models = new Map(keys.map((key) => [key, new KeyModel()]))
  let timestamps = [await world.now()]
  let safePoint = 0n
  let lockHolders: Timestamp[] = []
  let commitCount = 0
  const check = async () => {
    await world.settle(internalsOf(world.node.store).storage.awaitWritesInFlight())
    const limit = composeTimestamp(world.clock.unixMs() + 1000, 0)
    lockHolders = []
    for (const [key, model] of models) {
      const history = await world.history(key)
      const knownCount = model.commits.length
      model.update(history, safePoint)
      commitCount += model.commits.length - knownCount
      assert(
        storedTimestamps(history).every((each) => each < limit),
        'a timestamp in the future is stored',
      )
      if (history.lock !== undefined) lockHolders.push(history.lock.startTs)
    }
    await checkReads(world, models, timestamps[random.uint32() % timestamps.length]!)
  }

  for (let step = 0; step < 300; step++) {
    if (oneIn(4)) timestamps = [...timestamps.slice(-4), await world.now()]
    const requests = Array.from({ length: oneIn(4) ? 3 : 1 }, () =>
      randomRequest(random, keys, timestamps, lockHolders),
    )
    if (oneIn(60)) {
      requests.unshift(['kvDeleteRange', { startKey: emptyBytes, endKey: afterAllKeys }])
      for (const key of keys) models.set(key, new KeyModel())
    }
    await world.settle(Promise.all(requests.map(world.start)))
    await check()
    if (!oneIn(40)) continue
    safePoint = timestamps[0]!
    await world.collectGarbage(safePoint)
    await check()
  }

  for (const startVersion of lockHolders) await world.send('kvResolveLock', { startVersion })
  await world.clock.advance(1000)
  safePoint = await world.now()
  timestamps = [safePoint]
  await world.collectGarbage(safePoint)
  await check()
  expect(lockHolders).toEqual([])
  for (const [key, model] of models)
    expect((await world.history(key)).writes).toHaveLength(model.valueAt(safePoint) === undefined ? 0 : 1)
  expect(await doctorFindings(world)).toEqual([])
  return commitCount
}

it('keeps the MVCC invariants under a client that ignores the protocol, through GC', () =>
  forSeeds(50, async (_, random) => expect(await runFaultyClient(random)).toBeGreaterThan(0)))

describe('a faulty client cannot', () => {
  const key = Buffer.from('key')
  const put = (value: string) => Mutation.create({ op: Op.Put, key, value: Buffer.from(value.repeat(300)) })
  const prewrite = (world: WireNode, startVersion: Timestamp, fields: Fields<'kvPrewrite'> = {}) =>
    world.send('kvPrewrite', { mutations: [put('1')], primaryLock: key, startVersion, ...fields })
  const commit = async (world: WireNode, startVersion: Timestamp, commitVersion?: Timestamp) =>
    world.send('kvCommit', { keys: [key], startVersion, commitVersion: commitVersion ?? (await world.now()) })

  it.each(['skip_constraint_check', 'a pessimistic lock'])('commit a transaction twice with %s', async (means) => {
    await using world = await wireNode()
    const startVersion = await world.now()
    await prewrite(world, startVersion)
    await commit(world, startVersion)
    const forUpdateTs = means === 'a pessimistic lock' ? await world.now() : 0n
    const mutations = [Mutation.create({ op: Op.PessimisticLock, key })]
    if (forUpdateTs) await world.send('kvPessimisticLock', { mutations, primaryLock: key, startVersion, forUpdateTs })
    await prewrite(world, startVersion, { mutations: [put('2')], skipConstraintCheck: true, forUpdateTs })
    await commit(world, startVersion)
    await world.collectGarbage(await world.now())
    expect(text((await world.send('kvGet', { key, version: await world.now() })).value)).toBe('1'.repeat(300))
  })

  it("replace another transaction's commit record, but can commit at PD's next timestamp", async () => {
    await using world = await wireNode()
    const [first, second] = [await world.now(), await world.now()]
    const commitVersion = second + 1000n
    await prewrite(world, first)
    await commit(world, first, commitVersion)
    expect((await prewrite(world, second, { skipConstraintCheck: true })).regionError).toBeDefined()
    await world.clock.advance(200)
    await prewrite(world, second, { skipConstraintCheck: true })
    expect((await commit(world, second, commitVersion)).error?.commitTsExpired).toBeDefined()
    expect((await commit(world, second)).error).toBeUndefined()
  })

  it.each([1, 100])(
    'undo a rollback by committing at its timestamp, or grow a lock with %i rollbacks',
    async (count) => {
      await using world = await wireNode()
      const startVersion = await world.now()
      await prewrite(world, startVersion)
      const last = startVersion + BigInt(count)
      for (let ts = startVersion + 1n; ts <= last; ts++) await world.send('kvCleanup', { key, startVersion: ts })
      expect((await world.history(key)).lock!.rollbackTs).toHaveLength(Math.min(count, 64))
      await commit(world, startVersion, last)
      expect((await prewrite(world, last)).errors[0]?.conflict).toBeDefined()
    },
  )

  it('undo a rollback whose start timestamp has become the safe point', async () => {
    await using world = await wireNode()
    const startVersion = await world.now()
    await world.send('kvCleanup', { key, startVersion })
    await world.collectGarbage(startVersion)
    expect((await prewrite(world, startVersion)).errors[0]?.conflict).toBeDefined()
  })

  it('leave a value behind by repeating a key in a prewrite', async () => {
    await using world = await wireNode()
    await prewrite(world, await world.now(), { mutations: [put('1'), Mutation.create({ op: Op.Del, key })] })
    expect(await world.history(key)).toMatchObject({ lock: { kind: 'delete' }, values: [] })
  })

  it('commit a key whose value a concurrent range deletion removes', async () => {
    await using world = await wireNode()
    const outcomes = new Set<string>()
    for (let delay = 0; delay < 200; delay += 4) {
      const [startVersion, commitVersion] = [await world.now(), await world.now()]
      await prewrite(world, startVersion)
      const deleted = world.start(['kvDeleteRange', { endKey: afterAllKeys }])
      for (let turn = 0; turn < delay; turn++) await undefined
      const { regionError } = await commit(world, startVersion, commitVersion)
      await world.settle(deleted)
      outcomes.add(regionError?.readIndexNotReady?.reason ?? '')
      expect(await world.history(key)).toEqual({ lock: undefined, writes: [], values: [] })
    }
    expect(outcomes).toContain('a range that contains the key is being deleted')
  })
})
