import { builtInGcCaller, builtInGcServiceId, externalGcRecord, isTidbRegistered } from '@stratakv/cluster-records'
import {
  composeTimestamp,
  type MethodDefinition,
  physicalMs,
  RpcStatusError,
  rpcStatus,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { collectGarbageMethod, maxSafePointAgeMs, reclaimSpaceMethod } from '@stratakv/storage'
import { AdminError } from '../admin-error.ts'
import { type RemoteCluster, remoteClusterCheck } from '../backup/cluster-connection.ts'
import { type AdminConnection, connectAdmin } from './admin-connection.ts'

/** What {@link collectGarbage} gives up. */
export interface GcPlan {
  /** The current GC safe point, or 0. Reads in the past work from here on. */
  readonly previousSafePoint: Timestamp
  /** The new one. Snapshots, transactions and change feeds that began before it fail, and no backup can continue from before it. */
  readonly safePoint: Timestamp
  /** What keeps the safe point from being as recent as requested, such as `the service safe point of "changes/audit"`. */
  readonly heldBackBy: string | undefined
  /** Who advances the safe point otherwise. That stays so. */
  readonly manager: 'built-in' | 'tidb' | 'application'
}

/** Options of {@link collectGarbage}. */
export interface GcOptions {
  /** How much history to keep. Default: 0. */
  readonly keepSeconds?: number | undefined
  /** Called before any history is given up. Return false for a dry run. */
  readonly confirm?: ((plan: GcPlan) => boolean | Promise<boolean>) | undefined
}

const optionsCheck = is.options<GcOptions>({ keepSeconds: is.integer(0), confirm: is.function })
const probeTimeoutMs = 5000
const storeTimeoutMs = 24 * 3600_000
/** As long as the stores keep their own limit for TiDB. */
const tidbLimitTtlSeconds = 3600

/**
 * Frees the disk space of deleted and overwritten data now: advances the GC safe point, and makes every store remove the
 * older versions and compact. It never passes a service safe point or a live transaction that holds locks. It takes at
 * least 10 s, and can be repeated after an interruption.
 *
 * @returns the plan that was carried out, or `undefined` if `options.confirm` has declined
 * @throws InvalidArgumentError, ADMIN_GC_UNSUPPORTED on TiKV, ADMIN_GC_INCOMPLETE if a store has not finished, or an error of the client
 */
export async function collectGarbage(cluster: RemoteCluster, options: GcOptions = {}): Promise<GcPlan | undefined> {
  checkArgument('cluster', cluster, remoteClusterCheck)
  checkArgument('options', options, optionsCheck)
  await using connection = connectAdmin(cluster)
  await checkStoresCanCollect(connection)
  const planned = await planGc(connection, options.keepSeconds ?? 0)
  if (options.confirm !== undefined && !(await options.confirm(planned))) return undefined
  const plan = planned.safePoint > planned.previousSafePoint ? await advanceSafePoint(connection, planned) : planned
  // Until then, a store or a client may still allow a read below the new safe point.
  await sleep(connection.clock, maxSafePointAgeMs)
  // Followers apply the deletions of their leaders, so all stores collect before any compacts.
  const failures = new Set([
    ...(await callStores(connection, collectGarbageMethod, plan.safePoint)),
    ...(await callStores(connection, reclaimSpaceMethod, {})),
  ])
  if (failures.size > 0)
    throw new AdminError(
      'ADMIN_GC_INCOMPLETE',
      `the safe point has advanced, but not all stores have freed their space: ${[...failures].join('; ')}`,
    )
  return plan
}

/** A store that is down does not stop the others from freeing their space. @throws ADMIN_GC_UNSUPPORTED */
async function checkStoresCanCollect({ placementDriver, rpc }: AdminConnection): Promise<void> {
  const stores = await placementDriver.stores({ includeTombstones: false })
  const probes = stores.map(({ address }) =>
    rpc.unary(address, collectGarbageMethod, 0n, { timeoutMs: probeTimeoutMs }),
  )
  const errors = (await Promise.allSettled(probes)).flatMap((probe) =>
    probe.status === 'rejected' ? [probe.reason] : [],
  )

  if (errors.some((error) => error instanceof RpcStatusError && error.status === rpcStatus.unimplemented))
    throw new AdminError(
      'ADMIN_GC_UNSUPPORTED',
      'this needs StrataKV stores with the module gc, and nothing was changed. On TiKV, leave GC to TiDB, or call `gc` of @stratakv/client',
    )
  if (errors.length === stores.length)
    throw new AdminError('ADMIN_GC_UNSUPPORTED', `no store accepts the request, and nothing was changed: ${errors[0]}`)
}

async function planGc({ placementDriver, pdHttp, client }: AdminConnection, keepSeconds: number): Promise<GcPlan> {
  const previousSafePoint = await placementDriver.gcSafePoint()
  const now = await client.timestamp()
  let safePoint = keepSeconds === 0 ? now : composeTimestamp(Math.max(0, physicalMs(now) - 1000 * keepSeconds), 0)
  let heldBackBy: string | undefined
  const limit = (timestamp: Timestamp, holder: string) => {
    if (timestamp < safePoint) [safePoint, heldBackBy] = [timestamp, holder]
  }

  // The outcome of a transaction may be recorded in a version that is about to be removed.
  const { oldestAliveStartTs } = await client.resolveLocksBefore(safePoint)
  if (oldestAliveStartTs !== undefined) limit(oldestAliveStartTs - 1n, `the open transaction ${oldestAliveStartTs}`)

  // The timestamps would lose digits as JSON numbers.
  const { text } = await pdHttp.getRaw('/pd/api/v1/gc/safepoint')
  const listed: { service_gc_safe_points: { service_id: string; safe_point: string }[] | null } = JSON.parse(
    text.replace(/("safe_point":\s*)(\d+)/g, '$1"$2"'),
  )
  for (const { service_id: id, safe_point: timestamp } of listed.service_gc_safe_points ?? [])
    if (id !== 'gc_worker' && id !== builtInGcServiceId) limit(BigInt(timestamp), `the service safe point of "${id}"`)

  if (safePoint < previousSafePoint) safePoint = previousSafePoint

  const marker = await externalGcRecord.read(placementDriver.records)
  // Upstream PD writes no marker.
  const manager = (await isTidbRegistered(placementDriver.records)) ? 'tidb' : (marker ?? 'built-in')
  return {
    previousSafePoint,
    safePoint,
    heldBackBy,
    manager,
  }
}

/** The steps of `GcCoordinator.run`. A service may have set a safe point since the plan was made. */
async function advanceSafePoint({ placementDriver }: AdminConnection, plan: GcPlan): Promise<GcPlan> {
  const caller = plan.manager === 'built-in' ? builtInGcCaller : undefined
  if (plan.manager === 'tidb')
    await placementDriver.updateServiceSafePoint(builtInGcServiceId, plan.safePoint, tidbLimitTtlSeconds)
  else await placementDriver.updateServiceSafePoint(builtInGcServiceId, 0n, 0)
  const lowest = await placementDriver.updateServiceSafePoint(
    'gc_worker',
    plan.safePoint,
    Number.POSITIVE_INFINITY,
    caller,
  )
  const isHeld = lowest.safePoint < plan.safePoint
  const target = isHeld ? lowest.safePoint : plan.safePoint
  await placementDriver.advanceTxnSafePoint(target)
  const safePoint = await placementDriver.updateGcSafePoint(target, caller)
  return { ...plan, safePoint, ...(isHeld && { heldBackBy: `the service safe point of "${lowest.serviceId}"` }) }
}

/** Returns a description of each failure. */
async function callStores<Request>(
  { placementDriver, rpc }: AdminConnection,
  method: MethodDefinition<Request, object>,
  request: Request,
): Promise<string[]> {
  const stores = await placementDriver.stores({ includeTombstones: false })
  const failures = stores.map(async ({ id, address }) => {
    try {
      await rpc.unary(address, method, request, { timeoutMs: storeTimeoutMs })
      return []
    } catch (error) {
      return [`store ${id}: ${String(error)}`]
    }
  })
  return (await Promise.all(failures)).flat()
}
