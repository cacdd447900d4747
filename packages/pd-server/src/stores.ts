import type { StoreId, StoreLabel, StoreMeta, StoreStats } from '@stratakv/core'
import type { StoreStateName, StoreWeights } from '@stratakv/pd-scheduler'
import type { StoreLimitType } from '@stratakv/pd-scheduler/internal'
import { compareVersions, isCompatibleVersion, parseVersion, releaseSeries } from './cluster-version.ts'
import { invalidStoreError, storeTombstoneError } from './errors.ts'
import { PdRequestError } from './pd-request-error.ts'

/** The stats in a store heartbeat. */
export type StoreHeartbeatStats = StoreStats

const defaultStoreWeights: StoreWeights = { leader: 1, region: 1 }

/** The user-configured settings of one store. Persisted as JSON. */
export interface StoreSettings {
  readonly weights: StoreWeights
  /** Store limits, in replicas per minute. An omitted limit defaults to the cluster-wide value. */
  readonly limits: Partial<Readonly<Record<StoreLimitType, number>>>
  /**
   * True if the store was declared physically destroyed. It cannot rejoin the cluster, and another store may reuse its
   * address.
   */
  readonly isDestroyed: boolean
  /** True if unsafe recovery removed the store. Its tombstone is never deleted, because its data has diverged. */
  readonly isFailed?: boolean
}

export const defaultStoreSettings: StoreSettings = { weights: defaultStoreWeights, limits: {}, isDestroyed: false }

export interface StoreRecord extends StoreSettings {
  readonly meta: StoreMeta
  /** The stats from the latest heartbeat; `undefined` if the store has sent no heartbeat since PD started. */
  readonly stats: StoreHeartbeatStats | undefined
  /** Time of the latest heartbeat, Unix ms; 0 if there was none. Not persisted. */
  readonly lastHeartbeatMs: number
  /** For how long this PD instance had been serving at the latest heartbeat, if there was one. Timeouts use this time. */
  readonly lastHeartbeatServingMs?: number
}

/** A store without a heartbeat for this long counts as disconnected. */
export const disconnectedAfterMs = 20_000

/** The in-memory store registry. The caller persists a change before applying it here. */
export class StoresInfo {
  readonly #records = new Map<StoreId, StoreRecord>()

  get(id: StoreId): StoreRecord | undefined {
    return this.#records.get(id)
  }

  all(options: { readonly includeTombstones: boolean }): StoreRecord[] {
    return [...this.#records.values()]
      .filter(({ meta }) => options.includeTombstones || meta.state !== 'tombstone')
      .sort((left, right) => left.meta.id - right.meta.id)
  }

  put(meta: StoreMeta): void {
    const existing = this.#records.get(meta.id)
    this.#records.set(meta.id, {
      ...(existing ?? { ...defaultStoreSettings, stats: undefined, lastHeartbeatMs: 0 }),
      meta,
    })
  }

  /** Replaces a store's settings. An unknown store is ignored. */
  configure(id: StoreId, settings: StoreSettings): void {
    const existing = this.#records.get(id)
    if (existing !== undefined) this.#records.set(id, { ...existing, ...settings })
  }

  remove(id: StoreId): void {
    this.#records.delete(id)
  }

  /** @returns false when the store is unknown */
  recordHeartbeat(stats: StoreHeartbeatStats, unixMs: number, servingMs: number): boolean {
    const existing = this.#records.get(stats.storeId)
    if (existing === undefined) return false
    this.#records.set(stats.storeId, { ...existing, stats, lastHeartbeatMs: unixMs, lastHeartbeatServingMs: servingMs })
    return true
  }

  /**
   * Validates a PutStore request and returns the store's new metadata. An existing store keeps its state and any labels
   * that `incoming` does not mention.
   *
   * Unlike in PD, a registered store may take the address of a store that is disconnected, because machines can swap
   * addresses, and neither could register first. Stores check each other's ids, so no data reaches the wrong one.
   * @throws PD_INVALID_STORE, PD_DUPLICATE_STORE_ADDRESS, PD_STORE_TOMBSTONE
   */
  validatePut(incoming: StoreMeta, clusterVersion: string | undefined, servingMs: number): StoreMeta {
    if (!(incoming.id > 0)) throw invalidStoreError(incoming.id, 'the store id is zero')
    const existing = this.#records.get(incoming.id)?.meta
    if (existing?.state === 'tombstone') throw storeTombstoneError(incoming.id)

    const version = parseVersion(incoming.version)
    if (version === undefined) throw invalidStoreError(incoming.id, `"${incoming.version}" is not a semantic version`)
    if (clusterVersion !== undefined && !isCompatibleVersion(clusterVersion, version)) {
      throw invalidStoreError(
        incoming.id,
        `version "${incoming.version}" is older than the cluster version ${releaseSeries(clusterVersion)}: check server.advertise-version, or lower PD's cluster-version`,
      )
    }

    const newAddresses = addressesOf(incoming).filter(
      (address) => !existing || !addressesOf(existing).includes(address),
    )
    for (const { meta, isDestroyed, lastHeartbeatServingMs = Number.NEGATIVE_INFINITY } of this.#records.values()) {
      if (isDestroyed || meta.state === 'tombstone') continue
      if (existing !== undefined && servingMs - lastHeartbeatServingMs > disconnectedAfterMs) continue
      const duplicateAddress = newAddresses.find((address) => addressesOf(meta).includes(address))
      if (meta.id !== incoming.id && duplicateAddress !== undefined)
        throw new PdRequestError(
          'PD_DUPLICATE_STORE_ADDRESS',
          `duplicated store address: store ${incoming.id} at ${duplicateAddress}, already registered by store ${meta.id}. Start this store with ` +
            `another server.advertise-addr; if store ${meta.id} is permanently lost, remove it first: DELETE /pd/api/v1/store/${meta.id}?force=true`,
        )
    }

    return {
      ...incoming,
      state: existing?.state ?? incoming.state,
      labels: mergeLabels(existing?.labels ?? [], incoming.labels),
    }
  }

  /**
   * The lowest version among the stores that are not tombstones. If `changed` is given, it is used in place of the
   * registered metadata of the store with the same id.
   */
  lowestVersion(changed?: StoreMeta): string | undefined {
    let lowest: string | undefined
    const consider = (meta: StoreMeta) => {
      const version = meta.state === 'tombstone' ? undefined : parseVersion(meta.version)
      if (version !== undefined && (lowest === undefined || compareVersions(version, lowest) < 0)) lowest = version
    }
    if (changed !== undefined) consider(changed)
    for (const { meta } of this.#records.values()) if (meta.id !== changed?.id) consider(meta)
    return lowest
  }
}

