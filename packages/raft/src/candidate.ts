import { formatId, messageName, roleName } from './describe.ts'
import { requestVotes } from './election.ts'
import { raftProposalDroppedError } from './errors.ts'
import { handleLeaderMessage } from './follower.ts'
import type { Message } from './message.ts'
import type { RaftCore } from './raft-core.ts'
import { broadcastAppend } from './replication.ts'

/** Handles a message to a candidate or pre-candidate. @throws RAFT_PROPOSAL_DROPPED */
export function stepCandidate(core: RaftCore, message: Message): void {
  switch (message.type) {
    case 'propose':
      core.info(() => `${core.name} no leader at term ${core.term}; dropping proposal`)
      throw raftProposalDroppedError()
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      // The sender has won the election for this term.
      core.becomeFollower(message.term, message.from)
      handleLeaderMessage(core, message)
      return
    case 'vote-response':
    case 'pre-vote-response':
      if ((message.type === 'vote-response') === (core.role === 'candidate')) handleVoteResponse(core, message)
      return
    case 'timeout-now':
      core.debug(() => {
        return `${core.name} [term ${core.term} state ${roleName(core.role)}] ignored MsgTimeoutNow from ${formatId(message.from)}`
      })
  }
}

function handleVoteResponse(core: RaftCore, { type, from, reject }: Message): void {
  const name = messageName(type)
  core.info(() => {
    return `${core.name} received ${name}${reject ? ' rejection' : ''} from ${formatId(from)} at term ${core.term}`
  })
  const { granted, rejected, result } = core.recordVote(from, !reject)
  core.info(() => `${core.name} has received ${granted} ${name} votes and ${rejected} vote rejections`)
  if (result === 'lost') core.becomeFollower(core.term, 0)
  else if (result === 'won' && core.role === 'pre-candidate') requestVotes(core, 'election')
  else if (result === 'won') {
    core.becomeLeader()
    broadcastAppend(core)
  }
}
