import type { LogIndex, Term } from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import { memberChangeError, PdNotLeaderError } from './member-errors.ts'

interface Proposal {
  readonly term: Term
  readonly type: Entry['type']
  resolve(): void
  reject(error: Error): void
}

/** This leader's proposals that are not yet applied, by log index. */
export class Proposals {
  readonly #pending = new Map<LogIndex, Proposal>()

  get count(): number {
    return this.#pending.size
  }

  add(index: LogIndex, proposal: Proposal): void {
    // A pending proposal at this index is from an earlier term, and its entry was overwritten by another leader.
    this.#pending.get(index)?.reject(new PdNotLeaderError(undefined))
    this.#pending.set(index, proposal)
  }

  /** Called when the entry is durably applied on this member. */
  onApplied({ index, term, type }: Entry): void {
    const proposal = this.#pending.get(index)
    if (proposal === undefined) return
    this.#pending.delete(index)
    if (proposal.term !== term) proposal.reject(new PdNotLeaderError(undefined))
    // Raft replaces a membership change that it cannot accept now with an empty entry.
    else if (proposal.type !== type) proposal.reject(memberChangeError('another change is in progress'))
    else proposal.resolve()
  }

  /** Rejects all pending proposals. They may still take effect. */
  failAll(error: Error): void {
    for (const proposal of this.#pending.values()) proposal.reject(error)
    this.#pending.clear()
  }
}
