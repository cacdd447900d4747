import { v1, v2 } from '@stratakv/api-v2'
import {
  type ChangeCapture,
  type ChangeRow,
  CheckpointBelowSafePointError,
  congestedError,
  Subscription,
  type SubscriptionRequest,
} from '@stratakv/change-feed'
import {
  EpochNotMatchError,
  NotLeaderError,
  type Region,
  RegionNotFoundError,
  type RpcStatusError,
  type RpcStream,
  rpcStatus,
  ServerIsBusyError,
  StaleCommandError,
  type StrataError,
} from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { encodeKey } from '@stratakv/mvcc'
import * as cdcpb from '@stratakv/proto/cdcpb'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { EventFeed } from '../src/change-data/event-feed.ts'
import { toCdcError } from '../src/change-data/event-message.ts'
import { parseFeaturesHeader } from '../src/change-data/stream-features.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const clusterId = 77n

/** The server side of a stream. The test acts as the client. */
class ScriptedStream implements RpcStream<cdcpb.ChangeDataRequest, cdcpb.ChangeDataEvent> {
  readonly peer = 'script'
  readonly #abort = new AbortController()
  readonly signal = this.#abort.signal
  readonly sent: cdcpb.ChangeDataEvent[] = []
  isReading = true
  isPaused = false
  ended: 'no' | 'ok' | RpcStatusError = 'no'
  drain = () => {}
  #receive: (message: cdcpb.ChangeDataRequest) => void = () => {}

  metadata(): undefined {}
  onMessage(receive: (message: cdcpb.ChangeDataRequest) => void): void {
    this.#receive = receive
  }
  onHalfClose(): void {}
  onDrain(notify: () => void): void {
    this.drain = notify
  }
  write(message: cdcpb.ChangeDataEvent): boolean {
    this.sent.push(message)
    return this.isReading
  }
  pause(): void {
    this.isPaused = true
  }
  resume(): void {
    this.isPaused = false
  }
  end(): void {
    this.ended = 'ok'
  }
  fail(error: RpcStatusError): void {
    this.ended = error
  }
  send(request: Partial<cdcpb.ChangeDataRequest>): Promise<void> {
    const header = { clusterId, ticdcVersion: '6.1.0' }
    this.#receive(cdcpb.ChangeDataRequest.create({ header, regionId: 1, ...request }))
    return flushPromises()
  }
  cancel(): void {
    this.#abort.abort()
  }
  /** The events of all messages since the last call. */
  received(): (cdcpb.Event_Event | undefined)[] {
    return this.sent.splice(0).flatMap(({ events }) => events.map(({ event }) => event))
  }
}

/** Opens a stream whose subscriptions the test drives manually. */
function opened({ apiVersion = v1(), isMultiplexed = false, memoryBytes = 1 << 20 } = {}) {
  const stream = new ScriptedStream()
  const clock = simulatedClock()
  const requests: SubscriptionRequest[] = []
  const subscriptions: Subscription[] = []
  const memoryQuota = new ByteQuota(memoryBytes)
  const capture: Pick<ChangeCapture, 'subscribe'> = {
    subscribe(request, queue) {
      requests.push(request)
      const subscription = new Subscription(request, { queue, readOldValues: async (rows) => rows, onEnd() {} })
      subscriptions.push(subscription)
      return subscription
    },
  }
  const problems: string[] = []
  const feeds = new Set<EventFeed>()
  const feed = new EventFeed(
    {
      clock,
      clusterId,
      apiVersion,
      capture,
      memoryQuota,
      feeds,
      onSubscriptionError: (_region, error) => problems.push((error as StrataError).code),
      onResolvedTsRequested() {},
    },
    stream,
    isMultiplexed,
  )
  return { stream, clock, requests, subscriptions, memory: memoryQuota, feed, feeds, problems }
}

const row = (key: string, value = 'v'): ChangeRow => ({
  stage: 'committed',
  operation: 'put',
  key: bytes(key),
  startTs: 5n,
  commitTs: 6n,
  value: bytes(value),
  expiresAtUnixSeconds: 9,
  oldValueTs: undefined,
  oldValue: undefined,
})

