import type { TikvClient } from '@stratakv/client'
import { type Logger, physicalMs } from '@stratakv/core'
import type { PdErrorLog } from '@stratakv/grpc'
import { GcCoordinator, type GcEvent, GcWorker, TtlChecker } from '@stratakv/storage'
import { duration, flag, online } from '../config/key-types.ts'
import type { Store } from '../store/store.ts'
import { defineModule, type Module, type ModuleContext } from './module.ts'

export const gcKeys = {
  'gc.enable': flag(
    true,
    'Lets this node advance the GC safe point, so that stores delete old versions. The node leaves the safe point alone once TiDB or another application manages it. Corresponds to tidb_gc_enable in TiDB.',
  ),
  'gc.run-interval': duration(
    '10m',
    '1s',
    'Interval at which the GC safe point is advanced. Corresponds to tidb_gc_run_interval in TiDB.',
  ),
  'gc.blocked-threshold': duration(
    '1h',
    '1s',
    'The health checks report GC as blocked if a transaction, a service safe point or failures hold the safe point this far behind `gc.life-time`.',
  ),
  'storage.ttl-check-poll-interval': online(
    duration(
      '12h',
      '1s',
      'Interval between scans that delete expired data. Until it is deleted, expired data uses disk space but cannot be read.',
    ),
  ),
} as const

/**
 * The module `gc` advances the GC safe point, and deletes old versions and expired raw values. Without it, they are
 * never deleted from the regions that this store leads.
 */
export function gc(): Module<void> {
  return defineModule({
    name: 'gc',
    config: gcKeys,
    setup(node) {
      let coordinator: GcCoordinator | undefined
      node.intercept({
        storeStats: (next) => () => {
          const lagMs = coordinator?.lagMs ?? 0
          return { ...next(), ...(lagMs > node.config.current['gc.blocked-threshold'] && { gcBlockedMs: lagMs }) }
        },
      })
      node.onStart((store) => {
        startWorker(node, store)
        // With versioned raw keys (API V2), the GC worker deletes expired values.
        if (store.apiVersion.hasTtl && store.apiVersion.rawVersions === undefined) startTtlChecker(node, store)
        if (node.config.current['gc.enable']) coordinator = startCoordinator(node, store)
      })
    },
  })
}

type GcContext = ModuleContext<typeof gcKeys>

/** What the GC worker and the TTL checker need from the store. */
function collectorDeps(store: Store) {
  const { clock, storage, kv, apiVersion } = store
  return { clock, storage, kv, apiVersion, leaderRegions: () => store.leaderRegions }
}

function startWorker({ telemetry, logger, defer }: GcContext, store: Store): void {
  const worker = new GcWorker({
    ...collectorDeps(store),
    telemetry,
    placementDriver: { gcSafePoint: store.gcSafePoint },
    onEvent: (event) => logGcEvent({ logger, pdLog: store.pdLog }, event),
  })
  defer(() => worker.close())
  worker.start()
}

function startTtlChecker({ telemetry, logger, config, defer }: GcContext, store: Store): void {
  const checker = new TtlChecker(
    {
      ...collectorDeps(store),
      telemetry,
      apiVersion: store.apiVersion,
      leaderRegions: () => store.leaderRegions,
      onEvent(event) {
        if (event.type !== 'finished') return logger.warn('TTL check was interrupted', { error: String(event.error) })
        logger.info('deleted expired values', { count: event.deletedCount, durationMs: Math.round(event.durationMs) })
      },
    },
    config.current['storage.ttl-check-poll-interval'],
  )
  config.onChange((current) => checker.changeInterval(current['storage.ttl-check-poll-interval']))
  defer(() => checker.close())
  checker.start()
}

function startCoordinator({ clock, telemetry, logger, config, defer }: GcContext, store: Store): GcCoordinator {
  // The client is created on first use, so that an idle node does not export client metrics.
  let client: TikvClient | undefined
  defer(() => client?.close())
  const coordinator = new GcCoordinator(
    {
      clock,
      telemetry,
      logger,
      placementDriver: store.placementDriver,
      records: store.records,
      // Exactly one store has the leader of the first region, so that store is chosen as the GC leader.
      isGcLeader: () => store.leaderRegions.some(({ startKey }) => startKey.length === 0),
      resolveLocksBefore: (safePoint, options) => {
        client ??= store.createClient()
        return client.resolveLocksBefore(safePoint, {}, options)
      },
    },
    { lifeTimeMs: config.current['gc.life-time'], runIntervalMs: config.current['gc.run-interval'] },
  )
  defer(() => coordinator.close())
  coordinator.start()
  return coordinator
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
