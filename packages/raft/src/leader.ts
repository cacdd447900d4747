import { leavesJoint } from './apply-conf-change.ts'
import type { ConfChange } from './conf-change.ts'
import { formatConfChange, formatId, formatMembership, formatProgress, messageName } from './describe.ts'
import type { Proposal } from './entry.ts'
import { raftProposalDroppedError } from './errors.ts'
import type { Message } from './message.ts'
import type { Progress } from './progress/progress.ts'
import { isJoint } from './quorum/joint.ts'
import type { RaftCore } from './raft-core.ts'
import type { PendingRead } from './read-index-queue.ts'
import {
  broadcastAppend,
  broadcastCommit,
  broadcastHeartbeat,
  canDeferCommit,
  expediteCommit,
  sendAppend,
  sendSnapshot,
} from './replication.ts'

/** @throws RAFT_PROPOSAL_DROPPED */
export function stepLeader(core: RaftCore, message: Message): void {
  switch (message.type) {
    case 'beat':
      broadcastHeartbeat(core)
      return
    case 'check-quorum':
      checkQuorum(core)
      return
    case 'propose':
      propose(core, message.entries)
      return
    case 'read-index':
      readIndex(core, message)
      return
    case 'forget-leader':
      return
  }

  const progress = core.progress(message.from)
  if (progress === undefined) {
    core.debug(() => `${core.name} no progress available for ${formatId(message.from)}`)
    return
  }

  switch (message.type) {
    case 'append-response':
      progress.isRecentlyActive = true
      if (core.options.reportCommit) progress.committed = Math.max(progress.committed, message.commit)
      if (message.requestSnapshot > 0) handleSnapshotRequest(core, progress, message)
      else if (message.reject) handleAppendRejected(core, progress, message)
      else handleAppendAccepted(core, progress, message)
      break
    case 'heartbeat-response':
      if (core.options.reportCommit) progress.committed = Math.max(progress.committed, message.commit)
      handleHeartbeatResponse(core, progress, message)
      break
    case 'snapshot-status':
      handleSnapshotStatus(core, progress, message)
      break
    case 'unreachable':
      // Appends that were sent but not acknowledged are probably lost.
      if (progress.state === 'replicate') progress.becomeProbe()
      core.debug(() => {
        return `${core.name} failed to send message to ${formatId(message.from)} because it is unreachable [${formatProgress(progress)}]`
      })
      break
    case 'transfer-leader':
      handleTransferLeader(core, progress, message)
  }
}

/** @throws RAFT_PROPOSAL_DROPPED */
export function propose(core: RaftCore, proposals: readonly Proposal[]): void {
  // This leader was removed from the group, so it accepts no proposals, although it stays leader until another node is
  // elected.
  if (core.progress(core.id) === undefined) throw raftProposalDroppedError()
  if (core.transferee !== 0) {
    core.debug(() => {
      return `${core.name} [term ${core.term}] transfer leadership to ${formatId(core.transferee)} is in progress; dropping proposal`
    })
    throw raftProposalDroppedError()
  }
  const lastIndex = core.log.lastIndex
  const { pendingConfIndex } = core
  const checked = proposals.map((proposal, at) => validateConfChange(core, proposal, lastIndex + 1 + at))
  if (!core.appendProposals(checked)) {
    core.pendingConfIndex = pendingConfIndex
    throw raftProposalDroppedError()
  }
  broadcastAppend(core)
}

/**
 * Returns the proposal unchanged, or an empty entry in its place if it is a membership change that is not allowed now.
 */
function validateConfChange(core: RaftCore, proposal: Proposal, index: number): Proposal {
  if (proposal.type === 'normal') return proposal
  const change = core.confChangeCodec.decode(proposal.type, proposal.data)
  const rejection = core.options.disableConfChangeValidation ? undefined : rejectionReason(core, change)
  if (rejection === undefined) {
    core.pendingConfIndex = index
    core.expeditedIndex = index
    return proposal
  }
  core.info(() => {
    return `${core.name} ignoring conf change ${formatConfChange(proposal, change)} at config ${formatMembership(core.members.membership)}: ${rejection}`
  })
  return { type: 'normal', data: new Uint8Array(0), context: new Uint8Array(0) }
}