describe('a CDC stream', () => {
  it('names a stalled subscriber and its keys, also after a full queue has ended its subscriptions', async () => {
    const { stream, clock, subscriptions, memory, feed, feeds } = opened({ memoryBytes: 4000 })
    await stream.send({ regionId: 1, startKey: encodeKey(bytes('m')), endKey: encodeKey(bytes('t')) })
    await stream.send({ regionId: 2, startKey: encodeKey(bytes('b\n')), endKey: encodeKey(bytes('m')) })
    expect(feed.memoryHolder).toBeUndefined()
    stream.isReading = false
    subscriptions[0]!.onScanEnd()
    await flushPromises()
    subscriptions[0]!.onWrite(1, [row('n', 'x'.repeat(1000))])
    const holder = { name: 'script', description: 'keys from "b\\x0a" to "t"' }
    expect(memory.usedBytes).toBeGreaterThan(1000)
    expect(feed.memoryHolder).toEqual({ ...holder, bytes: memory.usedBytes, isStalled: false })
    await clock.advance(5000)
    subscriptions[0]!.onWrite(2, [row('n', 'x'.repeat(1000))])
    expect(subscriptions[0]!.isEnded).toBe(true)
    expect(feed.memoryHolder).toEqual({ ...holder, bytes: 0, isStalled: true })
    stream.isReading = true
    stream.drain()
    expect(feed.memoryHolder).toBeUndefined()
    expect([...feeds]).toEqual([feed])
    stream.cancel()
    expect(feeds.size).toBe(0)
  })

  it('names the keyspace of a subscriber', async () => {
    const { stream, subscriptions, feed } = opened({ apiVersion: v2() })
    await stream.send({ kvApi: cdcpb.ChangeDataRequest_KvAPI.RawKV, startKey: encodeKey(bytes('r\0\0\x07a')) })
    subscriptions[0]!.onWrite(1, [row('r\0\0\x07b')])
    expect(feed.memoryHolder?.description).toBe('RawKV keys from "a" in keyspace 7')
  })

  it("multiplexes regions, and echoes the client's ids", async () => {
    const { stream, subscriptions } = opened()
    await stream.send({ regionId: 1, requestId: 3 })
    await stream.send({ regionId: 2, requestId: 4 })
    for (const subscription of subscriptions) {
      subscription.onScanStart(10)
      subscription.onScanEnd()
    }
    subscriptions[1]!.onWrite(11, [row('a')])
    for (const subscription of subscriptions) subscription.resolve(20n)
    await flushPromises()
    const [changes, resolved] = stream.sent
    expect(changes!.events.map(({ regionId, requestId, index }) => [regionId, requestId, index])).toEqual([
      [1, 3, 0],
      [2, 4, 0],
      [2, 4, 11],
    ])
    expect(changes!.events[2]!.event).toMatchObject({
      case: 'entries',
      value: { entries: [{ type: 4, opType: 1, startTs: 5n, commitTs: 6n, key: bytes('a'), expireTsUnixSecs: 9n }] },
    })
    expect(resolved).toEqual({ events: [], resolvedTs: { regions: [1, 2], ts: 20n, requestId: 0 } })
  })

  it('batches the rows of small writes until the next resolved timestamp at the latest', async () => {
    const { stream, clock, subscriptions } = opened()
    await stream.send({})
    const [subscription] = subscriptions
    subscription!.onScanEnd()
    await flushPromises()
    stream.sent.length = 0
    for (const index of [1, 2]) {
      subscription!.onWrite(index, [row('a')])
      await flushPromises()
    }
    expect(stream.sent).toEqual([])
    subscription!.resolve(20n)
    await flushPromises()
    expect(stream.sent.map(({ events }) => events.length)).toEqual([2, 0])

    subscription!.onWrite(3, [row('a')])
    await clock.advance(5)
    expect(stream.received().slice(2)).toHaveLength(1)
    subscription!.onWrite(4, [row('a', 'v'.repeat(1 << 16))])
    await flushPromises()
    expect(stream.received()).toHaveLength(1)
    clock.assertIdle()
  })

  it('sends resolved timestamps in the format that the client supports', async () => {
    const toldTo = async (ticdcVersion: string, isMultiplexed: boolean) => {
      const { stream, subscriptions } = opened({ isMultiplexed })
      for (const requestId of [1, 2]) await stream.send({ requestId, header: { clusterId, ticdcVersion } })
      for (const subscription of subscriptions) subscription.onScanEnd()
      await flushPromises()
      stream.sent.length = 0
      for (const subscription of subscriptions) subscription.resolve(20n)
      await flushPromises()
      return stream.sent
    }
    expect(await toldTo('v4.0.7', false)).toMatchObject([
      {
        events: [
          { regionId: 1, requestId: 1, event: { case: 'resolvedTs', value: 20n } },
          { regionId: 1, requestId: 2, event: { case: 'resolvedTs', value: 20n } },
        ],
        resolvedTs: undefined,
      },
    ])
    expect(await toldTo('7.5.0', true)).toMatchObject([
      { resolvedTs: { regions: [1], ts: 20n, requestId: 1 } },
      { resolvedTs: { regions: [1], ts: 20n, requestId: 2 } },
    ])
  })

  it('rejects unsupported requests', async () => {
    const old = opened()
    await old.stream.send({ header: { clusterId: 1n, ticdcVersion: '6.1.0' } })
    await old.stream.send({ kvApi: cdcpb.ChangeDataRequest_KvAPI.RawKV })
    await old.stream.send({ kvApi: cdcpb.ChangeDataRequest_KvAPI.TxnKV })
    await old.stream.send({})
    await old.stream.send({})
    expect(old.stream.received()).toMatchObject([
      { case: 'error', value: { clusterIdMismatch: { current: clusterId, request: 1n } } },
      { case: 'error', value: { compatibility: { requiredVersion: '6.2.0' } } },
      { case: 'error', value: { compatibility: { requiredVersion: '6.2.0' } } },
      { case: 'error', value: { duplicateRequest: { regionId: 1 } } },
    ])
    expect(old.requests).toMatchObject([{ mode: 'transactional' }])

    const current = opened({ apiVersion: v2() })
    for (const kvApi of [0, 1, 2, 9] as cdcpb.ChangeDataRequest_KvAPI[])
      await current.stream.send({ kvApi, requestId: kvApi })
    expect(current.requests.map(({ mode }) => mode)).toEqual(['tidb', 'raw', 'txn'])
    expect(current.stream.received()).toMatchObject([{ value: { compatibility: {} } }])
  })

  it('with API V2, rejects API V1 ranges without TiDB keys', async () => {
    const after = opened({ apiVersion: v2() })
    for (const [requestId, [start, end]] of ['am', 'nt', 'uz', 'mn', 'sz'].entries()) {
      await after.stream.send({ requestId, startKey: encodeKey(bytes(start!)), endKey: encodeKey(bytes(end!)) })
    }
    expect(after.requests.map(({ requestId }) => requestId)).toEqual([3, 4])
    expect(after.stream.received()).toMatchObject(
      Array(3).fill({ value: { compatibility: { requiredVersion: '6.2.0' } } }),
    )
  })

  it('a CDC stream releases its subscriptions after an invalid request, and ignores later registrations', async () => {
    const { stream, subscriptions } = opened()
    for (const requestId of [1, Number.MAX_SAFE_INTEGER, 2]) await stream.send({ requestId })
    expect(stream.ended).toMatchObject({ status: rpcStatus.invalidArgument })
    expect(subscriptions.map(({ isEnded }) => isEnded)).toEqual([true])
  })

  it('a CDC stream is not aborted as idle while its incremental scans are queued', async () => {
    const { stream, clock } = opened()
    await stream.send({})
    await clock.advance(3_600_000)
    expect(stream.ended).toBe('no')
  })

  it('reports unknown EventFeedV2 features', () => {
    expect(parseFeaturesHeader(undefined)).toBe(false)
    expect(parseFeaturesHeader('stream-multiplexing')).toBe(true)
    expect(() => parseFeaturesHeader('stream-multiplexing, time-travel')).toThrow('time-travel')
  })

  it('a CDC client can deregister one region or a whole request, and then register again', async () => {
    const { stream, subscriptions } = opened()
    for (const regionId of [1, 2]) await stream.send({ regionId, requestId: 5 })
    await stream.send({ regionId: 3, requestId: 6 })
    subscriptions[0]!.onScanEnd()
    await stream.send({ regionId: 2, requestId: 5, request: { case: 'deregister', value: {} } })
    expect(stream.received()).toMatchObject([
      { case: 'entries' },
      { case: 'error', value: { regionNotFound: { regionId: 2 } } },
    ])
    await stream.send({ regionId: 0, requestId: 5, request: { case: 'deregister', value: {} } })
    expect(stream.received()).toMatchObject([{ case: 'error', value: { regionNotFound: { regionId: 1 } } }])
    await stream.send({ regionId: 1, requestId: 5 })
    expect(stream.received()).toEqual([])
    expect(subscriptions.map(({ isEnded }) => isEnded)).toEqual([true, true, false, false])
  })

  it('splits large writes into several messages', async () => {
    const { stream, subscriptions } = opened({ memoryBytes: 1 << 24 })
    await stream.send({})
    subscriptions[0]!.onScanEnd()
    subscriptions[0]!.onWrite(
      1,
      Array.from({ length: 10 }, (_, at) => row(`${at}`, 'v'.repeat(100_000))),
    )
    await flushPromises()
    const sizes = stream.sent.map((message) => cdcpb.ChangeDataEvent.encode(message).length)
    expect(sizes.length).toBeGreaterThan(3)
    expect(Math.max(...sizes)).toBeLessThan(300_000)
  })

  it('a CDC stream whose client never reads stops accepting requests and is eventually aborted', async () => {
    const { stream, subscriptions, clock, memory, problems } = opened({ memoryBytes: 100_000 })
    await stream.send({})
    stream.isReading = false
    subscriptions[0]!.onScanEnd()
    await flushPromises()
    for (let index = 1; index < 100; index++) subscriptions[0]!.onWrite(index, [row('a', 'v'.repeat(1000))])
    expect(subscriptions[0]!.isEnded).toBe(true)
    expect(memory.usedBytes).toBe(0)
    for (let requestId = 1; requestId <= 5000; requestId++) {
      void stream.send({ requestId, kvApi: cdcpb.ChangeDataRequest_KvAPI.RawKV })
    }
    expect(stream.isPaused).toBe(true)
    await clock.advance(5 * 60 * 1000)
    expect(stream.ended).toMatchObject({ status: 10 })
    expect(problems).toEqual([])
  })

  it('resumes when the client reads again', async () => {
    const { stream, subscriptions, clock, problems } = opened()
    await stream.send({})
    stream.isReading = false
    subscriptions[0]!.onScanEnd()
    await flushPromises()
    subscriptions[0]!.onWrite(1, [row('a')])
    subscriptions[0]!.end(congestedError(1))
    await flushPromises()
    expect(stream.received()).toHaveLength(1)
    stream.isReading = true
    stream.drain()
    expect(stream.received()).toMatchObject([{ case: 'entries' }, { case: 'error', value: { congested: {} } }])
    expect(problems).toEqual(['CHANGE_FEED_CONGESTED'])
    await clock.advance(10 * 60 * 1000)
    expect(stream.ended).toBe('no')
  })

  it('a CDC stream ends its subscriptions and releases their memory when the client disconnects', async () => {
    const { stream, subscriptions, memory } = opened()
    await stream.send({})
    subscriptions[0]!.onWrite(1, [row('a')])
    stream.cancel()
    expect(subscriptions[0]!.isEnded).toBe(true)
    expect(memory.usedBytes).toBe(0)
  })
})

