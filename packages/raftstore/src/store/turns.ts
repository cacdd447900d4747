import type { RegionId } from '@stratakv/core'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaWork } from '../replica/replica-options.ts'
import type { SnapshotExchange } from '../snapshot/snapshot-exchange.ts'
import type { ApplyLoop } from './apply-loop.ts'
import type { Inbox } from './inbox.ts'
import type { LogWriter } from './log-writer.ts'
import type { ReplicaLives } from './replica-lives.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface TurnsDeps {
  readonly replicas: ReplicaTable
  readonly inbox: Inbox
  readonly lives: ReplicaLives
  readonly snapshots: SnapshotExchange
  readonly writer: LogWriter
  readonly applyLoop: ApplyLoop
  readonly transport: PeerTransport
  /** Runs a function soon, but not synchronously. */
  readonly schedule: (run: () => void) => void
  readonly isStopped: () => boolean
  /** Takes the ticks that are due. Returns a predicate for the regions to tick. */
  readonly takeTicks: () => ((id: RegionId) => boolean) | undefined
  /** Called at the end of each poll round. */
  readonly onTurned: () => void
}

/**
 * The store's poll loop. Messages, commands and ticks mark replicas as dirty, and a poll round collects the Ready of
 * each. It sends the messages that need not wait for persistence, submits all log changes to the log engine in one
 * write, and passes committed entries to the apply loop.
 */
export class Turns {
  readonly #deps: TurnsDeps
  readonly #dirty = new Set<Replica>()
  /** Messages to be sent at the end of the round. */
  #outbox: PeerMessage[] = []
  #isTickDue = false
  #isScheduled = false

  constructor(deps: TurnsDeps) {
    this.#deps = deps
  }

  /** True if a poll round is scheduled. */
  get isScheduled(): boolean {
    return this.#isScheduled
  }

  /** Schedules a poll round. */
  schedule(): void {
    const { isStopped, schedule, writer, applyLoop } = this.#deps
    if (this.#isScheduled || isStopped()) return
    this.#isScheduled = true
    schedule(() => {
      this.#isScheduled = false
      if (isStopped() || writer.isStalled) applyLoop.start()
      else this.#turn()
    })
  }

  /** Polls the replica in the next round. */
  mark(replica: Replica): void {
    this.#dirty.add(replica)
    this.schedule()
  }

  /** Stops polling the replica. */
  forget(replica: Replica): void {
    this.#dirty.delete(replica)
  }

  /** Sends a message at the end of the next round, after Raft's messages. */
  tell(message: PeerMessage): void {
    this.#outbox.push(message)
    this.schedule()
  }

  /** Ticks replicas in the next round. Missed ticks are not replayed, because elections would then start too soon. */
  tick(): void {
    this.#isTickDue = true
    this.schedule()
  }

  #turn(): void {
    const { replicas, inbox, transport, writer, takeTicks, onTurned } = this.#deps
    inbox.deliver()
    const isDue = this.#isTickDue ? takeTicks() : undefined
    this.#isTickDue = false
    if (isDue !== undefined) for (const replica of replicas.values()) if (isDue(replica.regionId)) replica.tick()
    const dirty = [...this.#dirty]
    this.#dirty.clear()
    for (const replica of dirty) {
      const work = replicas.isChanging(replica.regionId) ? undefined : replica.collect()
      if (work !== undefined) this.#start(replica, work)
    }
    for (const message of this.#outbox.splice(0)) transport.send(message)
    writer.flush()
    onTurned()
  }

  #start(replica: Replica, work: ReplicaWork): void {
    const { isStopped, writer, lives, applyLoop } = this.#deps
    const { changes, messages, persistedMessages, committedEntries, snapshot, number } = work
    for (const message of messages) this.#send(replica, message)
    replica.track(number, () => {
      if (!isStopped()) for (const message of persistedMessages) this.#send(replica, message)
    })
    if (snapshot !== undefined) lives.restore(replica, { ...work, snapshot })
    else if (changes.length > 0) writer.add(changes, () => replica.durable(number))
    else replica.durable(number)
    if (committedEntries.length > 0) applyLoop.add({ target: replica.applying, entries: committedEntries })
  }

  #send(replica: Replica, message: PeerMessage): void {
    if (message.message.type === 'snapshot') this.#deps.snapshots.send(replica, message)
    else this.#deps.transport.send(message)
  }
}