function rejectionReason({ pendingConfIndex, log, members }: RaftCore, change: ConfChange): string | undefined {
  const { voters } = members.membership
  if (pendingConfIndex > log.applied) {
    return `possible unapplied conf change at index ${pendingConfIndex} (applied to ${log.applied})`
  }
  const wantsToLeave = leavesJoint(change)
  if (isJoint(voters) && !wantsToLeave) return 'must transition out of joint config first'
  if (!isJoint(voters) && wantsToLeave) return 'not in joint state; refusing empty conf change'
  return undefined
}

function checkQuorum(core: RaftCore): void {
  if (!core.isQuorumActive) {
    core.logAt('warn', () => `${core.name} stepped down to follower since quorum is not active`)
    core.becomeFollower(core.term, 0)
  }
  for (const [id, progress] of core.members.progress) if (id !== core.id) progress.isRecentlyActive = false
}

function handleSnapshotRequest(core: RaftCore, progress: Progress, { from, requestSnapshot }: Message): void {
  // The request is stale if a snapshot is in flight or the follower has already acknowledged the requested index.
  if (progress.state === 'snapshot' || progress.match >= requestSnapshot) return
  if (sendSnapshot(core, from, progress)) return
  // No snapshot is available yet. The probe after the next heartbeat makes the follower repeat its request.
  progress.becomeProbe()
  progress.isFlowPaused = true
}

function handleAppendRejected(core: RaftCore, progress: Progress, message: Message): void {
  const { type, from, index, rejectHint, logTerm } = message
  core.debug(() => {
    return `${core.name} received ${messageName(type)}(rejected, hint: (index ${rejectHint}, term ${logTerm})) from ${formatId(from)} for index ${index}`
  })
  // The hint lets both sides skip whole terms, so finding the last matching entry takes at most one probe per term
  // instead of one per entry.
  const hint = logTerm > 0 ? core.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint
  if (!progress.reject(index, hint)) return
  core.debug(() => `${core.name} decreased progress of ${formatId(from)} to [${formatProgress(progress)}]`)
  if (progress.state === 'replicate') progress.becomeProbe()
  // A follower that rejects what it has acknowledged would reject the same probe again, so wait for the next heartbeat.
  if (index > progress.match) sendAppend(core, from, true)
}

function handleAppendAccepted(core: RaftCore, progress: Progress, { from, index }: Message): void {
  // Handle a response to a probe even if `match` is unchanged, because it allows the follower to return to the
  // `replicate` state.
  const isUpdated = progress.acknowledge(index) || (progress.match === index && progress.state === 'probe')
  if (!isUpdated) return

  const { log } = core
  if (progress.state === 'probe') progress.becomeReplicate()
  else if (progress.state === 'replicate') progress.inflights.freeTo(index)
  else if (progress.match + 1 >= log.firstIndex) {
    core.debug(() => {
      return `${core.name} recovered from needing snapshot, resumed sending replication messages to ${formatId(from)} [${formatProgress(progress)}]`
    })
    // Go from the `snapshot` state to `replicate` by way of `probe`, as etcd's raft does.
    progress.becomeProbe()
    progress.becomeReplicate()
  }

  if (core.maybeCommit()) {
    releasePendingReads(core)
    broadcastCommit(core)
  } else if (from !== core.id && progress.canAdvanceCommit(log.committed) && !canDeferCommit(core, progress)) {
    sendAppend(core, from, true)
  }

  // One acknowledgement may free several slots of the in-flight window.
  if (from !== core.id) while (sendAppend(core, from, false));
  if (from === core.transferee && progress.match === log.lastIndex) {
    core.info(() => `${core.name} sent MsgTimeoutNow to ${formatId(from)} after received MsgAppResp`)
    core.send('timeout-now', from)
  }
}

