import { RaftError } from './raft-error.ts'

export function raftProposalDroppedError(): RaftError {
  return new RaftError('RAFT_PROPOSAL_DROPPED', 'raft proposal dropped')
}

export function readyIgnoredError(detail: string): RaftError {
  return new RaftError('RAFT_READY_IGNORED', `a Ready was reported as done, but ${detail}`)
}
