import { checkArgument, is } from '@stratakv/core'
import type { Message } from './message.ts'

/**
 * Keeps a replica from voting during the first election timeout after a restart. It may have heard from a leader just before the restart.
 * That leader's lease rests on the rule that whoever has heard from it votes for nobody else. Votes for a transfer of leadership are
 * allowed, because the leader itself has asked for them.
 */
export class VoteEmbargo {
  #ticksLeft: number

  constructor(ticks: number) {
    checkArgument('ticks', ticks, is.anyNumber)
    this.#ticksLeft = ticks
  }

  tick(): void {
    if (this.#ticksLeft > 0) this.#ticksLeft--
  }

  /** True when the message may be given to Raft. */
  lets(message: Message): boolean {
    checkArgument('message', message, is.anyObject)
    const { type, context } = message
    if (this.#ticksLeft === 0 || (type !== 'vote' && type !== 'pre-vote')) return true
    return context.length > 0
  }
}
