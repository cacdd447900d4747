import type { StoreId } from '@stratakv/core'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { SnapshotExchange } from '../snapshot/snapshot-exchange.ts'
import { mergedNotice, routeOf, tombstoneFor } from './message-route.ts'
import type { ReplicaLives } from './replica-lives.ts'
import type { ReplicaTable } from './replica-table.ts'
import { creationObstacle } from './snapshot-obstacles.ts'

export interface InboxDeps {
  readonly storeId: StoreId
  readonly replicas: ReplicaTable
  readonly lives: ReplicaLives
  readonly snapshots: SnapshotExchange
  readonly transport: PeerTransport
}

/**
 * Queues messages from other stores until the next poll round, and then routes them to their replicas. Some create or
 * destroy a replica.
 */
export class Inbox {
  readonly #deps: InboxDeps
  #waiting: PeerMessage[] = []
  #droppedCount = 0

  constructor(deps: InboxDeps) {
    this.#deps = deps
  }

  /** Number of messages that no local replica could handle. */
  get droppedCount(): number {
    return this.#droppedCount
  }

  add(message: PeerMessage): void {
    this.#waiting.push(message)
  }

  /** Handles the queued messages. Those that arrive meanwhile wait for the next call. */
  deliver(): void {
    if (this.#waiting.length === 0) return
    const messages = this.#waiting
    this.#waiting = []
    for (const message of messages) this.#route(message)
  }

  #route(message: PeerMessage): void {
    const { storeId, replicas, lives, snapshots, transport } = this.#deps
    const replica = replicas.get(message.regionId)
    const isHere = message.to.storeId === storeId && !replicas.isChanging(message.regionId)
    const route = isHere ? routeOf(message, replica) : 'drop'
    if (route !== 'step') snapshots.discard(message)
    if (route === 'create') {
      if (this.#mayCreate(message)) lives.create(message)
      else {
        replicas.keepEarlyVote(message)
        this.#answerForBuried(message)
      }
    } else if (replica === undefined || route === 'drop') this.#droppedCount++
    else if (route === 'destroy') lives.destroy(replica)
    else if (route === 'record-merge') replica.knownMergedInto = message.mergedInto
    else if (route === 'send-tombstone') transport.send(tombstoneFor(replica, message))
    else if (message.extra !== undefined) replica.sleep.heed(message, message.extra)
    else if (message.message.type !== 'snapshot') replica.step(message)
    else if (snapshots.admits(message)) {
      replica.step(message)
      snapshots.stepped(message, replica.node.pendingSnapshot)
    } else snapshots.discard(message)
  }

  /** Notifies the sender that its region was merged, if a local tombstone records that. */
  #answerForBuried(message: PeerMessage): void {
    this.#droppedCount++
    const { replicas, transport } = this.#deps
    const { regionId, to, isTombstone } = message
    const buried = replicas.tombstone(regionId)
    if (isTombstone || buried?.mergedInto === undefined || !replicas.isRemoved(regionId, to)) return
    transport.send(mergedNotice(buried.region, buried.mergedInto, message))
  }

  /**
   * True if a replica may be created for the message. The message must carry the region's range, as the first one from
   * a candidate or leader does. No other local region may overlap that range, so that two regions never own the same
   * key.
   */
  #mayCreate({ regionId, to, range, isTombstone }: PeerMessage): boolean {
    const { replicas } = this.#deps
    if (range === undefined || isTombstone || replicas.isRemoved(regionId, to)) return false
    return creationObstacle({ id: regionId, ...range }, replicas) === undefined
  }
}
