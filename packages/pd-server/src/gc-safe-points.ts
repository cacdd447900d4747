import {
  builtInGcCaller,
  builtInGcServiceId,
  externalGcRecord,
  tenantServicePrefix,
  txnSafePointRecord,
} from '@stratakv/cluster-records'
import { composeTimestamp, emptyBytes, physicalMs, type Timestamp } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { invalidSafePointError, invalidServiceError, pdLimitError, tidbRegisteredError } from './errors.ts'
import type { EtcdKv } from './etcd-kv.ts'
import type { Metadata, MetadataChange } from './metadata.ts'
import {
  encodeDecimal,
  encodeJson,
  encodeText,
  metadataKeys,
  type PersistedValues,
  parseDecimal,
} from './persisted-values.ts'
import type { SerialQueue } from './serial-queue.ts'
import { tidbServers } from './tidb-servers.ts'

/**
 * A service safe point: GC must keep the MVCC versions that the service needs to read at or after `safePoint`, until
 * `expiresAt`.
 */
export interface ServiceSafePointRecord {
  readonly serviceId: string
  readonly safePoint: Timestamp
  /** Expiry time in Unix seconds, or {@link neverExpires}. */
  readonly expiresAt: bigint
  /** The TTL, if `expiresAt` was computed from a stale time: see {@link GcSafePoints.startPendingTtls}. */
  readonly pendingTtlSeconds?: bigint
}

/** A service safe point as the GC state API represents it. */
export interface GcBarrier {
  readonly id: string
  readonly timestamp: Timestamp
  /** Remaining seconds, or {@link neverExpires}. */
  readonly ttlSeconds: bigint
}

export interface GcState {
  /** No transaction may start below this timestamp. */
  readonly txnSafePoint: Timestamp
  /**
   * Versions below this timestamp may have been dropped. It does not exceed `txnSafePoint`, provided that both are
   * advanced through the GC state API.
   */
  readonly gcSafePoint: Timestamp
  readonly barriers: readonly GcBarrier[]
}

export interface AdvanceTxnSafePointResult {
  readonly oldTxnSafePoint: Timestamp
  readonly newTxnSafePoint: Timestamp
  /** Describes the barrier that kept the transaction safe point below the target. Empty if none did. */
  readonly blocker: string
}

export const neverExpires = 2n ** 63n - 1n
/** The service whose safe point always exists and never expires. */
export const gcWorkerServiceId = 'gc_worker'
/** Key in etcd under which TiDB and TiKV clients look up the transaction safe point, as a decimal string. */
export const savedSafePointKey: Uint8Array = encodeText(txnSafePointRecord.name)
const externalGcKey = encodeText(externalGcRecord.name)
/** How far a safe point may be ahead of PD's clock. Applications may derive a safe point from their own clock. */
const maxClockSkewMs = 3000
/** Maximum number of service safe points and barriers combined. */
const maxServiceSafePoints = 4096
const maxSafePointsPerTenant = 32
/** Maximum length of a service or barrier id, in UTF-16 code units. */
const maxServiceIdLength = 1024
/** How long after TiDB's arrival PD waits for built-in GC to set its own service safe point. */
const handoverSeconds = 3600n

export interface GcSafePointsDeps {
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly etcd: EtcdKv
  /** Must be the queue that `etcd` uses, because the transaction safe point is an etcd key. */
  readonly queue: SerialQueue
  /** Returns the current Unix time in ms, which is never less than the physical part of an issued timestamp. */
  unixMs(): number
  /** True if `unixMs` may be far behind the real time. */
  readonly isTimeStale: boolean
}

/**
 * Manages the cluster-wide (null keyspace) GC safe points. Reads return only durable state.
 *
 * It serves three generations of clients. TiKV 6.1 uses the GC safe point and service safe points. TiDB and older
 * client-go use an etcd key for the transaction safe point. Newer client-go uses PD's GC state API, which has GC
 * barriers. All of them see the same data: a barrier is stored as a service safe point, and the transaction safe point
 * is always stored under that etcd key.
 */
export class GcSafePoints {
  readonly #deps: GcSafePointsDeps
  readonly #serviceSafePoints = new Map<string, ServiceSafePointRecord>()
  #gcSafePoint: Timestamp

