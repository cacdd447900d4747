// @module-tag slow

import { keyspaceKey } from '@stratakv/api-v2'
import { SafeTimestamps } from '@stratakv/change-feed'
import { CallRejectedError, type ChangeBatch, ChangesExpiredError, type ChangesOptions } from '@stratakv/client'
import { DataIsNotReadyError, noTelemetry, sleep, type Timestamp } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { appendTs, encodeKey } from '@stratakv/mvcc'
import { openPlacementDriver } from '@stratakv/pd-server'
import { dataKey } from '@stratakv/raftstore'
import type { ConfigInput } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import {
  type CommitRequest,
  cleanupCommand,
  commitCommand,
  type PrewriteRequest,
  prewriteCommand,
  txnHeartbeatCommand,
} from '@stratakv/storage'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { ResolvedTs } from '../../src/modules/resolved-ts.ts'
import { openSimulatedOnDisk } from '../support/simulated-node.ts'
import { bytes } from '../support/test-node.ts'

const minuteMs = 60_000
const lockTtlMs = 3000

function commitOf({ context, keys, startTs }: Omit<CommitRequest, 'commitTs'>, commitTs: Timestamp) {
  return commitCommand({ context, keys, startTs, commitTs })
}

/** A real node on a simulated clock, for the guarantees of docs/guides/changes.md. */
async function openNode(config: ConfigInput = {}) {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const random = seededRandom(1)
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const engine = createMemoryEngine()
  const logEngine = createMemoryRaftLog()
  const node = await openSimulatedOnDisk({ clock, random, config }, { engine, raftLog: logEngine, placementDriver: pd })
  onTestFinished(async () => {
    await node.close()
    await pd.close()
    clock.assertIdle()
  })
  const now = () => pd.timestamps(1)
  const contextOf = async (key: Uint8Array) => ({ kv: { regionId: (await pd.regionByKey(encodeKey(key)))!.region.id } })
  const put = (key: string) => node.txn((txn) => txn.put(key, 'v'))

  /** Locks the keys, each with itself as the value. The first is the primary. */
  async function prewrite(keys: readonly Uint8Array[], more: Partial<PrewriteRequest> = {}) {
    const primary = keys[0]!
    const mutations = keys.map((key) => ({ kind: 'put' as const, key, value: key }))
    const request = { context: await contextOf(primary), mutations, primary, startTs: await now(), lockTtlMs, ...more }
    await internalsOf(node.store).storage.execute(prewriteCommand(request))
    return { ...request, keys }
  }

  async function staleRead(key: Uint8Array, version: Timestamp) {
    const kv = { ...(await contextOf(key)).kv, staleReadTs: version }
    return internalsOf(node.store).storage.get({ context: { kv, isolation: 'rc' }, key, version })
  }

  /** Consumes a feed in the background, and gives it 100 ms to start. */
  async function follow(options: ChangesOptions = {}) {
    const stop = new AbortController()
    const feed = { batches: [] as ChangeBatch[], keys: [] as string[], error: undefined as unknown, stop }
    async function read() {
      for await (const batch of node.changes({ ...options, signal: stop.signal }).batches()) {
        feed.batches.push(batch)
        feed.keys.push(...batch.changes.map(({ key }) => new TextDecoder().decode(key)))
      }
    }
    read().catch((error: unknown) => {
      feed.error = error
    })
    await clock.advance(100)
    return feed
  }
  return { clock, pd, engine, logEngine, node, now, put, prewrite, staleRead, follow }
}

