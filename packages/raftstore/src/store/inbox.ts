import type { StoreId } from '@stratakv/core'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { initialTerm } from '../state-records.ts'
import type { Failover } from './failover.ts'
import { createMergedMessage, createStalePeerResponse, createTombstoneMessage, routeMessage } from './message-route.ts'
import type { ReplicaLifecycle } from './replica-lifecycle.ts'
import type { ReplicaTable } from './replica-table.ts'
import { findCreationBlocker } from './snapshot-overlaps.ts'

export interface InboxDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly lifecycle: ReplicaLifecycle
  readonly snapshots: SnapshotManager
  readonly transport: PeerTransport
  readonly failover: Pick<Failover, 'admit'>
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

  add(message: PeerMessage): void {
    this.#queue.push(message)
  }

  /** Handles the queued messages. Those that arrive meanwhile wait for the next call. */
  deliver(): void {
    if (this.#queue.length === 0) return
    const messages = this.#queue
    this.#queue = []
    for (const message of messages) this.#route(message)
  }

  #route(message: PeerMessage): void {
    const { storeId, replicas, lifecycle, snapshots, transport, failover } = this.#deps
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
    else if (route === 'record-merge') replica.knownMergedInto = message.mergedInto
    else if (route === 'send-tombstone') transport.send(createTombstoneMessage(replica, message))
    else if (!failover.admit(replica, message)) this.#droppedCount++
    else if (message.extra === 'stale-peer-response') replica.peerTracker.wakeUpLaterPeers(message.checkPeers ?? [])
    else if (message.extra !== undefined) replica.hibernation.onExtraMessage(message, message.extra)
    else if (message.message.type !== 'snapshot') replica.step(message)
    else if (!lifecycle.isSplitPending(message.regionId) && snapshots.canStep(message)) {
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
      blocker.status.blocksElection = true
    return blocker === undefined
  }
}
