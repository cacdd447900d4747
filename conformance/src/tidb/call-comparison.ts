import type { Client, Clients } from './client.ts'
import { isSameFailure, isSameOutcome, type Outcome, withoutTrailingZeros } from './outcome.ts'
import { type Expression, isChoice, type Kind } from './random-expression.ts'
import type { RandomQuery } from './random-query.ts'
import type { Row } from './sql-session.ts'
import { type CallDifference, type CallInRow, equivalentsOf, explainCall, wantedKinds } from './tikv-differences.ts'

type Subject = Pick<CallInRow, 'call' | 'kind'>

/** Why a row is excluded without a rule of `tikv-differences.ts`. */
const reasons = {
  asUnistore: 'as on unistore in some rows, and as without pushdown in the others: the oracles contradict each other',
  commonFailure: 'not comparable: a call fails for a row on both sides, and the plan decides whether it is reached',
  repeatedHour: 'not comparable: in the hour that occurs twice, an index orders TIMESTAMP values unlike TiDB',
} as const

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

/** A DECIMAL can have digits that its type hides, but that an outer call sees. */
const allDigits = (sql: string) => `CAST(${sql} AS CHAR)`

function comparableForm({ sql, template }: Expression, kind: Kind): string {
  // TiDB panics on the maximum of a computed BIT value.
  if (kind === 'int' && isChoice(template)) return `${sql} + 0`
  if (kind === 'decimal') return allDigits(sql)
  // A time can have parts that its type hides, but that an outer call sees.
  return kind === 'time' ? `CAST(${sql} AS DATETIME(6))` : kind === 'duration' ? `CAST(${sql} AS TIME(6))` : sql
}

/** The local times of the random tables that occur twice, because daylight saving time ends. */
const repeatedHours: Readonly<Record<string, RegExp>> = {
  'America/New_York': /^2021-11-07 01:/,
  'Europe/Berlin': /^2021-10-31 02:/,
  'Australia/Lord_Howe': /^2021-04-04 01:[3-5]/,
}

/**
 * Evaluates each call of a statement by itself, in the store and in TiDB, from the inside out. A row in which a call
 * differs or fails is excluded, and the outer calls are compared on the other rows.
 */
export class CallComparison {
  readonly differences: CallDifference[] = []
  /** The reason for each excluded row, by `HEX(id)`. */
  readonly excludedRows = new Map<string, string>()
  /** The errors of calls in the excluded rows. */
  readonly failures = { ours: [] as Outcome[], theirs: [] as Outcome[] }
  /** A difference without a known cause. It ends the comparison. */
  unexplained: CallDifference | undefined
  readonly #clients: Clients
  readonly #settings: string
  readonly #query: RandomQuery
  /** `DELETE` or `DELETE IGNORE`, if the statement is a write. */
  readonly #write: string | undefined

  constructor(clients: Clients, settings: string, query: RandomQuery) {
    this.#clients = clients
    // With static pruning, TiDB derives wrong types for the argument of an aggregate over partitions.
    this.#settings = `${settings}, tidb_partition_prune_mode = 'dynamic'`
    this.#query = query
    const write = /^(?:UPDATE|DELETE)( IGNORE|)/.exec(query.sql)
    this.#write = write === null ? undefined : `DELETE${write[1]}`
  }

  /** A condition for the rows that are not excluded. Unlike one on `id` itself, it does not change the ranges of a scan. */
  get rowFilter(): string {
    const ids = [...this.excludedRows.keys()].map((id) => `'${id}'`)
    return ids.length === 0 ? 'TRUE' : `HEX(id) NOT IN (${ids})`
  }

  async run(): Promise<void> {
    for (const call of this.#query.expressions) await this.#compare(call)
    await this.#excludeRepeatedHour()
  }

  async #compare(call: Expression): Promise<void> {
    for (const arg of call.args) await this.#compare(arg)
    if (call.template === '' || this.unexplained !== undefined) return
    const types = await this.#clients.withoutPushdown.columnTypes(
      this.#settings,
      `SELECT ${[call, ...call.args].map(({ sql }) => sql)} FROM ${this.#query.table.name} LIMIT 0`,
    )
    if (types === undefined) return
    const kind = kindOf(types[0]!.type)
    const argTypes = types.slice(1).map(({ type, isBinary }) => ({ kind: kindOf(type), isBinary }))

    const wanted = wantedKinds(call.template)
    const argForms = call.args.flatMap(({ sql }, at) => [
      argTypes[at]!.kind === 'decimal' ? allDigits(sql) : sql,
      wanted[at] === 'real' || wanted[at] === 'int' ? `${sql} * 1e0` : 'NULL',
    ])
    const rows = new Map<string, CallInRow>()
    for (const [id, ...values] of await this.#valuesOf(argForms)) {
      const args = argTypes.map((type, at) => ({
        ...type,
        value: values[2 * at] ?? null,
        real: values[2 * at + 1] ?? null,
      }))
      rows.set(id!, { call, kind, args })
    }

    await this.#compareRows({ call, kind }, rows, false)
    if (this.#write !== undefined) await this.#compareRows({ call, kind }, rows, true)
  }

