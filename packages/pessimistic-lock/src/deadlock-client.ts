import type { MaybePromise, Timestamp, WaitForEdge } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { Deadlock } from './wait-for-graph.ts'

/** A request to the detector leader (`deadlock.DeadlockRequest`). See `WaitForGraph` for the meaning of each type. */
export type DeadlockRequest =
  | { readonly type: 'detect' | 'clean-up-wait-for'; readonly edge: WaitForEdge }
  | { readonly type: 'clean-up'; readonly startTs: Timestamp }

/** Receives the responses of a {@link DeadlockStream}. */
export interface DeadlockStreamListener {
  onDeadlock(deadlock: Deadlock): void
  /** The stream failed or was rejected. The most recent requests may be lost. */
  onEnd(): void
}

/** An ordered stream of requests to the detector leader. */
export interface DeadlockStream {
  /** Returns false, without sending the request, if the stream has ended. */
  send(request: DeadlockRequest): boolean
  /** Closes the stream. The listener is not called afterwards. */
  close(): void
}

/** The client through which a store's deadlock detector connects to the detector leader. */
export interface DeadlockClient {
  /**
   * Looks up which store leads the region with the empty start key, and opens a stream to it. Returns `undefined` if
   * the store is unknown or unreachable. Must not reject. The lookup must bypass caches, because this is called when
   * the previously found leader has proved stale.
   */
  connect(listener: DeadlockStreamListener): MaybePromise<DeadlockStream | undefined>
}

/** The subset of `DeadlockDetector` that other stores call. */
export interface DeadlockServer {
  readonly isLeader: boolean
  serve(request: DeadlockRequest): Deadlock | undefined
}

export const deadlockClientCheck = is.implementing('DeadlockClient', 'connect')

/**
 * Creates a client for stores that run in the same process. `stores` is iterated again for each request, so stores may
 * be added later. While none of them leads the first region, the first store detects the deadlocks.
 */
export function inProcessDeadlockClient(stores: Iterable<DeadlockServer>): DeadlockClient {
  checkArgument('stores', stores, is.iterable)
  const findLeader = () => {
    const all = [...stores]
    return all.find(({ isLeader }) => isLeader) ?? all[0]
  }

  return {
    connect({ onDeadlock }) {
      const leader = findLeader()
      if (leader === undefined) return undefined

      let isClosed = false
      return {
        send(request) {
          if (isClosed || leader !== findLeader()) return false
          const deadlock = leader.serve(request)
          if (deadlock !== undefined) onDeadlock(deadlock)
          return true
        },
        close() {
          isClosed = true
        },
      }
    },
  }
}
