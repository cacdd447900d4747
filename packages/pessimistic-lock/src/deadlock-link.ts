import { checkArgument, is, type MaybePromise, type Timestamp, type WaitForEdge } from '@stratakv/core'
import type { Deadlock } from './wait-for-graph.ts'

/** What a store tells the store that searches for deadlocks (`deadlock.DeadlockRequest`). See `WaitForGraph` for what each means. */
export type DeadlockRequest =
  | { readonly type: 'detect' | 'clean-up-wait-for'; readonly edge: WaitForEdge }
  | { readonly type: 'clean-up'; readonly startTs: Timestamp }

/** Is called for what comes back over a {@link DeadlockStream}. */
export interface DeadlockStreamListener {
  onDeadlock(deadlock: Deadlock): void
  /** The stream has broken or was refused. Requests that were sent last may be lost. */
  onEnd(): void
}

/** Requests to the store that searches for deadlocks. They arrive in their order. */
export interface DeadlockStream {
  /** False when the stream has ended. The request was not sent then. */
  send(request: DeadlockRequest): boolean
  /** The listener is not called any more. */
  close(): void
}

/** Connects the deadlock detectors of a cluster's stores. */
export interface DeadlockLink {
  /**
   * Asks which store leads the region with the empty start key, and opens a stream to that store. `undefined` if the store is not known or
   * cannot be reached. Must not reject. The answer must be fresh, because this is called when an earlier one has proved wrong.
   */
  connect(listener: DeadlockStreamListener): MaybePromise<DeadlockStream | undefined>
}

/** The part of a `DeadlockDetector` that other stores talk to. */
export interface DeadlockServer {
  readonly isLeader: boolean
  serve(request: DeadlockRequest): Deadlock | undefined
}

export const deadlockLinkCheck = is.implementing('DeadlockLink', 'connect')

/** Connects stores in one process. `stores` is looked through for each stream, so stores may be added later. */
export function inProcessDeadlockLink(stores: Iterable<DeadlockServer>): DeadlockLink {
  checkArgument('stores', stores, is.iterable)
  return {
    connect({ onDeadlock }) {
      const leader = [...stores].find(({ isLeader }) => isLeader)
      if (leader === undefined) return undefined
      let isClosed = false
      return {
        send(request) {
          if (isClosed || !leader.isLeader) return false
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