describe('the last event of a subscription', () => {
  const region: Region = {
    id: 1,
    startKey: bytes('a'),
    endKey: bytes('b'),
    epoch: { confVer: 1, version: 3 },
    peers: [{ id: 4, storeId: 5, role: 'voter' }],
  }
  const cases: readonly [StrataError, object][] = [
    [new NotLeaderError(1, region.peers[0]), { notLeader: { regionId: 1, leader: { id: 4, storeId: 5 } } }],
    [new NotLeaderError(1, undefined), { notLeader: { regionId: 1, leader: undefined } }],
    [new EpochNotMatchError(1, region.epoch, [region]), { epochNotMatch: { currentRegions: [{ id: 1 }] } }],
    [new RegionNotFoundError(1), { regionNotFound: { regionId: 1 } }],
    [new ServerIsBusyError('why', 7), { serverIsBusy: { reason: 'why', backoffMs: 7 } }],
    [congestedError(1), { congested: { regionId: 1 } }],
    [
      new CheckpointBelowSafePointError(1, 5n, 6n),
      { changesCollected: { regionId: 1, checkpointTs: 5n, safePoint: 6n } },
    ],
    // An error without its own field makes the client reload the region.
    [new StaleCommandError(), { regionNotFound: { regionId: 1 } }],
  ]
  it.each(cases)('%s', (error, expected) => {
    const message = toCdcError(error, 1)
    expect(message).toMatchObject(expected)
    expect(Object.values(message).filter((field) => field !== undefined)).toHaveLength(1)
  })
})
