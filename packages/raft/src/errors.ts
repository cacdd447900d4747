import { RaftError } from './raft-error.ts'

export function raftProposalDroppedError(): RaftError {
  return new RaftError('RAFT_PROPOSAL_DROPPED', 'raft proposal dropped')
}
