import type { MaybePromise, Region } from '@stratakv/core'
import type * as errorpb from '@stratakv/proto/errorpb'
import type { Context } from '@stratakv/proto/kvrpcpb'
import type { CallScope } from './call-scope.ts'
import type { TransportCommand } from './command-transport.ts'

export interface RegionRequest {
  context: Context | undefined
}

export interface RegionResponse {
  regionError: errorpb.Error | undefined
}

/** One command of tikvpb.Tikv that is sent to a region. */
export type RegionCommand<Req extends RegionRequest, Res extends RegionResponse> = TransportCommand<Req, Res>

/** The keys of a batch that belong to one region. `indexes` are their positions in the batch, in ascending order. */
export interface RegionGroup {
  readonly region: Region
  readonly indexes: readonly number[]
}

/**
 * The region's route is stale (after a split, merge or peer move), so the caller must locate its keys again. The
 * caller need not back off first.
 */
export type StaleRoute = 'stale-route'

/**
 * Sends requests to regions, like client-go's `RegionRequestSender`. It locates the region and its leader, and retries
 * region errors within the scope's backoff budget. Other errors (key errors, `error` strings) are left in the response
 * for the caller.
 *
 * A request's context may carry options such as isolation, resolved and committed locks, and priority. It is never
 * modified in place. For each attempt, the region, epoch, peer, timeout and retry flag are added to a copy of it.
 * Without a context, the defaults apply.
 *
 * The callee takes ownership of a request: it may replace `context`, and the caller must not modify its other fields
 * until the call completes.
 *
 * @throws BackoffExhaustedError, CallAbortedError, CallRejectedError, RegionRejectedError, ClosedError. If
 * `isUndetermined` is set on a ClientError, an attempt got no response but may have been executed.
 */
export interface RegionRequests {
  /** The `start_key` of a reverse scan from the very end, if it must not be empty: TiKV takes that for the lowest key. */
  readonly endOfKeys?: Uint8Array
  /** Sends a single-key command. `key` is raw or encoded, to match the region boundaries. */
  callKey<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    key: Uint8Array,
    request: Req,
  ): MaybePromise<Res>
  /**
   * Sends a multi-key or range command to one region. Retries region errors, but returns `stale-route` if the region's
   * route has become stale. `region` must come from `locate` or `groupByRegion`.
   */
  callRegion<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    region: Region,
    request: Req,
  ): MaybePromise<Res | StaleRoute>
  /** Returns the region that holds a raw or encoded key, according to the cache or PD. */
  locate(scope: CallScope, key: Uint8Array): MaybePromise<Region>
  /** Like `locate`, but prefetches the following regions up to `end` in one PD request. An empty `end` is unbounded. */
  locateWithPrefetch(scope: CallScope, key: Uint8Array, end: Uint8Array): MaybePromise<Region>
  /**
   * Returns the region that holds the last keys before `end` (raw or encoded), for reverse scans. An empty `end` is
   * unbounded.
   */
  locateBefore(scope: CallScope, end: Uint8Array): MaybePromise<Region>
  /** Groups raw or encoded keys by region. The groups are in order of first occurrence. */
  groupByRegion(scope: CallScope, keys: readonly Uint8Array[]): MaybePromise<readonly RegionGroup[]>
}
