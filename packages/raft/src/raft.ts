import type { LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { applyConfChange, switchToConfig } from './apply-conf-change.ts'
import { stepCandidate } from './candidate.ts'
import type { ConfChange } from './conf-change.ts'
import type { ConfState } from './conf-state.ts'
import { formatId, formatMembership, messageName } from './describe.ts'
import { formatVote, handleVoteRequest, isTransferCampaign, resendPreVote, startElection } from './election.ts'
import type { Entry } from './entry.ts'
import { entriesBytes, payloadBytes } from './entry-bytes.ts'
import { stepFollower } from './follower.ts'
import { propose, stepLeader } from './leader.ts'
import { type Message, newLocalMessage } from './message.ts'
import { votersOf } from './quorum/joint.ts'
import { RaftCore } from './raft-core.ts'
import { RaftError } from './raft-error.ts'
import { type RaftDeps, type RaftOptions, sanitizeRaftOptions } from './raft-options.ts'

/**
 * The consensus state machine of one node. It consumes ticks and messages. Its output accumulates in `core`, and the
 * classes in `node/`, such as `AsyncReadyNode`, return it to the application in a Ready.
 */
export class Raft {
  readonly core: RaftCore

  constructor(deps: RaftDeps, options: RaftOptions) {
    const core = new RaftCore(sanitizeRaftOptions(options, deps.logger), deps)
    this.core = core
    const { hardState, confState } = deps.storage.initialState()
    const { log } = core
    switchToConfig(core, core.changer.restore(confState))
    const { term, vote, commit } = hardState
    if (term > 0 || vote > 0 || commit > 0) {
      assert(commit >= log.committed && commit <= log.lastIndex, `commit index ${commit} is outside the log`)
      log.commitTo(commit)
      core.term = term
      core.vote = vote
    }
    if (core.options.applied !== undefined && core.options.applied > 0) log.appliedTo(core.options.applied, 0)
    core.becomeFollower(core.term, 0)
    core.info(() => {
      const peers = votersOf(core.voters).map(formatId).join(',')
      return `newRaft ${core.name} [peers: [${peers}], term: ${core.term}, commit: ${log.committed}, applied: ${log.applied}, lastindex: ${log.lastIndex}, lastterm: ${log.lastTerm}]`
    })
  }

  /** Advances the node's time by one tick. */
  tick(): void {
    const { core } = this
    core.electionElapsed++
    if (core.role !== 'leader') {
      if (core.electionElapsed < core.electionTimeout || !core.isPromotable || !core.mayCampaign) {
        if (core.role === 'pre-candidate') resendPreVote(core)
        return
      }
      core.electionElapsed = 0
      this.step(newLocalMessage('hup', core.id))
      return
    }

    core.heartbeatElapsed++
    if (core.electionElapsed >= core.options.electionTicks) {
      core.electionElapsed = 0
      if (core.options.checkQuorum) this.step(newLocalMessage('check-quorum', core.id))
      // Abort a leader transfer that takes longer than an election timeout, so that the leader accepts proposals
      // again.
      core.transferee = 0
      if (!this.#isLeader) return
    }

    if (core.heartbeatElapsed < core.options.heartbeatTicks) return
    core.heartbeatElapsed = 0
    this.step(newLocalMessage('beat', core.id))
  }

  get #isLeader(): boolean {
    return this.core.role === 'leader'
  }

  /** @throws RAFT_PROPOSAL_DROPPED */
  step(message: Message): void {
    const { core } = this
    const isVoteRequest = message.type === 'vote' || message.type === 'pre-vote'
    if (isVoteRequest && message.term >= core.term && !core.voteHold.allowsVote && !isTransferCampaign(message)) {
      core.info(() => `${formatVote(core, message, 'ignored')}: a lease that it has backed may not have ended`)
      return
    }
    if (message.term > core.term && !this.#handleHigherTerm(message)) return
    if (message.term < core.term && message.term > 0) {
      this.#handleLowerTerm(message)
      return
    }

    switch (message.type) {
      case 'hup':
        startElection(core, core.options.preVote ? 'pre-election' : 'election')
        return
      case 'storage-append-response':
        if (message.index > 0) core.log.unstable.stableTo(message.index, message.logTerm)
        if (message.snapshot !== undefined) this.appliedSnapshot(message.snapshot.index)
        core.log.checkStored(message.snapshot)
        return
      case 'storage-apply-response':
        if (message.entries.length > 0) this.appliedEntries(message.entries)
        return
      case 'vote':
      case 'pre-vote':
        handleVoteRequest(core, message)
        return
    }

    if (core.role === 'leader') stepLeader(core, message)
    else if (core.role === 'follower') stepFollower(core, message)
    else stepCandidate(core, message)
  }

  /** Records that the application has applied these committed entries. */
  appliedEntries(entries: readonly Entry[]): void {
    this.appliedTo(entries.at(-1)!.index, entriesBytes(entries), payloadBytes(entries))
  }

  /**
   * Records that the application has applied the entries up to `index`. `bytes` is their encoded size and `payloadSize`
   * is the size of their payloads.
   */
  appliedTo(index: LogIndex, bytes: number, payloadSize: number): void {
    this.#advanceApplied(index, bytes)
    this.core.reduceUncommittedBytes(payloadSize)
  }

  /** Records that the application has persisted and applied the received snapshot. */
  appliedSnapshot(index: LogIndex): void {
    this.core.log.unstable.stableSnapshotTo(index)
    this.#advanceApplied(index, 0)
  }

  /**
   * Applies a committed membership change. A change takes effect only when the application calls this.
   * @throws RAFT_MEMBERSHIP
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.core, change)
  }

  #advanceApplied(appliedIndex: LogIndex, bytes: number): void {
    const { core } = this
    const index = Math.max(appliedIndex, core.log.applied)
    core.log.appliedTo(index, bytes)
    const { membership } = core.members
    if (!membership.autoLeave || index < core.pendingConfIndex || core.role !== 'leader') return
    try {
      // Empty data decodes as an empty conf change, which leaves the joint configuration. An empty proposal is never
      // dropped because of `maxUncommittedBytes`.
      propose(core, [{ type: 'conf-change-v2', data: new Uint8Array(0), context: new Uint8Array(0) }])
      core.info(() => {
        return `initiating automatic transition out of joint configuration ${formatMembership(membership)}`
      })
    } catch (error) {
      if (!(error instanceof RaftError && error.code === 'RAFT_PROPOSAL_DROPPED')) throw error
      core.debug(() => {
        return `not initiating automatic transition out of joint configuration ${formatMembership(membership)}: ${error.message}`
      })
    }
  }

  /**
   * Handles a message with a higher term, which usually makes this node a follower in that term. Returns false when the
   * message must be ignored.
   */
  #handleHigherTerm(message: Message): boolean {
    const { core } = this
    const { type, term, from, reject } = message
    const isVoteRequest = type === 'vote' || type === 'pre-vote'
    const { electionElapsed, options } = core
    const isInLease = options.checkQuorum && core.leader !== 0 && electionElapsed < options.electionTicks
    if (isVoteRequest && isInLease && !isTransferCampaign(message)) {
      // This node has a live leader. A node that was partitioned and returns with a higher term must not depose it.
      core.info(() => {
        const remainingTicks = options.electionTicks - electionElapsed
        return `${formatVote(core, message, 'ignored')}: lease is not expired (remaining ticks: ${remainingTicks})`
      })
      return false
    }
    // A pre-vote carries a future term that may never begin, so this node does not adopt it.
    if (type === 'pre-vote' || (type === 'pre-vote-response' && !reject)) return true
    core.info(() => {
      return `${core.name} [term: ${core.term}] received a ${messageName(type)} message with higher term from ${formatId(from)} [term: ${term}]`
    })
    const isFromLeader = type === 'append' || type === 'heartbeat' || type === 'snapshot'
    core.becomeFollower(term, isFromLeader ? from : 0)
    return true
  }

  #handleLowerTerm(message: Message): void {
    const { core } = this
    const { type, term, from, index, snapshot } = message
    const { checkQuorum, preVote } = core.options
    if ((checkQuorum || preVote) && (type === 'heartbeat' || type === 'append')) {
      // The sender is the leader of an older term. Reply with the current term to make it step down. It would not
      // learn of this term otherwise, because nodes with an active leader ignore this node's vote requests.
      core.send('append-response', from)
    } else if (type === 'pre-vote') {
      core.info(() => formatVote(core, message, 'rejected'))
      core.send('pre-vote-response', from, { term: core.term, reject: true })
    } else if (type === 'storage-append-response') {
      // Entries written in an older term may since have been replaced by entries that are not durable. Only the
      // snapshot acknowledgement is still valid.
      if (index > 0) {
        core.info(() => {
          return `${core.name} [term: ${core.term}] ignored entry appends from a ${messageName(type)} message with lower term [term: ${term}]`
        })
      }
      if (snapshot !== undefined) this.appliedSnapshot(snapshot.index)
      core.log.checkStored(snapshot)
    } else {
      core.info(() => {
        return `${core.name} [term: ${core.term}] ignored a ${messageName(type)} message with lower term from ${formatId(from)} [term: ${term}]`
      })
    }
  }
}
