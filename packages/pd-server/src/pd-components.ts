// The assembly of a PD, in layers. A component depends only on those that were created before it. The three that need
// the coordinator are connected to it at the end of `addScheduling`.

import { ClusterRegistry } from './cluster-registry.ts'
import { compareVersions } from './cluster-version.ts'
import { EtcdKv } from './etcd-kv.ts'
import { GcSafePoints } from './gc-safe-points.ts'
import { HealthHistory } from './health/health-history.ts'
import { HeartbeatHandler } from './heartbeat-handler.ts'
import { IdAllocator } from './id-allocator.ts'
import { defaultKeyVisualizerOptions, KeyVisualizer } from './key-visualizer/key-visualizer.ts'
import { Keyspaces } from './keyspaces.ts'
import type { Metadata } from './metadata.ts'
import { encodeDecimal, metadataKeys, PersistedValues } from './persisted-values.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver-options.ts'
import { RegionCache } from './region-cache.ts'
import { Coordinator } from './schedule/coordinator.ts'
import { PersistOptions } from './schedule/persist-options.ts'
import { RegionLabeler } from './schedule/region-labeler.ts'
import { RuleManager } from './schedule/rule-manager.ts'
import { SerialQueue } from './serial-queue.ts'
import { ServingTime } from './serving-time.ts'
import { StoreStatus } from './store-status.ts'
import { testedTidbVersion, watchTidbServers } from './tidb-servers.ts'
import { openTso, savedClockReading } from './tso-service.ts'
import { UnsafeRecoveryController } from './unsafe-recovery/recovery-controller.ts'

/** Maximum number of queued metadata changes (bootstrap, stores, safe points, etcd writes). */
const maxPendingChanges = 10_000
/** The first version that supports joint consensus. */
const minJointConsensusVersion = '5.0.0'

export interface PdComponentsDeps extends PlacementDriverDeps {
  readonly metadata: Metadata
  /** True if this member of a PD cluster has seen an earlier leader. */
  readonly isFailover: boolean
  readonly holdsLease: (() => boolean) | undefined
  /** @throws ClosedError */
  readonly checkOpen: () => void
}

export type PdComponents = Readonly<ReturnType<typeof addScheduling>>

/** Creates and starts the components of a PD from its metadata. @throws PD_METADATA_VALUE, InvalidPdConfigError */
export function createPdComponents(deps: PdComponentsDeps, options: PlacementDriverOptions): PdComponents {
  const pd = addScheduling(addCluster(createServices(deps, options)), options)

  pd.etcd.leases.start()
  watchTidbServers(pd.etcd, ({ address, version }) => {
    // If this fails, the registration itself keeps built-in GC away, and the next leader tries again.
    pd.gc.handOverToTidb().catch(() => {})
    if (version !== testedTidbVersion) deps.onUntestedTidb?.({ address, version, testedVersion: testedTidbVersion })
  })
  return pd
}

/** What PD serves without any store: settings, IDs, timestamps, etcd and safe points. */
function createServices(deps: PdComponentsDeps, options: PlacementDriverOptions) {
  const { clock, metadata, isFailover, checkOpen } = deps
  const { ignoresWallClock = false } = options
  const startedAtMs = clock.unixMs()
  const servingTime = new ServingTime(clock, deps.holdsLease)
  const queue = new SerialQueue('PD metadata changes', maxPendingChanges)
  /** Runs a metadata change, so that no other change can run between its validation and its durable commit. */
  const runSerialized = async <T>(job: () => Promise<T>): Promise<T> => {
    checkOpen()
    return queue.run(job)
  }

  const values = new PersistedValues(metadata)
  const pd = { ...deps, startedAtMs, servingTime, queue, runSerialized, values }
  const settings = new PersistOptions(pd, options.placement ?? {})
  const clusterId = values.required(metadataKeys.clusterId, values.decimal(metadataKeys.clusterId))
  const memberId = values.required(metadataKeys.memberId, values.decimal(metadataKeys.memberId))
  const savedIdEnd = values.required(metadataKeys.idWindowEnd, values.safeInteger(metadataKeys.idWindowEnd))
  const ids = new IdAllocator(savedIdEnd, (end) =>
    metadata.commit([{ key: metadataKeys.idWindowEnd, value: encodeDecimal(end) }]),
  )

  const previousClock = savedClockReading(values)
  const tso = openTso(deps, metadata, { isFailover, ignoresWallClock })
  const etcd = new EtcdKv(pd)
  const gc = new GcSafePoints({ ...pd, etcd, unixMs: () => tso.unixMs(), isTimeStale: ignoresWallClock })
  return { ...pd, settings, clusterId, memberId, ids, previousClock, tso, etcd, gc }
}

/** The stores and regions. */
function addCluster(pd: ReturnType<typeof createServices>) {
  const health = new HealthHistory()
  const regionCache = new RegionCache({ ...pd, health })
  const { regions } = regionCache
  const cluster = new ClusterRegistry({
    ...pd,
    regions,
    timestamp: () => pd.tso.allocate(1),
    flushRegions: () => regionCache.flush(),
    pdConfig: () => pd.settings.current,
  })
  const stores = new StoreStatus({ ...pd, cluster })

  const unsafeRecovery = new UnsafeRecoveryController({
    clock: pd.clock,
    regions,
    stores: () =>
      cluster.stores.all({ includeTombstones: true }).map(({ meta: { id, state } }) => ({
        id,
        state: state === 'tombstone' ? state : stores.isReachable(id) ? 'reachable' : 'unreachable',
      })),
    buryStores: (ids) => pd.runSerialized(() => cluster.buryFailedStores(ids)),
    allocateIds: (count) => pd.ids.allocate(count),
    replaceRegions: (replacements) => regionCache.replace(replacements),
  })
  return { ...pd, health, regionCache, regions, cluster, stores, unsafeRecovery }
}

/** The placement of regions. */
function addScheduling(pd: ReturnType<typeof addCluster>, options: PlacementDriverOptions) {
  const { cluster, unsafeRecovery } = pd
  const rules = new RuleManager({ ...pd, stores: () => pd.stores.all() })
  const regionLabels = new RegionLabeler(pd)
  const coordinator = new Coordinator(
    {
      ...pd,
      rules,
      labels: regionLabels,
      customSchedulers: options.schedulers ?? [],
      supportsJointConsensus: () => compareVersions(cluster.version ?? '0.0.0', minJointConsensusVersion) >= 0,
      isHalted: () => unsafeRecovery.isRunning,
    },
    pd.settings,
  )
  const keyspaces = new Keyspaces({
    ...pd,
    labeler: regionLabels,
    clusterCreatedAtMs: () => cluster.bootstrapTimeMs ?? pd.startedAtMs,
    onBoundariesAdded: (startKey) => coordinator.patrol.seek(startKey),
  })
  const keyVisualizer = new KeyVisualizer(pd, options.keyVisualizer ?? defaultKeyVisualizerOptions)
  const heartbeats = new HeartbeatHandler({ ...pd, coordinator, keyVisualizer })

  rules.watch((startKey) => coordinator.patrol.seek(startKey))
  unsafeRecovery.watchStart(() => coordinator.cancelAll('unsafe recovery has started'))
  cluster.setOperators(coordinator.operators)
  return { ...pd, rules, regionLabels, coordinator, keyspaces, keyVisualizer, heartbeats }
}
