import { isSameOutcome, type Outcome } from './outcome.ts'
import type { Expression } from './random-expression.ts'
import type { Row } from './sql-session.ts'

/** A call that has different results in the store and in TiDB, although its arguments have the same values. */
export interface CallDifference {
  readonly call: Expression
  /** The values of the arguments. Empty if one side has failed. */
  readonly values: Row
  /** A value, or `error` and its number. */
  readonly ours: string | null
  readonly theirs: string | null
}

/** Returns `id` and the given expressions for all rows of a table, in the order of the IDs. */
export type Evaluate = (expressions: readonly string[]) => Promise<Outcome>

const describe = (outcome: Outcome) => ('error' in outcome ? `error ${outcome.error.errno}` : 'rows')

/** Finds the innermost calls that differ, with one entry for each row in which they do. */
export async function findDifferences(call: Expression, ours: Evaluate, theirs: Evaluate): Promise<CallDifference[]> {
  if (call.template === '') return []
  const inner: CallDifference[] = []
  for (const arg of call.args) inner.push(...(await findDifferences(arg, ours, theirs)))
  if (inner.length > 0) return inner
  const [got, expected] = await Promise.all([ours([call.sql]), theirs([call.sql])])
  if (isSameOutcome(got, expected)) return []
  if ('error' in got || 'error' in expected)
    return [{ call, values: [], ours: describe(got), theirs: describe(expected) }]
  const args = await theirs(call.args.map(({ sql }) => sql))
  return got.rows.flatMap(([, value = null], index) => {
    const other = expected.rows[index]?.[1] ?? null
    const values = 'rows' in args ? args.rows[index]!.slice(1) : []
    return value === other ? [] : [{ call, values, ours: value, theirs: other }]
  })
}
