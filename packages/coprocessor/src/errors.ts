import { CodedError, StrataError } from '@stratakv/core'

/** A request cannot be evaluated exactly. The client receives the message in `other_error`. */
export class CoprocessorError extends CodedError<
  /** The request, or the data that it reads, is not in TiDB's formats. */
  | 'COPROCESSOR_MALFORMED'
  /** The request is valid, but needs something that is not implemented. */
  | 'COPROCESSOR_UNSUPPORTED'
  /** The request needs more time or memory than a worker process has, or its result is too large. */
  | 'COPROCESSOR_LIMIT_EXCEEDED'
  /** A worker process could not start, or has crashed. */
  | 'COPROCESSOR_WORKER_FAILED'
> {}

/** MySQL's error numbers. */
export const mysqlError = {
  unknown: 1105,
  regexp: 1139,
  zlibData: 1259,
  truncatedWrongValue: 1292,
  packetTooLarge: 1301,
  divisionByZero: 1365,
  dataTooLong: 1406,
  scaleAbovePrecision: 1427,
  dataOutOfRange: 1690,
  invalidLogarithm: 3020,
  invalidJsonText: 3140,
  invalidJsonPath: 3143,
  jsonPathWildcard: 3149,
  jsonVacuousPath: 3153,
  jsonTooDeep: 3157,
  jsonNullKey: 3158,
  cannotConvertString: 3854,
  wrappedToSigned: 8030,
  wrappedToUnsigned: 8031,
  jsonKeyTooLong: 8129,
} as const

/** An error of the SQL statement, which TiDB reports to its client under the same number. */
export class StatementError extends StrataError {
  readonly code = 'COPROCESSOR_STATEMENT_FAILED'
  readonly mysqlCode: number

  constructor(mysqlCode: number, message: string) {
    super(message)
    this.mysqlCode = mysqlCode
  }
}

/** @param type such as `BIGINT UNSIGNED` */
export function outOfRange(type: string, expression: string): StatementError {
  return new StatementError(mysqlError.dataOutOfRange, `${type} value is out of range in '${expression.slice(0, 200)}'`)
}

export function malformed(detail: string): CoprocessorError {
  return new CoprocessorError('COPROCESSOR_MALFORMED', `malformed coprocessor request or row: ${detail}`)
}

export function unsupported(detail: string): CoprocessorError {
  return new CoprocessorError('COPROCESSOR_UNSUPPORTED', `StrataKV's coprocessor does not support ${detail}`)
}

/** A request names a function only by its number. The default `store_type` avoids pingcap/tidb#58476. */
export const blacklistAdvice =
  "EXPLAIN shows its name in a step with the task cop[tikv]. To let TiDB evaluate it, run INSERT INTO mysql.expr_pushdown_blacklist (name) VALUES ('NAME'), and then ADMIN RELOAD EXPR_PUSHDOWN_BLACKLIST on every TiDB server"

/** Returns a message field that a request must have. */
export function required<T>(value: T | undefined, name: string): T {
  if (value === undefined) throw malformed(`${name} is missing`)
  return value
}
