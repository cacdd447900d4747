import type { Client } from './client.ts'
import { isSameFailure, isSameOutcome, type Outcome } from './outcome.ts'
import type { Expression, Kind } from './random-expression.ts'
import type { RandomQuery } from './random-query.ts'
import type { Row } from './sql-session.ts'

/** The value of an argument in one row, and the type that TiDB has derived for it. */
export interface Argument {
  readonly kind: Kind
  readonly value: string | null
}

/** A call that has different results in the store and in TiDB, although its arguments have the same values. */
export interface CallDifference {
  readonly call: Expression
  /** The type that TiDB has derived for the call. */
  readonly kind: Kind
  readonly args: readonly Argument[]
  readonly isWrite: boolean
  /** A value, or `error` and its number. In a write, a value is only `NULL` or `not NULL`. */
  readonly ours: string | null
  readonly theirs: string | null
}

/** By the type numbers of MySQL's protocol. The others are strings. */
const typesByKind: Readonly<Partial<Record<Kind, readonly number[]>>> = {
  int: [1, 2, 3, 8, 9, 13, 16],
  decimal: [0, 246],
  real: [4, 5],
  time: [7, 10, 12],
  duration: [11],
  json: [245],
}
const kindOf = (type: number) =>
  (Object.entries(typesByKind).find(([, types]) => types.includes(type))?.[0] ?? 'string') as Kind

/** A time can have parts that its type hides, but that an outer call sees. */
function inFull(sql: string, kind: Kind): string {
  return kind === 'time' ? `CAST(${sql} AS DATETIME(6))` : kind === 'duration' ? `CAST(${sql} AS TIME(6))` : sql
}

/** True if arithmetic on these numbers can need more than the 65 digits of a DECIMAL, or its nine groups of nine. */
export function mayExceedDecimal(values: readonly (string | null)[]): boolean {
  const parts = values.join(' ').match(/\d+/g) ?? []
  const groupCount = parts.reduce((sum, { length }) => sum + Math.ceil(length / 9), 0)
  return parts.join('').length > 65 || groupCount > 9
}

/** Evaluates each call of a statement by itself, in the store and in TiDB, to find the innermost ones that differ. */
export class CallComparison {
  /** One entry for each call and each combination of values. */
  readonly differences: CallDifference[] = []
  /** The errors with which a call fails for the same row on both sides. */
  readonly commonFailures: Outcome[] = []
  /** True if a product or a quotient may have too many digits. `MAX`, and so the comparison, then drops them on both sides. */
  hasLongProduct = false
  readonly #clients: readonly [ours: Client, theirs: Client]
  readonly #settings: string
  readonly #table: string
  /** `DELETE` or `DELETE IGNORE`, if the statement is a write. */
  readonly #write: string | undefined

  constructor(ours: Client, theirs: Client, settings: string, { sql, table }: Pick<RandomQuery, 'sql' | 'table'>) {
    this.#clients = [ours, theirs]
    // With static pruning, TiDB derives wrong types for the argument of an aggregate over partitions.
    this.#settings = `${settings}, tidb_partition_prune_mode = 'dynamic'`
    this.#table = table.name
    const write = /^(?:UPDATE|DELETE)( IGNORE|)/.exec(sql)
    this.#write = write === null ? undefined : `DELETE${write[1]}`
  }