function handleHeartbeatResponse(core: RaftCore, progress: Progress, { from, context }: Message): void {
  progress.isRecentlyActive = true
  progress.isFlowPaused = false
  if (progress.match < core.log.lastIndex || progress.state === 'probe') sendAppend(core, from, true)
  if (core.options.reads !== 'safe') return
  for (const read of core.reads.acknowledge(from, context, core.voters)) respondToRead(core, read)
}

function handleSnapshotStatus(core: RaftCore, progress: Progress, { from, reject }: Message): void {
  if (progress.state !== 'snapshot') return
  if (reject) progress.pendingSnapshot = 0
  progress.becomeProbe()
  const outcome = reject ? 'failed' : 'succeeded'
  core.debug(() => {
    return `${core.name} snapshot ${outcome}, resumed sending replication messages to ${formatId(from)} [${formatProgress(progress)}]`
  })
  // Pause until the follower acknowledges the snapshot or responds to the next heartbeat.
  progress.isFlowPaused = true
}

function handleTransferLeader(core: RaftCore, progress: Progress, { from }: Message): void {
  if (progress.isLearner) {
    core.debug(() => `${core.name} is learner. Ignored transferring leadership`)
    return
  }

  const lastTransferee = core.transferee
  if (lastTransferee === from) {
    core.info(() => {
      return `${core.name} [term ${core.term}] transfer leadership to ${formatId(from)} is in progress, ignores request to same node ${formatId(from)}`
    })
    return
  }
  if (lastTransferee !== 0) {
    core.transferee = 0
    core.info(
      () => `${core.name} [term ${core.term}] abort previous transferring leadership to ${formatId(lastTransferee)}`,
    )
  }
  if (from === core.id) {
    core.debug(() => `${core.name} is already leader. Ignored transferring leadership to self`)
    return
  }

  core.info(() => `${core.name} [term ${core.term}] starts to transfer leadership to ${formatId(from)}`)
  // The transfer is aborted after one election timeout.
  core.electionElapsed = 0
  core.transferee = from
  if (progress.match === core.log.lastIndex) {
    core.send('timeout-now', from)
    core.info(() => {
      return `${core.name} sends MsgTimeoutNow to ${formatId(from)} immediately as ${formatId(from)} already has up-to-date log`
    })
  } else {
    progress.isFlowPaused = false
    sendAppend(core, from, true)
  }
}

function readIndex(core: RaftCore, request: Message): void {
  // Until it has committed an entry of its own term, a leader does not know the commit index that earlier leaders
  // reached. This also holds for a sole voter: after a restart, its persisted commit index may be lower than the index
  // of a write that was acknowledged to a client.
  if (!core.hasCommittedInTerm) {
    core.pendingReadIndexMessages.push(request)
    return
  }
  const { incoming, outgoing } = core.voters
  if (incoming.size === 1 && incoming.has(core.id) && outgoing.size === 0) {
    respondToRead(core, { request, index: core.log.committed })
    return
  }
  startRead(core, request)
}

function startRead(core: RaftCore, request: Message): void {
  const index = core.log.committed
  if (core.options.reads === 'lease') {
    respondToRead(core, { request, index })
    return
  }
  core.reads.add(request, index)
  for (const read of core.reads.acknowledge(core.id, core.reads.context, core.voters)) respondToRead(core, read)
  broadcastHeartbeat(core)
}

function releasePendingReads(core: RaftCore): void {
  if (core.pendingReadIndexMessages.length === 0 || !core.hasCommittedInTerm) return
  const requests = core.pendingReadIndexMessages
  core.pendingReadIndexMessages = []
  for (const request of requests) startRead(core, request)
}

function respondToRead(core: RaftCore, { request, index }: PendingRead): void {
  const { from, entries } = request
  if (from === 0 || from === core.id) {
    core.readStates.push({ index, context: entries[0]?.data ?? new Uint8Array(0) })
    return
  }
  core.send('read-index-response', from, { index, entries })
  expediteCommit(core, index)
}
