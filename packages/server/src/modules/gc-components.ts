// What the `gc` modules of a server and of an embedded database have in common.

import type { TikvClient } from '@stratakv/client'
import { type Logger, physicalMs, type RegionId } from '@stratakv/core'
import type { PdErrorLog } from '@stratakv/grpc'
import { GcCoordinator, type GcEvent, GcWorker, type SnapshotTracker } from '@stratakv/storage'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { ModuleContext } from '../contracts/module.ts'
import type { gcKeys } from './gc-keys.ts'

export type GcContext = ModuleContext<typeof gcKeys>

/** What the GC worker and the TTL checker need from the store. */
export function collectorDeps(store: InternalStore) {
  const { clock, storage, kv, apiVersion, raftStore, raftKv } = store
  const idleSnapshot = (id: RegionId) =>
    raftStore.replicas.get(id)?.isHibernating ? raftKv.localSnapshot(id) : undefined
  return { clock, storage, kv, apiVersion, leaderRegions: () => store.leaderRegions, idleSnapshot }
}

export function createWorker({ telemetry, logger, defer }: GcContext, store: InternalStore): GcWorker {
  const worker = new GcWorker({
    ...collectorDeps(store),
    telemetry,
    placementDriver: { gcSafePoint: store.gcSafePoint },
    onEvent: (event) => logGcEvent({ logger, pdLog: store.pdLog }, event),
  })
  defer(() => worker.close())
  return worker
}

export function createCoordinator(
  { clock, telemetry, logger, config, defer }: GcContext,
  store: InternalStore,
  { snapshots, noticeMs }: { readonly snapshots?: SnapshotTracker | undefined; readonly noticeMs?: number },
): GcCoordinator {
  // The client is created on first use, so that an idle node does not export client metrics.
  let client: TikvClient | undefined
  defer(() => client?.close())

  const options = () => ({
    isEnabled: config.current['gc.enable'] && store.hasExtensions,
    lifeTimeMs: config.current['gc.life-time'],
    runIntervalMs: config.current['gc.run-interval'],
    ...(noticeMs !== undefined && { noticeMs }),
  })
  const coordinator = new GcCoordinator(
    {
      clock,
      telemetry,
      logger,
      placementDriver: store.placementDriver,
      records: store.records,
      snapshots,
      // Exactly one store has the leader of the first region, so that store is chosen as the GC leader.
      isGcLeader: () => store.leaderRegions.some(({ startKey }) => startKey.length === 0),
      resolveLocksBefore: (safePoint, options) => {
        client ??= store.createClient()
        return client.resolveLocksBefore(safePoint, {}, options)
      },
    },
    options(),
  )

  config.onChange(() => coordinator.update(options()))
  defer(() => coordinator.close())
  return coordinator
}

/** Makes the store's heartbeats say for how long GC has been blocked, once that exceeds `gc.blocked-threshold`. */
export function reportBlockedGc(node: GcContext, getCoordinator: () => GcCoordinator | undefined): void {
  node.intercept({
    storeStats: (next) => () => {
      const lagMs = getCoordinator()?.lagMs ?? 0
      return { ...next(), ...(lagMs > node.config.current['gc.blocked-threshold'] && { gcBlockedMs: lagMs }) }
    },
  })
}

function logGcEvent({ logger, pdLog }: { readonly logger: Logger; readonly pdLog: PdErrorLog }, event: GcEvent): void {
  if (event.type === 'safe-point-unknown') {
    pdLog.recordFailure('failed to read the GC safe point', event.error)
    return
  }
  const { safePoint } = event
  const safePointTime = new Date(physicalMs(safePoint)).toISOString()
  if (event.type === 'begun') {
    logger.debug('GC started', { safePoint, safePointTime })
  } else if (event.type === 'finished') {
    logger.info('GC finished', {
      safePoint,
      safePointTime,
      count: event.deletedCount,
      durationMs: Math.round(event.durationMs),
    })
  } else {
    logger.warn('GC was interrupted', { safePoint, safePointTime, error: String(event.error) })
  }
}
