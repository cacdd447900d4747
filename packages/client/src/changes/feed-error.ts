import { type RegionWithLeader, type RpcStatusError, rpcStatus, type StoreId } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'
import { regionFromMessage } from '@stratakv/proto'
import type { Error as FeedError } from '@stratakv/proto/cdcpb'
import * as errorpb from '@stratakv/proto/errorpb'
import type { BackoffKind } from '../backoff-config.ts'
import { RetryableRegionError, RouteUnknownError } from '../errors.ts'
import { nonRetryableStatuses } from '../region-dispatcher.ts'
import { classifyRegionError, toRetryableRegionError } from '../region-error-policy.ts'
import { ChangesExpiredError, ChangesUnavailableError } from './errors.ts'

/** How to retry after a subscription has ended. */
export interface RetryPlan {
  readonly backoff: BackoffKind
  readonly cause: Error
  /** The backoff requested by the store, or 0 if none. */
  readonly retryAfterMs: number
  /** The current routes for the subscription's keys, as known to the store. If empty, they are fetched from PD. */
  readonly routes: readonly RegionWithLeader[]
}

/** Returns true if the stream failed with a status that reconnecting cannot fix. */
export function isFatal({ status }: RpcStatusError): boolean {
  return status === rpcStatus.dataLoss || nonRetryableStatuses.has(status)
}

/** @throws ChangesUnavailableError if `error` arose because another cluster has taken over PD's addresses */
export function throwIfOtherCluster(error: Error): void {
  for (let cause: unknown = error; isError(cause); cause = cause.cause) {
    if ('code' in cause && cause.code === 'PD_CLIENT_CLUSTER_MISMATCH')
      throw new ChangesUnavailableError(`the cluster of this change feed is gone: ${cause.message}`, { cause })
  }
}

/** Returns a {@link RetryPlan} that backs off and then reloads the routes from PD. */
export function regionMissRetry(): RetryPlan {
  const cause = new RouteUnknownError('region of the subscribed range')
  return { backoff: 'region-miss', cause, retryAfterMs: 0, routes: [] }
}

/**
 * Decides how to retry, given a subscription's error, its route and its store.
 * @throws ChangesExpiredError, ChangesUnavailableError if the error is not retryable
 */
export function classifyFeedError(error: FeedError, route: RegionWithLeader, storeId: StoreId): RetryPlan {
  const regionId = route.region.id
  const { compatibility, clusterIdMismatch, duplicateRequest, congested, changesCollected } = error
  if (changesCollected !== undefined) {
    throw new ChangesExpiredError(changesCollected.checkpointTs, changesCollected.safePoint)
  }
  if (compatibility !== undefined) {
    throw new ChangesUnavailableError(
      `store ${storeId} does not support change feeds for these keys (required version ${compatibility.requiredVersion}). Connect with a keyspace if the cluster uses API V2, and without one otherwise`,
    )
  }
  if (clusterIdMismatch !== undefined) {
    const { current, request } = clusterIdMismatch
    throw new ChangesUnavailableError(`store ${storeId} belongs to cluster ${current}, not to cluster ${request}`)
  }

  if (duplicateRequest !== undefined || congested !== undefined) {
    const cause =
      congested === undefined
        ? new RetryableRegionError('duplicate_request', regionId, 'the stream already subscribes to this region')
        : new RetryableRegionError('congested', regionId, 'the store is overloaded and ended the CDC subscription')
    return { backoff: 'region-scheduling', cause, retryAfterMs: 0, routes: [route] }
  }

  const { notLeader, regionNotFound, epochNotMatch, serverIsBusy } = error
  const regionError = errorpb.Error.create({ notLeader, regionNotFound, epochNotMatch, serverIsBusy })
  const { action, backoff, label } = classifyRegionError(regionError)
  const cause = toRetryableRegionError(regionError, label, regionId)
  const retry = (routes: readonly RegionWithLeader[]): RetryPlan => {
    return { backoff, cause, retryAfterMs: cause.retryAfterMs, routes }
  }
  switch (action) {
    case 'retry':
      return retry([route])
    case 'follow-leader':
      return retry(routeToLeader(route, notLeader?.leader?.id))
    case 'update-cache':
      return retry(currentRoutes(epochNotMatch?.currentRegions.map(regionFromMessage) ?? [], route, storeId))
    default:
      return retry([])
  }
}

function routeToLeader({ region }: RegionWithLeader, peerId: number | undefined): readonly RegionWithLeader[] {
  const leader = region.peers.find((peer) => peer.id === peerId)
  return leader === undefined ? [] : [{ region, leader }]
}

function currentRoutes(
  currentRegions: readonly RegionWithLeader['region'][],
  route: RegionWithLeader,
  storeId: StoreId,
): readonly RegionWithLeader[] {
  const { id, epoch } = route.region
  const isStoreBehind = currentRegions.some(
    (region) => region.id === id && (region.epoch.version < epoch.version || region.epoch.confVer < epoch.confVer),
  )
  // The store has not yet applied the epoch change that the route already reflects, so retry the same route.
  if (isStoreBehind) return [route]
  // The store reports these regions because it is, or recently was, their leader.
  return currentRegions.map((region) => ({ region, leader: region.peers.find((peer) => peer.storeId === storeId) }))
}
