import { StrataError } from '@stratakv/core'

/** Bytes are not a valid Raft record, or a value has no wire representation. */
export class RaftRecordError extends StrataError {
  readonly code = 'RAFT_RECORD'
  constructor(detail: string, options?: ErrorOptions) {
    super(`invalid Raft record: ${detail}`, options)
  }
}
