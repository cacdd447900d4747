import type { LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { entriesBytes, payloadBytes } from '../entry-bytes.ts'
import { appendThread, type Message, newMessage, type Snapshot } from '../message.ts'
import type { RaftDeps, RaftOptions } from '../raft-options.ts'
import { RawNode } from './raw-node.ts'
import { type Ready, ReadyTracker, takeMessages, takeMessagesAfterAppend } from './ready.ts'

/** A {@link Ready} with a number, by which the application later reports that it is persisted. */
export interface NumberedReady extends Ready {
  /** The sequence number of this Ready, starting at 1. */
  readonly number: number
  /** To be sent only when this Ready is durable. `messages` may be sent immediately. */
  readonly persistedMessages: readonly Message[]
}

interface UnpersistedReady {
  readonly number: number
  /** Self-addressed messages, which are stepped when the Ready with this number is durable. */
  readonly messages: readonly Message[]
}

interface ApplyingBatch {
  readonly lastIndex: LogIndex
  readonly bytes: number
  readonly payloadBytes: number
}

/**
 * A node whose Readies are numbered, so that several may be in flight. An application with many groups can persist all
 * their Readies in one batch, and then report to each node the number of its last durable Ready. Committed entries are
 * returned only once they are durable on this node. (raft-rs: `on_persist_ready`.)
 * @example
 * ```ts
 * import { systemRandom } from '@stratakv/core'
 * import { createMemoryRaftLog } from '@stratakv/memory'
 * import { AsyncReadyNode } from '@stratakv/raft'
 * import { DurableRaftStorage } from '@stratakv/raft/replica'
 * import * as wire from '@stratakv/raft/wire'
 *
 * const log = createMemoryRaftLog()
 * const storage = await DurableRaftStorage.open(log, { id: 1, voters: [1] })
 * const node = new AsyncReadyNode(
 *   { storage, confChangeCodec: wire.eraftConfChangeCodec, random: systemRandom() },
 *   { id: 1, electionTicks: 10, heartbeatTicks: 1 },
 * )
 * node.campaign()
 * function poll() {
 *   if (!node.hasReady) return
 *   const ready = node.ready() // Send ready.messages now.
 *   storage.persist(ready).then(() => {
 *     node.persisted(ready.number) // Send ready.persistedMessages now.
 *     poll()
 *   })
 *   for (const { index } of ready.committedEntries) node.appliedTo(index)
 *   console.log(node.role, node.status.applied)
 * }
 * poll()
 * ```
 */
export class AsyncReadyNode extends RawNode {
  readonly #tracker: ReadyTracker
  #number = 0
  readonly #unpersisted: UnpersistedReady[] = []
  readonly #applying: ApplyingBatch[] = []

  constructor(deps: RaftDeps, options: RaftOptions) {
    super(deps, options)
    this.#tracker = new ReadyTracker(this.raft.core, false)
  }

  get hasReady(): boolean {
    return this.#tracker.hasReady
  }

  /** The snapshot that the next Ready will contain. The application must replace all of the group's data with it. */
  get pendingSnapshot(): Snapshot | undefined {
    return this.raft.core.log.unstable.nextSnapshot
  }

  /** Number of the newest Ready, or 0. */
  get lastNumber(): number {
    return this.#number
  }

  ready(): NumberedReady {
    const { core } = this.raft
    const { softState, hardState, readStates, entries, snapshot, committedEntries, mustSync } = this.#tracker.take()
    const number = ++this.#number

    const messages: Message[] = []
    const persistedMessages: Message[] = []
    const selfMessages: Message[] = []
    for (const message of takeMessagesAfterAppend(core))
      (message.to === core.id ? selfMessages : persistedMessages).push(message)
    // Vote requests wait until this Ready is durable. Otherwise a crash could lose entries that the request
    // advertised. The node could then campaign again in the same term with a shorter log, and count votes that were
    // granted for the longer log.
    for (const message of takeMessages(core)) (message.type === 'vote' ? persistedMessages : messages).push(message)

    const { hasEntries } = core.log.unstable
    // After a term change the unstable entries need a new `storage-append-response`, because the node ignores those
    // from older terms.
    const needsNewAck = hardState !== undefined && hasEntries
    if (entries.length > 0 || snapshot !== undefined || needsNewAck) {
      const index = hasEntries ? core.log.lastIndex : 0
      const logTerm = hasEntries ? core.log.lastTerm : 0
      selfMessages.push(
        newMessage('storage-append-response', core.id, appendThread, core.term, { index, logTerm, snapshot }),
      )
    }
    if (selfMessages.length > 0) this.#unpersisted.push({ number, messages: selfMessages })

    let bytes = 0
    const last = committedEntries.at(-1)
    if (last !== undefined) {
      bytes = entriesBytes(committedEntries)
      this.#applying.push({ lastIndex: last.index, bytes, payloadBytes: payloadBytes(committedEntries) })
    }
    this.#tracker.accept({ committedEntries }, bytes)

    // List the fields explicitly: copying them with spread syntax took longer than the rest of this method.
    return {
      softState,
      hardState,
      readStates,
      entries,
      snapshot,
      committedEntries,
      mustSync,
      messages,
      number,
      persistedMessages,
    }
  }

  /**
   * Removes the responses to heartbeats from the next Ready, and returns them. They may be sent at once. An application
   * that takes no Ready while it applies a snapshot can thus keep its leader from stepping down.
   */
  takeHeartbeatResponses(): Message[] {
    const { core } = this.raft
    const responses = core.messages.filter(({ type }) => type === 'heartbeat-response')
    if (responses.length > 0) core.messages = core.messages.filter(({ type }) => type !== 'heartbeat-response')
    return responses
  }

  /** Reports that all Readies up to this number are durable. */
  persisted(number: number): void {
    assert(number <= this.#number, 'the persisted number must not exceed the number of the last Ready')
    while (this.#unpersisted.length > 0 && this.#unpersisted[0]!.number <= number) {
      for (const message of this.#unpersisted.shift()!.messages) this.raft.step(message)
    }
  }

  /**
   * Reports that the committed entries up to `index` have been applied. `index` may be in the middle of a Ready's
   * entries.
   */
  appliedTo(index: LogIndex): void {
    let bytes = 0
    let appliedPayloadBytes = 0
    while (this.#applying.length > 0 && this.#applying[0]!.lastIndex <= index) {
      const batch = this.#applying.shift()!
      bytes += batch.bytes
      appliedPayloadBytes += batch.payloadBytes
    }
    this.raft.appliedTo(index, bytes, appliedPayloadBytes)
  }
}