  constructor(deps: GcSafePointsDeps) {
    this.#deps = deps
    this.#gcSafePoint = deps.values.decimal(metadataKeys.gcSafePoint) ?? 0n
    for (const service of deps.values.decodeAll(metadataKeys.serviceSafePointPrefix, decodeServiceSafePoint)) {
      this.#serviceSafePoints.set(service.serviceId, service)
    }
  }

  get gcSafePoint(): Timestamp {
    return this.#gcSafePoint
  }

  /** The transaction safe point, or 0 if it has never been set. */
  get txnSafePoint(): Timestamp {
    const bytes = this.#deps.etcd.get(savedSafePointKey)
    // Any client may write this key. A value that is not a number counts as 0.
    return bytes === undefined ? 0n : (txnSafePointRecord.tryDecode(new TextDecoder().decode(bytes)) ?? 0n)
  }

  /** True once an external application has set the GC safe point. Built-in GC can then no longer advance it. */
  get isExternal(): boolean {
    return this.#deps.etcd.get(externalGcKey) !== undefined
  }

  /** True from the first registration of a TiDB server until built-in GC is resumed. It implies `isExternal`. */
  get isManagedByTidb(): boolean {
    const bytes = this.#deps.etcd.get(externalGcKey)
    return bytes !== undefined && externalGcRecord.tryDecode(new TextDecoder().decode(bytes)) === 'tidb'
  }

