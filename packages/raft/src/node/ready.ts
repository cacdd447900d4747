import type { LogIndex } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'
import type { Entry } from '../entry.ts'
import type { HardState, Message, Snapshot } from '../message.ts'
import type { RaftCore, ReadState } from '../raft-core.ts'
import type { RaftRole } from '../role.ts'

/** Volatile state that need not be persisted. */
export interface SoftState {
  readonly leader: NodeId
  readonly role: RaftRole
}

/**
 * The work that the application must do: persist, then send, then apply. With `SyncNode` the steps are sequential.
 * `AsyncStorageNode` and `AsyncReadyNode` allow sending and applying while earlier writes are still being persisted.
 */
export interface Ready {
  /** Undefined when it has not changed. */
  readonly softState: SoftState | undefined
  /** Undefined when it has not changed. To be written together with `entries`. */
  readonly hardState: HardState | undefined
  readonly readStates: readonly ReadState[]
  /** To be written to the log. Each entry replaces everything that is stored from its index on. */
  readonly entries: readonly Entry[]
  /** A received snapshot, to be written and applied before any entries. The log begins after it. */
  readonly snapshot: Snapshot | undefined
  /** To be applied in this order. */
  readonly committedEntries: readonly Entry[]
  readonly messages: readonly Message[]
  /**
   * True if the write must be synced before append and vote responses are sent. A new commit index alone needs no sync.
   * A `snapshot` must be synced regardless.
   */
  readonly mustSync: boolean
}

/** Tracks the state last returned to the application, and computes what has changed since. */
export class ReadyTracker {
  readonly #core: RaftCore
  /**
   * True if committed entries may be returned before they are durable locally. The application must then persist a
   * Ready before it applies it.
   */
  readonly #allowUnstable: boolean
  #leader: NodeId
  #role: RaftRole
  #term: number
  #vote: NodeId
  #commit: LogIndex

  constructor(core: RaftCore, allowUnstable: boolean) {
    this.#core = core
    this.#allowUnstable = allowUnstable
    this.#leader = core.leader
    this.#role = core.role
    this.#term = core.term
    this.#vote = core.vote
    this.#commit = core.log.committed
  }

  /** Called after each tick of each group, so it allocates nothing. */
  get hasReady(): boolean {
    const core = this.#core
    return (
      core.messages.length > 0 ||
      core.messagesAfterAppend.length > 0 ||
      core.readStates.length > 0 ||
      this.#softStateChanged ||
      this.#hardStateChanged ||
      core.log.unstable.nextSnapshot !== undefined ||
      core.log.unstable.hasNextEntries ||
      core.log.hasNextCommitted(this.#allowUnstable)
    )
  }

  /** Returns everything that has changed, except messages, and marks it as returned. */
  take(): Omit<Ready, 'messages'> {
    const core = this.#core
    const { log } = core
    const entries = log.unstable.nextEntries()
    const committedEntries = log.nextCommitted(this.#allowUnstable)
    const mustSync = entries.length > 0 || core.term !== this.#term || core.vote !== this.#vote
    const changes = {
      softState: this.#softStateChanged ? { leader: core.leader, role: core.role } : undefined,
      hardState: this.#hardStateChanged ? core.hardState : undefined,
      readStates: core.readStates,
      entries,
      snapshot: log.unstable.nextSnapshot,
      committedEntries,
      mustSync,
    }
    this.#leader = core.leader
    this.#role = core.role
    this.#term = core.term
    this.#vote = core.vote
    this.#commit = log.committed
    if (core.readStates.length > 0) core.readStates = []
    return changes
  }

  /** Marks the result of `take` as being processed by the application. */
  accept({ committedEntries }: Pick<Ready, 'committedEntries'>, committedBytes: number): void {
    const { log } = this.#core
    log.unstable.acceptInProgress()
    const last = committedEntries.at(-1)
    if (last !== undefined) log.acceptApplying(last.index, committedBytes, this.#allowUnstable)
  }

  get #softStateChanged(): boolean {
    return this.#core.leader !== this.#leader || this.#core.role !== this.#role
  }

  get #hardStateChanged(): boolean {
    const { term, vote, log } = this.#core
    return term !== this.#term || vote !== this.#vote || log.committed !== this.#commit
  }
}

export function takeMessages(core: RaftCore): Message[] {
  if (core.messages.length === 0) return []
  const { messages } = core
  core.messages = []
  return messages
}

export function takeMessagesAfterAppend(core: RaftCore): Message[] {
  if (core.messagesAfterAppend.length === 0) return []
  const { messagesAfterAppend } = core
  core.messagesAfterAppend = []
  return messagesAfterAppend
}
