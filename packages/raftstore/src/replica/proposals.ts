import { StaleCommandError, type WriteStage } from '@stratakv/core'
import type { ClockReading } from '@stratakv/raft'
import type { RegionCommand } from '../command/region-command.ts'
import type { LogPosition } from '../region-state.ts'

/** A command proposed to Raft, with the position of its entry. Its outcome is not known yet. */
export interface Proposal extends LogPosition {
  readonly proposedAt: ClockReading
  /**
   * The decoded command, kept so that the entry need not be decoded when it is applied locally. Set only for a write
   * that consists of puts and deletes.
   */
  readonly command: RegionCommand | undefined
  readonly onStage: ((stage: WriteStage) => void) | undefined
  /** Completes the proposal. Calls after the first are ignored. */
  readonly settle: (error?: Error) => void
}

/**
 * The proposal queue: commands that a replica proposed as leader. A proposal stays queued until it is applied or is
 * proven stale.
 *
 * Losing leadership does not make a proposal stale. Neither does a new leader truncating this replica's log, because
 * another replica may still have the entry, win the next election and commit it. A proposal is stale only when a
 * different entry is committed at the same index, or an entry with a later term is committed at a lower index. All logs
 * agree on committed entries and terms never decrease along a log, so the proposal can then never be committed. It
 * fails with a StaleCommandError.
 */
export class Proposals {
  /** Ordered by index, and therefore by term as well. */
  #pending: Proposal[] = []
  /**
   * Proposals from earlier terms whose index was reused by a newer proposal after this replica was re-elected. Almost
   * always empty.
   */
  #displaced: Proposal[] = []
  #committedCount = 0

  get count(): number {
    return this.#pending.length + this.#displaced.length
  }

  push(proposal: Proposal): void {
    while (this.#pending.length > 0 && this.#pending.at(-1)!.index >= proposal.index)
      this.#displaced.push(this.#pending.pop()!)
    this.#committedCount = Math.min(this.#committedCount, this.#pending.length)
    this.#pending.push(proposal)
  }

  /**
   * Must be called when entries up to the given position are committed. For each newly committed proposal whose term is
   * `term`, calls `onCommitted` with the time at which it was proposed. Returns the latest of those times.
   */
  markCommitted(
    { index, term }: LogPosition,
    onCommitted?: (proposedAt: ClockReading) => void,
  ): ClockReading | undefined {
    let newest: ClockReading | undefined
    while (this.#committedCount < this.#pending.length && this.#pending[this.#committedCount]!.index <= index) {
      const proposal = this.#pending[this.#committedCount++]!
      if (proposal.term !== term) continue
      newest = proposal.proposedAt
      onCommitted?.(newest)
      proposal.onStage?.('committed')
    }
    return newest
  }

  /** The proposal of the entry at this position, if it was proposed locally in the current term. */
  at({ index, term }: LogPosition): Proposal | undefined {
    const pending = this.#pending
    if (pending.length === 0) return undefined
    // Proposal indexes are strictly increasing but may have gaps, so the proposal is at or before this array offset.
    // Usually it is exactly at the offset.
    let offset = Math.min(index - pending[0]!.index, pending.length - 1)
    while (offset >= 0 && pending[offset]!.index > index) offset--
    const proposal = pending[offset]
    return proposal?.index === index && proposal.term === term ? proposal : undefined
  }

  /**
   * Returns the proposal of the entry applied at this position, if it was proposed locally, and fails the proposals
   * that the entry proves stale. Must be called for every entry in index order, except those covered by
   * {@link onSnapshotApplied}.
   */
  takeApplied(position: LogPosition): Proposal | undefined {
    const displaced = this.#displaced.length === 0 ? undefined : this.#takeDisplaced(position)
    for (let first = this.#pending[0]; first !== undefined; first = this.#pending[0]) {
      const isMatch = isAt(first, position)
      if (!isMatch && !isStale(first, position)) break
      this.#pending.shift()
      this.#committedCount = Math.max(0, this.#committedCount - 1)
      if (isMatch) return first
      first.settle(new StaleCommandError())
    }
    return displaced
  }

  #takeDisplaced(position: LogPosition): Proposal | undefined {
    const match = this.#displaced.find((proposal) => isAt(proposal, position))
    this.#displaced = this.#displaced.filter((proposal) => {
      if (isStale(proposal, position)) proposal.settle(new StaleCommandError())
      else return proposal !== match
      return false
    })
    return match
  }

  /**
   * Handles a snapshot that replaces all entries up to the given position. Proposals that the snapshot proves stale
   * fail with a StaleCommandError. Other proposals up to that position fail with `outcomeUnknown`, because the snapshot
   * may or may not include their effects.
   */
  onSnapshotApplied(position: LogPosition, outcomeUnknown: Error): void {
    const isStillPending = (proposal: Proposal): boolean => {
      if (isStale(proposal, position)) proposal.settle(new StaleCommandError())
      else if (proposal.index <= position.index) proposal.settle(outcomeUnknown)
      else return true
      return false
    }
    this.#pending = this.#pending.filter(isStillPending)
    this.#displaced = this.#displaced.filter(isStillPending)
    this.#committedCount = 0
  }

  /** Fails all proposals with `outcomeUnknown`. Called when the replica stops and will never learn their outcome. */
  failAll(outcomeUnknown: Error): void {
    const pending = [...this.#displaced, ...this.#pending]
    this.#pending = []
    this.#displaced = []
    this.#committedCount = 0
    for (const proposal of pending) proposal.settle(outcomeUnknown)
  }
}

function isAt(proposal: Proposal, { index, term }: LogPosition): boolean {
  return proposal.index === index && proposal.term === term
}

/** Whether the committed entry at this position proves that the proposal will never be committed. */
function isStale(proposal: Proposal, { index, term }: LogPosition): boolean {
  return proposal.index === index ? proposal.term !== term : proposal.index > index && proposal.term < term
}
