import { type Random, randomBelow, seededRandom } from '@stratakv/core'
import { pick } from '../pick.ts'
import { chance, type Family, quote, randomText, several } from './column-types.ts'
import { constantOf, type Expression, isChoice, type Kind, randomExpression, randomKind } from './random-expression.ts'
import { type Column, type RandomTable, randomValue } from './random-table.ts'

/** A statement with exactly one correct result, apart from the order of its rows and from rounding. */
export interface RandomQuery {
  readonly sql: string
  readonly table: RandomTable
  readonly isOrdered: boolean
  /** The positions of averages and floating-point sums in the result. */
  readonly roundedColumns: readonly number[]
  /** The calls of functions on the columns of `table`. */
  readonly expressions: readonly Expression[]
  /** A query that must have the same rows on the same store, whatever any other store returns. */
  readonly equivalent?: string
  /** The same statement, with a first condition on the rows of `table`. */
  restrictTo(rowFilter: string): RandomQuery
}

/** A table with an access path, and the columns that a query may use. */
interface Source {
  readonly sql: string
  readonly columns: readonly Column[]
  /** The columns of the chosen index, if any. */
  readonly keyColumns: readonly Column[]
  /** Collects the calls that the query uses. Without it, the query uses none. */
  readonly expressions?: Expression[]
  readonly rowFilter?: string | undefined
}

type Shape = Omit<RandomQuery, 'table' | 'expressions' | 'restrictTo'>

const comparisons = ['=', '=', '<>', '<', '<=', '>', '>=', '<=>']

/** Constants of another type than the column's, which TiDB converts or compares in a common type. */
const foreignConstants: Readonly<Record<Family, readonly string[]>> = {
  integer: ['-1', '18446744073709551615', '9223372036854775808', '-9223372036854775808', '1.5', '2e0', "'3'"],
  decimal: ['0', '1', '-1', '0.50000', '1.5e0', '18446744073709551615', `0.${'0'.repeat(29)}1`],
  real: ['0', '1', '0.1', '-0e0', "'1.5'", '16777216'],
  string: ["''", "' '", "'a '", "'A'", '0', '1'],
  time: ["'2021-11-07'", "'2021-11-07 01:30:00.000001'", '20210314023000', "TIMESTAMP '2021-10-31 02:30:00'"],
  duration: ["TIME '12:30:00'", "TIME '-00:00:01.5'", "CAST('24:00:00' AS TIME)", '0'],
  json: ['1', '2', '2.5', "'a'", 'TRUE', "CAST('1.0' AS JSON)", "CAST('[2]' AS JSON)", '9007199254740992'],
  enum: ['0', '1', '3', "'b'", "'A'", "''", "'a '"],
  bit: ['0', '1', "b'1'", "x'61'", '255'],
}

export function randomQuery(random: Random, tables: readonly RandomTable[]): RandomQuery {
  return queryOf(randomBelow(random, 2 ** 31), tables)
}

function queryOf(seed: number, tables: readonly RandomTable[], rowFilter?: string): RandomQuery {
  const random = seededRandom(seed)
  const table = pick(random, tables)
  const expressions: Expression[] = []
  const source = { ...randomSource(random, table), expressions, rowFilter }
  const shapes: readonly (readonly [percent: number, create: () => Shape])[] = [
    [22, () => selection(random, source)],
    [12, () => projection(random, source)],
    [13, () => topN(random, source)],
    [22, () => aggregation(random, source)],
    [2, () => limit(random, source)],
    [3, () => join(random, source, pick(random, tables))],
    [4, () => subquery(random, source, pick(random, tables))],
    [4, () => multipleIndexes(random, source, table)],
    [9, () => write(random, source)],
    [9, () => partitions(random, source)],
  ]
  let rest = randomBelow(random, 100)
  const [, create] = shapes.find(([percent]) => {
    rest -= percent
    return rest < 0
  })!
  return { table, ...create(), expressions, restrictTo: (filter) => queryOf(seed, tables, filter) }
}

const unordered = (sql: string): Shape => ({ sql, isOrdered: false, roundedColumns: [] })

