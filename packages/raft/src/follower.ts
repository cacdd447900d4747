import { switchToConfig } from './apply-conf-change.ts'
import { formatConfState, formatId } from './describe.ts'
import { startElection } from './election.ts'
import { raftProposalDroppedError } from './errors.ts'
import { type Message, type MessageType, newMessage, type Snapshot } from './message.ts'
import { formatSnapshot, type RaftCore } from './raft-core.ts'
import { RaftError } from './raft-error.ts'

/** @throws RAFT_PROPOSAL_DROPPED */
export function stepFollower(core: RaftCore, message: Message): void {
  switch (message.type) {
    case 'propose':
      if (!forward(core, message, 'proposal')) throw raftProposalDroppedError()
      return
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      core.electionElapsed = 0
      core.leader = message.from
      handleLeaderMessage(core, message)
      return
    case 'transfer-leader':
      forward(core, message, 'leader transfer msg')
      return
    case 'forget-leader':
      forgetLeader(core)
      return
    case 'timeout-now':
      core.info(() => {
        return `${core.name} [term ${core.term}] received MsgTimeoutNow from ${formatId(message.from)} and starts an election to get leadership.`
      })
      // No pre-vote: the leader itself has asked this node to take over.
      startElection(core, 'transfer')
      return
    case 'read-index':
      forward(core, message, 'index reading msg')
      return
    case 'read-index-response':
      if (message.entries.length === 1) {
        core.readStates.push({ index: message.index, context: message.entries[0]!.data })
      }
  }
}

/** Handles an append, heartbeat or snapshot from the leader of the current term. @throws RAFT_LOG_REGRESSED */
export function handleLeaderMessage(core: RaftCore, message: Message): void {
  if (message.type === 'append') appendEntries(core, message)
  else if (message.type === 'heartbeat') {
    // A heartbeat's commit index is at most what this node has acknowledged.
    if (message.commit > core.log.lastIndex)
      throw new RaftError(
        'RAFT_LOG_REGRESSED',
        `entry ${message.commit} was acknowledged earlier, but the Raft log now ends at ${core.log.lastIndex}`,
      )
    core.log.commitTo(message.commit)
    respond(core, 'heartbeat-response', message.from, { context: message.context })
  } else restoreSnapshot(core, message)
}

function forward(core: RaftCore, message: Message, description: string): boolean {
  if (core.leader === 0) {
    core.info(() => `${core.name} no leader at term ${core.term}; dropping ${description}`)
    return false
  }
  const { type, from, entries, context } = message
  // The forwarded message keeps its original `from`: the leader sends a ReadIndex response to that node, and in a
  // leader transfer request `from` is the transferee.
  const term = type === 'transfer-leader' ? core.term : 0
  core.messages.push(newMessage(type, core.leader, from === 0 ? core.id : from, term, { entries, context }))
  return true
}

function forgetLeader(core: RaftCore): void {
  if (core.options.reads === 'lease') {
    core.logAt('error', () => 'ignoring MsgForgetLeader due to ReadOnlyLeaseBased')
    return
  }
  if (core.leader === 0) return
  core.info(() => `${core.name} forgetting leader ${formatId(core.leader)} at term ${core.term}`)
  core.leader = 0
}

function appendEntries(core: RaftCore, { from, index, logTerm, entries, commit }: Message): void {
  const { log } = core
  if (core.needsSnapshot) {
    respond(core, 'append-response', from, { index, reject: true, requestSnapshot: log.committed })
    return
  }
  // A stale append: it starts at or below the local commit index.
  if (index < log.committed) {
    respond(core, 'append-response', from, { index: log.committed })
    return
  }
  const last = log.appendSlice({ prevIndex: index, prevTerm: logTerm, entries }, commit)
  if (last !== undefined) {
    respond(core, 'append-response', from, { index: last })
    return
  }
  core.debug(() => {
    return `${core.name} [logterm: ${log.termOrZero(index)}, index: ${index}] rejected MsgApp [logterm: ${logTerm}, index: ${index}] from ${formatId(from)}`
  })
  // Send a rejection hint: the last local entry at or below `index` whose term is not above the leader's term at
  // `index`. The logs can match only up to that entry.
  const hint = log.findConflictByTerm(Math.min(index, log.lastIndex), logTerm)
  respond(core, 'append-response', from, { index, reject: true, rejectHint: hint.index, logTerm: hint.term })
}

function restoreSnapshot(core: RaftCore, { from, snapshot }: Message): void {
  if (snapshot === undefined) return
  const { log } = core
  const isRestored = restore(core, snapshot)
  core.info(() => {
    return `${core.name} [commit: ${log.committed}] ${isRestored ? 'restored' : 'ignored'} snapshot ${formatSnapshot(snapshot)}`
  })
  // Do not acknowledge while a snapshot is still needed, because the leader would then ignore further snapshot
  // requests.
  if (core.needsSnapshot) return
  respond(core, 'append-response', from, { index: isRestored ? log.lastIndex : log.committed })
}

/** Restores the log and the configuration from a snapshot. Returns false if the snapshot is ignored. */
function restore(core: RaftCore, snapshot: Snapshot): boolean {
  const { log } = core
  const { index, term, confState } = snapshot
  if (index < log.committed || (index === log.committed && !core.needsSnapshot)) return false
  const { voters, learners, votersOutgoing } = confState
  // `learnersNext` need not be searched, because it is a subset of `votersOutgoing`.
  if (![...voters, ...learners, ...votersOutgoing].includes(core.id)) {
    core.logAt('warn', () => {
      return `${core.name} attempted to restore snapshot but it is not in the ConfState ${formatConfState(confState)}; should never happen`
    })
    return false
  }

  const describe = (): string =>
    `${core.name} [commit: ${log.committed}, lastindex: ${log.lastIndex}, lastterm: ${log.lastTerm}]`
  if (!core.needsSnapshot && log.matches(index, term)) {
    core.info(() => `${describe()} fast-forwarded commit to snapshot ${formatSnapshot(snapshot)}`)
    log.commitTo(index)
    return false
  }

  core.needsSnapshot = false
  log.restore(snapshot)
  switchToConfig(core, core.changer.restore(confState))
  core.info(() => `${describe()} restored snapshot ${formatSnapshot(snapshot)}`)
  return true
}

function respond(core: RaftCore, type: MessageType, to: number, fields: Omit<Partial<Message>, 'commit'>): void {
  core.send(type, to, { commit: core.options.reportCommit ? core.log.committed : 0, ...fields })
}
