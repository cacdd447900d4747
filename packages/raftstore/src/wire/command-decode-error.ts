import { StrataError } from '@stratakv/core'

/** The command in a Raft log entry, or the metadata of a Raft snapshot, is invalid. */
export class CommandDecodeError extends StrataError {
  readonly code = 'RAFTSTORE_COMMAND_RECORD'
  constructor(detail: string, options?: ErrorOptions) {
    super(`cannot decode a Raft command or snapshot: ${detail}`, options)
  }
}