function call(random: Random, { columns }: Source, kind: Kind = randomKind(random)): Expression {
  return randomExpression(random, columns, kind, pick(random, [1, 2, 2, 3]))
}

const operand = (sql: string, kind: Kind = 'int'): Expression => ({ sql, kind, template: '', args: [] })

/** Fills the placeholders of an operator that returns an integer. */
function operator(template: string, ...args: readonly Expression[]): Expression {
  const rest = [...args]
  return { sql: `(${template.replace(/\{\w+\}/g, () => rest.shift()!.sql)})`, kind: 'int', template, args }
}

/** Records an expression, with the `conversion` that the clause applies to it, and returns its text. */
function use({ expressions }: Source, expression: Expression, conversion?: string): string {
  expressions?.push(conversion === undefined ? expression : operator(conversion, expression))
  return expression.sql
}

/** The store evaluates it in sessions with `tidb_opt_projection_push_down`. */
function projection(random: Random, source: Source): Shape {
  return unordered(`SELECT id, ${use(source, call(random, source))} FROM ${source.sql}${where(random, source, 20)}`)
}

/** Every row makes a condition true, false or NULL (Rigger and Su, ternary logic partitioning). */
function partitions(random: Random, source: Source): Shape {
  const predicate = filter(random, source, pick(random, [0, 0, 1]), 'NOT {any}')
  const select = (part?: string) => `SELECT id FROM ${source.sql}${whereClause(source, part)}`
  const parts = [predicate, `NOT ${predicate}`, `${predicate} IS NULL`].map(select)
  return { ...unordered(parts.join(' UNION ALL ')), equivalent: select() }
}

/** Without IGNORE, what would be a warning in a query is an error. */
function write(random: Random, source: Source): Shape {
  const ignore = chance(random, 30) ? ' IGNORE' : ''
  const [name] = source.sql.split(' ')
  const statement = chance(random, 50) ? `UPDATE${ignore} ${source.sql} SET id = id` : `DELETE${ignore} FROM ${name}`
  return unordered(`${statement}${whereClause(source, filter(random, source, pick(random, [0, 0, 1])))}`)
}

function subquery(random: Random, source: Source, other: RandomTable): Shape {
  const inner = { sql: `${other.name} AS b`, columns: other.columns, keyColumns: [] }
  const outer = `SELECT id FROM (SELECT id, id % 7 AS k FROM ${source.sql}${where(random, source, 70)}) AS a WHERE`
  const rows = `FROM ${inner.sql}${where(random, inner, 100)}`
  return unordered(
    pick(random, [
      `${outer} id ${pick(random, ['IN', 'NOT IN'])} (SELECT id ${rows})`,
      `${outer} EXISTS (SELECT 1 ${rows} AND b.id % 5 = a.k)`,
      // TiDB sends a request for each outer row, with its value as a constant.
      `${outer} id < 12 AND 1 < (SELECT COUNT(*) FROM ${inner.sql} WHERE b.id % 9 + a.k > 10)`,
    ]),
  )
}

/** An index merge, or a lookup in an expression index. */
function multipleIndexes(
  random: Random,
  source: Source,
  { name, columns, indexes, indexedExpression }: RandomTable,
): Shape {
  const whole = { ...source, sql: name, columns }
  const select = `id, ${namesOf(someColumns(random, whole, 1, 2))} FROM ${name}`
  const rest = chance(random, 70) ? filter(random, whole, 0) : undefined
  if (indexedExpression !== undefined && chance(random, 60)) {
    const range = `${indexedExpression} >= ${quote(randomText(random, 'utf8_bin'))}`
    return unordered(`SELECT ${select} USE INDEX (e)${whereClause(whole, range, rest)}`)
  }
  const ranges = several(random, 2, 3, () => {
    const column = pick(random, indexes).columns[0]!
    return `${column.name} ${pick(random, ['=', '=', '<'])} ${randomValue(random, column)}`
  })
  const union = `(${ranges.join(' OR ')})`
  return unordered(`SELECT /*+ USE_INDEX_MERGE(${name}) */ ${select}${whereClause(whole, union, rest)}`)
}

