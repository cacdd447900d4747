import type { TikvClient } from '@stratakv/client'
import {
  chain,
  type Logger,
  type MethodBinding,
  physicalMs,
  type RegionId,
  RpcStatusError,
  rpcStatus,
  type Timestamp,
  unary,
} from '@stratakv/core'
import type { PdErrorLog } from '@stratakv/grpc'
import { userAgent } from '@stratakv/grpc/internal'
import { tikvMethods } from '@stratakv/proto'
import type { GetRequest, GetResponse } from '@stratakv/proto/kvrpcpb'
import {
  collectGarbageMethod,
  GcCoordinator,
  type GcEvent,
  GcWorker,
  reclaimSpaceMethod,
  SnapshotTracker,
  TtlChecker,
} from '@stratakv/storage'
import type { CommandInterceptor, CommandRequest } from '../contracts/commands.ts'
import { type InternalStore, internalsOf } from '../contracts/internal-store.ts'
import { defineModule, type Module, type ModuleContext } from '../contracts/module.ts'
import { holdGcAfterStaleTime } from '../embedded/database-time.ts'
import { EmbeddedGcSchedule } from '../embedded/gc-schedule.ts'
import { gcKeys } from './gc-keys.ts'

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
      let worker: GcWorker | undefined
      let snapshots: SnapshotTracker | undefined
      if (!node.isEmbedded) node.intercept({ portCommand: trackSnapshots(() => snapshots) })
      node.intercept({
        storeStats: (next) => () => {
          const lagMs = coordinator?.lagMs ?? 0
          return { ...next(), ...(lagMs > node.config.current['gc.blocked-threshold'] && { gcBlockedMs: lagMs }) }
        },
      })
      if (!node.isEmbedded)
        node.beforeStart((opened) => node.service(reclaimMethods(internalsOf(opened), () => worker)))
      if (node.isEmbedded)
        node.beforeStart((opened) => holdGcAfterStaleTime(internalsOf(opened), node.config.current['gc.life-time']))
      node.onStart((started) => {
        const store = internalsOf(started)
        const { embedded } = store
        worker = createWorker(node, store)
        snapshots = createSnapshotTracker(node, store)
        coordinator = createCoordinator(node, store, snapshots)
        if (embedded !== undefined) {
          const schedule = new EmbeddedGcSchedule({ node, store, embedded, coordinator, worker })
          return node.defer(() => schedule.close())
        }
        worker.start()
        // With versioned raw keys (API V2), the GC worker deletes expired values.
        if (store.apiVersion.hasTtl && store.apiVersion.rawVersions === undefined) startTtlChecker(node, store)
        coordinator.start()
      })
    },
  })
}

type GcContext = ModuleContext<typeof gcKeys>

/** What the GC worker and the TTL checker need from the store. */
function collectorDeps(store: InternalStore) {
  const { clock, storage, kv, apiVersion, raftStore, raftKv } = store
  const idleSnapshot = (id: RegionId) =>
    raftStore.replicas.get(id)?.isHibernating ? raftKv.localSnapshot(id) : undefined
  return { clock, storage, kv, apiVersion, leaderRegions: () => store.leaderRegions, idleSnapshot }
}

function createWorker({ telemetry, logger, defer }: GcContext, store: InternalStore): GcWorker {
  const worker = new GcWorker({
    ...collectorDeps(store),
    telemetry,
    placementDriver: { gcSafePoint: store.gcSafePoint },
    onEvent: (event) => logGcEvent({ logger, pdLog: store.pdLog }, event),
  })
  defer(() => worker.close())
  return worker
}

/** The store's part of `stratakv gc`. */
function reclaimMethods(store: InternalStore, getWorker: () => GcWorker | undefined): MethodBinding[] {
  let lastRun: Promise<unknown> = Promise.resolve()
  const enqueue = async (run: () => Promise<unknown>) => {
    lastRun = lastRun.then(run, run)
    await lastRun.catch((cause: unknown) => {
      throw new RpcStatusError(rpcStatus.unavailable, String(cause), { cause })
    })
    return {}
  }
  const collect = async (safePoint: Timestamp) => {
    const worker = getWorker()
    if (worker === undefined) throw new RpcStatusError(rpcStatus.unavailable, 'the store is starting')
    store.diskSpaceGuard.renewReserve()
    return worker.collectNow(safePoint)
  }
  const reclaim = () => store.raftStore.reclaimAllDiskSpace().then(() => store.diskSpaceGuard.renewReserve())
  return [
    unary(collectGarbageMethod, (safePoint) => (safePoint === 0n ? {} : enqueue(() => collect(safePoint)))),
    unary(reclaimSpaceMethod, () => enqueue(reclaim)),
  ]
}

function startTtlChecker({ telemetry, logger, config, defer }: GcContext, store: InternalStore): void {
  const checker = new TtlChecker(
    {
      ...collectorDeps(store),
      telemetry,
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

function createSnapshotTracker({ config, defer, isEmbedded }: GcContext, store: InternalStore) {
  const { storeId, clock, records, pdLog } = store
  if (isEmbedded || records === undefined) return undefined
  const tracker = new SnapshotTracker({
    storeId,
    clock,
    records,
    idleTimeoutMs: () => config.current['gc.snapshot-idle-timeout'],
    onError: (error) => pdLog.recordFailure('failed to record the snapshots in use', error),
  })
  defer(() => tracker.close())
  return tracker
}

/** Reports the transactional reads of clients other than ours, which knows about built-in GC. */
function trackSnapshots(getTracker: () => SnapshotTracker | undefined): CommandInterceptor {
  const { kvGet, kvBatchGet, kvScan } = tikvMethods
  return (next, method) => {
    if (![kvGet, kvBatchGet, kvScan].some(({ path }) => path === method.path)) return next
    return (request, call) => {
      const tracker = getTracker()
      const { version } = request as CommandRequest as GetRequest
      if (call.metadata('user-agent') === userAgent || !tracker?.isUncovered(version)) return next(request, call)
      return chain(next(request, call), (response) => {
        const { regionError, error } = response as GetResponse
        if (regionError === undefined && !error?.abort) tracker.use(version)
        return response
      })
    }
  }
}

function createCoordinator(
  { clock, telemetry, logger, config, defer }: GcContext,
  store: InternalStore,
  snapshots: SnapshotTracker | undefined,
): GcCoordinator {
  // The client is created on first use, so that an idle node does not export client metrics.
  let client: TikvClient | undefined
  defer(() => client?.close())
  const options = () => ({
    isEnabled: config.current['gc.enable'] && store.hasExtensions,
    lifeTimeMs: config.current['gc.life-time'],
    runIntervalMs: config.current['gc.run-interval'],
    // The only store of an embedded database rejects reads below the safe point as soon as it has read it.
    ...(store.embedded && { noticeMs: 0 }),
  })
  const coordinator = new GcCoordinator(
    {
      clock,
      telemetry,
      logger,
      placementDriver: store.placementDriver,
      records: store.records,
      oldestSnapshotTs: snapshots && (() => snapshots.oldestInUse()),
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
