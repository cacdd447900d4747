import type { DAGRequest, SqlError } from '@stratakv/proto/tipb'
import { TimeZone } from '../codec/time.ts'
import { malformed, mysqlError, StatementError } from '../errors.ts'

/** Bits of `DAGRequest.flags`, which follow from the kind of statement and the SQL mode. */
const statementFlags = { ignoreTruncation: 1, truncationAsWarning: 2, divisionByZeroAsWarning: 256 } as const
const maxWarnings = 64

/** What the expressions of one request share: the settings of the SQL session, and the warnings. */
export class Evaluation {
  readonly timeZone: TimeZone
  readonly warnings: SqlError[] = []
  warningCount = 0
  /** A measure of the computation since the last chance to yield, in steps of roughly 10 ns. */
  work = 0
  readonly #flags: number
  readonly #maxWarnings: number

  constructor(request: Pick<DAGRequest, 'flags' | 'timeZoneName' | 'timeZoneOffset' | 'maxWarningCount'>) {
    if (Math.abs(request.timeZoneOffset) > 86_400) throw malformed('the offset of the time zone exceeds a day')
    this.timeZone = new TimeZone(request.timeZoneName, request.timeZoneOffset)
    this.#flags = request.flags
    this.#maxWarnings = Math.min(Number(request.maxWarningCount ?? maxWarnings), 1024)
  }

  /** Reports that a value is not entirely a number. @throws StatementError in a strict statement */
  truncated(text: string): void {
    if (this.#flags & statementFlags.ignoreTruncation) return
    const message = `Truncated incorrect DOUBLE value: '${text.slice(0, 128)}'`
    this.#report(statementFlags.truncationAsWarning, mysqlError.truncatedWrongValue, message)
  }

  /** @throws StatementError in a strict statement */
  dividedByZero(): void {
    this.#report(statementFlags.divisionByZeroAsWarning, mysqlError.divisionByZero, 'Division by 0')
  }

  #report(warningFlag: number, code: number, msg: string): void {
    if ((this.#flags & warningFlag) === 0) throw new StatementError(code, msg)
    if (this.warningCount++ < this.#maxWarnings) this.warnings.push({ code, msg })
  }
}
