import type { ColumnType } from './column-types.ts'
import { isSameOutcome, type Outcome } from './outcome.ts'
import type { RandomQuery } from './random-query.ts'

/** A query whose outcome on StrataKV is not the one on unistore. */
export interface Difference {
  readonly query: RandomQuery
  /** The SET statement of the session. */
  readonly settings: string
  readonly ours: Outcome
  readonly unistore: Outcome
  readonly withoutPushdown: Outcome
  /** False if StrataKV has returned other rows for the query's `equivalent`. */
  readonly isConsistent: boolean
}

const [unknownError, dataTruncated, truncatedWrongValue, badNumber] = [1105, 1265, 1292, 8029]
const cannotConvertString = 3854
const inconsistentIndex = 8133

const failsWith = (errno: number, outcome: Outcome) => 'error' in outcome && outcome.error.errno === errno
const hasNamedTimeZone = (settings: string) => /time_zone = '\w+\//.test(settings)

/** TiDB's own index lookup misses rows of such a table on every store. It notices that only if nothing is pushed down. */
function losesRowsInLookup({ query: { table }, settings, withoutPushdown }: Difference): boolean {
  const key = /PRIMARY KEY \((\w+).*?\) CLUSTERED/.exec(table.statements[0]!)?.[1]
  const hasTimestampKey = table.columns.some(({ name, type }) => name === key && type.sql.startsWith('TIMESTAMP'))
  return hasTimestampKey && hasNamedTimeZone(settings) && failsWith(inconsistentIndex, withoutPushdown)
}

/** Returns why a difference is not a fault of StrataKV, or `undefined` if it may be one. */
export function explainDifference(difference: Difference): string | undefined {
  const { query, ours, unistore, withoutPushdown } = difference
  if (!difference.isConsistent && isSameOutcome(ours, unistore))
    return "not comparable: TiDB's planner loses or repeats rows of p, NOT p and p IS NULL, also on unistore"
  if (isSameOutcome(ours, unistore, query.roundedColumns))
    return 'differ by rounding: an average or a floating-point sum depends on how the rows are divided'
  if (losesRowsInLookup(difference))
    return 'not comparable: TiDB cannot look up a clustered TIMESTAMP key in a named time zone (error 8133 on unistore)'
  if (isSameOutcome(ours, withoutPushdown, query.roundedColumns))
    return `as without pushdown: ${likelyFaultOfUnistore(difference)}`
  if (
    failsWith(truncatedWrongValue, ours) &&
    [badNumber, dataTruncated].some((errno) => failsWith(errno, withoutPushdown))
  )
    return 'fail in both, but TiDB reports a string that is not a DECIMAL as error 8029 or 1265, and not as 1292'
  if (failsWith(unknownError, ours) && 'error' in unistore && unistore.error.errno > 3000)
    return "fail in both, but TiDB passes on only some of a store's error numbers, and reports 1105 for the others"
  if ('rows' in ours && 'error' in unistore && query.sql.includes(' LIMIT ') && !query.sql.includes('ORDER BY ('))
    return 'not comparable: unistore fails on a row that the limit makes unnecessary'
  if (failsWith(truncatedWrongValue, ours) && 'rows' in unistore && /(HOUR|MINUTE|SECOND)\(/.test(query.sql))
    return 'as in TiKV: a strict write fails on an invalid TIME, which TiDB ignores in HOUR and its relatives'
  const failsToConvert = (outcome: Outcome) => failsWith(cannotConvertString, outcome)
  if ((failsToConvert(ours) && 'rows' in withoutPushdown) || (failsToConvert(withoutPushdown) && 'rows' in ours))
    return 'not comparable: TiDB fails to convert a string (error 3854) in a row that the other plan filters out first'
  return undefined
}

/** Only labels the difference. That unistore is wrong follows from the result without pushdown. */
function likelyFaultOfUnistore({ query, settings, unistore }: Difference): string {
  if ('error' in unistore) return 'unistore returns an error'
  const uses = (text: string, matches: (type: ColumnType) => boolean): boolean =>
    query.table.columns.some(({ name, type }) => matches(type) && new RegExp(`\\b${name}\\b`).test(text))
  const ordered = query.sql.match(/(MIN|MAX)\(\w+\)|ORDER BY .*/g)?.join(' ') ?? ''
  if (uses(ordered, ({ family }) => family === 'bit')) return 'unistore misorders BIT values'
  if (uses(ordered, ({ family }) => family === 'json')) return 'unistore misorders JSON values'
  const summed = query.sql.match(/(SUM|AVG)\([^)]+\)/g)?.join(' ') ?? ''
  if (uses(summed, ({ sql }) => sql.startsWith('DECIMAL(65'))) return 'unistore drops the leading digits of a large sum'
  if (hasNamedTimeZone(settings) && uses(query.sql, ({ sql }) => sql.startsWith('TIMESTAMP')))
    return "unistore uses a named time zone's current offset for all times"
  return 'unistore is wrong for another reason (see --verbose)'
}
