import { StrataError } from '@stratakv/core'

/**
 * The bytes are not a valid encoding of a Raft entry, message or conf change, or a value has no wire representation.
 */
export class RaftCodecError extends StrataError {
  readonly code = 'RAFT_RECORD'
  constructor(detail: string, options?: ErrorOptions) {
    super(`invalid Raft record: ${detail}`, options)
  }
}
