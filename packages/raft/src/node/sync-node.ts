import { assert } from '@stratakv/core/internal'
import type { ConfChange } from '../conf-change.ts'
import type { ConfState, NodeId } from '../conf-state.ts'
import { entriesBytes } from '../entry-bytes.ts'
import { readyIgnoredError } from '../errors.ts'
import type { HardState, Message } from '../message.ts'
import { newLocalMessage } from '../message.ts'
import { RaftError } from '../raft-error.ts'
import type { RaftDeps, RaftOptions } from '../raft-options.ts'
import type { RaftStorage } from '../storage.ts'
import { RawNode } from './raw-node.ts'
import { type Ready, ReadyTracker, takeMessages, takeMessagesAfterAppend } from './ready.ts'

/**
 * A node for an application that works sequentially: call `ready`, persist its contents, send its messages, apply its
 * entries, and call `advance`. The same entry may appear in both `entries` and `committedEntries` of a Ready.
 *
 * `startReplica` of `@stratakv/raft/replica` runs that loop for you.
 *
 * @example
 * ```ts
 * import { systemRandom } from '@stratakv/core'
 * import { SyncNode } from '@stratakv/raft'
 * import { DurableRaftStorage } from '@stratakv/raft/replica'
 * import { eraftConfChangeCodec as confChangeCodec } from '@stratakv/raft/wire'
 * import { createMemoryRaftLog } from '@stratakv/memory'
 *
 * const log = createMemoryRaftLog()
 * const storage = await DurableRaftStorage.open(log, { id: 1, voters: [1] })
 * const node = new SyncNode(
 *   { storage, confChangeCodec, random: systemRandom() },
 *   { id: 1, electionTicks: 10, heartbeatTicks: 1 },
 * )
 * node.campaign()
 * while (node.hasReady) {
 *   const ready = node.ready()
 *   await storage.persist(ready)
 *   for (const { index, data } of ready.committedEntries) console.log(index, data)
 *   node.advance()
 *   if (ready.softState?.role === 'leader') node.propose(Uint8Array.of(42))
 * }
 * ```
 */
export class SyncNode extends RawNode {
  readonly #tracker: ReadyTracker
  /** Self-addressed messages that `advance` steps. `undefined` if no Ready is outstanding. */
  #stepsOnAdvance: Message[] | undefined
  readonly #storage: RaftStorage
  /** The outstanding Ready's hard state, if it must be synced. */
  #hardState: HardState | undefined
  /** The outstanding Ready's membership changes that the application has not applied yet. */
  #confChangeCount = 0

  constructor(deps: RaftDeps, options: RaftOptions) {
    super(deps, options)
    this.#storage = deps.storage
    this.#tracker = new ReadyTracker(this.raft.core, true)
  }

  get hasReady(): boolean {
    return this.#tracker.hasReady
  }

  /**
   * Call `advance` before the next `ready`.
   * @throws RAFT_STORAGE_MISMATCH if a new member needs a newer snapshot. Take one, and call `ready` again.
   */
  ready(): Ready {
    assert(this.#stepsOnAdvance === undefined, 'advance() must be called before the next ready()')
    const { core } = this.raft
    this.#rejectOutdatedSnapshot()
    const changes = this.#tracker.take()
    const messagesAfterAppend = takeMessagesAfterAppend(core)
    const messages = [...takeMessages(core), ...messagesAfterAppend.filter(({ to }) => to !== core.id)]
    this.#stepsOnAdvance = messagesAfterAppend.filter(({ to }) => to === core.id)
    const { unstable } = core.log
    if (unstable.hasEntries || changes.snapshot !== undefined) {
      this.#stepsOnAdvance.push(
        newLocalMessage('storage-append-response', core.id, {
          ...(unstable.hasEntries ? { index: core.log.lastIndex, logTerm: core.log.lastTerm } : {}),
          snapshot: changes.snapshot,
        }),
      )
    }
    const { committedEntries } = changes
    if (committedEntries.length > 0) {
      this.#stepsOnAdvance.push(newLocalMessage('storage-apply-response', core.id, { entries: committedEntries }))
    }

    this.#hardState = changes.mustSync ? changes.hardState : undefined
    this.#confChangeCount = committedEntries.filter(({ type }) => type !== 'normal').length
    this.#tracker.accept(changes, entriesBytes(committedEntries))
    return { ...changes, messages }
  }

  /** A node ignores a snapshot that does not name it, and would never catch up. */
  #rejectOutdatedSnapshot(): void {
    const { messages } = this.raft.core
    const at = messages.findIndex(({ to, snapshot }) => snapshot !== undefined && !isMember(snapshot.confState, to))
    if (at < 0) return
    const { to } = messages.splice(at, 1)[0]!
    this.reportSnapshot(to, false)
    throw new RaftError(
      'RAFT_STORAGE_MISMATCH',
      `the stored snapshot is from before node ${to} was added: take a snapshot after each membership change`,
    )
  }

  override applyConfChange(change: ConfChange): ConfState {
    this.#confChangeCount--
    return super.applyConfChange(change)
  }

  /**
   * Reports that the application has processed the last Ready.
   * @throws RAFT_READY_IGNORED if the storage lacks its snapshot, entries, term or vote, or `applyConfChange` was not
   * called for one of its membership changes
   */
  advance(): void {
    assert(this.#stepsOnAdvance !== undefined, 'ready() must be called before advance()')
    if (this.#confChangeCount > 0)
      throw readyIgnoredError('applyConfChange was not called for a committed membership change')
    if (this.#hardState !== undefined) {
      const { term, vote } = this.#storage.initialState().hardState
      if (term !== this.#hardState.term || vote !== this.#hardState.vote)
        throw readyIgnoredError('its term and vote are not in the storage: store ready.hardState first')
    }

    const messages = this.#stepsOnAdvance
    this.#stepsOnAdvance = undefined
    for (const message of messages) this.raft.step(message)
  }
}

function isMember({ voters, learners, votersOutgoing }: ConfState, id: NodeId): boolean {
  return [...voters, ...learners, ...votersOutgoing].includes(id)
}