function randomSource(random: Random, { name, columns, indexes }: RandomTable): Source {
  if (chance(random, 15)) return { sql: name, columns, keyColumns: [] }
  if (chance(random, 50)) return { sql: `${name} USE INDEX ()`, columns, keyColumns: [] }
  const index = pick(random, indexes)
  const covered = [...new Set([columns[0]!, ...index.columns])]
  const sql = `${name} USE INDEX (${index.name})`
  return { sql, columns: chance(random, 50) ? covered : columns, keyColumns: index.columns }
}

function someColumns(random: Random, { columns }: Source, min: number, max: number): Column[] {
  return [...new Set(several(random, min, max, () => pick(random, columns)))]
}

function namesOf(columns: readonly Column[]): string {
  return columns.map(({ name }) => name).join(', ')
}

function selection(random: Random, source: Source): Shape {
  const columns = chance(random, 10) ? source.columns : someColumns(random, source, 1, 3)
  const sql = `SELECT id, ${namesOf(columns)} FROM ${source.sql}${where(random, source, 96)}`
  return { sql, isOrdered: false, roundedColumns: [] }
}

function topN(random: Random, whole: Source): Shape {
  // TiDB v6.1.0 asks the store to sort by a virtual column, which is not stored.
  const source = { ...whole, columns: whole.columns.filter(({ name }) => !name.startsWith('virtual')) }
  const followsIndex = chance(random, 40)
  const keys = followsIndex ? source.keyColumns : someColumns(random, source, 1, 2)
  const direction = () => pick(random, ['', ' DESC'])
  const common = direction()
  const computed = !followsIndex && chance(random, 40) ? [use(source, call(random, source))] : []
  const order = [...computed, ...new Set([...keys, source.columns[0]!].map(({ name }) => name))].map(
    (key) => `${key}${followsIndex ? common : direction()}`,
  )
  const columns = namesOf([...new Set([source.columns[0]!, ...keys, ...someColumns(random, source, 0, 2)])])
  const count = `${pick(random, [1, 2, 5, 10, 40])}${chance(random, 20) ? ' OFFSET 3' : ''}`
  const sql = `SELECT ${columns} FROM ${source.sql}${where(random, source, 55)} ORDER BY ${order.join(', ')} LIMIT ${count}`
  return { sql, isOrdered: true, roundedColumns: [] }
}

/** Which rows a bare LIMIT returns is unspecified, but their number is not. */
function limit(random: Random, source: Source): Shape {
  const rows = `SELECT id FROM ${source.sql}${where(random, source, 80)} LIMIT ${pick(random, [1, 7, 50])}`
  return { sql: `SELECT COUNT(*) FROM (${rows}) AS limited`, isOrdered: false, roundedColumns: [] }
}

function join(random: Random, source: Source, other: RandomTable): Shape {
  const inner = { sql: other.name, columns: other.columns, keyColumns: [] }
  const left = `(SELECT id FROM ${source.sql}${where(random, source, 100)}) AS a`
  const right = `(SELECT id, ${pick(random, other.columns).name} AS v FROM ${other.name}${where(random, inner, 80)}) AS b`
  const hint = pick(random, ['INL_JOIN(b)', 'HASH_JOIN(a, b)'])
  const sql = `SELECT /*+ ${hint} */ a.id, b.v FROM ${left} ${pick(random, ['', 'LEFT '])}JOIN ${right} ON a.id = b.id`
  return { sql, isOrdered: false, roundedColumns: [] }
}

function aggregation(random: Random, source: Source): Shape {
  // TiDB gives different JSON values the same group key.
  const keys = (chance(random, 30) ? source.keyColumns.slice(0, 2) : someColumns(random, source, 0, 2)).filter(
    ({ type }) => type.family !== 'json',
  )
  const aggregates = several(random, keys.length === 0 ? 1 : 0, 3, () =>
    chance(random, 30) ? aggregateOfCall(random, source) : aggregate(random, source),
  )
  const outputs = [...keys.map((column) => representative(column.name, column)), ...aggregates.map(({ sql }) => sql)]
  const hint = pick(random, ['', 'AGG_TO_COP()', 'AGG_TO_COP(), HASH_AGG()', 'AGG_TO_COP(), STREAM_AGG()'])
  const computed = chance(random, 15) ? [use(source, computedGroupKey(random, source))] : []
  const groups = [...keys.map(({ name }) => name), ...computed]
  const grouping = groups.length === 0 ? '' : ` GROUP BY ${groups.join(', ')}`
  return {
    sql: `SELECT ${hint && `/*+ ${hint} */ `}${outputs.join(', ')} FROM ${source.sql}${where(random, source, 50)}${grouping}`,
    isOrdered: false,
    roundedColumns: aggregates.flatMap(({ isRounded }, index) => (isRounded ? [keys.length + index] : [])),
  }
}

