import { Executor, Expr, FieldType } from '@stratakv/proto/tipb'
import { aggregate, call, column, hashAgg, int, type Query, text, varchar, where } from './requests.ts'

/** A table with the columns `id`, `s` and `u`. All strings are in hex. */
export interface ByteTable {
  readonly name: string
  readonly type: string
  readonly values: readonly (string | null)[]
}

/** Includes lone, truncated, overlong and surrogate sequences, but no valid character of more than one byte. */
const invalidUtf8 = [
  null,
  '',
  ...'61 41 6120 25 5f 5c 80 ff ff fe c0a8 acd9 c0a84101 c3 61c3 e4b8 eda080 f4908080 ff25 31ff 2032e4 30ff'.split(' '),
]
/** Zero bytes, valid characters including U+FFFD, and digits after Unicode spaces. */
const otherBytes = '00 6100 c3a9 c389 c3a90001 e4b8ad efbfbd f09f9880 c2a034 e3808038 0935'.split(' ')

export const binaryTable: ByteTable = { name: 'bytes', type: 'VARBINARY(8)', values: [...invalidUtf8, ...otherBytes] }
/** MariaDB cannot store invalid UTF-8 in a utf8mb4 column, whereas TiDB can. Both can in a latin1 column. */
export const textTable: ByteTable = { name: 'texts', type: 'VARCHAR(8) COLLATE latin1_bin', values: invalidUtf8 }

export const rowsOf = ({ values }: ByteTable) => values.map((s, id) => [id, s, values.at(id - 1)!] as const)

export function createStatements(table: ByteTable): string[] {
  const { name, type } = table
  const rows = rowsOf(table).map(
    ([id, ...strings]) => `(${id}, ${strings.map((hex) => (hex === null ? 'NULL' : `x'${hex}'`))})`,
  )
  return [`CREATE TABLE ${name} (id INT PRIMARY KEY, s ${type}, u ${type})`, `INSERT INTO ${name} VALUES ${rows}`]
}

/** Values of `ScalarFuncSig`, `ExprType` and `ExecType`. */
const comparisons = { '<': 103, '<=': 113, '>': 123, '>=': 133, '=': 143, '<>': 153, '<=>': 163 }
const signatures = { and: 3101, or: 3102, not: 3104, isNull: 3114, in: 4004, like: 4310 }
const aggregates = { count: 3001, sum: 3002, avg: 3003, min: 3004, max: 3005, firstRow: 3006 }
const topNType = 4
const double = FieldType.create({ tp: 5 })

const patterns =
  '% _ __ ___ ____ _%_ 61 61_ c0a8% c3% c3_ %a9 %a9% %b8% _b8_ %80 %80%80% ff fe% %ff %00% 5c% 5c_ ff5c% 5cff %5c'

/** Every operator, aggregate and order that a store applies to strings, as SQL and as the request for it. */
export function byteQueries(table: ByteTable, collation: number): Map<string, Query> {
  const field = varchar(collation)
  const id = column(0)
  const s = column(1, field)
  const u = column(2, field)
  const constant = (hex: string) => Expr.create({ ...text(''), val: Buffer.from(hex, 'hex'), fieldType: field })
  const apply = (signature: number, ...args: Expr[]) => call(signature, args, field.collate)
  const like = (pattern: Expr, escapeCharacter = '\\') =>
    apply(signatures.like, s, pattern, int(escapeCharacter.charCodeAt(0)))
  const queries = new Map<string, Query>()
  const add = (results: string, clauses: string, executor: Executor, outputOffsets = [0]) =>
    queries.set(`SELECT ${results} FROM ${table.name} ${clauses}`.trim(), { executors: [executor], outputOffsets })
  const filter = (sql: string, condition: Expr) => add('id', `WHERE ${sql} ORDER BY id`, where(condition))

  for (const [operator, signature] of Object.entries(comparisons)) {
    for (const hex of ['', '61', 'c3', 'fe']) filter(`s ${operator} x'${hex}'`, apply(signature, s, constant(hex)))
    filter(`s ${operator} u`, apply(signature, s, u))
  }
  for (const pattern of [...patterns.split(' '), 'c3a9%', 'efbfbd']) {
    const hex = pattern.replaceAll('%', '25').replaceAll('_', '5f')
    filter(`s LIKE x'${hex}'`, like(constant(hex)))
  }
  filter('s LIKE u', like(u))
  filter("s LIKE x'ff7c25' ESCAPE '|'", like(constant('ff7c25'), '|'))
  filter("s NOT LIKE x'c025'", apply(signatures.not, like(constant('c025'))))
  const inList = apply(signatures.in, s, ...['fe', '61', 'c0a8'].map(constant), u)
  filter("s IN (x'fe', x'61', x'c0a8', u)", inList)
  filter("s NOT IN (x'fe', x'61', x'c0a8', u)", apply(signatures.not, inList))
  filter('s IS NULL', apply(signatures.isNull, s))
  filter('s', s)
  filter('s AND u', apply(signatures.and, s, u))
  filter('s OR u', apply(signatures.or, s, u))

  for (const desc of [false, true]) {
    const topN = {
      orderBy: [
        { expr: s, desc },
        { expr: id, desc: false },
      ],
      limit: 20n,
    }
    add('id', `ORDER BY s ${desc ? 'DESC' : 'ASC'}, id LIMIT 20`, Executor.create({ tp: topNType, topN }))
  }
  const total = (type: number, result?: FieldType) => hashAgg({ aggFunc: [aggregate(type, s, result)] })
  add('COUNT(s)', '', total(aggregates.count))
  add('HEX(MIN(s))', '', total(aggregates.min, field))
  add('HEX(MAX(s))', '', total(aggregates.max, field))
  add('SUM(s)', '', total(aggregates.sum, double))
  // The partial result of AVG is a count and a sum.
  add('COUNT(s), SUM(s)', '', total(aggregates.avg, double), [0, 1])
  // A store groups by bytes, and TiDB then merges the groups that differ only in trailing spaces.
  const groups = hashAgg({
    aggFunc: [aggregate(aggregates.firstRow, s, field), aggregate(aggregates.count, id)],
    groupBy: [s],
  })
  add('HEX(MIN(s)), COUNT(id)', `GROUP BY ${table === binaryTable ? 's' : 'HEX(s)'} ORDER BY MIN(id)`, groups, [0, 1])
  return queries
}
