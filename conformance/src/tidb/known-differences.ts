import type { ColumnType } from './column-types.ts'
import { isInternalError, isSameFailure, isSameOutcome, type Outcome } from './outcome.ts'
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

const cannotConvertString = 3854
const inconsistentIndex = 8133

const failsWith = (errno: number, outcome: Outcome) => 'error' in outcome && outcome.error.errno === errno
export const hasNamedTimeZone = (settings: string) => /time_zone = '\w+\//.test(settings)

/** TiDB's own index lookup misses rows of such a table on every store. It notices that only if nothing is pushed down. */
function losesRowsInLookup({ query: { table }, settings, withoutPushdown }: Difference): boolean {
  const key = /PRIMARY KEY \((\w+).*?\) CLUSTERED/.exec(table.statements[0]!)?.[1]
  const hasTimestampKey = table.columns.some(({ name, type }) => name === key && type.sql.startsWith('TIMESTAMP'))
  return hasTimestampKey && hasNamedTimeZone(settings) && failsWith(inconsistentIndex, withoutPushdown)
}

function agreesByColumn({ query, ours, unistore, withoutPushdown }: Difference): boolean {
  if ('error' in ours || ours.rows.length === 0) return false
  const columnOf = (outcome: Outcome, at: number): Outcome =>
    'rows' in outcome ? { rows: outcome.rows.map((row) => [row[at]!]) } : outcome
  return ours.rows[0]!.every((_, at) =>
    [unistore, withoutPushdown].some((oracle) =>
      isSameOutcome(columnOf(ours, at), columnOf(oracle, at), query.roundedColumns.includes(at) ? [0] : []),
    ),
  )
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
  if (agreesByColumn(difference))
    return 'as without pushdown in some columns, and as on unistore in the others: the oracles contradict each other'
  if (isSameFailure(ours, withoutPushdown) || isSameFailure(ours, unistore))
    return "fail in both, but TiDB has several numbers for the error, or reports a store's as 1105"
  return undefined
}

/** Whether only one side has failed, on a string that another character set cannot hold. */
export function failsToConvertOnOneSide({ ours, withoutPushdown }: Difference): boolean {
  const fails = (outcome: Outcome) => failsWith(cannotConvertString, outcome)
  return (fails(ours) && 'rows' in withoutPushdown) || (fails(withoutPushdown) && 'rows' in ours)
}

/** If a bug of TiDB's planner may have caused the difference, returns the statement in a form that avoids the bug. */
export function avoidPlannerBug({
  query,
  settings,
  ours,
}: Difference): { reason: string; query: RandomQuery; settings: string } | undefined {
  const definition = query.table.statements[0]!
  if (isInternalError(ours) && /, id\) CLUSTERED/.test(definition) && query.sql.includes('GROUP BY')) {
    const sql = query.sql.replace(/^SELECT (\/\*.*?\*\/ )?/, 'SELECT /*+ AGG_TO_COP(), HASH_AGG() */ ')
    const reason = 'equal with HASH_AGG: TiDB panics if it puts a StreamAgg into the index lookup of a clustered table'
    return { reason, query: { ...query, sql }, settings }
  }
  if (query.sql.includes('USE_INDEX_MERGE') && query.sql.includes('virtual')) {
    const sql = query.sql.replace(/USE_INDEX_MERGE\(\w+\)/, 'NO_INDEX_MERGE()')
    const reason = 'equal without an index merge: TiDB loses a condition if one reads a virtual column'
    return { reason, query: { ...query, sql }, settings }
  }
  if ('error' in ours && ours.error.reason.startsWith('Invalid JSON text') && /ORDER BY \(.*JSON_/.test(query.sql)) {
    const reason = 'equal without the limit: when TiDB copies a sort key for the store, it parses strings as JSON'
    return { reason, query: { ...query, sql: query.sql.replace(/ LIMIT \d+( OFFSET \d+)?$/, '') }, settings }
  }
  const aggregatesCall = /(COUNT|MIN|MAX|SUM|AVG|BIT_\w+)\(\(|GROUP BY .*\(/.test(query.sql)
  if (aggregatesCall && definition.includes('PARTITION BY') && settings.includes("'static'")) {
    const reason =
      'equal with dynamic pruning: TiDB changes the types in an aggregate when it copies it to each partition'
    return { reason, query, settings: settings.replace("'static'", "'dynamic'") }
  }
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
