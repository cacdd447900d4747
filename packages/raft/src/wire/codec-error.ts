import { RaftError } from '../raft-error.ts'

export function raftCodecError(detail: string, options?: ErrorOptions): RaftError {
  return new RaftError('RAFT_RECORD', `invalid Raft record: ${detail}`, options)
}
