import { StrataError } from '@stratakv/core'

/** The key has no value. This is an error so that the command exits with a non-zero code. */
export class KeyNotFoundError extends StrataError {
  readonly code = 'STRATAKV_KEY_NOT_FOUND'
}

/** Mutually exclusive options were given. */
export class FlagConflictError extends StrataError {
  readonly code = 'STRATAKV_FLAG_CONFLICT'
}

/** A value cannot be read from, or written to, a file or a standard stream. */
export class ValueIoError extends StrataError {
  readonly code = 'STRATAKV_VALUE_IO'
}

/** A shell transaction failed, or a command does not fit the transaction's state. */
export class ShellTransactionError extends StrataError {
  readonly code = 'STRATAKV_SHELL_TRANSACTION'
}