/**
 * The store's addresses, except those with port 0: such a store is not listening yet, and registers again once it is.
 */
function addressesOf({ address, peerAddress }: StoreMeta): string[] {
  return (peerAddress === '' ? [address] : [address, peerAddress]).filter((each) => !each.endsWith(':0'))
}

/** False for TiFlash stores, which hold only learners. */
export function canHoldVoters({ labels }: StoreMeta): boolean {
  return !labels.some(({ key, value }) => key === 'engine' && value.startsWith('tiflash'))
}

/**
 * @param servingMs for how long this PD instance has been serving; heartbeats that it missed at other times do not count
 * @param downMs time without a heartbeat after which a store counts as down
 */
export function storeStateName(record: StoreRecord, servingMs: number, downMs: number): StoreStateName {
  if (record.meta.state === 'tombstone') return 'Tombstone'
  if (record.meta.state === 'offline') return 'Offline'
  const sinceHeartbeatMs = servingMs - (record.lastHeartbeatServingMs ?? 0)
  return sinceHeartbeatMs > downMs ? 'Down' : sinceHeartbeatMs > disconnectedAfterMs ? 'Disconnected' : 'Up'
}

/** The least delay of a heartbeat that is tolerated, however short the interval is. */
const minHeartbeatSlackMs = 3000

/**
 * True until a store has missed about two heartbeats. Whether it has a region heartbeat stream says nothing, because
 * PD sees a stream only once the store has reported a region that it leads.
 */
export function isStoreReachable(record: StoreRecord, servingMs: number): boolean {
  const intervalMs = record.stats?.heartbeatIntervalMs ?? disconnectedAfterMs / 2
  const silentMs = servingMs - (record.lastHeartbeatServingMs ?? 0)
  return record.meta.state !== 'tombstone' && silentMs <= intervalMs + Math.max(intervalMs, minHeartbeatSlackMs)
}

/** Default store limit for TiFlash stores, in replicas per minute: twice the default of other stores. */
const tiFlashDefaultStoreLimit = 30

/**
 * Returns the effective store limit, in replicas per minute.
 * @param defaults the cluster-wide default limits
 */
export function storeLimit(
  { limits, meta }: StoreRecord,
  limitType: StoreLimitType,
  defaults: { readonly addPeerPerMinute: number; readonly removePeerPerMinute: number },
): number {
  const storeValue = limits[limitType]
  if (storeValue !== undefined) return storeValue
  if (meta.labels.some(({ key, value }) => key === 'engine' && value === 'tiflash')) return tiFlashDefaultStoreLimit
  return limitType === 'add-peer' ? defaults.addPeerPerMinute : defaults.removePeerPerMinute
}

/** Adds `incoming` to the existing labels. Keys are compared case-insensitively. An empty value deletes the label. */
export function mergeLabels(existing: readonly StoreLabel[], incoming: readonly StoreLabel[]): StoreLabel[] {
  const merged = [...existing]
  for (const label of incoming) {
    const index = merged.findIndex(({ key }) => key.toLowerCase() === label.key.toLowerCase())
    if (index >= 0) merged[index] = label
    else merged.push(label)
  }
  return merged.filter(({ value }) => value !== '')
}
