import { assert } from '@stratakv/core/internal'
import { entriesBytes } from '../entry-bytes.ts'
import type { Message } from '../message.ts'
import { newLocalMessage } from '../message.ts'
import type { RaftDeps, RaftOptions } from '../raft-options.ts'
import { RawNode } from './raw-node.ts'
import { type Ready, ReadyTracker, takeMessages, takeMessagesAfterAppend } from './ready.ts'

/**
 * A node for an application that works sequentially: call `ready`, persist its contents, send its messages, apply its
 * entries, and call `advance`. The same entry may appear in both `entries` and `committedEntries` of a Ready.
 */
export class SyncNode extends RawNode {
  readonly #tracker: ReadyTracker
  /** Self-addressed messages that `advance` steps. `undefined` if no Ready is outstanding. */
  #stepsOnAdvance: Message[] | undefined

  constructor(deps: RaftDeps, options: RaftOptions) {
    super(deps, options)
    this.#tracker = new ReadyTracker(this.raft.core, true)
  }

  get hasReady(): boolean {
    return this.#tracker.hasReady
  }

  /** Call `advance` before the next `ready`. */
  ready(): Ready {
    assert(this.#stepsOnAdvance === undefined, 'advance() must be called before the next ready()')
    const { core } = this.raft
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
    this.#tracker.accept(changes, entriesBytes(committedEntries))
    return { ...changes, messages }
  }

  /** Reports that the application has processed the last Ready. */
  advance(): void {
    assert(this.#stepsOnAdvance !== undefined, 'ready() must be called before advance()')
    const messages = this.#stepsOnAdvance
    this.#stepsOnAdvance = undefined
    for (const message of messages) this.raft.step(message)
  }
}
