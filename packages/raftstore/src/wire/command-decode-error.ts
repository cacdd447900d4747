import { RaftstoreError } from '../raftstore-error.ts'

export function commandDecodeError(detail: string, options?: ErrorOptions): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_COMMAND_RECORD', `cannot decode a Raft command or snapshot: ${detail}`, options)
}
