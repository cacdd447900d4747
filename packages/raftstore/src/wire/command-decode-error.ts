import { StrataError } from '@stratakv/core'

/** A Raft log entry does not contain a valid command. */
export class CommandDecodeError extends StrataError {
  readonly code = 'RAFTSTORE_COMMAND_RECORD'
  constructor(detail: string, options?: ErrorOptions) {
    super(`cannot decode a command in the Raft log: ${detail}`, options)
  }
}
