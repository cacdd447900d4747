import { checkArgument, is } from '@stratakv/core/internal'
import type { Message } from './message.ts'

/**
 * Keeps a replica from voting during the first election timeout after a restart. The replica may have acknowledged a
 * leader's message just before the restart, and that leader's lease is safe only if the replica does not vote for
 * another node within an election timeout. Votes for a leader transfer are allowed, because the leader itself requested
 * the election.
 */
export class RestartVoteGuard {
  #ticksLeft: number

  constructor(ticks: number) {
    checkArgument('ticks', ticks, is.anyNumber)
    this.#ticksLeft = ticks
  }

  tick(): void {
    if (this.#ticksLeft > 0) this.#ticksLeft--
  }

  /** True if the message may be stepped into Raft. */
  allows(message: Message): boolean {
    const { type, context } = message
    if (this.#ticksLeft === 0 || (type !== 'vote' && type !== 'pre-vote')) return true
    // Only the vote requests of a leader transfer have a context.
    return context.length > 0
  }
}