describe('an abandoned lock', () => {
  it.each([
    ['outside the prefix', {}, bytes('order/1')],
    ['in another keyspace', { 'storage.api-version': 2 }, keyspaceKey('txn', 7, bytes('a'))],
    ['with resolved-ts.enable off', { 'resolved-ts.enable': false }, bytes('order/1')],
  ] as const)('%s delays a feed by at most its TTL plus 10 s', async (_name, config, locked) => {
    const { clock, put, prewrite, follow } = await openNode(config)
    const feed = await follow({ prefix: 'outbox/' })
    await prewrite([locked])
    await put('outbox/1')
    await clock.advance(lockTtlMs)
    expect(feed.keys).toEqual([])
    await clock.advance(10_000)
    expect(feed.keys).toEqual(['outbox/1'])
  })

  it('delays stale reads by at most its TTL plus 10 s, and follows the outcome of its primary', async () => {
    const { clock, node, now, prewrite, staleRead } = await openNode()
    const [primary, secondary, uncommitted] = [bytes('a'), bytes('b'), bytes('c')]
    const committed = await prewrite([primary, secondary])
    await internalsOf(node.store).storage.execute(commitOf({ ...committed, keys: [primary] }, await now()))
    await prewrite([uncommitted])
    for (let count = 0; count < 20; count++) await prewrite([bytes(`more/${count}`)])
    await node.store.split(node.store.regions[0]!, [encodeKey(secondary)])
    const version = await now()

    await clock.advance(lockTtlMs + 10_000)
    expect(await staleRead(secondary, version)).toEqual(secondary)
    expect(await staleRead(uncommitted, version)).toBeUndefined()
  })

  it('is not confused with the lock of a transaction that sends heartbeats', async () => {
    const { clock, node, now, prewrite, follow } = await openNode()
    const feed = await follow()
    const key = bytes('a')
    const value = bytes('v'.repeat(300))
    const txn = await prewrite([key, bytes('b')], {
      mutations: [key, bytes('b')].map((key) => ({ kind: 'put', key, value })),
    })
    await internalsOf(node.store).storage.execute(
      txnHeartbeatCommand({
        context: txn.context,
        primary: txn.primary,
        startTs: txn.startTs,
        adviseLockTtlMs: minuteMs,
      }),
    )
    await clock.advance(50_000)
    await internalsOf(node.store).storage.execute(commitOf(txn, await now()))
    await clock.advance(100)
    expect(feed.batches.flatMap(({ changes }) => changes.map((change) => change.value))).toEqual([value, value])
  })
})

it('a follower must apply a one-phase commit before it serves a safe timestamp above it', async () => {
  const { node, prewrite } = await openNode()
  const { timestamps } = node.module<ResolvedTs>('resolved-ts').manager!
  await timestamps.advance()
  const [before] = timestamps.states()
  await prewrite([bytes('a')], { tryOnePhase: true })
  await timestamps.advance()
  const [after] = timestamps.states()
  const follower = new SafeTimestamps()
  for (const { region, appliedIndex, resolvedTs: safeTs } of [before!, after!]) {
    follower.update(region, { appliedIndex, safeTs })
  }
  expect(after!.resolvedTs).toBeGreaterThan(before!.resolvedTs)
  expect(follower.getSafeTs(before!.region.id, before!.appliedIndex)).toBe(before!.resolvedTs)
  expect(follower.getSafeTs(before!.region.id, before!.appliedIndex + 1)).toBe(after!.resolvedTs)
})

it('the resolved timestamp stays below the timestamp of an in-flight raw write', async () => {
  const { clock, node, logEngine, follow } = await openNode({ 'storage.api-version': 2 })
  const feed = await follow()
  const write = logEngine.write.bind(logEngine)
  logEngine.write = (...batch) => sleep(clock, 3000).then(() => write(...batch))
  const written = node.raw.put('a', '1')
  await clock.advance(2000)
  expect(feed.keys).toEqual([])
  logEngine.write = write
  await clock.advance(3000)
  await written
  expect(feed.keys).toEqual(['a'])
})

