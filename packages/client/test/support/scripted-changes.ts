import {
  type Clock,
  keyInRange,
  type PlacementDriver,
  type Random,
  type RegionWithLeader,
  type Rpc,
  type RpcStream,
  randomBelow,
  streaming,
  type Timestamp,
  unary,
} from '@stratakv/core'
import { type InProcessServer, InProcessServers, inProcessRpc } from '@stratakv/memory'
import { changeDataMethods, peerToMessage, regionToMessage, tikvMethods } from '@stratakv/proto'
import {
  ChangeDataEvent,
  type ChangeDataRequest,
  Event,
  type Event_Event,
  Event_LogType,
  Event_Row,
  Event_Row_OpType,
  Error as FeedError,
} from '@stratakv/proto/cdcpb'
import type * as errorpb from '@stratakv/proto/errorpb'
import { ScanLockResponse } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { ScriptedCluster } from './scripted-cluster.ts'

/** `undefined` deletes the key. */
export type Writes = ReadonlyMap<string, string | undefined>

type FeedStream = RpcStream<ChangeDataRequest, ChangeDataEvent>

interface Subscription {
  readonly storeId: number
  readonly stream: FeedStream
  readonly request: ChangeDataRequest
  /** Incremental scan rows that have not been sent yet. Undefined once the scan has finished. */
  scan: Event_Row[] | undefined
}

interface Lock {
  readonly startTs: Timestamp
  readonly value: string | undefined
}

interface Version {
  readonly key: string
  readonly startTs: Timestamp
  readonly commitTs: Timestamp
  readonly value: string | undefined
}

const bytes = (text: string) => new TextEncoder().encode(text)

/**
 * A fake transactional store on the regions of a {@link ScriptedCluster}, which emits changes as TiKV does. The test
 * drives every step of transactions, incremental scans and resolved timestamps. Rows written during a scan overtake it.
 */
export class ScriptedChanges {
  readonly cluster: ScriptedCluster
  readonly rpc: Rpc
  /** The last allocated timestamp. */
  now: Timestamp = 1n
  gcSafePoint: Timestamp = 0n
  /** If false, a deregistration is treated as a new subscription, as in TiKV 6.1. */
  supportsDeregister = true
  /** Service safe points by service ID. */
  readonly holds = new Map<string, Timestamp>()
  /** The stores from which a client requested newer resolved timestamps, in request order. */
  readonly resolvedTsRequests: number[] = []
  /** Subscriptions so far. */
  requestCount = 0
  readonly #servers = new InProcessServers()
  readonly #running = new Map<number, InProcessServer>()
  #subscriptions: Subscription[] = []
  readonly #locks = new Map<string, Lock>()
  readonly #history: Version[] = []

