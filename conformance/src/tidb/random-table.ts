import { type Random, randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import { type ColumnType, chance, randomColumnType, realisticTypes, several } from './column-types.ts'

export interface Column {
  readonly name: string
  readonly type: ColumnType
  readonly isNullable: boolean
  /** Literals that most rows take their value from, so that conditions match and groups have several rows. */
  readonly commonValues: readonly string[]
}

export interface Index {
  readonly name: string
  readonly columns: readonly Column[]
}

/** A random table. Its first column, `id`, is unique and not null. */
export interface RandomTable {
  readonly name: string
  readonly columns: readonly Column[]
  readonly indexes: readonly Index[]
  /** The expression of an index named `e`, if there is one. */
  readonly indexedExpression: string | undefined
  /** Create and fill the table. They need an empty `sql_mode`, and the time zone UTC. */
  readonly statements: readonly string[]
  /** Split the table and its indexes into regions. */
  readonly splits: readonly string[]
}

export function randomTable(random: Random, name: string): RandomTable {
  const rowCount = pick(random, [0, 3, 30, 30, 60, 60, 60, 60, 100, 100, 100, 200])
  const isUnsigned = chance(random, 25)
  const ids = randomIds(rowCount, isUnsigned)
  const idType: ColumnType = {
    sql: isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT',
    family: 'integer',
    literal: (random) => pick(random, [...ids, '0']),
  }
  const id: Column = { name: 'id', type: idType, isNullable: false, commonValues: ['1', '7'] }
  const realistic = Object.entries(realisticTypes).map(([name, type]) => randomColumn(random, name, type))
  const initial = [id, ...several(random, 6, 10, (index) => randomColumn(random, `c${index}`)), ...realistic]
  const added = several(random, 0, 2, (index) => randomColumn(random, `added${index}`))
  const columns = [...initial, ...added]
  const partitioning = chance(random, 25) ? pick(random, partitionings) : ''
  const { definitions, indexes, hasCommonHandle } = randomKeys(random, initial, partitioning !== '')

  const virtual = chance(random, 35) ? [virtualColumn] : []
  const source = pick(random, initial).name
  definitions.push(...virtual.map(({ name }) => `${name} INT AS (LENGTH(${source}) + id % 3) VIRTUAL`))
  const text = initial.find(({ type }) => type.sql.startsWith('VARCHAR') && type.collation!.startsWith('utf8'))
  const indexedExpression =
    text && chance(random, 50) ? `${pick(random, ['REVERSE', 'LOWER'])}(${text.name})` : undefined
  if (indexedExpression !== undefined) definitions.push(`KEY e ((${indexedExpression}))`)

  const firstCount = added.length === 0 ? rowCount : Math.ceil(rowCount * 0.6)
  const changed = pick(random, columns.slice(1))
  const statements = [
    `CREATE TABLE ${name} (${[...initial.map(definitionOf), ...definitions].join(', ')})${partitioning}`,
    ...insert(random, name, initial, ids.slice(0, firstCount)),
    ...added.map((column) => `ALTER TABLE ${name} ADD COLUMN ${definitionOf(column)}${defaultOf(random, column)}`),
    ...insert(random, name, columns, ids.slice(firstCount)),
    // Older versions and deleted rows, which a scan must skip. With one row each, the order of updates cannot matter.
    ...several(random, 0, 3, () => {
      const assignment = `${changed.name} = ${randomValue(random, changed)}`
      return `UPDATE IGNORE ${name} SET ${assignment} WHERE id = ${idType.literal(random)}`
    }),
    `DELETE FROM ${name} WHERE id % 13 = 5`,
    // With the extremes of DOUBLE in a histogram, TiDB's cost estimates overflow and it finds no plan (error 1815).
    ...(chance(random, 50) && !columns.some(({ type }) => type.family === 'real' && type.hasWideRange)
      ? [`ANALYZE TABLE ${name} WITH 4 BUCKETS, 2 TOPN`]
      : []),
  ]
  const regionCount = partitioning === '' ? pick(random, [1, 1, 1, 2, 2, 3, 3, 12]) : 1
  const splitStatements = splits(random, name, regionCount, hasCommonHandle, indexes)
  return { name, columns: [...columns, ...virtual], indexes, indexedExpression, statements, splits: splitStatements }
}

const virtualColumn: Column = {
  name: 'virtual0',
  type: { sql: 'INT', family: 'integer', literal: (random) => `${randomBelow(random, 12)}` },
  isNullable: true,
  commonValues: ['1', '2'],
}

const partitionings = [
  ' PARTITION BY HASH (id) PARTITIONS 3',
  ' PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (9), PARTITION p1 VALUES LESS THAN (40), PARTITION p2 VALUES LESS THAN MAXVALUE)',
]

function randomIds(count: number, isUnsigned: boolean): string[] {
  const half = 2n ** 63n
  const edges = isUnsigned ? [half - 1n, half, 2n * half - 1n] : [1n - half, -1n, half - 1n]
  return Array.from({ length: count }, (_, index) => `${(index % 10 === 2 && edges[(index - 2) / 10]) || index}`)
}

function randomColumn(random: Random, name: string, type = randomColumnType(random)): Column {
  return { name, type, isNullable: chance(random, 70), commonValues: several(random, 3, 9, () => type.literal(random)) }
}

/** Returns a literal that is likely to occur in the column. */
export function randomValue(random: Random, { type, isNullable, commonValues }: Column): string {
  if (isNullable && chance(random, 12)) return 'NULL'
  return chance(random, 65) ? pick(random, commonValues) : type.literal(random)
}

function definitionOf({ name, type, isNullable }: Column): string {
  return `${name} ${type.sql} ${isNullable ? 'NULL' : 'NOT NULL'}`
}

function defaultOf(random: Random, { type, commonValues }: Column): string {
  // A default that does not fit is an error, even with an empty `sql_mode`.
  const fitting = commonValues.filter((value) => type.family !== 'string' || /^'[^\\]{0,1}'$/u.test(value))
  return type.isLarge || fitting.length === 0 || chance(random, 25) ? '' : ` DEFAULT ${pick(random, fitting)}`
}

function randomKeys(random: Random, columns: readonly Column[], isPartitioned: boolean) {
  const id = columns[0]!
  const candidates = columns.slice(1).filter(({ type }) => type.family !== 'json')
  const partOf = ({ name, type }: Column): string =>
    type.family === 'string' && (type.isLarge || chance(random, 30)) ? `${name}(${1 + randomBelow(random, 3)})` : name
  const definitions: string[] = []
  const indexes: Index[] = []
  const add = (name: string, kind: string, parts: readonly Column[], suffix = ''): void => {
    definitions.push(`${kind} (${parts.map(partOf).join(', ')})${suffix}`)
    indexes.push({ name, columns: parts })
  }

  const leading = candidates.filter(({ isNullable }) => !isNullable)
  const primary = leading.length > 0 && chance(random, 50) ? [pick(random, leading), id] : [id]
  const clustering = pick(random, ['CLUSTERED', 'CLUSTERED', 'CLUSTERED', 'NONCLUSTERED', undefined])
  if (clustering !== undefined) add('`PRIMARY`', 'PRIMARY KEY', primary, ` ${clustering}`)
  for (let index = 0, count = 1 + randomBelow(random, 4); index < count; index++) {
    const parts = [...new Set(several(random, 1, 3, () => pick(random, candidates)))]
    const isUnique = chance(random, 30)
    // A unique key includes the partitioning column. Without `id` it rejects rows, so it needs several columns.
    if (isUnique && (isPartitioned || parts.length < 3)) parts.push(id)
    add(`i${index}`, `${isUnique ? 'UNIQUE ' : ''}KEY i${index}`, parts)
  }
  return { definitions, indexes, hasCommonHandle: clustering === 'CLUSTERED' && primary.length > 1 }
}

function insert(random: Random, table: string, columns: readonly Column[], ids: readonly string[]): string[] {
  const rows = ids.map((id) => `(${[id, ...columns.slice(1).map((column) => randomValue(random, column))].join(', ')})`)
  return rows.length === 0
    ? []
    : [`INSERT IGNORE INTO ${table} (${columns.map(({ name }) => name).join(', ')}) VALUES ${rows.join(', ')}`]
}

function splits(random: Random, table: string, count: number, hasCommonHandle: boolean, indexes: readonly Index[]) {
  if (count === 1) return []
  const points = (make: () => string) => several(random, count - 1, count - 1, () => `(${make()})`).join(', ')
  const keyOf = ({ columns }: Index) => columns.map(({ type }) => type.literal(random)).join(', ')
  const secondary = pick(
    random,
    indexes.filter(({ name }) => name.startsWith('i')),
  )
  return [
    `SPLIT TABLE ${table} BY ${points(() => (hasCommonHandle ? keyOf(indexes[0]!) : `${randomBelow(random, 60)}`))}`,
    `SPLIT TABLE ${table} INDEX ${secondary.name} BY ${points(() => keyOf(secondary))}`,
  ]
}
