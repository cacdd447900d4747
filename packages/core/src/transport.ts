import { StrataError } from './errors.ts'
import type { MemoryReporter } from './memory-tracker.ts'
import type { RegionId, StoreId } from './region.ts'

/**
 * The outcome of sending a snapshot:
 * - `accepted`: the receiver acknowledged the complete snapshot.
 * - `rejected`: the receiver declined the snapshot or found it corrupt.
 * - `busy`: one of the two stores has reached its limit of concurrent snapshots.
 * - `unreachable`: the receiver was unreachable or the connection broke. Partial data is discarded.
 * - `source-failed`: this store could not read the snapshot's content.
 * - `closed`: this transport was closed.
 */
export type SnapshotOutcome = 'accepted' | 'rejected' | 'busy' | 'unreachable' | 'source-failed' | 'closed'

/** The content of a Raft snapshot. */
export interface SnapshotChunks {
  /**
   * Returns the chunks. Each call restarts from the first chunk, so that a transport can retry. The transport owns the
   * chunks it has read.
   */
  open(): AsyncIterable<Uint8Array>
}

/** A snapshot transfer was interrupted before it completed. */
export class SnapshotInterruptedError extends StrataError {
  readonly code = 'CORE_SNAPSHOT_INTERRUPTED'
  /** The store that sent the snapshot. */
  readonly storeId: StoreId
  constructor(storeId: StoreId, options?: ErrorOptions) {
    super(`snapshot transfer from store ${storeId} was interrupted`, options)
    this.storeId = storeId
  }
}

/**
 * Receives messages and snapshots for one store. Its methods must not throw, and are never called synchronously from a
 * {@link Transport} method.
 */
export interface TransportReceiver {
  /**
   * Called with a message from another store. Messages may be delayed, duplicated, reordered or lost. The receiver may
   * keep the bytes but must not modify them.
   */
  onMessage(from: StoreId, message: Uint8Array): void
  /**
   * Called with a snapshot from another store. Resolve once the whole snapshot has arrived, which reports `accepted` to
   * the sender, or reject to decline it. `chunks` yields the sender's bytes, possibly with different chunk sizes. If
   * the transfer is interrupted, the iteration throws {@link SnapshotInterruptedError} and the receiver must discard the
   * partial data.
   */
  onSnapshot(from: StoreId, header: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void>
  /** Called when messages to a store are being lost, at most once per 10 seconds for each store. */
  onUnreachable(storeId: StoreId): void
}

/**
 * Minimum interval between two calls of {@link TransportReceiver.onUnreachable} for the same store, as in TiKV's
 * `raft_client.rs`.
 */
export const unreachableIntervalMs = 10_000

/** Message counters since the transport was created. */
export interface TransportCounts {
  /** Messages that were sent. They may still have been lost in transit. */
  readonly sentCount: number
  /** Messages that were dropped because a buffer was full or the other store could not be reached. */
  readonly droppedCount: number
}

/**
 * Carries Raft messages and snapshots between this store and others. Messages are opaque bytes. Delivery is best
 * effort, because Raft retransmits: when a buffer is full, new messages are dropped and counted, and the sender never
 * blocks.
 */
export interface Transport extends MemoryReporter {
  /** The store that this transport belongs to. */
  readonly storeId: StoreId
  /** Must be called once. Before that, no message is sent or received. */
  start(receiver: TransportReceiver): void
  /**
   * Sends a message to another store, and takes ownership of its bytes. Never throws. If the message is dropped,
   * increments `droppedCount` and returns false. A region's messages arrive in order as long as the connection stays
   * up.
   */
  send(to: StoreId, regionId: RegionId, message: Uint8Array): boolean
  /**
   * Sends the buffered messages. A store calls this at the end of each poll round. Without this call, buffered messages
   * are sent after a short delay.
   */
  flush(): void
  /** Sends a snapshot to another store. Never rejects. */
  sendSnapshot(to: StoreId, regionId: RegionId, header: Uint8Array, content: SnapshotChunks): Promise<SnapshotOutcome>
  counts(): TransportCounts
  /** Interrupts in-flight snapshots, drops queued messages, and stops receiving. Idempotent. */
  close(): Promise<void>
}
