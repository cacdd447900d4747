import {
  ClosedError,
  type RegionHeartbeat,
  type RegionHeartbeats,
  type RegionOperator,
  type StoreId,
} from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import type { ServingTime } from '../serving-time.ts'

/** Maximum number of queued operator steps per store. Further ones are dropped and resent later. */
export const maxQueuedSteps = 1024

/** The stream on which a store receives operator steps. */
export interface HeartbeatStream {
  readonly storeId: StoreId
  /** Unbinds the stream. Idempotent. */
  close(): void
  /** True once the stream was closed or replaced by a newer stream of the same store. */
  readonly isReplaced: boolean
}

/**
 * Sends each operator step to the store of the region's leader, if that store has a heartbeat stream. Only a store's
 * newest stream is used.
 */
export class HeartbeatStreams {
  readonly #streams = new Map<StoreId, { readonly deliver: (operator: RegionOperator) => boolean }>()
  /** When a store closed its stream, in serving time. Only for stores that have no open stream. */
  readonly #closedAtMs = new Map<StoreId, number>()
  readonly #servingTime: ServingTime
  readonly #onChange: () => void

  /** @param onChange called when a stream was opened or closed */
  constructor(servingTime: ServingTime, onChange: () => void) {
    this.#servingTime = servingTime
    this.#onChange = onChange
  }

  get count(): number {
    return this.#streams.size
  }

  hasStream(id: StoreId): boolean {
    return this.#streams.has(id)
  }

  /** True if the store has closed its stream after the serving time `servingMs`, which usually means that it has stopped. */
  wasClosedAfter(id: StoreId, servingMs = Number.NEGATIVE_INFINITY): boolean {
    return (this.#closedAtMs.get(id) ?? Number.NEGATIVE_INFINITY) > servingMs
  }

  /** @param deliver returns false if its queue is full; the step is then dropped */
  open(id: StoreId, deliver: (operator: RegionOperator) => boolean): HeartbeatStream {
    const stream = { deliver }
    const streams = this.#streams
    streams.set(id, stream)
    this.#closedAtMs.delete(id)
    this.#onChange()
    return {
      storeId: id,
      get isReplaced() {
        return streams.get(id) !== stream
      },
      close: () => {
        if (streams.get(id) !== stream) return
        streams.delete(id)
        // PD ends all streams after a long lapse of its lease, and stores give up on a PD that does not respond.
        if (!this.#servingTime.wasRecentlyAbsent()) this.#closedAtMs.set(id, this.#servingTime.elapsedMs())
        this.#onChange()
      },
    }
  }

  /** @returns false if the store has no stream, its queue is full, or another member may be the PD leader */
  send(operator: RegionOperator): boolean {
    if (!this.#servingTime.holdsLease()) return false
    return this.#streams.get(operator.targetPeer.storeId)?.deliver(operator) ?? false
  }

  closeAll(): void {
    this.#streams.clear()
    this.#onChange()
  }
}

/** A heartbeat stream for an in-process store. Operator steps are delivered in order and always asynchronously. */
export function openLocalHeartbeats(
  streams: HeartbeatStreams,
  storeId: StoreId,
  onOperator: (operator: RegionOperator) => void,
  report: (heartbeat: RegionHeartbeat) => Promise<void>,
): RegionHeartbeats {
  const queue: RegionOperator[] = []
  let isClosed = false
  let isScheduled = false
  const flush = () => {
    isScheduled = false
    for (const operator of queue.splice(0)) if (!isClosed && !stream.isReplaced) onOperator(operator)
  }

  const stream = streams.open(storeId, (operator) => {
    if (queue.length >= maxQueuedSteps) return false
    queue.push(operator)
    if (!isScheduled) queueMicrotask(flush)
    isScheduled = true
    return true
  })

  return {
    async report(heartbeat) {
      if (isClosed) throw new ClosedError('region heartbeats')
      await report(heartbeat)
    },
    close() {
      isClosed = true
      stream.close()
    },
  }
}
