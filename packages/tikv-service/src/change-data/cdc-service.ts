import { ChangeCapture, type ResolvedTimestamps, ResolvedTsAdvancer } from '@stratakv/change-feed'
import {
  type ApiVersion,
  type Clock,
  type ClusterId,
  type Gauge,
  type KeyRange,
  type Logger,
  type MemoryUsage,
  type MethodBinding,
  type PlacementDriver,
  physicalMs,
  RegionError,
  type RegionId,
  type StrataError,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import type { PdErrorLog } from '@stratakv/grpc'
import type { RaftKv, RaftStore } from '@stratakv/raftstore'
import { changeDataService } from './change-data-service.ts'
import type { EventFeed } from './event-feed.ts'

/** The components of a store that CDC uses. The caller owns all of them. */
export interface CdcServiceDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  readonly clusterId: ClusterId
  /** The store's API version, which can change to V2 at runtime. */
  readonly apiVersion: ApiVersion
  readonly placementDriver: Pick<PlacementDriver, 'gcSafePoint'>
  readonly store: Pick<RaftStore, 'observe'>
  readonly kv: Pick<RaftKv, 'snapshotWithIndex' | 'leaderOf'>
  readonly resolvedTimestamps: Pick<ResolvedTimestamps, 'advance' | 'onAdvance' | 'resolvedTsOf'>
  /** Starts resolved-ts tracking for the store's regions. Idempotent. */
  trackRegions(): void
  /** See `CaptureSource.destroyedBefore`. */
  readonly destroyedBefore: (range: KeyRange) => Promise<Timestamp>
  readonly pdLog: Pick<PdErrorLog, 'recordFailure'>
}

/** The change data capture (CDC) service, `cdcpb.ChangeData`. */
export interface CdcService {
  readonly methods: readonly MethodBinding[]
  readonly capture: Pick<ChangeCapture, 'isSubscribed' | 'onRangeDestroyed'>
  /** The memory of unsent events, by subscriber. */
  memoryUsage(): MemoryUsage[]
  /** Stops advancing resolved timestamps. Idempotent. */
  close(): void
}

/** The settings of a store's CDC service. Each corresponds to a `cdc.*` key of TiKV. */
export interface CdcServiceOptions {
  /** Interval between resolved timestamps while there are no writes. */
  readonly idleIntervalMs: number
  /** Memory quota for unsent events. */
  readonly sinkQuotaBytes: number
  /** Maximum number of running incremental scans. */
  readonly scanConcurrency: number
  /** Maximum number of running and queued incremental scans. */
  readonly maxScanCount: number
  /** Combined rate limit of all incremental scans. */
  readonly scanBytesPerSecond: number
}

/**
 * Sets up CDC for a store's regions. It is idle while there are no subscribers. The caller closes the result.
 */
export function openCdcService(deps: CdcServiceDeps, options: CdcServiceOptions): CdcService {
  const { idleIntervalMs, sinkQuotaBytes, ...scanOptions } = options
  const { clock, telemetry, logger, clusterId, apiVersion, placementDriver, store, kv, resolvedTimestamps, pdLog } =
    deps

  const memoryQuota = new ByteQuota(sinkQuotaBytes)
  const advancer = new ResolvedTsAdvancer(clock, {
    idleIntervalMs,
    regionCount: () => capture.regionCount,
    advance: () => resolvedTimestamps.advance(capture.regionIds),
    onError: (error) => pdLog.recordFailure('failed to advance the resolved timestamp for CDC', error),
  })
  const capture = new ChangeCapture(
    {
      clock,
      telemetry,
      apiVersion,
      snapshot: (context) => kv.snapshotWithIndex(context),
      safePoint: () => placementDriver.gcSafePoint(),
      destroyedBefore: deps.destroyedBefore,
      leaderOf: (regionId) => kv.leaderOf(regionId),
      resolvedTs: (regionId) => resolvedTimestamps.resolvedTsOf(regionId),
      requestResolvedTs: () => advancer.expedite(),
      observe(observer) {
        deps.trackRegions()
        const unobserve = store.observe(observer)
        advancer.start()
        return () => {
          unobserve()
          advancer.stop()
        }
      },
    },
    scanOptions,
  )

  const metrics = new SinkMetrics(telemetry, memoryQuota)
  const stopListening = resolvedTimestamps.onAdvance((regions) => {
    for (const { region, resolvedTs } of regions) capture.resolve(region.id, resolvedTs)
    metrics.update(capture.regionIds, (regionId) => resolvedTimestamps.resolvedTsOf(regionId))
  })

  const onSubscriptionError = (regionId: RegionId, error: StrataError, peer: string) => {
    // Region errors are not logged: they are routine, and clients retry after them.
    if (error instanceof RegionError) return
    logger.warn('CDC subscription terminated', { regionId, peer, error: String(error) })
  }

  const feeds = new Set<EventFeed>()
  return {
    capture,
    methods: changeDataService({
      clock,
      clusterId,
      apiVersion,
      capture,
      memoryQuota,
      feeds,
      onSubscriptionError,
      onResolvedTsRequested: () => advancer.expedite(),
    }),
    memoryUsage() {
      const holders = [...feeds].flatMap((feed) => feed.memoryHolder ?? [])
      return [{ owner: 'cdc-queues', space: 'js', bytes: memoryQuota.usedBytes, holders }]
    },
    close() {
      advancer.stop()
      stopListening()
    },
  }
}

/** TiKV's CDC sink and resolved-ts metrics. */
class SinkMetrics {
  readonly #memoryQuota: ByteQuota
  readonly #memoryBytes: Gauge
  readonly #minResolvedTs: Gauge
  readonly #minResolvedTsRegion: Gauge

  constructor(telemetry: Telemetry, memoryQuota: ByteQuota) {
    this.#memoryQuota = memoryQuota
    this.#memoryBytes = telemetry.gauge({ name: 'tikv_cdc_sink_memory_bytes', help: 'Bytes of unsent CDC events' })
    telemetry
      .gauge({ name: 'tikv_cdc_sink_memory_capacity', help: 'Memory quota for unsent CDC events, in bytes' })
      .set(memoryQuota.limitBytes)
    this.#minResolvedTs = telemetry.gauge({
      name: 'tikv_cdc_min_resolved_ts',
      help: 'Minimum resolved timestamp of the subscribed regions (physical part, in ms)',
    })
    this.#minResolvedTsRegion = telemetry.gauge({
      name: 'tikv_cdc_min_resolved_ts_region',
      help: 'The region with the lowest resolved timestamp',
    })
  }

  update(regionIds: Iterable<RegionId>, resolvedTsOf: (regionId: RegionId) => Timestamp | undefined): void {
    this.#memoryBytes.set(this.#memoryQuota.usedBytes)
    let minResolvedTs: { readonly regionId: RegionId; readonly timestamp: Timestamp } | undefined
    for (const regionId of regionIds) {
      const timestamp = resolvedTsOf(regionId) ?? 0n
      if (minResolvedTs === undefined || timestamp < minResolvedTs.timestamp) minResolvedTs = { regionId, timestamp }
    }
    if (minResolvedTs === undefined) return
    this.#minResolvedTs.set(physicalMs(minResolvedTs.timestamp))
    this.#minResolvedTsRegion.set(minResolvedTs.regionId)
  }
}
