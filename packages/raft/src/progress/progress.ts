import type { LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { Inflights } from './inflights.ts'

/**
 * How a leader replicates to a follower.
 *
 * - `probe`: the leader does not know where the follower's log ends. It sends one append at a time to find out.
 * - `replicate`: the leader sends appends without waiting for acknowledgements, until the in-flight window is full.
 * - `snapshot`: the follower needs a snapshot. The leader sends no appends until the follower has it.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/**
 * The leader's view of a follower's replication progress. The follower has durably stored the leader's entries up to
 * `match`, and `next` is the first entry to send. Invariant: `match < next`.
 */
export class Progress {
  match: LogIndex
  next: LogIndex
  state: ProgressState = 'probe'
  /** Index of the snapshot that was sent, in state `snapshot`. Otherwise 0. */
  pendingSnapshot: LogIndex = 0
  /** True when a message arrived from the follower since the last quorum check. */
  isRecentlyActive: boolean
  /**
   * True if appends are paused until the follower responds, either after a probe or because the in-flight window is
   * full.
   */
  isFlowPaused = false
  /** Set by `RawNode.pauseReplication`. Appends then have no entries. */
  isReplicationPaused = false
  /** Set by `RawNode.limitReplication`, like the next field. */
  windowBytes = Number.POSITIVE_INFINITY
  allowsSnapshot = true
  isLearner: boolean
  /** The last commit index sent to the follower, capped at the last entry sent to it. */
  sentCommit: LogIndex = 0
  /** The follower's own commit index, if followers report it (see `RaftOptions.reportCommit`). */
  committed: LogIndex = 0
  readonly inflights: Inflights

  constructor(fields: Pick<Progress, 'match' | 'next' | 'isRecentlyActive' | 'isLearner' | 'inflights'>) {
    assert(fields.match < fields.next, 'match must be less than next')
    this.match = fields.match
    this.next = fields.next
    this.isRecentlyActive = fields.isRecentlyActive
    this.isLearner = fields.isLearner
    this.inflights = fields.inflights
  }

  get isPaused(): boolean {
    return this.state === 'snapshot' || this.isFlowPaused
  }

  /** How much more payload may be sent before the follower responds. One entry may exceed it, unless it is 0. */
  get sendableBytes(): number {
    if (this.isReplicationPaused || this.inflights.isFull) return 0
    return Math.max(0, this.windowBytes - this.inflights.bytes)
  }

  becomeProbe(): void {
    // After a snapshot, continue from its index. (`pendingSnapshot` is 0 if the follower did not accept it.)
    const snapshotIndex = this.state === 'snapshot' ? this.pendingSnapshot : 0
    this.#resetState('probe')
    this.next = Math.max(this.match, snapshotIndex) + 1
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
  }

  becomeReplicate(): void {
    this.#resetState('replicate')
    this.next = this.match + 1
  }

  becomeSnapshot(index: LogIndex): void {
    this.#resetState('snapshot')
    this.pendingSnapshot = index
    this.next = index + 1
    this.sentCommit = index
  }

  /** Records that an append was sent, with `count` entries starting at `next` and `payloadBytes` bytes of payload. */
  recordSentEntries(count: number, payloadBytes: number): void {
    assert(this.state !== 'snapshot', 'cannot send an append in the snapshot state')
    if (this.sendableBytes === 0) {
      this.isFlowPaused = true
      return
    }
    if (this.state === 'probe') {
      if (count > 0) this.isFlowPaused = true
      return
    }
    if (count > 0) {
      this.next += count
      this.inflights.add(this.next - 1, payloadBytes)
    }
    // When the window is full, each heartbeat response still clears this flag and triggers one empty append, so that
    // replication resumes after a lost message.
    this.isFlowPaused = this.sendableBytes === 0
  }

  /** True if sending this commit index could advance the follower's commit index. */
  canAdvanceCommit(commit: LogIndex): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1
  }

  recordSentCommit(commit: LogIndex): void {
    this.sentCommit = commit
  }

  /**
   * Records that the follower has all entries up to `index` (etcd's `MaybeUpdate`). Returns false if `match` was
   * already at or past `index`.
   */
  acknowledge(index: LogIndex): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.isFlowPaused = false
    return true
  }

  /**
   * Handles a rejected append (etcd's `MaybeDecrTo`): the follower's entry at `rejectedIndex` differs or is missing.
   * The logs may match up to `matchHint`, so the next append begins after that index. Returns false, and changes
   * nothing, if the rejection is stale.
   */
  reject(rejectedIndex: LogIndex, matchHint: LogIndex): boolean {
    if (this.state === 'replicate') {
      if (rejectedIndex <= this.match) return false
      this.next = this.match + 1
    } else {
      if (rejectedIndex !== this.next - 1) return false
      this.next = Math.max(Math.min(rejectedIndex, matchHint + 1), this.match + 1)
      this.isFlowPaused = false
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
    return true
  }

  copy(): Progress {
    const copy = new Progress({ ...this.#fields(), inflights: this.inflights.copy() })
    copy.state = this.state
    copy.pendingSnapshot = this.pendingSnapshot
    copy.isFlowPaused = this.isFlowPaused
    copy.isReplicationPaused = this.isReplicationPaused
    copy.windowBytes = this.windowBytes
    copy.allowsSnapshot = this.allowsSnapshot
    copy.sentCommit = this.sentCommit
    copy.committed = this.committed
    return copy
  }

  #fields(): Pick<Progress, 'match' | 'next' | 'isRecentlyActive' | 'isLearner'> {
    const { match, next, isRecentlyActive, isLearner } = this
    return { match, next, isRecentlyActive, isLearner }
  }

  #resetState(state: ProgressState): void {
    this.state = state
    this.isFlowPaused = false
    this.pendingSnapshot = 0
    this.inflights.clear()
  }
}
