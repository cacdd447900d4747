import type { LogIndex, RegionId, Term } from '@stratakv/core'
import type { AsyncReadyNode, HardState, Message, RaftRole } from '@stratakv/raft'
import type { PeerMessage, PeerStatus } from '../peer-message.ts'
import { encodePeerId, peerIdKey } from '../state-records.ts'
import { readyToLogChanges } from './log-changes.ts'
import { type SenderContext, toPeerMessage } from './outgoing-message.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { PeerTracker } from './peer-tracker.ts'
import type { ReplicaReady } from './replica-options.ts'
import type { ReplicaReads } from './replica-reads.ts'
import { UnpersistedReadies } from './unpersisted-readies.ts'

/** The live replica state that the collector reads. */
export interface ReadyContext extends SenderContext {
  readonly regionId: RegionId
  readonly hardState: HardState
  readonly log: PeerStorage
  readonly node: AsyncReadyNode
  readonly peerTracker: PeerTracker
  readonly status: { report(): PeerStatus }
}

export interface ReadyCollectorDeps {
  readonly reads: ReplicaReads
  readonly send: (message: PeerMessage) => void
  /** Called when the replica's role, leader or term changes. */
  readonly onRoleChange: (role: RaftRole) => void
}

/**
 * Converts each Ready of the Raft node into a `ReplicaReady` for the store, and tracks which Readies are not yet
 * persisted or applied.
 */
export class ReadyCollector {
  readonly #replica: ReadyContext
  readonly #deps: ReadyCollectorDeps
  readonly #unpersisted = new UnpersistedReadies()
  #applyingIndex: LogIndex
  /** The term of the last Ready. */
  #term: Term
  #isApplyingSnapshot = false
  #hasWrittenPeerId = false
  #sentSnapshotIndex: LogIndex = 0

  /** `applied` is the replica's applied index when it was opened. */
  constructor(replica: ReadyContext, applied: LogIndex, deps: ReadyCollectorDeps) {
    this.#replica = replica
    this.#applyingIndex = applied
    this.#term = replica.node.term
    this.#deps = deps
  }

  /** True when everything that `collect` has returned is durable. */
  get isDurable(): boolean {
    return this.#unpersisted.isEmpty
  }

  /** Index of the last entry handed to the apply loop. It may not be applied yet. */
  get applyingIndex(): LogIndex {
    return this.#applyingIndex
  }

  /** Leader only: upper bound on the index of any snapshot that may still be in flight. */
  get sentSnapshotIndex(): LogIndex {
    return this.#sentSnapshotIndex
  }

  /** True while a Raft snapshot is being applied. */
  get isApplyingSnapshot(): boolean {
    return this.#isApplyingSnapshot
  }

  /**
   * Returns the next Ready, or `undefined` if there is none. `isIdle` reports whether all earlier Readies are persisted
   * and applied.
   */
  collect(isIdle: () => boolean): ReplicaReady | undefined {
    const { node, log } = this.#replica
    if (!node.hasReady) return undefined
    // A snapshot replaces the replica's log and data, so no other Ready of this replica may be in flight.
    if (this.#isApplyingSnapshot || (node.pendingSnapshot !== undefined && !isIdle())) {
      // That can take longer than an election timeout, and the leader may need this replica for its quorum.
      const responses = node.takeHeartbeatResponses()
      for (const message of this.#peerMessages(responses, this.#replica.status.report())) this.#deps.send(message)
      return undefined
    }

    const { reads, onRoleChange } = this.#deps
    const ready = node.ready()
    // A snapshot sent by an earlier leader may still be in flight. Its index is unknown, so use the new leader's last
    // index as the upper bound.
    if (ready.softState?.role === 'leader') this.#sentSnapshotIndex = log.lastIndex()
    if (ready.softState !== undefined || node.term !== this.#term) onRoleChange(node.role)
    this.#term = node.term
    for (const { index, context } of ready.readStates) reads.onReadIndex(context, index)
    const { entries, committedEntries, snapshot, number } = ready
    if (snapshot !== undefined) {
      this.#isApplyingSnapshot = true
      log.restore(snapshot)
    }
    log.append(entries)
    const last = committedEntries.at(-1)
    if (last !== undefined) {
      this.#applyingIndex = last.index
      reads.onCommitted(last)
    }
    const { regionId, meta, hardState } = this.#replica
    const lastIndex = log.lastIndex()
    const changes = readyToLogChanges(regionId, ready, hardState, lastIndex)
    // An uninitialized peer persists its peer id even if its hard state is unchanged. It may have inherited its term
    // and vote from an older peer of this region on this store, and can grant the same vote again without changing the
    // hard state.
    if (lastIndex === 0 && hardState.term > 0 && !this.#hasWrittenPeerId) {
      this.#hasWrittenPeerId = true
      changes.push({ type: 'put', regionId, key: peerIdKey, value: encodePeerId(meta.id) })
    }
    const status =
      ready.messages.length + ready.persistedMessages.length === 0 ? undefined : this.#replica.status.report()
    // These messages are sent when the snapshot has been applied.
    const laterStatus =
      status && snapshot ? { ...status, appliedIndex: snapshot.index, isBehind: false, defersSnapshots: false } : status
    const messages = this.#peerMessages(ready.messages, status)
    const persistedMessages = this.#peerMessages(ready.persistedMessages, laterStatus)
    // An uninitialized replica backs a lease only once its term is durable. If the store restarts as version 0.2.0, only
    // that term keeps the replica from voting at once.
    if (lastIndex === 0) persistedMessages.push(...messages.splice(0))
    return {
      changes,
      messages,
      persistedMessages,
      committedEntries,
      snapshot,
      number,
    }
  }

  /** Tracks the Ready with this number. Calls `onPersisted` when it and all earlier Readies are durable. */
  trackReady(number: number, onPersisted: () => void): void {
    this.#unpersisted.add(number, onPersisted)
  }

  /** Marks the Ready with this number as durable. */
  markDurable(number: number): void {
    this.#unpersisted.markDurable(number, this.#replica.node)
  }

  /** Records that a snapshot at `index` has been applied. */
  onSnapshotApplied(index: LogIndex): void {
    this.#isApplyingSnapshot = false
    this.#applyingIndex = index
  }

  #peerMessages(messages: readonly Message[], status: PeerStatus | undefined): PeerMessage[] {
    const peerMessages: PeerMessage[] = []
    for (const message of messages) {
      const to = this.#replica.peerTracker.byId(message.to)
      // The receiver was just removed, or is not known to this replica yet.
      if (to === undefined) continue
      if (message.snapshot !== undefined)
        this.#sentSnapshotIndex = Math.max(this.#sentSnapshotIndex, message.snapshot.index)
      if (message.type === 'timeout-now') this.#deps.reads.revokeLease(message.term)
      peerMessages.push(toPeerMessage(message, this.#replica, to, status))
    }
    return peerMessages
  }
}
