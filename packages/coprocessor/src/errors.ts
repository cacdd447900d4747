import { CodedError, StrataError } from '@stratakv/core'

/** A request cannot be evaluated exactly. The client receives the message in `other_error`. */
export class CoprocessorError extends CodedError<
  /** The request, or the data that it reads, is not in TiDB's formats. */
  | 'COPROCESSOR_MALFORMED'
  /** The request is valid, but needs something that is not implemented. */
  | 'COPROCESSOR_UNSUPPORTED'
> {}

/** MySQL's error numbers. */
export const mysqlError = { truncatedWrongValue: 1292, divisionByZero: 1365, dataOutOfRange: 1690 } as const

/** An error of the SQL statement, which TiDB reports to its client under the same number. */
export class StatementError extends StrataError {
  readonly code = 'COPROCESSOR_STATEMENT_FAILED'
  readonly mysqlCode: number

  constructor(mysqlCode: number, message: string) {
    super(message)
    this.mysqlCode = mysqlCode
  }
}

export function malformed(detail: string): CoprocessorError {
  return new CoprocessorError('COPROCESSOR_MALFORMED', `malformed coprocessor request or row: ${detail}`)
}

export function unsupported(detail: string): CoprocessorError {
  return new CoprocessorError('COPROCESSOR_UNSUPPORTED', `StrataKV's coprocessor does not support ${detail}`)
}

/** Returns a message field that a request must have. */
export function required<T>(value: T | undefined, name: string): T {
  if (value === undefined) throw malformed(`${name} is missing`)
  return value
}