  async #compareRows(subject: Subject, rows: ReadonlyMap<string, CallInRow>, isWrite: boolean): Promise<void> {
    const all = await this.#evaluateBoth(subject, this.rowFilter, isWrite)
    if ('rows' in all[0] && isSameOutcome(...all)) return
    const reasonsByValues = new Map<string, string | undefined>()
    for (const [id, row] of rows) {
      if (this.unexplained !== undefined) return
      if (this.excludedRows.has(id)) continue
      const isByRow = isWrite || all.some((outcome) => 'error' in outcome)
      // A computed argument can have digits that its type hides, or fail and so look like NULL.
      const isExact = row.args.every(({ value }, at) => value !== null && row.call.args[at]!.template === '')
      const key = isByRow && isExact ? JSON.stringify(row.args) : id
      if (!reasonsByValues.has(key)) {
        const outcomes = isByRow ? await this.#evaluateBoth(subject, `HEX(id) = '${id}'`, isWrite) : all
        reasonsByValues.set(key, await this.#compareRow(id, row, outcomes, isWrite))
      }
      this.#exclude(id, reasonsByValues.get(key))
    }
  }

  /** Returns the reason to exclude the row, if there is one. */
  async #compareRow(
    id: string,
    row: CallInRow,
    outcomes: [ours: Outcome, theirs: Outcome],
    isWrite: boolean,
  ): Promise<string | undefined> {
    if ('error' in outcomes[0]) this.failures.ours.push(outcomes[0])
    if ('error' in outcomes[1]) this.failures.theirs.push(outcomes[1])
    if (isSameFailure(...outcomes)) return reasons.commonFailure
    const resultOf = (outcome: Outcome) => {
      if ('error' in outcome) return `error ${outcome.error.errno}`
      if (isWrite) return outcome.rows[0]![0] === '0' ? 'not NULL' : 'NULL'
      const value = outcome.rows.find(([other]) => other === id)?.[1] ?? null
      // TiDB shows the zero date with the precision of `comparableForm` only if it comes from a store.
      return row.kind === 'time' && value !== null ? withoutTrailingZeros(value) : value
    }
    const difference = { ...row, isWrite, ours: resultOf(outcomes[0]), theirs: resultOf(outcomes[1]) }
    if (difference.ours === difference.theirs) return undefined
    this.differences.push(difference)
    const reason = explainCall(difference)
    if (reason !== undefined) return reason

    const filter = `HEX(id) = '${id}'`
    for (const { reason, sql, setting } of equivalentsOf(difference)) {
      const subject = { kind: row.kind, call: { ...row.call, sql } }
      const predicted = await this.#evaluate(this.#clients.withoutPushdown, subject, filter, isWrite, setting)
      const theirs = resultOf(predicted)
      if (theirs === difference.ours || isSameFailure(outcomes[0], predicted) || explainCall({ ...difference, theirs }))
        return reason
    }

    const onUnistore = await this.#evaluate(this.#clients.unistore, row, filter, isWrite)
    if (resultOf(onUnistore) === difference.ours) return reasons.asUnistore
    this.unexplained ??= difference
    return undefined
  }

  /** An index has TIMESTAMP values in the order of UTC, but TiDB takes that for the order of the local times. */
  async #excludeRepeatedHour(): Promise<void> {
    const { table, sql } = this.#query
    const hour = repeatedHours[/time_zone = '(.*?)'/.exec(this.#settings)![1]!]
    const names = table.indexes
      .filter(({ name }) => name === '`PRIMARY`' || !sql.includes('USE INDEX ()'))
      .flatMap(({ columns }) => columns)
      .filter(({ name, type }) => type.sql.startsWith('TIMESTAMP') && sql.includes(name))
      .map(({ name }) => name)
    if (hour === undefined || names.length === 0) return
    for (const [id, ...times] of await this.#valuesOf(names))
      if (times.some((time) => hour.test(time ?? ''))) this.#exclude(id!, reasons.repeatedHour)
  }

  #exclude(id: string, reason: string | undefined): void {
    if (reason !== undefined && !this.excludedRows.has(id)) this.excludedRows.set(id, reason)
  }

  #evaluateBoth(subject: Subject, filter: string, isWrite: boolean): Promise<[ours: Outcome, theirs: Outcome]> {
    const evaluate = (client: Client) => this.#evaluate(client, subject, filter, isWrite)
    return Promise.all([evaluate(this.#clients.ours), evaluate(this.#clients.withoutPushdown)])
  }

  #evaluate(
    client: Client,
    { call, kind }: Subject,
    filter: string,
    isWrite: boolean,
    setting?: string,
  ): Promise<Outcome> {
    const settings = setting === undefined ? this.#settings : `${this.#settings}, ${setting}`
    if (isWrite) return client.run(settings, `${this.#write} ${this.#from(filter)} AND ${call.sql} IS NULL`)
    // A hint can force an aggregate into the store, but not a projection. Each group is one row.
    const list = `MAX(HEX(id)), MAX(${comparableForm(call, kind)})`
    return client.run(settings, `SELECT /*+ AGG_TO_COP() */ ${list} ${this.#from(filter)} GROUP BY HEX(id)`)
  }

  /** The ID of each row that is not excluded, followed by TiDB's values unless one of them fails. */
  async #valuesOf(expressions: readonly string[]): Promise<readonly Row[]> {
    const rowsOf = async (list: readonly string[], filter: string) => {
      const outcome = await this.#clients.withoutPushdown.run(
        this.#settings,
        `SELECT ${['HEX(id)', ...list]} ${this.#from(filter)}`,
      )
      return 'rows' in outcome ? outcome.rows : undefined
    }
    const all = await rowsOf(expressions, this.rowFilter)
    if (all !== undefined) return all
    const rows: Row[] = []
    for (const row of (await rowsOf([], this.rowFilter)) ?? [])
      rows.push((await rowsOf(expressions, `HEX(id) = '${row[0]}'`))?.[0] ?? row)
    return rows
  }

  #from(filter: string): string {
    return `FROM ${this.#query.table.name} USE INDEX () WHERE ${filter}`
  }
}
