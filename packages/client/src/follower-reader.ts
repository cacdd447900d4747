import { isPromise, type Random, RpcStatusError, randomBelow } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import type * as errorpb from '@stratakv/proto/errorpb'
import { Context } from '@stratakv/proto/kvrpcpb'
import type { CallScope } from './call-scope.ts'
import { type CommandTransport, NotSentError } from './command-transport.ts'
import type { RegionCommand, RegionRequest, RegionResponse } from './region-requests.ts'
import type { RegionRoute } from './region-route.ts'
import type { StoreCache } from './store-cache.ts'

/**
 * Which replica serves a read: the `leader` (default), or a `follower`, which offloads the leader. Both return the
 * latest data. A follower read is slower, because the follower first fetches the read index from the leader. If the
 * follower cannot serve the read, the client falls back to the leader.
 */
export type ReadFrom = 'leader' | 'follower'

export const validReadFrom = is.oneOf('leader', 'follower')

/** Returns the request context for a raw read, or `undefined` for the defaults. */
export function rawReadContext(readFrom: ReadFrom | undefined, fillCache = true): Context | undefined {
  const replicaRead = readFrom === 'follower'
  return replicaRead || !fillCache ? Context.create({ replicaRead, notFillCache: !fillCache }) : undefined
}

export interface FollowerReaderDeps {
  readonly transport: CommandTransport
  readonly stores: StoreCache
  readonly random: Random
  readonly onRegionError: (error: errorpb.Error) => void
}

/** Timeout for an attempt on a follower. It must leave time to fall back to the leader. */
const maxFollowerTimeoutMs = 5_000

/** Sends reads to followers. */
export class FollowerReader {
  readonly #deps: FollowerReaderDeps

  constructor(deps: FollowerReaderDeps) {
    this.#deps = deps
  }

  /**
   * Sends the read to one random follower. Returns `undefined` if the region has no follower or the chosen follower
   * cannot serve the read.
   */
  async tryRead<Req extends RegionRequest, Res extends RegionResponse>(
    scope: CallScope,
    command: RegionCommand<Req, Res>,
    route: RegionRoute,
    request: Req,
  ): Promise<Res | undefined> {
    const { stores, transport, random, onRegionError } = this.#deps
    const followers = route.peers.filter(({ id }) => id !== route.target.id)
    if (followers.length === 0) return undefined
    const peer = followers[randomBelow(random, followers.length)]!

    const store = stores.entry(peer.storeId)
    const address = store.address ?? (await stores.load(scope, store))
    if (address === undefined) return undefined
    scope.throwIfAborted()

    const timeoutMs = Math.min(command.timeoutMs, maxFollowerTimeoutMs)
    const context = route.buildContext(request.context, timeoutMs, peer)
    try {
      const result = transport.send(address, { ...command, timeoutMs }, { ...request, context }, scope.signal)
      const response = isPromise(result) ? await result : result
      if (response.regionError === undefined) return response
      onRegionError(response.regionError)
    } catch (error) {
      if (!(error instanceof RpcStatusError || error instanceof NotSentError)) throw error
      // The store may have restarted at a different address.
      stores.invalidate(store)
    }
    return undefined
  }
}

/** True for a read that a follower should serve. */
export function isFollowerRead({ context }: RegionRequest): boolean {
  return context !== undefined && (context.replicaRead || context.staleRead)
}

/** Converts a follower read to a leader read. */
export function toLeaderRead<Req extends RegionRequest>(request: Req): Req {
  return { ...request, context: request.context && { ...request.context, replicaRead: false, staleRead: false } }
}