  /** A call is not compared if one inside it differs. */
  async compare(call: Expression): Promise<void> {
    if (call.template === '') return
    const { length } = this.differences
    for (const arg of call.args) await this.compare(arg)
    if (this.differences.length > length) return
    const types = await this.#clients[1].columnTypes(
      this.#settings,
      `SELECT ${[call, ...call.args].map(({ sql }) => sql)} FROM ${this.#table} LIMIT 0`,
    )
    if (types === undefined) return
    const kinds = types.map(kindOf)
    await this.#compareRows(call, kinds, false)
    if (this.#write !== undefined) await this.#compareRows(call, kinds, true)
    if (kinds[0] === 'decimal' && /[*/]/.test(call.template))
      this.hasLongProduct ||= (await this.#argumentRows(call)).some(([, ...values]) => mayExceedDecimal(values))
  }

  async #compareRows(call: Expression, [kind, ...argKinds]: readonly Kind[], isWrite: boolean): Promise<void> {
    const evaluate = (filter: string) => this.#evaluate(isWrite ? call.sql : inFull(call.sql, kind!), filter, isWrite)
    const all = await evaluate('TRUE')
    if ('rows' in all[0] && isSameOutcome(...all)) return
    const resultOf = (outcome: Outcome, id: string | null) => {
      if ('error' in outcome) return `error ${outcome.error.errno}`
      if (isWrite) return outcome.rows[0]![0] === '0' ? 'not NULL' : 'NULL'
      return outcome.rows.find((row) => row[0] === id)?.[1] ?? null
    }
    // If the maximum of one group overflows its DECIMAL type, TiDB moves the values of the others to wrong rows.
    const isByRow = isWrite || kind === 'decimal' || all.some((outcome) => 'error' in outcome)
    const isDueToArgument = async (outcomes: readonly Outcome[], id: string) =>
      outcomes.some((outcome) => 'error' in outcome) && this.#hasFailingArgument(call, `HEX(id) = '${id}'`, isWrite)
    const inputs = await this.#argumentRows(call)
    for (const [id, ...values] of new Map(inputs.map((row) => [JSON.stringify(row.slice(1)), row])).values()) {
      const outcomes = isByRow ? await evaluate(`HEX(id) = '${id}'`) : all
      const [ours = null, theirs = null] = outcomes.map((outcome) => resultOf(outcome, id!))
      const args = values.map((value, index) => ({ kind: argKinds[index]!, value }))
      if (isSameFailure(...outcomes)) this.commonFailures.push(...outcomes)
      else if (ours !== theirs && !(await isDueToArgument(outcomes, id!)))
        this.differences.push({ call, kind: kind!, args, isWrite, ours, theirs })
    }
  }

  /** Some functions of TiDB return NULL in place of the error of an argument. */
  async #hasFailingArgument({ args }: Expression, filter: string, isWrite: boolean): Promise<boolean> {
    for (const arg of args.filter(({ template }) => template !== '')) {
      if (isSameFailure(...(await this.#evaluate(arg.sql, filter, isWrite)))) return true
      if (await this.#hasFailingArgument(arg, filter, isWrite)) return true
    }
    return false
  }

  #evaluate(sql: string, filter: string, isWrite: boolean): Promise<[ours: Outcome, theirs: Outcome]> {
    const run = (client: Client) =>
      isWrite
        ? client.run(this.#settings, `${this.#write} FROM ${this.#table} WHERE ${filter} AND ${sql} IS NULL`)
        : this.#select(client, [sql], filter)
    return Promise.all([run(this.#clients[0]), run(this.#clients[1])])
  }

  /** The ID and the arguments of each row in which they do not fail. */
  async #argumentRows({ args }: Expression): Promise<readonly Row[]> {
    const rowsOf = async (list: readonly Expression[], filter: string) => {
      const outcome = await this.#select(
        this.#clients[1],
        list.map(({ sql }) => sql),
        filter,
      )
      return 'rows' in outcome ? outcome.rows : []
    }
    const rows = [...(await rowsOf(args, 'TRUE'))]
    if (rows.length === 0)
      for (const [id] of await rowsOf([], 'TRUE')) rows.push(...(await rowsOf(args, `HEX(id) = '${id}'`)))
    return rows
  }

  /** A hint can force an aggregate into the store, but not a projection. Each group is one row. */
  #select(client: Client, expressions: readonly string[], filter: string): Promise<Outcome> {
    const list = ['HEX(id)', ...expressions].map((sql) => `MAX(${sql})`).join(', ')
    const rows = `${this.#table} USE INDEX () WHERE ${filter}`
    return client.run(this.#settings, `SELECT /*+ AGG_TO_COP() */ ${list} FROM ${rows} GROUP BY HEX(id)`)
  }
}