  constructor(clock: Clock, storeCount: number) {
    this.cluster = new ScriptedCluster(storeCount)
    this.rpc = inProcessRpc({ clock }, this.#servers)
    for (let storeId = 1; storeId <= storeCount; storeId++) this.start(storeId)
  }

  get placementDriver(): PlacementDriver {
    return {
      ...this.cluster.placementDriver,
      clusterId: async () => 7n,
      timestamps: async () => this.timestamp(),
      gcSafePoint: async () => this.gcSafePoint,
      advanceTxnSafePoint: async () => this.gcSafePoint,
      updateServiceSafePoint: async (serviceId, safePoint, ttlSeconds) => {
        this.holds.set(serviceId, safePoint)
        return { serviceId, safePoint, ttlSeconds }
      },
    }
  }

  get subscriptionCount(): number {
    return this.#subscriptions.length
  }

  timestamp(): Timestamp {
    this.now++
    return this.now
  }

  isLocked(key: string): boolean {
    return this.#locks.has(key)
  }

  /** A whole transaction. Returns its commit timestamp. */
  write(writes: Writes): Timestamp {
    const startTs = this.timestamp()
    this.prewrite(startTs, writes)
    const commitTs = this.timestamp()
    this.commit(startTs, commitTs, [...writes.keys()])
    return commitTs
  }

  prewrite(startTs: Timestamp, writes: Writes): void {
    for (const [key, value] of writes) {
      this.#locks.set(key, { startTs, value })
      this.#emitRow(key, prewriteRow(key, { startTs, value }))
    }
  }

  commit(startTs: Timestamp, commitTs: Timestamp, keys: readonly string[]): void {
    for (const key of keys) {
      const { value } = this.#locks.get(key)!
      this.#locks.delete(key)
      this.#history.push({ key, startTs, commitTs, value })
      const opType = value === undefined ? Event_Row_OpType.DELETE : Event_Row_OpType.PUT
      this.#emitRow(key, { type: Event_LogType.COMMIT, opType, startTs, commitTs })
    }
  }

  rollback(startTs: Timestamp, keys: readonly string[]): void {
    for (const key of keys) {
      this.#locks.delete(key)
      this.#emitRow(key, { type: Event_LogType.ROLLBACK, startTs })
    }
  }

  /** What a snapshot at `timestamp` finds. */
  contents(timestamp: Timestamp): Map<string, string> {
    const found = new Map<string, string>()
    const seen = this.#history.filter(({ commitTs }) => commitTs <= timestamp)
    for (const { key, value } of seen.sort((left, right) => (left.commitTs < right.commitTs ? -1 : 1))) {
      if (value === undefined) found.delete(key)
      else found.set(key, value)
    }
    return found
  }

  start(storeId: number): void {
    if (this.#running.has(storeId)) return
    this.cluster.start(storeId)
    const serve = (stream: FeedStream) => {
      stream.onMessage((request) => this.#receive(storeId, stream, request))
      stream.signal.addEventListener('abort', () => this.#forget(stream))
    }
    // Clients scan for the locks of crashed clients. In these tests there are none.
    const scanLock = unary(tikvMethods.kvScanLock, () => ScanLockResponse.create())
    const methods = [streaming(changeDataMethods.eventFeed, serve), scanLock]
    const server = this.#servers.serve(`store-${storeId}:20160`, methods)
    this.#running.set(storeId, server)
  }

  /** Breaks all connections to the store. */
  stop(storeId: number): void {
    this.cluster.stop(storeId)
    this.#running.get(storeId)?.close()
    this.#running.delete(storeId)
    this.#subscriptions = this.#subscriptions.filter((one) => one.storeId !== storeId)
  }

  /** Call this after regions or leaders have changed. Ends the stale subscriptions of all regions, or of one. */
  endStaleSubscriptions(regionId?: number): void {
    this.#subscriptions = this.#subscriptions.filter((one) => {
      if (regionId !== undefined && one.request.regionId !== regionId) return true
      const error = this.#check(one.storeId, one.request)
      if (error !== undefined) this.#send(one, { case: 'error', value: error })
      return error === undefined
    })
  }

  /** Ends all subscriptions to a region, like a store that has run out of memory for them. */
  congest(key: string): void {
    const { id: regionId } = this.cluster.regionOf(encodeBytes(bytes(key)))
    const error = FeedError.create({ congested: { regionId } })
    for (const one of this.#subscriptions) {
      if (one.request.regionId === regionId) this.#send(one, { case: 'error', value: error })
    }
    this.#subscriptions = this.#subscriptions.filter(({ request }) => request.regionId !== regionId)
  }

  /** Sends up to `maxRowCount` rows of each running scan. */
  stepScans(maxRowCount: number): void {
    for (const one of this.#subscriptions) {
      if (one.scan === undefined) continue
      const rows = one.scan.splice(0, maxRowCount)
      if (one.scan.length === 0) {
        one.scan = undefined
        rows.push(Event_Row.create({ type: Event_LogType.INITIALIZED }))
      }
      this.#send(one, { case: 'entries', value: { entries: rows } })
    }
  }

  /** Sends the resolved timestamps to all subscribers. */
  sendResolved(): void {
    const ts = this.timestamp()
    for (const one of this.#subscriptions) {
      let resolved = ts
      for (const [key, { startTs }] of this.#locks) {
        if (this.#holds(one.request.regionId, key) && startTs < resolved) resolved = startTs
      }
      const resolvedTs = { regions: [one.request.regionId], ts: resolved, requestId: 0 }
      one.stream.write(ChangeDataEvent.create({ resolvedTs }))
    }
  }

  /** Applies one random cluster event. */
  injectRandomEvent(random: Random, keys: readonly string[]): void {
    const key = encodeBytes(bytes(keys[randomBelow(random, keys.length)]!))
    const storeId = 1 + randomBelow(random, this.#running.size === 0 ? 1 : 3)
    switch (randomBelow(random, 6)) {
      case 0:
        this.cluster.split(key, randomBelow(random, 2) === 0 ? 'left' : 'right')
        break
      case 1:
        this.cluster.merge(key)
        break
      case 2:
        if (this.#running.has(storeId)) this.cluster.transferLeader(key, storeId)
        break
      case 3:
        this.stop(storeId)
        break
      case 4:
        this.start(storeId)
        break
      case 5:
        this.congest(keys[randomBelow(random, keys.length)]!)
        break
    }
    this.endStaleSubscriptions()
  }

  #receive(storeId: number, stream: FeedStream, request: ChangeDataRequest): void {
    const { regionId, requestId } = request
    if (regionId === 0 && requestId === 0) this.resolvedTsRequests.push(storeId)
    const known = this.#subscriptions.find((one) => one.stream === stream && one.request.regionId === regionId)
    if (request.request?.case === 'deregister' && this.supportsDeregister) {
      this.#subscriptions = this.#subscriptions.filter((one) => one !== known)
      return
    }
    this.requestCount++
    const one: Subscription = { storeId, stream, request, scan: undefined }
    const error =
      known === undefined ? this.#check(storeId, request) : FeedError.create({ duplicateRequest: { regionId } })
    if (error !== undefined) {
      this.#send(one, { case: 'error', value: error })
      return
    }
    one.scan = this.#scan(request)
    this.#subscriptions.push(one)
  }

  /** The newest versions come first, as in TiKV. */
  #scan({ regionId, checkpointTs }: ChangeDataRequest): Event_Row[] {
    const rows = this.#history
      .filter(({ key, commitTs }) => commitTs > checkpointTs && this.#holds(regionId, key))
      .map(({ key, value, startTs, commitTs }): Event_Row => {
        return { ...prewriteRow(key, { startTs, value }), type: Event_LogType.COMMITTED, commitTs }
      })
      .reverse()
    for (const [key, lock] of this.#locks) if (this.#holds(regionId, key)) rows.push(prewriteRow(key, lock))
    return rows
  }

  #emitRow(key: string, row: Partial<Event_Row>): void {
    const entries = [Event_Row.create({ ...row, key: bytes(key) })]
    for (const one of this.#subscriptions) {
      if (this.#holds(one.request.regionId, key)) this.#send(one, { case: 'entries', value: { entries } })
    }
  }

  #send({ stream, request: { regionId, requestId } }: Subscription, event: Event_Event): void {
    stream.write(ChangeDataEvent.create({ events: [Event.create({ regionId, requestId, event })] }))
  }

  #holds(regionId: number, key: string): boolean {
    const found = this.#region(regionId)
    return found !== undefined && keyInRange(encodeBytes(bytes(key)), found.region.startKey, found.region.endKey)
  }

  #region(id: number): RegionWithLeader | undefined {
    return this.cluster.regions.find(({ region }) => region.id === id)
  }

  #check(storeId: number, { regionId, regionEpoch }: ChangeDataRequest): FeedError | undefined {
    const found = this.#region(regionId)
    if (found === undefined) return FeedError.create({ regionNotFound: { regionId } })
    const { region, leader } = found
    if (leader?.storeId !== storeId) {
      return FeedError.create({ notLeader: { regionId, leader: leader && peerToMessage(leader) } })
    }
    if (region.epoch.version === regionEpoch?.version && region.epoch.confVer === regionEpoch.confVer) return undefined
    const epochNotMatch: errorpb.EpochNotMatch = { currentRegions: [regionToMessage(region)] }
    return FeedError.create({ epochNotMatch })
  }

  #forget(stream: FeedStream): void {
    this.#subscriptions = this.#subscriptions.filter((one) => one.stream !== stream)
  }
}

function prewriteRow(key: string, { startTs, value }: Lock): Event_Row {
  return Event_Row.create({
    type: Event_LogType.PREWRITE,
    opType: value === undefined ? Event_Row_OpType.DELETE : Event_Row_OpType.PUT,
    key: bytes(key),
    value: bytes(value ?? ''),
    startTs,
  })
}
