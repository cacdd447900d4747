/**
 * A PD client for both StrataKV's PD and upstream PD. It works over any `Rpc`, and discovers and follows the leader.
 *
 * @packageDocumentation
 * @example
 * const pd = new PdClient({ rpc, clock: systemClock(), random: systemRandom() }, { endpoints: ['127.0.0.1:2379'] })
 * const timestamp = await pd.timestamps(1)
 * pd.close()
 */

import { txnSafePointRecord } from '@stratakv/cluster-records'
import {
  type BootstrapOutcome,
  type Clock,
  ClosedError,
  type ClusterId,
  type ClusterRecords,
  type KeyspaceInfo,
  type MethodDefinition,
  type PlacementDriver,
  type Random,
  type RecoveryPlan,
  type Region,
  type RegionHeartbeat,
  type RegionHeartbeats,
  type RegionId,
  type RegionOperator,
  type RegionWithLeader,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  type ServiceSafePoint,
  type SplitIds,
  type StoreId,
  type StoreMeta,
  type StoreReport,
  type StoreStats,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import {
  keyspaceMethods,
  pdMethods,
  peerFromMessage,
  regionFromMessage,
  regionToMessage,
  storeFromMessage,
  storeToMessage,
} from '@stratakv/proto'
import { recoveryPlanFromMessage, storeReportToMessage, storeStatsToMessage } from '@stratakv/proto/internal'
import { KeyspaceState, LoadKeyspaceRequest } from '@stratakv/proto/keyspacepb'
import type { Peer as PeerMessage, Region as RegionMessage } from '@stratakv/proto/metapb'
import {
  AskBatchSplitRequest,
  ErrorType,
  RequestHeader,
  type ResponseHeader,
  SplitAndScatterRegionsRequest,
} from '@stratakv/proto/pdpb'
import { PdClientError } from './pd-client-error.ts'
import { PdClusterMismatchError, PdRejectedError, type PdUnavailableError, pdCountError } from './pd-errors.ts'
import { PdHeartbeatStream } from './pd-heartbeat-stream.ts'
import { type PdLeader, type PdMember, PdMembers } from './pd-members.ts'
import { createPdRecords } from './pd-records.ts'
import { isTransient, RetryBudget } from './pd-retry.ts'
import { TsoClient } from './tso-client.ts'

export {
  PdClusterMismatchError,
  PdRejectedError,
  PdUnavailableError,
} from './pd-errors.ts'
export type { PdMember } from './pd-members.ts'

export interface PdClientDeps {
  /** Owned by the caller: `close` leaves it open. */
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  /** Receives the latency of TSO requests. Default: no metrics. */
  readonly telemetry?: Telemetry | undefined
  /**
   * Called whenever a call is about to fail because its retry budget is exhausted. If it returns true, the call is
   * retried instead.
   */
  readonly keepRetrying?: (error: PdUnavailableError) => boolean
  /** Called once for each endpoint that is skipped because it belongs to another cluster. */
  readonly onClusterMismatch?: (error: PdClusterMismatchError) => void
  /**
   * Aborted when the owner begins to shut down. From then on, a call fails with PdUnavailableError instead of retrying if
   * too few members accept connections to elect a leader.
   */
  readonly closing?: AbortSignal | undefined
}

export interface PdClientOptions {
  /** `host:port` or URL of some PD members. The client discovers the others. */
  readonly endpoints: readonly string[]
  /**
   * The expected cluster ID. Default: the ID that a majority of the endpoints report, or else the ID that all
   * responding endpoints agree on.
   */
  readonly clusterId?: ClusterId | undefined
  /** Timeout per request. Default: 3 s, as in client-go. */
  readonly timeoutMs?: number
  /**
   * Retry budget: the total time for a call including retries, after which it fails with PdUnavailableError. Default:
   * 10 s, because a PD election takes a few seconds.
   */
  readonly maxBackoffMs?: number
  /**
   * If true, a call fails with PdUnavailableError instead of retrying when every endpoint refuses the connection. This
   * applies only until the first response from a PD member. Default: false.
   */
  readonly failFast?: boolean
}

export interface PdCallOptions {
  /** Aborting ends the call with RpcStatusError CANCELLED. */
  readonly signal?: AbortSignal
}

/** Validates {@link PdClientOptions.endpoints}, for `checkArgument` of `@stratakv/core`. */
export const validEndpoints = is.satisfying(
  "a non-empty array of addresses such as ['127.0.0.1:2379']",
  (value) => is.arrayOf(is.nonEmptyString)(value) === undefined && (value as unknown[]).length > 0,
)

const defaultTimeoutMs = 3000
const defaultMaxBackoffMs = 10_000
/**
 * Page size of a region scan, in regions per request. Keeps each response below 4 MiB, a size that every gRPC client
 * accepts.
 */
const maxScanPageSize = 4096
/** Maximum number of IDs per call; the protocol field has 32 bits. */
const maxIdCount = 2 ** 32 - 1
/** Maximum number of regions per split; the protocol field has 32 bits. PD may impose a lower limit. */
const maxSplitCount = 2 ** 32 - 1
/** PD 6.1 allocates one ID per call. `allocateIds` fails if this many calls do not yield enough consecutive IDs. */
const maxSingleIdCalls = 10_000
/** Time to live that means "never expires" in the protocol. */
const infiniteTtl = 2n ** 63n - 1n

const defaultKeyspace: KeyspaceInfo = { id: 0, name: 'DEFAULT', state: 'enabled' }

const stateNames: Readonly<Record<KeyspaceState, KeyspaceInfo['state']>> = {
  [KeyspaceState.ENABLED]: 'enabled',
  [KeyspaceState.DISABLED]: 'disabled',
  [KeyspaceState.ARCHIVED]: 'archived',
  [KeyspaceState.TOMBSTONE]: 'tombstone',
}

interface WithResponseHeader {
  readonly header: ResponseHeader | undefined
}

interface LeaderFields {
  readonly region?: RegionMessage | undefined
  readonly leader?: PeerMessage | undefined
}

/**
 * A network client for PD. Calls that fail with a transient error (server unreachable, leader changed) are retried
 * within the retry budget. A mutation may therefore be applied twice, which is harmless for every method of this class.
 *
 * Rejects with InvalidArgumentError, PdUnavailableError, PdClusterMismatchError, PdRejectedError or PD_CLIENT_PROTOCOL;
 * with RpcStatusError if PD returns a gRPC error status; and with ClosedError after `close`.
 */
export class PdClient implements PlacementDriver {
  /** Cluster-wide records stored in PD's etcd. */
  readonly records: ClusterRecords = createPdRecords((method, request) => this.#callEtcd(method, request))
  readonly #deps: PdClientDeps
  readonly #timeoutMs: number
  readonly #maxBackoffMs: number
  readonly #members: PdMembers
  readonly #tsoClient: TsoClient
  readonly #defaultHeartbeatStream: PdHeartbeatStream
  readonly #heartbeatStreams = new Set<PdHeartbeatStream>()
  #isClosed = false

  constructor(deps: PdClientDeps, options: PdClientOptions) {
    const { timeoutMs = defaultTimeoutMs, maxBackoffMs = defaultMaxBackoffMs } = options
    this.#deps = deps
    this.#timeoutMs = timeoutMs
    this.#maxBackoffMs = maxBackoffMs
    this.#members = new PdMembers(deps, { ...options, timeoutMs })
    this.#tsoClient = new TsoClient({ ...deps, members: this.#members }, { timeoutMs, maxBackoffMs })
    this.#defaultHeartbeatStream = new PdHeartbeatStream({ ...deps, members: this.#members })
  }

  /**
   * Closes the client. Calls that are waiting for a timestamp or for a retry fail with ClosedError. Requests already
   * sent may still complete. Idempotent.
   */
  close(): void {
    this.#isClosed = true
    this.#members.close()
    this.#tsoClient.close()
    this.#defaultHeartbeatStream.close()
    for (const heartbeatStream of this.#heartbeatStreams) heartbeatStream.close()
  }

  /** Fetches the current PD members. Not cached. */
  members(options?: PdCallOptions): Promise<readonly PdMember[]> {
    return this.#withRetries(options, () => this.#members.list())
  }

  clusterId(options?: PdCallOptions): Promise<ClusterId> {
    return this.#withRetries(options, async () => (await this.#members.leader()).clusterId)
  }

  async isBootstrapped(options?: PdCallOptions): Promise<boolean> {
    return (await this.#call(pdMethods.isBootstrapped, {}, options)).bootstrapped
  }

  /**
   * Bootstraps the cluster. If a response is lost, the call is retried, so `already-bootstrapped` may mean that this
   * call's own first attempt succeeded. To find out, the caller can check whether PD has the `region` that it passed.
   */
  async bootstrap(store: StoreMeta, region: Region): Promise<BootstrapOutcome> {
    try {
      await this.#call(pdMethods.bootstrap, { store: storeToMessage(store), region: regionToMessage(region) })
      return 'bootstrapped'
    } catch (error) {
      if (error instanceof PdRejectedError && error.type === ErrorType.ALREADY_BOOTSTRAPPED)
        return 'already-bootstrapped'
      throw error
    }
  }

  async allocateIds(count: number): Promise<number> {
    checkCount('ids', count, maxIdCount)
    let first = 0
    let consecutiveCount = 0
    for (let calls = 0; calls < maxSingleIdCalls; calls++) {
      const response = await this.#call(pdMethods.allocID, { count: count - consecutiveCount })
      // PD versions without the `count` field allocate one ID and return a count of 0. If another client allocated IDs
      // in between, start collecting consecutive IDs again.
      const allocatedCount = Math.max(1, response.count)
      const firstAllocated = response.id - allocatedCount + 1
      if (firstAllocated < 1) throw new PdClientError('PD_CLIENT_PROTOCOL', `PD allocated invalid ID ${firstAllocated}`)
      if (firstAllocated !== first + consecutiveCount || consecutiveCount === 0) {
        first = firstAllocated
        consecutiveCount = 0
      }
      consecutiveCount += allocatedCount
      if (consecutiveCount >= count) return first
    }
    throw new PdClientError('PD_CLIENT_PROTOCOL', `PD did not allocate ${count} consecutive IDs`)
  }

  async putStore(store: StoreMeta): Promise<void> {
    await this.#call(pdMethods.putStore, { store: storeToMessage(store) })
  }

  async store(id: StoreId, options?: PdCallOptions): Promise<StoreMeta | undefined> {
    try {
      const { store } = await this.#call(pdMethods.getStore, { storeId: id }, options)
      return store && storeFromMessage(store)
    } catch (error) {
      // PD returns UNKNOWN for a store that does not exist, but also for other errors, so check the store list to tell
      // them apart. Since PD 6.1.7 the error is in the response header instead of the gRPC status.
      const isUnknown =
        (error instanceof RpcStatusError && error.status === rpcStatus.unknown) ||
        (error instanceof PdRejectedError && error.type === ErrorType.UNKNOWN)
      if (!isUnknown) throw error
      const all = await this.stores({ includeTombstones: true, ...options })
      const found = all.find((store) => store.id === id)
      if (found !== undefined) throw error
      return undefined
    }
  }

  async stores(options: { readonly includeTombstones: boolean } & PdCallOptions): Promise<readonly StoreMeta[]> {
    const { includeTombstones, ...callOptions } = options
    const request = { excludeTombstoneStores: !includeTombstones }
    return (await this.#call(pdMethods.getAllStores, request, callOptions)).stores.map(storeFromMessage)
  }

  async storeHeartbeat(stats: StoreStats, report?: StoreReport): Promise<RecoveryPlan | undefined> {
    const { recoveryPlan } = await this.#call(pdMethods.storeHeartbeat, {
      stats: storeStatsToMessage(stats),
      storeReport: report === undefined ? undefined : storeReportToMessage(report),
      drAutosyncStatus: undefined,
    })
    return recoveryPlan && recoveryPlanFromMessage(recoveryPlan)
  }

  async reportResolvedTs(storeId: StoreId, timestamp: Timestamp): Promise<void> {
    await this.#call(pdMethods.reportMinResolvedTS, { storeId, minResolvedTs: timestamp })
  }

  /** Resolves when the heartbeat has been sent. PD does not acknowledge it. */
  async regionHeartbeat(heartbeat: RegionHeartbeat): Promise<void> {
    return this.#withRetries(undefined, () => this.#defaultHeartbeatStream.send(heartbeat))
  }

  /**
   * Opens a region heartbeat stream. Its `report` resolves when the heartbeat has been sent. The store ID is not sent:
   * PD takes it from the region leader peer in the first heartbeat.
   */
  openRegionHeartbeats(
    _storeId: StoreId,
    onOperator: (operator: RegionOperator) => void,
    onReconnect: () => void = () => {},
  ): RegionHeartbeats {
    if (this.#isClosed) throw new ClosedError('PD client')
    const heartbeatStream = new PdHeartbeatStream(
      { ...this.#deps, members: this.#members },
      { onOperator, onReconnect },
    )
    this.#heartbeatStreams.add(heartbeatStream)
    return {
      report: (heartbeat) => this.#withRetries(undefined, () => heartbeatStream.send(heartbeat)),
      close: () => {
        this.#heartbeatStreams.delete(heartbeatStream)
        heartbeatStream.close()
      },
    }
  }

  async askSplit(region: Region, count: number): Promise<readonly SplitIds[]> {
    checkCount('splits', count, maxSplitCount)
    const request = AskBatchSplitRequest.create({ region: regionToMessage(region), splitCount: count })
    const { ids } = await this.#call(pdMethods.askBatchSplit, request)
    return ids.map(({ newRegionId, newPeerIds }) => ({ regionId: newRegionId, peerIds: [...newPeerIds] }))
  }

  async splitAndScatterRegions(keys: readonly Uint8Array[]): Promise<void> {
    const request = SplitAndScatterRegionsRequest.create({ splitKeys: [...keys], retryLimit: scatterRetryLimit })
    await this.#call(pdMethods.splitAndScatterRegions, request)
  }

  async regionByKey(key: Uint8Array, options?: PdCallOptions): Promise<RegionWithLeader | undefined> {
    return toRegionWithLeader(await this.#call(pdMethods.getRegion, { regionKey: key, needBuckets: false }, options))
  }

  async regionBefore(key: Uint8Array, options?: PdCallOptions): Promise<RegionWithLeader | undefined> {
    return toRegionWithLeader(
      await this.#call(pdMethods.getPrevRegion, { regionKey: key, needBuckets: false }, options),
    )
  }

  async regionById(id: RegionId, options?: PdCallOptions): Promise<RegionWithLeader | undefined> {
    return toRegionWithLeader(await this.#call(pdMethods.getRegionByID, { regionId: id, needBuckets: false }, options))
  }

  async regionsInRange(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    options?: PdCallOptions,
  ): Promise<readonly RegionWithLeader[]> {
    const found: RegionWithLeader[] = []
    for (let startKey = start; ;) {
      const pageLimit = limit === 0 ? maxScanPageSize : Math.min(maxScanPageSize, limit - found.length)
      const request = { startKey, endKey: end, limit: pageLimit }
      const { regions, regionMetas, leaders } = await this.#call(pdMethods.scanRegions, request, options)
      // PD before 4.0.10 fills only the parallel lists `regionMetas` and `leaders`.
      const entries: readonly LeaderFields[] =
        regions.length > 0 ? regions : regionMetas.map((region, index) => ({ region, leader: leaders[index] }))
      const page = entries.map(toRegionWithLeader).filter((each) => each !== undefined)
      found.push(...page)
      const lastKey = page.at(-1)?.region.endKey
      const isLastPage = page.length < pageLimit || found.length === limit
      if (isLastPage || lastKey === undefined || lastKey.length === 0) return found
      startKey = lastKey
    }
  }

  timestamps(count: number, options?: PdCallOptions): Promise<Timestamp> {
    return this.#tsoClient.getTimestamps(count, options?.signal)
  }

  async advanceTxnSafePoint(target: Timestamp): Promise<Timestamp> {
    // Use the etcd key, which every version of PD and its clients supports. The dedicated RPC exists only in recent PD
    // versions.
    for (;;) {
      const record = await txnSafePointRecord.readRaw(this.records)
      const current = (record && txnSafePointRecord.tryDecode(record.text)) ?? 0n
      if (current >= target) return current
      if (await txnSafePointRecord.replace(this.records, record?.revision ?? 0, target)) return target
    }
  }

  async gcSafePoint(options?: PdCallOptions): Promise<Timestamp> {
    return (await this.#call(pdMethods.getGCSafePoint, {}, options)).safePoint
  }

  async updateGcSafePoint(safePoint: Timestamp, caller = ''): Promise<Timestamp> {
    return (await this.#call(pdMethods.updateGCSafePoint, { safePoint }, undefined, caller)).newSafePoint
  }

  async updateServiceSafePoint(
    serviceId: string,
    safePoint: Timestamp,
    ttlSeconds: number,
    caller = '',
  ): Promise<ServiceSafePoint> {
    const response = await this.#call(
      pdMethods.updateServiceGCSafePoint,
      {
        serviceId: new TextEncoder().encode(serviceId),
        safePoint,
        ttl: ttlSeconds === Number.POSITIVE_INFINITY ? infiniteTtl : BigInt(Math.ceil(ttlSeconds)),
      },
      undefined,
      caller,
    )
    return {
      serviceId: new TextDecoder().decode(response.serviceId),
      safePoint: response.minSafePoint,
      // PD returns the remaining TTL, so an infinite TTL comes back slightly smaller than it was sent.
      ttlSeconds: response.ttl > infiniteTtl / 2n ? Number.POSITIVE_INFINITY : Number(response.ttl),
    }
  }

  async keyspace(name: string, options?: PdCallOptions): Promise<KeyspaceInfo | undefined> {
    try {
      const { keyspace } = await this.#call(keyspaceMethods.loadKeyspace, LoadKeyspaceRequest.create({ name }), options)
      if (keyspace?.keyspace?.case === 'keyspaceIdentity') {
        throw new PdClientError('PD_CLIENT_PROTOCOL', `keyspace ${name} has no numeric ID, which this client requires`)
      }
      return keyspace && { id: keyspace.keyspace?.value ?? 0, name: keyspace.name, state: stateNames[keyspace.state] }
    } catch (error) {
      if (error instanceof PdRejectedError && error.type === ErrorType.ENTRY_NOT_FOUND) return undefined
      // PD before 6.5 has no keyspace service. API V2 had only the default keyspace then.
      if (!(error instanceof RpcStatusError) || error.status !== rpcStatus.unimplemented) throw error
      return name === defaultKeyspace.name ? defaultKeyspace : undefined
    }
  }

  #call<Req extends { header: RequestHeader | undefined }, Res extends WithResponseHeader>(
    method: MethodDefinition<Req, Res>,
    request: Omit<Req, 'header'>,
    options?: PdCallOptions,
    caller = '',
  ): Promise<Res> {
    const callOptions = {
      timeoutMs: this.#timeoutMs,
      skipBackoff: true,
      ...(options?.signal && { signal: options.signal }),
    }
    return this.#callOnLeader(options, async (leader) => {
      const header = RequestHeader.create({ clusterId: leader.clusterId, callerComponent: caller })
      const response = await this.#deps.rpc.unary(leader.address, method, { ...request, header } as Req, callOptions)
      checkHeader(leader, response.header)
      return response
    })
  }

  /** Calls an etcd method on the PD leader. */
  #callEtcd<Req, Res>(method: MethodDefinition<Req, Res>, request: Req): Promise<Res> {
    const { rpc } = this.#deps
    const options = { timeoutMs: this.#timeoutMs, skipBackoff: true }
    return this.#callOnLeader(undefined, async ({ address, clusterId }) => {
      // etcd requests carry no cluster ID, so another cluster's PD would serve them. Send a PD request first to
      // verify the cluster ID.
      await rpc.unary(address, pdMethods.isBootstrapped, { header: RequestHeader.create({ clusterId }) }, options)
      return rpc.unary(address, method, request, options)
    })
  }

  #callOnLeader<T>(options: PdCallOptions | undefined, work: (leader: PdLeader) => Promise<T>): Promise<T> {
    return this.#withRetries(options, async () => {
      const leader = await this.#members.leader()
      try {
        return await this.#members.whileLeader(leader, work(leader))
      } catch (error) {
        if (isTransient(error) || error instanceof PdClusterMismatchError) this.#members.invalidateLeader(leader)
        throw error
      }
    })
  }

  /** Calls `work` until it succeeds, fails permanently, or exhausts the retry budget. */
  async #withRetries<T>(options: PdCallOptions | undefined, work: () => Promise<T>): Promise<T> {
    const budget = new RetryBudget(this.#deps.clock, this.#deps.random, this.#maxBackoffMs, this.#deps.keepRetrying)
    for (;;) {
      if (this.#isClosed) throw new ClosedError('PD client')
      try {
        return await work()
      } catch (error) {
        if (options?.signal?.aborted || !isTransient(error)) throw error
        await budget.wait(this.#members.addresses, error, options?.signal)
      }
    }
  }
}

function checkHeader(leader: PdLeader, header: ResponseHeader | undefined): void {
  if (header?.error !== undefined && header.error.type !== ErrorType.OK) {
    throw new PdRejectedError(header.error.type, header.error.message)
  }
  if (header !== undefined && header.clusterId !== leader.clusterId) {
    throw new PdClusterMismatchError(leader.address, leader.clusterId, header.clusterId)
  }
}

function checkCount(itemName: string, count: number, maxCount: number): void {
  if (!Number.isInteger(count) || count < 1 || count > maxCount) throw pdCountError(itemName, count, maxCount)
}

/** If the leader is unknown, PD may either omit it or return a peer with ID 0. */
function toRegionWithLeader({ region, leader }: LeaderFields): RegionWithLeader | undefined {
  if (region === undefined || region.id === 0) return undefined
  return {
    region: regionFromMessage(region),
    leader: leader === undefined || leader.id === 0 ? undefined : peerFromMessage(leader),
  }
}

export { PdClientError } from './pd-client-error.ts'

/** How often `splitAndScatterRegions` retries a region that cannot be scattered yet. That takes half the timeout of a PD call. */
export const scatterRetryLimit = 4
