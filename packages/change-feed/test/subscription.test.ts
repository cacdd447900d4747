import { v2 } from '@stratakv/api-v2'
import { randomBelow } from '@stratakv/core'
import { createLock, encodeKey, MvccTxn } from '@stratakv/mvcc'
import { flushPromises, forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { bytes, CapturedStore, defaultRequest, formatEvent, TestStream } from './support/captured-store.ts'
import { TestTransactions } from './support/transactions.ts'

const put = (key: string, value: string) => ({ kind: 'put', key, value }) as const

/** Subscribes, and returns the emitted events. */
async function collectEvents(store: CapturedStore, request: Partial<typeof defaultRequest> = {}) {
  const stream = new TestStream(store)
  const subscription = store.capture.subscribe({ ...defaultRequest, ...request }, stream.queue)
  await flushPromises()
  const lines = stream.read().flatMap(formatEvent)
  return { lines, stream, subscription }
}

describe('the incremental scan of a new subscription', () => {
  it('finds the current prewrites and all newer versions, newest first', async () => {
    const store = new CapturedStore()
    const transactions = new TestTransactions(store.regions)
    await transactions.commitOnePhase(10n, 11n, [put('a', 'one'), put('b', 'one')])
    await transactions.commitOnePhase(20n, 21n, [put('a', 'two'), put('c', 'x'.repeat(300))])
    await transactions.commitOnePhase(30n, 31n, [{ kind: 'delete', key: 'a' }])
    await transactions.prewrite(40n, [put('b', 'y'.repeat(400))])
    expect((await collectEvents(store, { checkpoint: 11n, includeOldValues: true })).lines).toEqual([
      'committed delete a start 30 commit 31 before two',
      'committed put a = two start 20 commit 21 before one',
      'prewrite put b = 400 bytes start 40 before one',
      'committed put c = 300 bytes start 20 commit 21',
      'initialized',
    ])
  })

  it('a CDC subscription receives only rows in its requested key range, during and after the incremental scan', async () => {
    const store = new CapturedStore()
    const transactions = new TestTransactions(store.regions)
    await transactions.commitOnePhase(10n, 11n, [put('a', '1'), put('b', '2'), put('c', '3')])
    const { lines, stream } = await collectEvents(store, { range: { start: bytes('b'), end: bytes('c') } })
    expect(lines).toEqual(['committed put b = 2 start 10 commit 11', 'initialized'])
    await transactions.commitOnePhase(20n, 21n, [put('a', '1'), put('b', '2'), put('c', '3')])
    expect(stream.read().flatMap(formatEvent)).toEqual(['committed put b = 2 start 20 commit 21'])
  })

  it('of raw keys finds all versions, including deletions', async () => {
    const apiVersion = v2()
    const store = new CapturedStore({ apiVersion })
    const write = (key: string, timestamp: bigint, value: Uint8Array) => {
      const stored = apiVersion.rawVersions!.versionKey(apiVersion.encodeRawKey(bytes(key)), timestamp)
      return store.regions.write({ regionId: 1 }, [{ type: 'put', cf: 'default', key: stored, value }])
    }
    for (let timestamp = 1n; timestamp <= 20n; timestamp++) {
      await write('r123a', timestamp, apiVersion.encodeRawValue(bytes(`${timestamp}`), 0))
    }
    await write('r123b', 21n, apiVersion.encodeRawValue(bytes('gone'), 1))
    await write('r123c', 3n, apiVersion.encodeRawValue(bytes('old'), 0))
    await write('r123d', 22n, apiVersion.rawVersions!.tombstone)
    await write('x123e', 23n, bytes('of a transaction'))
    expect((await collectEvents(store, { mode: 'raw', checkpoint: 10n })).lines).toEqual([
      ...Array.from({ length: 10 }, (_, at) => `committed put r123a = ${20 - at} start ${20 - at} commit ${20 - at}`),
      'committed put r123b = gone start 21 commit 21 expires 1',
      'committed delete r123d start 22 commit 22',
      'initialized',
    ])
  })

  it('is rejected if the requested changes may have been garbage collected', async () => {
    const store = new CapturedStore()
    store.safePoint = 100n
    const { stream } = await collectEvents(store, { checkpoint: 99n })
    expect((await collectEvents(store, { checkpoint: 99n })).lines).toEqual(['ended: CheckpointBelowSafePointError'])
    expect((await collectEvents(store, { checkpoint: 100n })).lines).toEqual(['initialized'])
    store.safePoint = new Error('unreachable')
    expect((await collectEvents(store, { checkpoint: 100n })).lines).toEqual(['ended: ServerIsBusyError'])
    expect(stream.read()).toEqual([])
  })

  it('a new CDC subscription is rejected with ServerIsBusy if too many incremental scans are pending', async () => {
    const store = new CapturedStore({ maxScanCount: 2 })
    const stream = new TestStream(store)
    for (const requestId of [1, 2, 3]) store.capture.subscribe({ ...defaultRequest, requestId }, stream.queue)
    await flushPromises()
    expect(stream.read().flatMap(formatEvent).sort()).toEqual([
      'ended: ServerIsBusyError',
      'initialized',
      'initialized',
    ])
  })
})

describe('a subscription', () => {
  it('ends with an error that indicates how to resume', async () => {
    const store = new CapturedStore()
    const epoch = { confVer: 1, version: 1 }
    const before = await collectEvents(store)
    expect((await collectEvents(store, { epoch: { confVer: 1, version: 9 } })).lines).toEqual([
      'ended: EpochNotMatchError',
    ])
    expect((await collectEvents(store, { regionId: 3 })).lines).toEqual(['ended: RegionNotFoundError'])
    await store.regions.split(1, bytes('m'), { regionId: 4, peerIds: [5] })
    const [ended] = before.stream.read()
    expect(ended).toMatchObject({ type: 'ended', error: { code: 'REGION_EPOCH_NOT_MATCH', requestEpoch: epoch } })
    expect(ended).toMatchObject({ error: { currentRegions: [{ id: 1 }, { id: 4 }] } })

    const current = { epoch: { confVer: 1, version: 2 } }
    const left = await collectEvents(store, { ...current, regionId: 4 })
    const right = await collectEvents(store, current)
    await store.regions.merge(4, 1)
    expect(left.stream.read().flatMap(formatEvent)).toEqual(['ended: EpochNotMatchError'])
    expect(right.stream.read().flatMap(formatEvent)).toEqual(['ended: EpochNotMatchError'])

    const { version } = store.regions.regions[0]!.epoch
    const last = await collectEvents(store, { epoch: { confVer: 1, version } })
    await store.regions.transferAway(1)
    expect(last.stream.read().flatMap(formatEvent)).toEqual(['ended: NotLeaderError'])
    expect((await collectEvents(store, { epoch: { confVer: 1, version } })).lines).toEqual(['ended: NotLeaderError'])
    expect(store.observerCount).toBe(0)
    expect(store.memory.usedBytes).toBe(0)
  })

  it('observes writes only while it is active', async () => {
    const store = new CapturedStore()
    expect(store.observerCount).toBe(0)
    const { subscription, stream } = await collectEvents(store)
    expect(store.observerCount).toBe(1)
    await new TestTransactions(store.regions).prewrite(1n, [put('a', 'x')])
    subscription.end()
    expect(store.observerCount).toBe(0)
    expect(stream.read()).toEqual([])
    expect(store.memory.usedBytes).toBe(0)
  })

  it('receives resolved timestamps after the changes that they cover, and fewer if it reads slowly', async () => {
    const store = new CapturedStore()
    store.resolvedTs = 5n
    const { lines, stream } = await collectEvents(store)
    expect(lines).toEqual(['initialized', 'resolved 5'])
    const transactions = new TestTransactions(store.regions)
    store.capture.resolve(1, 6n)
    store.capture.resolve(1, 7n)
    await transactions.commitOnePhase(8n, 9n, [put('a', 'x')])
    store.capture.resolve(1, 10n)
    store.capture.resolve(1, 4n)
    expect(stream.read().flatMap(formatEvent)).toEqual(['resolved 7', 'committed put a = x start 8 commit 9'])
    store.capture.resolve(1, 11n)
    expect(stream.read().flatMap(formatEvent)).toEqual(['resolved 11'])
  })

  it('a CDC subscription whose client does not read ends with a Congested error and releases its memory, without blocking writes', async () => {
    const store = new CapturedStore({ memoryBytes: 100_000 })
    const slow = await collectEvents(store)
    const fast = await collectEvents(store)
    const transactions = new TestTransactions(store.regions)
    const value = 'v'.repeat(1000)
    for (let at = 0n; at < 200n; at++) {
      await transactions.commitOnePhase(2n * at + 1n, 2n * at + 2n, [put(`k${at}`, value)])
      expect(store.memory.usedBytes).toBeLessThanOrEqual(100_000)
      if (at % 2n === 0n) fast.stream.read()
    }
    expect(slow.stream.read().flatMap(formatEvent)).toEqual(['ended: ChangeFeedError'])
    expect(fast.subscription.isEnded).toBe(false)
  })
})

describe('a scan', () => {
  it('after a region error, a running incremental scan emits no more rows, and queued scans fail or are cancelled', async () => {
    const store = new CapturedStore({ scanConcurrency: 1 })
    const mutations = Array.from({ length: 8 }, (_, at) => put(`k${at}`, 'v'.repeat(1 << 20)))
    const transactions = new TestTransactions(store.regions)
    for (const mutation of mutations) await transactions.commitOnePhase(1n, 2n, [mutation])
    const running = new TestStream(store)
    store.capture.subscribe(defaultRequest, running.queue)
    const queued = store.capture.subscribe({ ...defaultRequest, requestId: 8 }, running.queue)
    store.capture.subscribe({ ...defaultRequest, requestId: 9 }, running.queue).end()
    await flushPromises()
    await store.regions.split(1, encodeKey(bytes('b')), { regionId: 4, peerIds: [5] })
    expect(running.read().map(({ type }) => type)).toEqual(['rows', 'rows', 'rows', 'rows', 'ended'])
    await flushPromises()
    expect([queued.isEnded, running.read().flatMap(formatEvent)]).toEqual([true, ['ended: EpochNotMatchError']])
    expect([store.observerCount, store.memory.usedBytes]).toEqual([0, 0])
  })

  it('subscribers that do not read take neither the scan slots nor all memory from another', async () => {
    const store = new CapturedStore({ scanConcurrency: 1, maxScanCount: 3, memoryBytes: 8 << 20 })
    const transactions = new TestTransactions(store.regions)
    for (let at = 0; at < 8; at++) await transactions.commitOnePhase(1n, 2n, [put(`k${at}`, 'v'.repeat(1 << 20))])
    for (let count = 0; count < 8; count++) {
      const { queue } = new TestStream(store)
      for (const requestId of [1, 2, 3]) store.capture.subscribe({ ...defaultRequest, requestId }, queue)
      await flushPromises()
    }
    expect(store.memory.usedBytes).toBeGreaterThan(store.memory.limitBytes)
    const { lines, stream } = await collectEvents(store, { checkpoint: 2n })
    await transactions.commitOnePhase(3n, 4n, [put('a', 'new')])
    expect([...lines, ...stream.read().flatMap(formatEvent)]).toEqual([
      'initialized',
      'committed put a = new start 3 commit 4',
    ])
  })

  it('an incremental scan reads the old value for a stale lock that is older than the latest commit', async () => {
    const store = new CapturedStore()
    const transactions = new TestTransactions(store.regions)
    await transactions.commitOnePhase(1n, 2n, [put('a', 'old')])
    await transactions.commitOnePhase(10n, 11n, [put('a', 'new')])
    const txn = new MvccTxn(10n)
    txn.putLock(encodeKey(bytes('a')), createLock({ kind: 'delete', primary: bytes('a'), startTs: 10n, ttlMs: 1 }))
    await store.regions.write({ regionId: 1 }, txn.changes)
    const { lines } = await collectEvents(store, { checkpoint: 11n, includeOldValues: true })
    expect(lines).toEqual(['prewrite delete a start 10 before old', 'initialized'])
  })

  it('waits for a slow reader', async () => {
    const store = new CapturedStore()
    const transactions = new TestTransactions(store.regions)
    const value = 'v'.repeat(100_000)
    for (let at = 0n; at < 100n; at++) {
      await transactions.commitOnePhase(2n * at + 1n, 2n * at + 2n, [put(`k${at}`, value)])
    }
    const stream = new TestStream(store)
    store.capture.subscribe(defaultRequest, stream.queue)
    await flushPromises()
    expect(stream.queue.reservedBytes).toBeGreaterThan(4_000_000)
    expect(stream.queue.reservedBytes).toBeLessThan(6_000_000)
    let rowCount = 0
    let isInitialized = false
    while (!isInitialized) {
      for (const event of stream.read()) {
        if (event.type === 'rows') rowCount += event.rows.length
        isInitialized ||= event.type === 'initialized'
      }
      await flushPromises()
    }
    expect(rowCount).toBe(100)
  })
})

/** A write as `committed`, or as a `prewrite` with its `commit`. */
interface Commit {
  readonly key: string
  readonly startTs: bigint
  readonly commitTs: bigint
  readonly value: string
}

it('emits every change exactly once, whenever a subscription starts', async () => {
  await forSeeds(100, async (_seed, random) => {
    const later = async () => {
      for (let count = randomBelow(random, 8); count > 0; count--) await Promise.resolve()
    }
    const store = new CapturedStore({ beforeNotify: later })
    const transactions = new TestTransactions(store.regions)
    const commits: Commit[] = []
    let now = 0n

    /** Changes one key repeatedly, concurrently with the writers of other keys. */
    const change = async (key: string) => {
      for (let count = 0; count < 6; count++) {
        await later()
        const startTs = ++now
        const value = randomBelow(random, 2) === 0 ? `${startTs}` : `${startTs}`.padEnd(300, '.')
        const way = randomBelow(random, 5)
        if (way === 0) {
          const commitTs = ++now
          await transactions.commitOnePhase(startTs, commitTs, [put(key, value)])
          commits.push({ key, startTs, commitTs, value })
          continue
        }
        await transactions.prewrite(startTs, [put(key, value)])
        await later()
        if (way === 1) await transactions.rollback(startTs, [key])
        else {
          const commitTs = ++now
          await transactions.commit(startTs, commitTs, [key])
          commits.push({ key, startTs, commitTs, value })
        }
      }
    }

    const streams: { readonly stream: TestStream; readonly checkpoint: bigint }[] = []
    const subscribe = async (requestId: number) => {
      for (let count = randomBelow(random, 60); count > 0; count--) await Promise.resolve()
      const checkpoint = randomBelow(random, 2) === 0 ? 0n : now
      const stream = new TestStream(store)
      streams.push({ stream, checkpoint })
      store.capture.subscribe(
        { ...defaultRequest, requestId, checkpoint, includeOldValues: randomBelow(random, 2) === 0 },
        stream.queue,
      )
    }
    await Promise.all([change('a'), change('b'), change('c'), subscribe(1), subscribe(2), subscribe(3)])
    await flushPromises()

    for (const { stream, checkpoint } of streams) {
      const rows = stream.read().flatMap((event) => (event.type === 'rows' ? event.rows : []))
      const names = rows.map((row) => `${row.stage} ${row.key} ${row.startTs}`)
      expect(names.length, 'nothing twice').toBe(new Set(names).size)
      const seen = rows
        .filter(({ stage, commitTs }) => (stage === 'commit' || stage === 'committed') && commitTs > checkpoint)
        .map((row) => {
          const prewrite = rows.find(({ stage, startTs }) => stage === 'prewrite' && startTs === row.startTs)
          const value = row.stage === 'committed' ? row.value : prewrite?.value
          return `${row.key} ${row.startTs} ${row.commitTs} ${value}`
        })
      const all = commits
        .filter(({ commitTs }) => commitTs > checkpoint)
        .map(({ key, startTs, commitTs, value }) => `${bytes(key)} ${startTs} ${commitTs} ${bytes(value)}`)
      expect(seen.sort()).toEqual(all.sort())
    }
  })
})
