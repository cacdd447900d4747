import { systemClock } from '@stratakv/core'
import { withTimeout } from '../poll.ts'
import { type Row, SqlError, type SqlSession } from './sql-session.ts'

const clock = systemClock()
const maxStatementMs = 60_000

/** What a statement produced. */
export type Outcome = { readonly rows: readonly Row[] } | { readonly error: SqlError }

/** Runs a statement. Unless the statement determines their order, the rows are sorted. */
export async function outcomeOf(session: SqlSession, sql: string, isOrdered: boolean): Promise<Outcome> {
  try {
    const rows = await withTimeout(clock, maxStatementMs, `${sql.slice(0, 2000)} did not finish`, session.query(sql))
    if (isOrdered) return { rows }
    const keyed = rows.map((row) => ({ row, key: JSON.stringify(row) }))
    return { rows: keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))).map(({ row }) => row) }
  } catch (error) {
    if (error instanceof SqlError) return { error }
    throw error
  }
}

/** Whether the store answered a coprocessor request with `other_error`. */
export function isRefusal(outcome: Outcome): boolean {
  return 'error' in outcome && outcome.error.reason.includes('other error')
}

/** Whether TiDB has panicked, or has reached code that it does not implement. */
export function isInternalError(outcome: Outcome): boolean {
  return 'error' in outcome && /^runtime error|^Invalid byteSize|should never be called/.test(outcome.error.reason)
}

/**
 * Whether two outcomes have the same rows, or the same error number.
 *
 * @param roundedColumns positions of numbers that may differ by rounding
 */
export function isSameOutcome(a: Outcome, b: Outcome, roundedColumns: readonly number[] = []): boolean {
  if ('error' in a || 'error' in b) return 'error' in a && 'error' in b && a.error.errno === b.error.errno
  const isSameRow = (row: Row, other: Row): boolean =>
    row.length === other.length &&
    row.every((value, at) => value === other[at] || (roundedColumns.includes(at) && isClose(value, other[at]!)))
  return a.rows.length === b.rows.length && a.rows.every((row, index) => isSameRow(row, b.rows[index]!))
}

/** Whether the store's side and TiDB's side both fail for the same reason, although the numbers may differ. */
export function isSameFailure(ours: Outcome, theirs: Outcome): boolean {
  if (!('error' in ours && 'error' in theirs) || isRefusal(ours)) return false
  const [a, b] = [ours.error.errno, theirs.error.errno]
  // TiDB has three numbers for a string that is not a DECIMAL, and passes on only some of a store's numbers.
  return a === b || (a === 1292 && [1265, 8029].includes(b)) || (a === 1105 && ([1300, 1406].includes(b) || b > 3000))
}

/** The shortest text of a number, a date or a time. */
export function withoutTrailingZeros(text: string): string {
  return text.replace(/\.0*$|(?<=\.\d*?)0+$/, '').replace(/ 00:00:00$/, '')
}

/** Whether the values of two outcomes differ at most in trailing zeros, in the sign of 0, or in that one number is the other one rounded. */
export function isSameUpToPrecision(a: Outcome, b: Outcome): boolean {
  if ('error' in a || 'error' in b) return false
  const shortest = (text: string) => withoutTrailingZeros(text).replace(/^-0$/, '0')
  const isSame = (x: string | null, y: string | null) => {
    if (x === null || y === null) return x === y
    if (shortest(x) === shortest(y)) return true
    const [xPlaces, yPlaces] = [x, y].map((text) => /\.(\d+)$/.exec(text)?.[1]?.length ?? 0) as [number, number]
    return xPlaces !== yPlaces && Math.abs(Number(x) - Number(y)) <= 0.51 * 10 ** -Math.min(xPlaces, yPlaces)
  }
  return (
    a.rows.length === b.rows.length &&
    a.rows.every((row, index) => row.every((x, at) => isSame(x, b.rows[index]![at]!)))
  )
}

/** Allows one unit in the last of four or more decimal places, or the error of adding doubles in another order. */
function isClose(a: string | null, b: string | null): boolean {
  if (a === null || b === null) return false
  const places = Math.max(4, /\.(\d+)$/.exec(a)?.[1]?.length ?? 0)
  return Math.abs(Number(a) - Number(b)) <= Math.max(1.01 * 10 ** -places, 1e-12 * Math.abs(Number(a)))
}

/** Describes `outcome` by the rows that `other` lacks, or else by the first row that is out of place. */
export function describeOutcome(outcome: Outcome, other: Outcome): string {
  if ('error' in outcome) return `error ${outcome.error.errno} (${outcome.error.reason.slice(0, 300)})`
  const rows = outcome.rows.map((row) => JSON.stringify(row))
  const otherRows = 'rows' in other ? other.rows.map((row) => JSON.stringify(row)) : []
  const known = new Set(otherRows)
  const extra = rows.filter((row) => !known.has(row))
  if (extra.length > 0) return `${rows.length} rows, only here: ${extra.slice(0, 3).join(' ').slice(0, 500)}`
  const misplaced = rows.length === otherRows.length ? rows.findIndex((row, index) => row !== otherRows[index]) : -1
  return `${rows.length} rows${misplaced < 0 ? '' : `, row ${misplaced} is ${rows[misplaced]!.slice(0, 300)}`}`
}

/** Returns the kinds of operators that the plan of a query runs in the store, such as `Selection` and `HashAgg`. */
export async function pushedOperators(session: SqlSession, sql: string): Promise<Set<string>> {
  const plan = await session.query(`EXPLAIN FORMAT = 'brief' ${sql}`)
  return new Set(plan.filter((row) => row[2] === 'cop[tikv]').map((row) => /[A-Za-z]+/.exec(row[0]!)![0]))
}
