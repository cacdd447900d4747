import { type Clock, MiB, type Random } from '@stratakv/core'
import type { DAGRequest, SqlError } from '@stratakv/proto/tipb'
import { atUnixMs, type Time, zeroTime } from '../codec/time.ts'
import { TimeZone } from '../codec/time-zone.ts'
import { malformed, mysqlError, StatementError } from '../errors.ts'
import { countScanned } from '../step-budget.ts'

/** Bits of `DAGRequest.flags`, which follow from the kind of statement and the SQL mode. */
const statementFlags = {
  ignoreTruncation: 1,
  truncationAsWarning: 2,
  insert: 8,
  updateOrDelete: 16,
  overflowAsWarning: 64,
  ignoreZeroInDate: 128,
  divisionByZeroAsWarning: 256,
  loadData: 1024,
} as const
/** Bits of `DAGRequest.sql_mode`. */
const sqlModes = {
  strict: 3n << 21n,
  noZeroInDate: 1n << 23n,
  noZeroDate: 1n << 24n,
  allowInvalidDates: 1n << 25n,
  errorForDivisionByZero: 1n << 26n,
} as const
const maxWarnings = 64
/** The default of TiDB's `max_allowed_packet`. */
const maxResultBytes = MiB(64)

/**
 * The line of TiDB that the store serves. Requests do not tell, but a few functions have changed their results in 6.2 and
 * 6.3, in both TiDB and TiKV.
 */
export type Dialect = '6.1' | '6.5'

export interface EvaluationDeps {
  readonly clock: Clock
  readonly random: Random
  readonly dialect: Dialect
}

/** What the expressions of one request share: the settings of the SQL session, and the warnings. */
export class Evaluation {
  readonly deps: EvaluationDeps
  readonly timeZone: TimeZone
  readonly warnings: SqlError[] = []
  warningCount = 0
  /** True once a function has used the clock, after which the result must not be cached. */
  isVolatile = false
  /** Which dates a conversion may return. */
  readonly allows: Readonly<Record<'zeroDate' | 'zeroDateString' | 'zeroInDate' | 'invalidDate', boolean>>
  readonly #flags: number
  readonly #maxWarnings: number
  readonly #maxResultBytes: number
  readonly #onDivisionByZero: 'ignore' | 'warn' | 'fail'

  constructor(deps: EvaluationDeps, request: Omit<DAGRequest, 'executors'>) {
    const { flags, sqlMode } = request
    if (Math.abs(request.timeZoneOffset) > 86_400) throw malformed('the offset of the time zone exceeds a day')
    this.deps = deps
    this.timeZone = new TimeZone(request.timeZoneName, request.timeZoneOffset)
    this.#flags = flags
    this.#maxWarnings = Math.min(Number(request.maxWarningCount ?? maxWarnings), 1024)
    this.#maxResultBytes = Number(request.maxAllowedPacket ?? maxResultBytes)
    // TiDB 6 sends no SQL mode. Its flags then tell whether a write is strict.
    const hasMode = (name: keyof typeof sqlModes, ifAbsent: boolean) =>
      sqlMode === undefined ? ifAbsent : (sqlMode & sqlModes[name]) !== 0n
    const isWrite = (flags & (statementFlags.insert | statementFlags.updateOrDelete)) !== 0
    const isStrict = isWrite && hasMode('strict', true) && (flags & statementFlags.divisionByZeroAsWarning) === 0
    const isSilent = isWrite && !hasMode('errorForDivisionByZero', true)
    this.#onDivisionByZero = isSilent ? 'ignore' : isStrict ? 'fail' : 'warn'
    this.allows = {
      zeroDate: !hasMode('noZeroDate', false),
      zeroDateString: !hasMode('noZeroDate', true),
      zeroInDate: !hasMode('noZeroInDate', isWrite && (flags & statementFlags.ignoreZeroInDate) === 0),
      invalidDate: hasMode('allowInvalidDates', false),
    }
  }

  /** True if a negative number becomes 0 as an unsigned integer, and does not wrap around. */
  get clipsToZero(): boolean {
    return (this.#flags & (statementFlags.insert | statementFlags.loadData)) !== 0
  }

  /** Call before creating a string. If it returns false, the string is too long and the result is NULL. */
  mayAllocate(functionName: string, byteCount: number): boolean {
    if (byteCount <= this.#maxResultBytes) {
      countScanned(byteCount)
      return true
    }
    const message = `Result of ${functionName}() was larger than max_allowed_packet (${this.#maxResultBytes}) - truncated`
    this.truncated(mysqlError.packetTooLarge, message)
    return false
  }

  unixMs(): number {
    this.isVolatile = true
    return this.deps.clock.unixMs()
  }

  /** The current time in the session's zone. */
  now(): Time {
    const unixMs = this.unixMs()
    return this.timeZone.fromUtc({ ...atUnixMs(zeroTime, unixMs), micros: Math.floor((unixMs % 1000) * 1000) })
  }

  warn(code: number, msg: string): void {
    if (this.warningCount++ < this.#maxWarnings) this.warnings.push({ code, msg })
  }

  /** Reports that a value has lost a part. @throws StatementError in a strict statement */
  truncated(code: number, message: string): void {
    if (this.#flags & statementFlags.ignoreTruncation) return
    if ((this.#flags & statementFlags.truncationAsWarning) === 0) throw new StatementError(code, message)
    this.warn(code, message)
  }

  /** Reports text that is not entirely a value of `type`. @throws StatementError in a strict statement */
  incorrectValue(type: string, text: string): null {
    this.truncated(mysqlError.truncatedWrongValue, incorrectValueMessage(type, text))
    return null
  }

  /** @throws StatementError in a strict statement */
  invalidTime(text: string): null {
    this.truncated(mysqlError.truncatedWrongValue, `Incorrect datetime value: '${text.slice(0, 128)}'`)
    return null
  }

  /**
   * Reports that a conversion has clamped a value.
   * @param asIncorrectValue the type for a warning about an incorrect value. By default, the warning is the error itself.
   * @throws StatementError unless the statement is a query
   */
  overflowed(type: string, text: string, asIncorrectValue?: string): null {
    const message = `${type} value is out of range in '${text.slice(0, 128)}'`
    if ((this.#flags & statementFlags.overflowAsWarning) === 0)
      throw new StatementError(mysqlError.dataOutOfRange, message)
    if (asIncorrectValue === undefined) this.warn(mysqlError.dataOutOfRange, message)
    else this.warn(mysqlError.truncatedWrongValue, incorrectValueMessage(asIncorrectValue, text))
    return null
  }

  /** @throws StatementError in a strict statement */
  dividedByZero(): null {
    if (this.#onDivisionByZero === 'fail') throw new StatementError(mysqlError.divisionByZero, 'Division by 0')
    if (this.#onDivisionByZero === 'warn') this.warn(mysqlError.divisionByZero, 'Division by 0')
    return null
  }
}

export function incorrectValueMessage(type: string, text: string): string {
  return `Truncated incorrect ${type} value: '${text.slice(0, 128)}'`
}