describe('a feed', () => {
  it('a change feed waits for a lock that predates another subscription to a different part of the region', async () => {
    const { clock, node, now, prewrite, follow } = await openNode({ 'resolved-ts.enable': false })
    const txn = await prewrite([bytes('b')])
    const commitTs = await now()
    await follow({ prefix: 'a' })
    const feed = await follow({ prefix: 'b', from: txn.startTs })
    await internalsOf(node.store).storage.execute(commitOf(txn, commitTs))
    await clock.advance(100)
    expect(feed.keys).toEqual(['b'])
  })

  it('starts with an empty batch, and then has a new checkpoint every second', async () => {
    const { clock, follow } = await openNode()
    const { batches } = await follow()
    expect(batches).toMatchObject([{ changes: [] }])
    await clock.advance(5000)
    batches.length = 0
    await clock.advance(10_000)
    expect(new Set(batches.map(({ checkpoint }) => checkpoint)).size).toBe(10)
  })

  it('does not interleave transactions that have the same commit timestamp', async () => {
    const { clock, now, prewrite, follow } = await openNode()
    const feed = await follow()
    const [first, second, minCommitTs] = [await now(), await now(), await now()]
    await prewrite([bytes('a'), bytes('c')], { startTs: first, minCommitTs, tryOnePhase: true })
    await prewrite([bytes('b'), bytes('d')], { startTs: second, minCommitTs, tryOnePhase: true })
    await clock.advance(100)
    expect(feed.keys).toEqual([...'acbd'])
    expect(feed.batches.at(-1)!.changes).toMatchObject(
      [first, first, second, second].map((startTimestamp) => ({ startTimestamp, timestamp: minCommitTs })),
    )
  })

  it('a change feed delivers a commit whose commit_ts equals the start_ts of a rolled-back transaction', async () => {
    const { clock, node, now, put, prewrite, follow } = await openNode()
    const feed = await follow()
    const txn = await prewrite([bytes('a')], { asyncCommitSecondaries: [] })
    await now()
    const commitTs = await now()
    await internalsOf(node.store).storage.execute(
      cleanupCommand({ context: txn.context, key: txn.primary, startTs: commitTs, currentTs: 0n }),
    )
    await internalsOf(node.store).storage.execute(commitOf(txn, commitTs))
    await put('a')
    await clock.advance(100)
    expect(feed.keys).toEqual(['a', 'a'])
  })

  it('works with resolved-ts.enable off, which only disables stale reads', async () => {
    const { clock, now, put, follow, staleRead } = await openNode({ 'resolved-ts.enable': false })
    const from = await now()
    await put('a')
    const feed = await follow({ from })
    await put('b')
    await clock.advance(10_000)
    expect(feed.keys).toEqual(['a', 'b'])
    await expect(staleRead(bytes('a'), from)).rejects.toThrow(DataIsNotReadyError)
  })

  it('fails on a corrupt record in its range instead of retrying forever', async () => {
    const { engine, now, follow } = await openNode()
    const from = await now()
    const key = dataKey(appendTs(encodeKey(bytes('a')), await now()))
    await engine.write([{ type: 'put', cf: 'write', key, value: bytes('?') }], { sync: true })
    expect((await follow({ from })).error).toBeInstanceOf(CallRejectedError)
    expect((await follow({ from, prefix: 'b' })).error).toBeUndefined()
  })

  it('delivers every raw write after its first batch, live and replayed, also of a range deletion, but no expiry', async () => {
    const { clock, node, follow } = await openNode({ 'storage.api-version': 2 })
    // This fills the store's batch of timestamps before the feed starts.
    await node.raw.put('before', '1')
    const live = await follow()
    await node.raw.put('a', '1', { ttlSeconds: 1 })
    await node.raw.batchPut([{ key: 'b', value: '1' }])
    await node.raw.compareAndSwap('c', { previous: undefined, value: '1' })
    await node.raw.delete('b')
    await node.raw.batchDelete(['c'])
    await node.raw.deleteRange({ prefix: 'before' })
    await clock.advance(5000)
    const replayed = await follow({ from: live.batches[0]!.checkpoint })
    const putsThenDeletes = ['a', 'b', 'c', 'b', 'c', 'before']
    expect(live.keys).toEqual(putsThenDeletes)
    expect(replayed.keys).toEqual(putsThenDeletes)
  })
})

describe('the retention of changes', () => {
  const gc = { 'gc.life-time': 10 * minuteMs, 'gc.run-interval': minuteMs }

  it.each([true, false])('is gc.life-time, and unlimited without GC (gc.enable = %s)', async (isEnabled) => {
    const { clock, now, put, follow } = await openNode({ ...gc, 'gc.enable': isEnabled })
    const from = await now()
    for (const key of 'aa') await put(key)
    await clock.advance(10 * minuteMs - 1000)
    const running = await follow({ from })
    await clock.advance(7 * minuteMs)
    expect(running).toMatchObject({ keys: ['a', 'a'], error: undefined })
    expect(await follow({ from })).toMatchObject(
      isEnabled ? { keys: [], error: expect.any(ChangesExpiredError) } : { keys: ['a', 'a'], error: undefined },
    )
  })

  it('lasts for retention after the consumer stops, and then ends', async () => {
    const { clock, put, follow } = await openNode(gc)
    const retentionMinutes = 18
    const first = await follow({ retention: { name: 'mailer', ttlSeconds: retentionMinutes * 60 } })
    await clock.advance(6 * minuteMs - 1000)
    first.stop.abort()
    const from = first.batches.at(-1)!.checkpoint
    for (const key of 'aa') await put(key)
    // This is longer than gc.life-time.
    await clock.advance(retentionMinutes * minuteMs)
    const second = await follow({ from })
    expect(second).toMatchObject({ keys: ['a', 'a'], error: undefined })
    second.stop.abort()
    await clock.advance(6 * minuteMs)
    expect((await follow({ from })).error).toBeInstanceOf(ChangesExpiredError)
  })

  it('a change feed fails when PD ignores its service safe point as too old', async () => {
    const { pd, now, follow } = await openNode()
    const from = await now()
    await pd.updateServiceSafePoint('gc_worker', await now(), Number.POSITIVE_INFINITY)
    expect((await follow({ from, retention: { name: 'mailer', ttlSeconds: 60 } })).error).toBeInstanceOf(
      ChangesExpiredError,
    )
  })
})
