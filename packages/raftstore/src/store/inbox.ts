import type { StoreId } from '@stratakv/core'
import type { LivenessMonitor } from '../health/liveness-monitor.ts'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { initialTerm } from '../state-records.ts'
import type { Failover } from './failover.ts'
import { createMergedMessage, createStalePeerResponse, createTombstoneMessage, routeMessage } from './message-route.ts'
import type { PollQueue } from './poll-queue.ts'
import type { ReplicaLifecycle } from './replica-lifecycle.ts'
import type { ReplicaTable } from './replica-table.ts'
import { findCreationBlocker } from './snapshot-overlaps.ts'
import type { SplitReservations } from './split-reservations.ts'
import type { UnsafeRecovery } from './unsafe-recovery.ts'

export interface InboxDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly lifecycle: ReplicaLifecycle
  readonly snapshots: SnapshotManager
  readonly transport: PeerTransport
  readonly failover: Pick<Failover, 'admit'>
  readonly splits: Pick<SplitReservations, 'has'>
  readonly recovery: Pick<UnsafeRecovery, 'failedStores'>
  readonly liveness: Pick<LivenessMonitor, 'onMessage'>
  readonly pollQueue: Pick<PollQueue, 'schedule'>
  readonly isStopped: () => boolean
}

/**
 * Queues messages from other stores until the next poll round, and then routes them to their replicas. Some messages
 * cause a replica to be created or destroyed.
 */
export class Inbox {
  readonly #deps: InboxDeps
  #queue: PeerMessage[] = []
  #droppedCount = 0

  constructor(deps: InboxDeps) {
    this.#deps = deps
  }

  /** Number of messages that no local replica could handle. */
  get droppedCount(): number {
    return this.#droppedCount
  }

  /** Drops the message if the store has stopped, or if unsafe recovery has removed the sender. */
  add(message: PeerMessage): void {
    const { isStopped, recovery, liveness, pollQueue } = this.#deps
    if (isStopped() || recovery.failedStores.has(message.from.storeId)) return
    liveness.onMessage(message)
    this.#queue.push(message)
    pollQueue.schedule()
  }

  /** Handles the queued messages. Those that arrive meanwhile wait for the next call. */
  deliver(): void {
    if (this.#queue.length === 0) return
    const messages = this.#queue
    this.#queue = []
    for (const message of messages) this.#route(message)
  }

  #route(message: PeerMessage): void {
    const { storeId, replicas, lifecycle, snapshots, transport, failover, splits } = this.#deps
    const replica = replicas.get(message.regionId)
    const isPaused = replica === undefined ? replicas.isInTransition(message.regionId) : snapshots.willReplace(replica)
    const isDeliverable = message.to.storeId === storeId && !isPaused
    const route = isDeliverable ? routeMessage(message, replica) : 'drop'
    if (route !== 'step') snapshots.discard(message)
    if (route === 'create') {
      if (this.#mayCreate(message)) lifecycle.create(message)
      else {
        replicas.addPendingVote(message)
        this.#replyFromTombstone(message)
      }
    } else if (replica === undefined || route === 'drop') this.#droppedCount++
    else if (route === 'destroy') lifecycle.destroy(replica)
    else if (route === 'record-merge') replica.recordMergedInto(message.mergedInto)
    else if (route === 'send-tombstone') transport.send(createTombstoneMessage(replica, message))
    else if (!failover.admit(replica, message)) this.#droppedCount++
    else if (message.extra === 'stale-peer-response') replica.peerTracker.wakeUpLaterPeers(message.checkPeers ?? [])
    else if (message.extra !== undefined) replica.hibernation.onExtraMessage(message, message.extra)
    else if (message.message.type !== 'snapshot') replica.step(message)
    else if (!splits.has(message.regionId) && snapshots.canStep(message)) {
      replica.step(message)
      snapshots.afterStep(message, replica.node.pendingSnapshot)
    } else snapshots.discard(message)
  }

  /** Tells the sender what a local tombstone records: that its region was merged, or that it has other peers by now. */
  #replyFromTombstone(message: PeerMessage): void {
    this.#droppedCount++
    const { replicas, transport } = this.#deps
    const { regionId, to, epoch, extra, isTombstone } = message
    const tombstone = replicas.tombstone(regionId)
    if (isTombstone || tombstone === undefined || !replicas.isRemoved(regionId, to)) return
    const { region, mergedInto } = tombstone
    if (mergedInto !== undefined) transport.send(createMergedMessage(region, mergedInto, message))
    else if (extra === 'wake-up' && epoch.confVer < region.epoch.confVer)
      transport.send(createStalePeerResponse(region, message))
  }

  /**
   * True if a replica may be created for the message. It must be an initial message, which carries the region's range.
   * No other local region may overlap that range, so that two regions never own the same key.
   */
  #mayCreate({ regionId, to, range, isTombstone, message }: PeerMessage): boolean {
    const { replicas } = this.#deps
    if (range === undefined || isTombstone || replicas.isRemoved(regionId, to)) return false
    const blocker = findCreationBlocker({ id: regionId, ...range }, replicas)
    // Every region begins with an election. A later one means that it has lost its leader, and maybe its quorum.
    if (blocker !== undefined && message.type === 'pre-vote' && message.term > initialTerm + 1)
      blocker.status.markBlocksElection()
    return blocker === undefined
  }
}
