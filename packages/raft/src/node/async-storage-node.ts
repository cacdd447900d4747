import { entriesBytes } from '../entry-bytes.ts'
import { appendThread, applyThread, type Message, newMessage, type Snapshot } from '../message.ts'
import type { RaftDeps, RaftOptions } from '../raft-options.ts'
import { RawNode } from './raw-node.ts'
import { type Ready, ReadyTracker, takeMessages, takeMessagesAfterAppend } from './ready.ts'

/**
 * A node that sends its storage messages without waiting for the responses, so that several Readies may be in flight
 * (etcd's `AsyncStorageWrites`).
 *
 * A `storage-append` goes to {@link appendThread}, a `storage-apply` to {@link applyThread}. When the application has
 * processed a message, it delivers that message's `responses`, to this node and to others. It must handle the messages
 * to each thread in order and must not drop any. The two threads need not wait for each other.
 *
 * A `storage-append` without responses need not be synced, and a `storage-apply` never needs a sync. The entries and
 * hard state of a Ready are repeated in its messages, so the application only has to handle the messages.
 */
export class AsyncStorageNode extends RawNode {
  readonly #tracker: ReadyTracker

  constructor(deps: RaftDeps, options: RaftOptions) {
    super(deps, options)
    this.#tracker = new ReadyTracker(this.raft.core, false)
  }

  get hasReady(): boolean {
    return this.#tracker.hasReady
  }

  ready(): Ready {
    const { core } = this.raft
    const changes = this.#tracker.take()
    const messages = takeMessages(core)
    const messagesAfterAppend = takeMessagesAfterAppend(core)
    const { entries, hardState, snapshot, committedEntries } = changes
    if (entries.length > 0 || hardState !== undefined || snapshot !== undefined || messagesAfterAppend.length > 0) {
      const { term, vote, commit } = hardState ?? { term: 0, vote: 0, commit: 0 }
      const responses = [...messagesAfterAppend, ...this.#appendResponse(snapshot)]
      messages.push(
        newMessage('storage-append', appendThread, core.id, term, { entries, snapshot, vote, commit, responses }),
      )
    }
    if (committedEntries.length > 0) {
      const applyResponse = newMessage('storage-apply-response', core.id, applyThread, 0, { entries: committedEntries })
      messages.push(
        newMessage('storage-apply', applyThread, core.id, 0, { entries: committedEntries, responses: [applyResponse] }),
      )
    }
    this.#tracker.accept(changes, entriesBytes(committedEntries))
    return { ...changes, messages }
  }

  /**
   * Builds the response that reports the last durable index once the append is done. The response carries the current
   * term, and the node ignores that index if its term has changed by then. This prevents an ABA problem: the entries
   * could be overwritten and then appended again in later terms, so that they match the response by index and term
   * although the latest write is not durable yet.
   */
  #appendResponse(snapshot: Snapshot | undefined): Message[] {
    const { log, id, term } = this.raft.core
    const { hasEntries } = log.unstable
    if (!hasEntries && snapshot === undefined) return []
    const position = hasEntries ? { index: log.lastIndex, logTerm: log.lastTerm } : {}
    return [newMessage('storage-append-response', id, appendThread, term, { ...position, snapshot })]
  }
}