function computedGroupKey(random: Random, source: Source): Expression {
  const key = call(random, source, pick(random, ['int', 'time', 'duration'] as const))
  // If these choose between a TIMESTAMP and a DATETIME, TiDB groups the first by its time in UTC, and so mixes them up.
  const isMixed = key.kind === 'time' && isChoice(key.template)
  return isMixed ? { ...operator('CAST({any} AS DATETIME(6))', key), kind: 'time' } : key
}

/** Any of the strings that are equal in a collation may stand for a group or be its minimum, so compare weights. */
function representative(sql: string, { type }: Column): string {
  return type.family === 'string' && type.collation !== 'binary' ? `HEX(WEIGHT_STRING(${sql}))` : sql
}

function aggregate(random: Random, source: Source): { sql: string; isRounded: boolean } {
  const column = pick(random, source.columns)
  const { name, type } = column
  const kind = pick(random, ['COUNT', 'COUNT', 'MIN', 'MIN', 'MAX', 'MAX', 'SUM', 'SUM', 'AVG', 'other'])
  const exact = (sql: string) => ({ sql, isRounded: false })
  if (kind === 'MIN' || kind === 'MAX') return exact(representative(`${kind}(${name})`, column))
  if (kind === 'other' && type.family === 'integer') return exact(`BIT_XOR(${name})`)
  if (kind === 'other' && type.family !== 'json') return exact(`COUNT(DISTINCT ${name})`)
  if ((kind === 'SUM' || kind === 'AVG') && !type.hasWideRange) {
    if (type.family === 'decimal') use(source, operand(name, 'decimal'), '{decimal} + 0')
    const isExact = kind === 'SUM' && ['integer', 'decimal', 'real'].includes(type.family)
    return { sql: `${kind}(${name})`, isRounded: !isExact }
  }
  return exact(chance(random, 50) ? 'COUNT(*)' : `COUNT(${name})`)
}

function aggregateOfCall(random: Random, source: Source): { sql: string; isRounded: boolean } {
  const name = pick(random, ['COUNT', 'MIN', 'MAX', 'SUM', 'AVG', 'BIT_AND', 'BIT_OR', 'BIT_XOR'])
  // Equal strings or documents can differ, and a sum of doubles depends on its order.
  const kinds: readonly Kind[] = /^(SUM|AVG)/.test(name)
    ? ['int', 'decimal']
    : ['int', 'decimal', 'real', 'time', 'duration']
  const kind = pick(random, name === 'COUNT' ? ([...kinds, 'string', 'json'] as const) : kinds)
  const subject = call(random, source, kind)
  const isSum = name === 'AVG' || name === 'SUM'
  const arg = isSum && !isExact(subject) ? operator('CAST({any} AS DECIMAL(40, 10))', subject) : subject
  const sql = use(source, arg, name.startsWith('BIT') ? '{int} | 0' : isSum ? '{decimal} + 0' : undefined)
  // Adding 0 turns -0, which is equal to 0, into 0.
  return { sql: `${name}(${sql}${kind === 'real' ? ' + 0e0' : ''})`, isRounded: isSum }
}

/** Arithmetic on a value of any other kind returns a DOUBLE. */
function isExact({ kind, template, args }: Expression): boolean {
  return (kind === 'int' || kind === 'decimal') && (template.startsWith('CAST') || args.every(isExact))
}

function where(random: Random, source: Source, percent: number): string {
  const depth = pick(random, [0, 0, 1, 1, 2])
  return whereClause(source, chance(random, percent) ? filter(random, source, depth) : undefined)
}