  /**
   * Passes control of the GC safe point to the application, or back to built-in GC. Resolves once this is durable.
   * @throws PD_TIDB_REGISTERED
   */
  async setExternal(isExternal: boolean): Promise<void> {
    return this.#deps.queue.run(async () => {
      const addresses = isExternal ? [] : tidbServers(this.#deps.etcd).map(({ address }) => address)
      if (addresses.length > 0) throw tidbRegisteredError(addresses)
      await this.#saveExternal(isExternal)
    })
  }

  /**
   * Passes control of the GC safe point to TiDB. This cannot wait for TiDB's first GC call, which never comes if its GC
   * is disabled. The history that built-in GC has kept so far gets a service safe point, because TiDB may keep less.
   */
  async handOverToTidb(): Promise<void> {
    return this.#deps.queue.run(async () => {
      if (this.isManagedByTidb) return
      const now = this.#unixSeconds()
      const staged = this.#copyUnexpired(now)
      const safePoint = staged.get(gcWorkerServiceId)?.safePoint ?? 0n
      staged.set(builtInGcServiceId, { serviceId: builtInGcServiceId, safePoint, expiresAt: now + handoverSeconds })
      await this.#saveServiceSafePoints(staged)
      const put = { kind: 'put', key: externalGcKey, value: encodeText(externalGcRecord.encode('tidb')) } as const
      await this.#deps.etcd.transactInQueue({ comparisons: [], success: [put], failure: [] })
    })
  }

  /**
   * Advances the GC safe point if `requested` is higher, and resolves to the resulting safe point. See
   * `PlacementDriver.updateGcSafePoint` for `caller`.
   * @throws PD_INVALID_SAFE_POINT if `requested` is in the future
   */
  async updateGcSafePoint(requested: Timestamp, caller?: string): Promise<Timestamp> {
    this.#checkNotInFuture(requested)
    return this.#deps.queue.run(async () => {
      if (caller === builtInGcCaller && this.isExternal) return this.#gcSafePoint
      // Even a request below the current safe point switches to external GC, because such a request shows that the
      // application needs more history than built-in GC keeps.
      if (caller !== builtInGcCaller && requested > 0n) await this.#saveExternal(true)
      if (requested > this.#gcSafePoint) await this.#saveGcSafePoint(requested)
      return this.#gcSafePoint
    })
  }

  /** Returns the unexpired service safe points, sorted by service id. */
  serviceSafePoints(): readonly ServiceSafePointRecord[] {
    const now = this.#unixSeconds()
    return [...this.#serviceSafePoints.values()]
      .filter(({ expiresAt }) => expiresAt > now)
      .sort((left, right) => (left.serviceId < right.serviceId ? -1 : 1))
  }

  /**
   * Sets a service's safe point with a TTL of `ttlSeconds`. A TTL of 0 or less removes the safe point. A safe point
   * below the current minimum is ignored, because the versions that it needs may already be garbage-collected.
   * See `PlacementDriver.updateServiceSafePoint` for `caller`.
   * @returns the minimum service safe point after the call, and its remaining TTL
   * @throws PD_INVALID_SERVICE, PD_LIMIT
   */
  async updateServiceSafePoint(
    serviceId: string,
    safePoint: Timestamp,
    ttlSeconds: bigint,
    caller?: string,
  ): Promise<{ lowest: ServiceSafePointRecord; ttlSeconds: bigint }> {
    if (serviceId === gcWorkerServiceId) this.#checkNotInFuture(safePoint)
    return this.#deps.queue.run(async () => {
      checkServiceId(serviceId)
      const now = this.#unixSeconds()
      const staged = this.#copyUnexpired(now)
      if (ttlSeconds <= 0n) {
        if (serviceId === gcWorkerServiceId) throw invalidServiceError(serviceId, 'its safe point cannot be removed')
        staged.delete(serviceId)
      }

      if (!staged.has(gcWorkerServiceId)) {
        // A barrier may be in the future. If GC's safe point started there, no service could set a valid one.
        const lowest = minServiceSafePoint(staged)?.safePoint ?? 0n
        const safePoint = physicalMs(lowest) > this.#deps.unixMs() ? this.#gcSafePoint : lowest
        staged.set(gcWorkerServiceId, { serviceId: gcWorkerServiceId, safePoint, expiresAt: neverExpires })
      }

      if (ttlSeconds > 0n && safePoint >= minServiceSafePoint(staged)!.safePoint) {
        const expiresAt = expiryAfter(ttlSeconds, now)
        if (serviceId === gcWorkerServiceId && expiresAt !== neverExpires) {
          throw invalidServiceError(serviceId, 'its safe point must not expire')
        }
        staged.set(serviceId, {
          serviceId,
          safePoint,
          expiresAt,
          ...(this.#deps.isTimeStale && { pendingTtlSeconds: ttlSeconds }),
        })
      }

      if (serviceId === gcWorkerServiceId && caller !== builtInGcCaller && safePoint > 0n)
        await this.#saveExternal(true)
      await this.#saveServiceSafePoints(staged)
      const lowest = minServiceSafePoint(staged)!
      return { lowest, ttlSeconds: remainingTtlSeconds(lowest.expiresAt, now) }
    })
  }

  /** Restarts the TTLs that were set while the time was stale. They would otherwise expire as soon as it catches up. */
  startPendingTtls(): Promise<void> {
    return this.#deps.queue.run(() => {
      const now = this.#unixSeconds()
      const staged = new Map(this.#serviceSafePoints)
      for (const { serviceId, safePoint, pendingTtlSeconds } of this.#serviceSafePoints.values()) {
        if (pendingTtlSeconds === undefined) continue
        staged.set(serviceId, { serviceId, safePoint, expiresAt: expiryAfter(pendingTtlSeconds, now) })
      }
      return this.#saveServiceSafePoints(staged)
    })
  }

  /**
   * Rejects a safe point in the future. Safe points never decrease and stores reject transactions below them, so the
   * cluster would be unusable until that time.
   */
  #checkNotInFuture(safePoint: Timestamp): void {
    const bound = composeTimestamp(this.#deps.unixMs() + maxClockSkewMs, 0)
    if (safePoint > bound)
      throw overLimit('timestamp', invalidSafePointError(safePoint, bound, 'a safe point cannot be in the future'))
  }

  state(): GcState {
    return { txnSafePoint: this.txnSafePoint, gcSafePoint: this.#gcSafePoint, barriers: this.#barriers() }
  }

  /**
   * Advances the transaction safe point to `target`, or as far as the barriers allow.
   * @throws PD_INVALID_SAFE_POINT if `target` is below the current value
   */
  async advanceTxnSafePoint(target: Timestamp): Promise<AdvanceTxnSafePointResult> {
    this.#checkNotInFuture(target)
    return this.#deps.queue.run(async () => {
      const oldTxnSafePoint = this.txnSafePoint
      if (target < oldTxnSafePoint)
        throw invalidSafePointError(target, oldTxnSafePoint, 'the transaction safe point cannot decrease')
      let newTxnSafePoint = target
      let blocker = ''
      for (const { id, timestamp, ttlSeconds } of this.#barriers()) {
        if (timestamp >= newTxnSafePoint) continue
        newTxnSafePoint = timestamp
        blocker = `BarrierID: ${JSON.stringify(id)}, BarrierTS: ${timestamp}, TTL: ${ttlSeconds} s`
      }
      // A barrier that was set through the service safe point API may be below the current transaction safe point.
      // Such a barrier must not move the transaction safe point backward.
      if (newTxnSafePoint < oldTxnSafePoint) newTxnSafePoint = oldTxnSafePoint
      if (newTxnSafePoint > oldTxnSafePoint) {
        const put = {
          kind: 'put',
          key: savedSafePointKey,
          value: encodeText(txnSafePointRecord.encode(newTxnSafePoint)),
        } as const
        await this.#deps.etcd.transactInQueue({ comparisons: [], success: [put], failure: [] })
      }
      return { oldTxnSafePoint, newTxnSafePoint, blocker }
    })
  }

  /**
   * Advances the GC safe point. This is the equivalent of `updateGcSafePoint` in the GC state API.
   * @throws PD_INVALID_SAFE_POINT if `target` is below the current safe point or above the transaction safe point
   */
  async advanceGcSafePoint(target: Timestamp): Promise<{ oldGcSafePoint: Timestamp; newGcSafePoint: Timestamp }> {
    this.#checkNotInFuture(target)
    return this.#deps.queue.run(async () => {
      if (target > 0n) await this.#saveExternal(true)
      const oldGcSafePoint = this.#gcSafePoint
      if (target < oldGcSafePoint)
        throw invalidSafePointError(target, oldGcSafePoint, 'the GC safe point cannot decrease')
      if (target > this.txnSafePoint) {
        throw invalidSafePointError(
          target,
          this.txnSafePoint,
          'the GC safe point cannot exceed the transaction safe point',
        )
      }
      if (target > oldGcSafePoint) await this.#saveGcSafePoint(target)
      return { oldGcSafePoint, newGcSafePoint: target }
    })
  }

  /**
   * @throws PD_INVALID_SAFE_POINT if `timestamp` is below the transaction safe point
   * @throws PD_INVALID_SERVICE, PD_LIMIT
   */
  async setBarrier(id: string, timestamp: Timestamp, ttlSeconds: bigint): Promise<GcBarrier> {
    return this.#deps.queue.run(async () => {
      checkBarrierId(id)
      if (ttlSeconds <= 0n) throw invalidServiceError(id, 'its TTL must be positive')
      if (timestamp < this.txnSafePoint) {
        throw invalidSafePointError(
          timestamp,
          this.txnSafePoint,
          'a GC barrier cannot be behind the transaction safe point',
        )
      }
      const now = this.#unixSeconds()
      const staged = this.#copyUnexpired(now)
      const expiresAt = expiryAfter(ttlSeconds, now)
      staged.set(id, { serviceId: id, safePoint: timestamp, expiresAt })
      await this.#saveServiceSafePoints(staged)
      return { id, timestamp, ttlSeconds: remainingTtlSeconds(expiresAt, now) }
    })
  }

  /** Deletes a barrier. Resolves to the deleted barrier, if there was one. @throws PD_INVALID_SERVICE */
  async deleteBarrier(id: string): Promise<GcBarrier | undefined> {
    return this.#deps.queue.run(async () => {
      checkBarrierId(id)
      const barrier = this.#barriers().find((known) => known.id === id)
      const staged = this.#copyUnexpired(this.#unixSeconds())
      staged.delete(id)
      await this.#saveServiceSafePoints(staged)
      return barrier
    })
  }

  #barriers(): GcBarrier[] {
    const now = this.#unixSeconds()
    return this.serviceSafePoints()
      .filter(({ serviceId }) => serviceId !== gcWorkerServiceId)
      .map(({ serviceId, safePoint, expiresAt }) => ({
        id: serviceId,
        timestamp: safePoint,
        ttlSeconds: remainingTtlSeconds(expiresAt, now),
      }))
  }

  async #saveExternal(isExternal: boolean): Promise<void> {
    if (isExternal === this.isExternal) return
    const change = isExternal
      ? ({ kind: 'put', key: externalGcKey, value: encodeText(externalGcRecord.encode('application')) } as const)
      : ({ kind: 'delete', range: { key: externalGcKey, rangeEnd: emptyBytes } } as const)
    await this.#deps.etcd.transactInQueue({ comparisons: [], success: [change], failure: [] })
  }

  async #saveGcSafePoint(safePoint: Timestamp): Promise<void> {
    await this.#deps.metadata.commit([{ key: metadataKeys.gcSafePoint, value: encodeDecimal(safePoint) }])
    this.#gcSafePoint = safePoint
  }

  #copyUnexpired(now: bigint): Map<string, ServiceSafePointRecord> {
    return new Map([...this.#serviceSafePoints].filter(([, { expiresAt }]) => expiresAt > now))
  }

  /** Replaces all service safe points with those in `staged`. */
  async #saveServiceSafePoints(staged: ReadonlyMap<string, ServiceSafePointRecord>): Promise<void> {
    const limit = maxServiceSafePoints + Number(staged.has(builtInGcServiceId))
    if (staged.size > limit && staged.size > this.#serviceSafePoints.size) {
      throw pdLimitError('service safe points', maxServiceSafePoints, staged.size)
    }
    for (const id of staged.keys()) if (!this.#serviceSafePoints.has(id)) checkTenantLimits(id, [...staged.keys()])
    const changes: MetadataChange[] = []
    for (const id of this.#serviceSafePoints.keys()) {
      if (!staged.has(id)) changes.push({ key: metadataKeys.serviceSafePoint(id), value: undefined })
    }
    for (const [id, service] of staged) {
      if (this.#serviceSafePoints.get(id) !== service) {
        changes.push({ key: metadataKeys.serviceSafePoint(id), value: encodeServiceSafePoint(service) })
      }
    }
    if (changes.length === 0) return
    await this.#deps.metadata.commit(changes)
    this.#serviceSafePoints.clear()
    for (const [id, service] of staged) this.#serviceSafePoints.set(id, service)
  }

  #unixSeconds(): bigint {
    return BigInt(Math.floor(this.#deps.unixMs() / 1000))
  }
}

/** Keeps one tenant, or all together, from using up the safe points that backups need too. */
function checkTenantLimits(newId: string, ids: readonly string[]): void {
  if (!newId.startsWith(tenantServicePrefix)) return
  const check = (name: string, prefix: string, limit: number) => {
    const { length } = ids.filter((id) => id.startsWith(prefix))
    if (length > limit) throw pdLimitError(name, limit, length)
  }
  check('service safe points of one tenant', `${newId.split('/', 2).join('/')}/`, maxSafePointsPerTenant)
  check('service safe points of all tenants', tenantServicePrefix, maxServiceSafePoints / 2)
}

function checkServiceId(id: string): void {
  if (id === '') throw invalidServiceError(id, 'the id must not be empty')
  if (id.length > maxServiceIdLength) throw pdLimitError('length of a service id', maxServiceIdLength, id.length)
}

function checkBarrierId(id: string): void {
  checkServiceId(id)
  if (id === gcWorkerServiceId) throw invalidServiceError(id, 'the id is reserved for the GC worker')
}

/**
 * Returns the minimum service safe point. Ties are broken by service id, so that the result does not depend on
 * insertion order.
 */
function minServiceSafePoint(
  services: ReadonlyMap<string, ServiceSafePointRecord>,
): ServiceSafePointRecord | undefined {
  let lowest: ServiceSafePointRecord | undefined
  for (const service of services.values()) {
    if (
      lowest === undefined ||
      service.safePoint < lowest.safePoint ||
      (service.safePoint === lowest.safePoint && service.serviceId < lowest.serviceId)
    ) {
      lowest = service
    }
  }
  return lowest
}

function expiryAfter(ttlSeconds: bigint, now: bigint): bigint {
  return ttlSeconds >= neverExpires - now ? neverExpires : now + ttlSeconds
}

function remainingTtlSeconds(expiresAt: bigint, now: bigint): bigint {
  return expiresAt === neverExpires ? neverExpires : expiresAt - now
}

interface ServiceSafePointJson {
  readonly safePoint: string
  readonly expiresAt: string
  readonly pendingTtlSeconds?: string | undefined
}

function encodeServiceSafePoint(service: ServiceSafePointRecord): Uint8Array {
  const json: ServiceSafePointJson = {
    safePoint: service.safePoint.toString(),
    expiresAt: service.expiresAt.toString(),
    pendingTtlSeconds: service.pendingTtlSeconds?.toString(),
  }
  return encodeJson(json)
}

/** @throws TypeError */
export function decodeServiceSafePoint(json: ServiceSafePointJson, serviceId: string): ServiceSafePointRecord {
  return {
    serviceId,
    safePoint: parseDecimal(json.safePoint),
    expiresAt: parseDecimal(json.expiresAt),
    ...(json.pendingTtlSeconds !== undefined && { pendingTtlSeconds: parseDecimal(json.pendingTtlSeconds) }),
  }
}
