import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaReady } from '../replica/replica-options.ts'
import type { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import type { ApplyLoop } from './apply-loop.ts'
import type { ApplyQuota } from './apply-quota.ts'
import type { ApplyScheduler } from './apply-scheduler.ts'
import type { Inbox } from './inbox.ts'
import type { LogWriter } from './log-writer.ts'
import type { PollQueue } from './poll-queue.ts'
import type { RaftStoreMetrics } from './raft-store-metrics.ts'
import type { ReplicaLifecycle } from './replica-lifecycle.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { Ticker } from './ticker.ts'

// The Ready loop, with asynchronous log I/O (TiKV components/raftstore/src/store/async_io). A poll round is
// synchronous: it starts disk writes, but does not wait for them.
//
// 1. Deliver the received messages and the due ticks to the replicas.
// 2. Take a Ready from each dirty replica, and send its `messages` at once. A leader thus replicates entries while it
//    is still writing them itself.
// 3. Add its log changes to the `LogWriter`, and its committed entries to the `ApplyLoop`.
// 4. Start one synced write for all regions. If the writer is busy, the changes join those of later rounds.
// 5. When that write has finished, send each Ready's `persistedMessages`, and report the Ready to Raft as persisted.
//
// Invariants:
// - A message that promises durability, such as a vote or the acknowledgment of an append, is sent only in step 5.
// - The Readies of a replica reach step 5 in order. One without log changes also waits for those before it, because its
//   messages may refer to their entries.
// - A region has at most one write in flight, so a failed write cannot leave a gap in its log.
// - A Ready with a snapshot overlaps with no other Ready of its replica, because it replaces the log and the data.

export interface RaftPollerDeps {
  readonly replicas: ReplicaTable
  readonly inbox: Inbox
  readonly lifecycle: ReplicaLifecycle
  readonly snapshots: SnapshotManager
  readonly writer: LogWriter
  readonly applyLoop: ApplyLoop
  readonly applyQuota: Pick<ApplyQuota, 'onReady'>
  readonly transport: PeerTransport
  readonly metrics: RaftStoreMetrics
  readonly pollQueue: PollQueue
  readonly ticker: Pick<Ticker, 'take'>
  readonly applyScheduler: Pick<ApplyScheduler, 'onRoundEnd'>
  readonly isStopped: () => boolean
}

/** Runs the poll rounds that the store's `PollQueue` schedules. */
export class RaftPoller {
  readonly #deps: RaftPollerDeps

  constructor(deps: RaftPollerDeps) {
    this.#deps = deps
  }

  runRound(): void {
    const { isStopped, writer, applyLoop } = this.#deps
    if (isStopped() || writer.isStalled) applyLoop.flush()
    else this.#poll()
  }

  #poll(): void {
    const { replicas, inbox, snapshots, transport, writer, metrics, pollQueue, ticker, applyScheduler } = this.#deps
    inbox.deliver()
    const isDue = pollQueue.takeTick() ? ticker.take() : undefined
    if (isDue !== undefined) {
      const startedAt = metrics.now()
      replicas.forEachSelected(isDue, (replica) => replica.tick())
      metrics.recordPoll('tick', startedAt)
    }
    const dirty = pollQueue.takeDirty()
    const startedAt = dirty.length > 0 ? metrics.now() : undefined
    for (const replica of dirty) {
      if (replicas.isInTransition(replica.regionId) || snapshots.willReplace(replica)) continue
      const ready = replica.collect()
      if (ready !== undefined) this.#handleReady(replica, ready)
    }
    if (startedAt !== undefined) metrics.recordPoll('ready', startedAt)
    for (const message of pollQueue.takeMessages()) transport.send(message)
    writer.flush()
    applyScheduler.onRoundEnd()
  }

  #handleReady(replica: Replica, ready: ReplicaReady): void {
    const { isStopped, writer, lifecycle, applyLoop, applyQuota } = this.#deps
    const { changes, messages, persistedMessages, committedEntries, snapshot, number } = ready
    applyQuota.onReady(replica)
    for (const message of messages) this.#send(replica, message)
    replica.trackReady(number, () => {
      if (!isStopped()) for (const message of persistedMessages) this.#send(replica, message)
    })
    if (snapshot !== undefined) lifecycle.applySnapshot(replica, { ...ready, snapshot })
    else if (changes.length > 0) writer.add(changes, () => replica.markDurable(number))
    else replica.markDurable(number)
    if (committedEntries.length > 0)
      applyLoop.add({ target: replica.applyTarget, entries: committedEntries, isPaced: !replica.isLeader })
  }

  #send(replica: Replica, message: PeerMessage): void {
    if (message.message.type === 'snapshot') this.#deps.snapshots.send(replica, message)
    else this.#deps.transport.send(message)
  }
}
