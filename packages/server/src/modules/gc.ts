import { chain, type MethodBinding, RpcStatusError, rpcStatus, type Timestamp, unary } from '@stratakv/core'
import { userAgent } from '@stratakv/grpc/internal'
import { tikvMethods } from '@stratakv/proto'
import type { GetRequest, GetResponse } from '@stratakv/proto/kvrpcpb'
import {
  collectGarbageMethod,
  type GcCoordinator,
  type GcWorker,
  reclaimSpaceMethod,
  SnapshotTracker,
  TtlChecker,
} from '@stratakv/storage'
import { CompositionError } from '../config/composition-error.ts'
import type { CommandInterceptor, CommandRequest } from '../contracts/commands.ts'
import { type InternalStore, internalsOf } from '../contracts/internal-store.ts'
import { defineModule, type Module } from '../contracts/module.ts'
import { collectorDeps, createCoordinator, createWorker, type GcContext, reportBlockedGc } from './gc-components.ts'
import { gcKeys } from './gc-keys.ts'

/**
 * The module `gc` advances the GC safe point, and deletes old versions and expired raw values. Without it, they are
 * never deleted from the regions that this store leads. An embedded database runs its own variant in its place.
 */
export function gc(): Module<void> {
  return defineModule({ name: 'gc', config: gcKeys, setup })
}

function setup(node: GcContext): void {
  if (node.isEmbedded)
    throw new CompositionError('module gc', 'an embedded database has its own, so leave this one out')

  let coordinator: GcCoordinator | undefined
  let worker: GcWorker | undefined
  let snapshots: SnapshotTracker | undefined
  node.intercept({ portCommand: trackSnapshots(() => snapshots) })
  reportBlockedGc(node, () => coordinator)
  node.beforeStart((opened) => node.service(reclaimMethods(internalsOf(opened), () => worker)))

  node.onStart((started) => {
    const store = internalsOf(started)
    worker = createWorker(node, store)
    snapshots = createSnapshotTracker(node, store)
    coordinator = createCoordinator(node, store, { snapshots })

    worker.start()
    // With versioned raw keys (API V2), the GC worker deletes expired values.
    if (store.apiVersion.hasTtl && store.apiVersion.rawVersions === undefined) startTtlChecker(node, store)
    coordinator.start()
  })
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
  const reclaim = () => store.raftStore.reclaimer.reclaimAll().then(() => store.diskSpaceGuard.renewReserve())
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

function createSnapshotTracker({ config, defer }: GcContext, store: InternalStore) {
  const { storeId, clock, records, pdLog } = store
  if (records === undefined) return undefined
  const tracker = new SnapshotTracker({
    storeId,
    clock,
    records,
    idleTimeoutMs: () => config.current['gc.snapshot-idle-timeout'],
    maxAgeMs: () => config.current['gc.snapshot-max-age'],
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
