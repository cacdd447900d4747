import { builtInGcCaller, externalGcRecord, hasTidbSchema, isTidbRegistered } from '@stratakv/cluster-records'
import {
  type Clock,
  ClosedError,
  type ClusterRecords,
  composeTimestamp,
  type PlacementDriver,
  physicalMs,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { CallAbortedError, ClientError } from './errors.ts'
import type { TxnClient } from './txn/txn-client.ts'
import type { TxnCallOptions } from './txn/txn-env.ts'

/** Options of `TikvClient.gc`. */
export interface GcOptions extends TxnCallOptions {
  /** How much history to keep. It must exceed the longest transaction or snapshot of any client. Default: 600. */
  readonly keepSeconds?: number | undefined
}

/** The outcome of `TikvClient.gc`. */
export interface GcResult {
  /** The cluster's GC safe point. Reads at earlier timestamps fail with SnapshotTooOldError. */
  readonly safePoint: Timestamp
  /** The transaction or service that has kept the safe point from being as recent as requested, if any. */
  readonly heldBackBy: string | undefined
}

/** `TikvClient.gc` was called on a cluster whose safe point belongs to TiDB, or may do so. Nothing was changed. */
export class GcNotAllowedError extends ClientError {
  readonly code = 'CLIENT_GC_NOT_ALLOWED'
}

export const validGcOptions = is.options<GcOptions>({ keepSeconds: is.integer(0), signal: is.abortSignal })

export interface GcDeps {
  readonly clock: Clock
  readonly placementDriver: PlacementDriver & { readonly records?: ClusterRecords }
  /** Has no keyspace, because all keyspaces share the safe point. */
  readonly cluster: Pick<TxnClient, 'timestamp' | 'resolveLocksBefore'>
  isClosed(): boolean
}

/** How long client-go trusts a safe point that it cannot refresh (`GcSafePointCacheInterval`). */
const clientNoticeMs = 100_000
const abortPollMs = 100

/** See `TikvClient.gc`. The steps and their order are those of TiDB's `store/gcworker/gc_worker.go`. */
export async function advanceGcSafePoint(
  { clock, placementDriver, cluster, isClosed }: GcDeps,
  { keepSeconds = 600, signal }: GcOptions,
): Promise<GcResult> {
  const now = await cluster.timestamp({ signal })
  const caller = await gcCallerFor(placementDriver.records)
  const previous = await placementDriver.gcSafePoint()
  let safePoint = keepSeconds === 0 ? now : composeTimestamp(Math.max(0, physicalMs(now) - 1000 * keepSeconds), 0)
  let heldBackBy: string | undefined

  // The outcome of a transaction may be recorded in a version that is about to be removed.
  const { oldestAliveStartTs } = await cluster.resolveLocksBefore(safePoint, {}, { signal })
  if (oldestAliveStartTs !== undefined)
    [safePoint, heldBackBy] = [oldestAliveStartTs - 1n, `transaction ${oldestAliveStartTs}`]
  if (safePoint <= previous) return { safePoint: previous, heldBackBy }

  // From here on, PD accepts no new service safe point below the lowest one.
  const lowest = await placementDriver.updateServiceSafePoint('gc_worker', safePoint, Number.POSITIVE_INFINITY, caller)
  if (lowest.safePoint < safePoint) [safePoint, heldBackBy] = [lowest.safePoint, `service ${lowest.serviceId}`]
  if (safePoint <= previous) return { safePoint: previous, heldBackBy }

  // TiKV serves reads below the safe point, so the clients must learn of it before the stores do.
  await placementDriver.advanceTxnSafePoint(safePoint)
  for (const until = clock.now() + clientNoticeMs; clock.now() < until; await sleep(clock, abortPollMs)) {
    if (isClosed()) throw new ClosedError('client')
    if (signal?.aborted) throw new CallAbortedError(signal.reason)
  }
  return { safePoint: await placementDriver.updateGcSafePoint(safePoint, caller), heldBackBy }
}

/** Returns the caller name with which StrataKV's built-in GC stays on, unless it is off already. @throws GcNotAllowedError */
async function gcCallerFor(records: ClusterRecords | undefined): Promise<string | undefined> {
  if (records === undefined)
    throw new GcNotAllowedError('cannot find out whether TiDB manages GC: use a client that is connected over gRPC')
  const marker = await externalGcRecord.read(records)
  if (marker === 'tidb' || (await isTidbRegistered(records)) || (await hasTidbSchema(records)))
    throw new GcNotAllowedError('TiDB manages the GC safe point of this cluster: set tidb_gc_life_time instead')
  return marker === undefined ? builtInGcCaller : undefined
}