function whereClause({ rowFilter }: Source, ...conditions: readonly (string | undefined)[]): string {
  const present = [rowFilter, ...conditions].filter((sql) => sql !== undefined)
  return present.length === 0 ? '' : ` WHERE ${present.join(' AND ')}`
}

function filter(random: Random, source: Source, depth: number, conversion = '{any} IS TRUE'): string {
  return use(source, condition(random, source, depth), conversion)
}

function condition(random: Random, source: Source, depth: number): Expression {
  if (depth === 0) return predicate(random, source)
  const inner = () => condition(random, source, randomBelow(random, depth))
  const kind = randomBelow(random, 20)
  if (kind < 7) return operator('{any} AND {any}', inner(), inner())
  if (kind < 15) return operator('{any} OR {any}', inner(), inner())
  if (kind < 17) return operator('NOT {any}', inner())
  if (kind < 18) return operator(`{any} IS ${pick(random, ['', 'NOT '])}NULL`, inner())
  return operator(`{any} ${pick(random, ['=', '<=>', '<', 'XOR'])} {any}`, inner(), inner())
}

function predicate(random: Random, source: Source): Expression {
  if (source.expressions === undefined || chance(random, 55)) return operand(`(${columnPredicate(random, source)})`)
  const subject = call(random, source)
  if (chance(random, 30)) return subject
  const constant = operand(constantOf(random, subject.kind), subject.kind)
  return operator(`{same} ${pick(random, comparisons)} {same}`, subject, constant)
}

function columnPredicate(random: Random, source: Source): string {
  const column =
    source.keyColumns.length > 0 && chance(random, 25) ? source.keyColumns[0]! : pick(random, source.columns)
  const { name, type } = column
  const not = chance(random, 25) ? 'NOT ' : ''
  const value = () => operandFor(random, source, column)
  if (type.collation !== undefined && chance(random, type.family === 'string' ? 30 : 10))
    return `${name} ${not}LIKE ${likePattern(random, source, column)}`
  const kind = randomBelow(random, 90)
  if (kind < 45) return `${name} ${pick(random, comparisons)} ${value()}`
  if (kind < 52) return `${value()} ${pick(random, comparisons)} ${name}`
  if (kind < 69) return `${name} ${not}IN (${several(random, 2, 5, value).join(', ')})`
  if (kind < 76) return `${name} ${not}BETWEEN ${value()} AND ${value()}`
  if (kind < 84) return `${name} IS ${not}NULL`
  return `${not}${name}`
}

/** Returns something to compare the column with: mostly one of its values, else another type or another column. */
function operandFor(random: Random, source: Source, column: Column): string {
  const { family, collation } = column.type
  const kind = randomBelow(random, 100)
  if (kind < 12) return pick(random, foreignConstants[family])
  if (kind < 22) return similarColumn(random, source, column).name
  const value = randomValue(random, column)
  if (family === 'json') return `CAST(${value} AS JSON)`
  const canCollate = family === 'string' && collation!.startsWith('utf8') && value.startsWith("'")
  if (canCollate && kind < 30) return `${value} COLLATE utf8mb4_${pick(random, ['bin', 'general_ci', 'unicode_ci'])}`
  return value
}

function similarColumn(random: Random, { columns }: Source, column: Column): Column {
  const similar = columns.filter((other) => other !== column && other.type.family === column.type.family)
  return similar.length === 0 ? column : pick(random, similar)
}

function likePattern(random: Random, source: Source, column: Column): string {
  // The oracles decode binary strings as UTF-8. Their LIKE is right only if the pattern is valid UTF-8 and has no `_`.
  const isBinary = ({ type }: Column) => type.collation === 'binary'
  if (chance(random, 8)) {
    const other = similarColumn(random, source, column)
    if (!isBinary(column) && !isBinary(other)) return other.name
  }
  const piece = () => (chance(random, 55) ? pick(random, ['%', '%', '_']) : randomText(random, column.type.collation!))
  const pattern = several(random, 1, 4, piece).join('')
  return `${quote(isBinary(column) ? pattern.replaceAll('_', '%') : pattern)}${chance(random, 12) ? ` ESCAPE '${pick(random, ['|', 'a', '%'])}'` : ''}`
}
