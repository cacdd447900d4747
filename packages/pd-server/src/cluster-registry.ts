import { drainLabelKey, removedStoreRecords } from '@stratakv/cluster-records'
import type { BootstrapOutcome, Clock, Region, StoreId, StoreLabel, StoreMeta, Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { labelValue, type PdConfig } from '@stratakv/pd-scheduler'
import {
  countLocations,
  isLabelKey,
  isLabelValue,
  type RegionsInfo,
  storeNotFoundError,
} from '@stratakv/pd-scheduler/internal'
import { checkBootstrap } from './cluster.ts'
import { compareVersions, isCompatibleVersion, parseVersion } from './cluster-version.ts'
import {
  invalidStoreError,
  invalidVersionError,
  notBootstrappedError,
  storeDestroyedError,
  storeTombstoneError,
} from './errors.ts'
import type { EtcdKv } from './etcd-kv.ts'
import type { Metadata, MetadataChange } from './metadata.ts'
import {
  decodeStore,
  decodeStoreSettings,
  encodeDecimal,
  encodeJson,
  encodeRegion,
  encodeStore,
  encodeText,
  metadataKeys,
  type PersistedValues,
} from './persisted-values.ts'
import type { ServingTime } from './serving-time.ts'
import {
  canHoldVoters,
  defaultStoreSettings,
  isStoreReachable,
  mergeLabels,
  type StoreRecord,
  type StoreSettings,
  StoresInfo,
} from './stores.ts'

/** The running operators. */
interface Operators {
  addsPeerTo(id: StoreId): boolean
}

export interface ClusterRegistryDeps {
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly clock: Clock
  readonly servingTime: ServingTime
  readonly etcd: EtcdKv
  readonly timestamp: () => Promise<Timestamp>
  /** The region cache. Bootstrap adds the first region to it, and store removal reads peer counts from it. */
  readonly regions: RegionsInfo
  /** Resolves when the region cache is durable. */
  readonly flushRegions: () => Promise<void>
  /** Returns the current PD config. */
  readonly pdConfig: () => PdConfig
}

/**
 * Holds the cluster's bootstrap time, version and stores. {@link StoresInfo} validates changes, and this class persists
 * them before they take effect. The caller must not run the asynchronous methods concurrently.
 */
export class ClusterRegistry {
  readonly stores = new StoresInfo()
  readonly #deps: ClusterRegistryDeps
  #bootstrapTimeMs: number | undefined
  #version: string | undefined
  #operators: Operators | undefined

  constructor(deps: ClusterRegistryDeps) {
    const { values } = deps
    this.#deps = deps
    this.#bootstrapTimeMs = values.safeInteger(metadataKeys.bootstrapTime)
    this.#version = parseVersion(values.text(metadataKeys.clusterVersion) ?? 'none')
    for (const meta of values.decodeAll(metadataKeys.storePrefix, decodeStore)) this.stores.put(meta)
    for (const { id, settings } of values.decodeAll(metadataKeys.storeSettingsPrefix, decodeStoreSettings))
      this.stores.configure(id, settings)
  }

  /** Unix ms; `undefined` until the cluster is bootstrapped. */
  get bootstrapTimeMs(): number | undefined {
    return this.#bootstrapTimeMs
  }

  get version(): string | undefined {
    return this.#version
  }

  /** @throws PD_NOT_BOOTSTRAPPED */
  checkBootstrapped(): void {
    if (this.#bootstrapTimeMs === undefined) throw notBootstrappedError()
  }

  /** Returns a store that exists and is not a tombstone. @throws PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  liveStore(id: StoreId): StoreRecord {
    const record = this.stores.get(id)
    if (record === undefined) throw storeNotFoundError(id)
    if (record.meta.state === 'tombstone') throw storeTombstoneError(id)
    return record
  }

  async bootstrap(store: StoreMeta, region: Region): Promise<BootstrapOutcome> {
    if (this.#bootstrapTimeMs !== undefined) return 'already-bootstrapped'
    checkBootstrap(store, region)
    const meta = this.stores.validatePut(store, this.#version, this.#deps.servingTime.elapsedMs())
    const now = this.#deps.clock.unixMs()
    const version = this.stores.lowestVersion(meta)
    await this.#deps.metadata.commit([
      { key: metadataKeys.bootstrapTime, value: encodeDecimal(now) },
      { key: metadataKeys.store(meta.id), value: encodeStore(meta) },
      { key: metadataKeys.region(region.id), value: encodeRegion(region) },
      ...toVersionChanges(version),
    ])
    this.#bootstrapTimeMs = now
    this.#version = version
    this.stores.put(meta)
    this.#deps.regions.restore(region)
    return 'bootstrapped'
  }

  /**
   * Registers or updates a store, and raises the cluster version to the lowest store version. The version is never
   * lowered here, because running stores rely on it.
   */
  async putStore(store: StoreMeta): Promise<void> {
    this.checkBootstrapped()
    // The removal record outlives a tombstone that has been purged.
    if (this.stores.get(store.id) === undefined && this.#deps.etcd.get(removalKey(store.id)) !== undefined)
      throw storeTombstoneError(store.id)
    const meta = this.stores.validatePut(store, this.#version, this.#deps.servingTime.elapsedMs())
    this.#checkLabels(meta)
    const lowest = this.stores.lowestVersion(meta)
    const isVersionRaised =
      lowest !== undefined && (this.#version === undefined || compareVersions(lowest, this.#version) > 0)
    await this.#deps.metadata.commit([
      { key: metadataKeys.store(meta.id), value: encodeStore(meta) },
      ...toVersionChanges(isVersionRaised ? lowest : undefined),
    ])
    this.stores.put(meta)
    if (isVersionRaised) this.#version = lowest
  }

  async removeStore(id: StoreId, options: { readonly force: boolean }): Promise<void> {
    this.checkBootstrapped()
    const record = this.liveStore(id)
    const { meta } = record
    if (record.isDestroyed && !options.force) throw storeDestroyedError(id)
    const obstacle = options.force ? undefined : this.removalObstacle(id)
    if (obstacle !== undefined) throw invalidStoreError(id, obstacle)
    const offline: StoreMeta = { ...meta, state: 'offline' }
    const settings = { ...getStoreSettings(record), isDestroyed: options.force }
    await this.#deps.metadata.commit([
      { key: metadataKeys.store(id), value: encodeStore(offline) },
      { key: metadataKeys.storeSettings(id), value: encodeJson(settings) },
    ])
    this.stores.put(offline)
    this.stores.configure(id, settings)
    await this.tombstoneEmptyStores()
  }

  /** Why the remaining stores are too few to remove this one; `undefined` if they are enough. */
  removalObstacle(id: StoreId): string | undefined {
    const upStores = this.stores
      .all({ includeTombstones: false })
      .map((store) => store.meta)
      .filter((store) => store.state === 'up' && canHoldVoters(store))
    const remaining = upStores.filter((store) => store.id !== id)
    const config = this.#deps.pdConfig()
    // Another store in the same location, such as the same host, can take over all replicas.
    const losesLocation = countLocations(remaining, config) < countLocations(upStores, config)
    if (!losesLocation || remaining.length >= config.maxReplicas) return undefined
    return `only ${remaining.length} stores would remain up, but max-replicas is ${config.maxReplicas}; add a store first`
  }

  /** Changes the state of an offline store back to `up`. */
  async cancelStoreRemoval(id: StoreId): Promise<void> {
    this.checkBootstrapped()
    const { meta, isDestroyed } = this.liveStore(id)
    if (isDestroyed) throw storeDestroyedError(id)
    if (meta.state === 'offline') await this.#saveStore({ ...meta, state: 'up' })
  }

  /**
   * Changes the labels of a store. A label with an empty value is removed.
   * @param options.replace removes all labels that are not in `labels`
   */
  async setStoreLabels(
    id: StoreId,
    labels: readonly StoreLabel[],
    options: { readonly replace: boolean },
  ): Promise<void> {
    this.checkBootstrapped()
    const { meta } = this.liveStore(id)
    const invalid = labels.find(({ key, value }) => !isLabelKey(key) || !isLabelValue(value))
    if (invalid !== undefined) {
      const rule =
        'labels may contain only letters, digits and - _ . /, and keys must start and end with a letter or digit'
      throw invalidStoreError(id, `"${invalid.key}=${invalid.value}" is not a valid label: ${rule}`)
    }
    const changed = { ...meta, labels: mergeLabels(options.replace ? [] : meta.labels, labels) }
    this.#checkLabels(changed)
    await this.#saveStore(changed)
  }

  /** Sets the cluster version. Downgrades are allowed. */
  async setVersion(version: string): Promise<void> {
    const lowest = this.stores.lowestVersion()
    if (lowest !== undefined && !isCompatibleVersion(version, lowest)) {
      const reason = `would prevent stores of version ${lowest} from restarting: upgrade them first`
      throw invalidVersionError(version, reason)
    }
    await this.#deps.metadata.commit(toVersionChanges(version))
    this.#version = version
  }

  /** Atomically changes the settings of the given stores. */
  async configureStores(ids: readonly StoreId[], change: (old: StoreSettings) => StoreSettings): Promise<void> {
    this.checkBootstrapped()
    const changed = ids.map((id) => ({ id, settings: change(getStoreSettings(this.liveStore(id))) }))
    if (changed.length === 0) return
    await this.#deps.metadata.commit(
      changed.map(({ id, settings }) => ({ key: metadataKeys.storeSettings(id), value: encodeJson(settings) })),
    )
    for (const { id, settings } of changed) this.stores.configure(id, settings)
  }

  /** Offline stores that are known to hold no peer. */
  emptyOfflineStores(): StoreMeta[] {
    return this.stores
      .all({ includeTombstones: false })
      .map(({ meta }) => meta)
      .filter((meta) => meta.state === 'offline' && this.#deps.regions.storeLoad(meta.id).regionCount === 0)
      .filter(({ id }) => !this.#mayHaveUnlistedPeers(id))
  }

  /** Must be called before a store is removed. */
  setOperators(operators: Operators): void {
    this.#operators = operators
  }

  /**
   * A tombstone is final, and tells the operator that the store's data can be deleted. The region cache alone does not
   * justify that: it is saved late, so after a restart it can lack the latest peers until their leaders report.
   */
  #mayHaveUnlistedPeers(id: StoreId): boolean {
    const { servingTime, regions } = this.#deps
    const record = this.stores.get(id)!
    const reportsPeers = isStoreReachable(record, servingTime.elapsedMs()) && (record.stats?.regionCount ?? 0) > 0
    if (reportsPeers && !record.isDestroyed) return true
    assert(this.#operators !== undefined, 'stores are removed only after the coordinator has been created')
    return this.#operators.addsPeerTo(id) || !regions.isFullyReported
  }

  /** Tombstones without a removal record. A crash or a full etcd leaves them. */
  unrecordedTombstones(): StoreMeta[] {
    return this.stores
      .all({ includeTombstones: true })
      .map(({ meta }) => meta)
      .filter(({ id, state }) => state === 'tombstone' && this.#deps.etcd.get(removalKey(id)) === undefined)
  }

  async tombstoneEmptyStores(): Promise<void> {
    const empty = this.emptyOfflineStores()
    // After a crash, no region record may list a peer on a tombstone.
    if (empty.length > 0) await this.#deps.flushRegions()
    for (const meta of this.emptyOfflineStores().filter(({ id }) => empty.some((each) => each.id === id)))
      await this.#saveStore({ ...meta, state: 'tombstone' })
    // The next store heartbeat tries again.
    await this.#recordRemovals().catch(() => {})
  }

  /** Makes stores tombstones although they still have peers. The stores need not be registered. */
  async buryFailedStores(ids: readonly StoreId[]): Promise<void> {
    const unregistered = { address: '', peerAddress: '', statusAddress: '', version: '', gitHash: '', deployPath: '' }
    const metas = ids.map((id): StoreMeta => {
      const meta = this.stores.get(id)?.meta ?? { ...unregistered, id, labels: [], startTimestamp: 0 }
      return { ...meta, state: 'tombstone' }
    })
    const settings = { ...defaultStoreSettings, isDestroyed: true, isFailed: true }
    await this.#deps.metadata.commit(
      metas.flatMap((meta) => [
        { key: metadataKeys.store(meta.id), value: encodeStore(meta) },
        { key: metadataKeys.storeSettings(meta.id), value: encodeJson(settings) },
      ]),
    )
    for (const meta of metas) {
      this.stores.put(meta)
      this.stores.configure(meta.id, settings)
    }
  }

  /** Deletes the records of tombstone stores, except those that unsafe recovery removed. */
  async removeTombstones(): Promise<void> {
    this.checkBootstrapped()
    const tombstones = this.stores
      .all({ includeTombstones: true })
      .filter(({ meta, isFailed }) => meta.state === 'tombstone' && !isFailed)
    if (tombstones.length === 0) return
    await this.#recordRemovals()
    await this.#deps.metadata.commit(
      tombstones.flatMap(({ meta }) => [
        { key: metadataKeys.store(meta.id), value: undefined },
        { key: metadataKeys.storeSettings(meta.id), value: undefined },
      ]),
    )
    for (const { meta } of tombstones) this.stores.remove(meta.id)
  }

  /** Rejects labels that do not match `location-labels`, if `strictly-match-label` is on. @throws PD_INVALID_STORE */
  #checkLabels({ id, labels }: StoreMeta): void {
    const { strictlyMatchLabel, locationLabels } = this.#deps.pdConfig()
    if (!strictlyMatchLabel) return
    const missing = locationLabels.find((key) => labelValue(labels, key) === '')
    if (missing !== undefined) {
      throw invalidStoreError(id, `label configuration is incorrect, need to specify the key: ${missing}`)
    }
    const unknown = labels.find(({ key }) => ![...locationLabels, 'engine', 'engine_role', drainLabelKey].includes(key))
    if (unknown === undefined) return
    throw invalidStoreError(id, `key matching the label was not found in the PD, store label key: ${unknown.key}`)
  }

  /**
   * Writes the record that outlives a tombstone. From it, a backup learns until when the store may have deleted ranges,
   * and whether it logged them. `packages/admin/FORMAT.md` describes it.
   */
  async #recordRemovals(): Promise<void> {
    for (const { id, startTimestamp } of this.unrecordedTombstones()) {
      const value = encodeText(removedStoreRecords.encode({ startTimestamp, removedTs: await this.#deps.timestamp() }))
      const success = [{ kind: 'put', key: removalKey(id), value }] as const
      await this.#deps.etcd.transactInQueue({ comparisons: [], success, failure: [] })
    }
  }

  async #saveStore(meta: StoreMeta): Promise<void> {
    await this.#deps.metadata.commit([{ key: metadataKeys.store(meta.id), value: encodeStore(meta) }])
    this.stores.put(meta)
  }
}

function removalKey(id: StoreId): Uint8Array {
  return encodeText(removedStoreRecords.of(id).name)
}

function getStoreSettings({ weights, limits, isDestroyed }: StoreRecord): StoreSettings {
  return { weights, limits, isDestroyed }
}

function toVersionChanges(version: string | undefined): MetadataChange[] {
  return version === undefined ? [] : [{ key: metadataKeys.clusterVersion, value: encodeText(version) }]
}
