import { type Random, randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import { chance, type Family } from './column-types.ts'
import type { Column } from './random-table.ts'

/** The types in which TiDB evaluates expressions. */
export type Kind = 'int' | 'decimal' | 'real' | 'string' | 'time' | 'duration' | 'json'

export interface Expression {
  readonly sql: string
  readonly kind: Kind
  /** Empty for a column or a constant. */
  readonly template: string
  readonly args: readonly Expression[]
}

const kindsByFamily: Readonly<Record<Family, Kind>> = {
  integer: 'int',
  decimal: 'decimal',
  real: 'real',
  string: 'string',
  time: 'time',
  duration: 'duration',
  json: 'json',
  enum: 'string',
  bit: 'int',
}

const lines = (text: string) => text.trim().split(/\s*\n\s*|\s+;\s+/)

const constants: Readonly<Record<Kind, readonly string[]>> = {
  int: lines(
    '0 ; 1 ; 2 ; 3 ; (-1) ; (-2) ; 7 ; 10 ; 64 ; 2021 ; 738000 ; 20210314 ; 9223372036854775807 ; 18446744073709551615',
  ),
  decimal: lines('0.0 ; 0.5 ; 1.50 ; (-2.5) ; 0.001 ; 12345.678 ; 20210314013000.5 ; 99999999999999999999.9'),
  real: lines('0e0 ; 0.5e0 ; 2.5e0 ; (-1.5e0) ; 1e-7 ; 59.25e0 ; 1e19'),
  string: lines(
    `'' ; 'a' ; 'A ' ; ' b' ; '1' ; '-2.5' ; '1e2x' ; '中文' ; '2021-03-14' ; '21-11-07 01:30:00.5' ; '12:30:05.5' ; '[1, "a"]'`,
  ),
  time: lines(
    "DATE '2021-01-03' ; DATE '2020-12-31' ; TIMESTAMP '2021-11-07 01:30:00' ; TIMESTAMP '1999-12-31 23:59:59.75'",
  ),
  duration: lines("TIME '00:00:00' ; TIME '12:30:00' ; TIME '-25:10:05.25'"),
  json: lines(`JSON_ARRAY(1, 'a', NULL) ; JSON_OBJECT('a', JSON_ARRAY(1, 2), 'c', 2.5)`),
}

/** Arguments that only make sense as one of a few constants. */
const choices: Readonly<Record<string, readonly string[]>> = {
  small: lines('0 ; 1 ; 2 ; 3 ; 5 ; -1 ; -2 ; 7'),
  base: lines('2 ; 10 ; 16 ; 36 ; -10 ; -16 ; 1'),
  precision: lines('0 ; 0 ; 1 ; 3 ; 6'),
  shape: lines('10 ; 5, 2 ; 20, 0 ; 30, 10 ; 65, 30'),
  compare: lines('= ; <> ; < ; <= ; > ; >= ; <=>'),
  path: lines(`'$' ; '$.a' ; '$.b' ; '$[0]' ; '$[1]' ; '$[5]' ; '$.a[0]' ; '$[0][0]' ; '$."c"'`),
  member: lines(`'$.a' ; '$.b' ; '$.c'`),
  paths: lines(`'$.*' ; '$[*]' ; '$**[0]' ; '$**.a' ; '$[0]', '$.a'`),
  format: lines(
    `'%Y-%m-%d' ; '%a %b %c %D %e %f' ; '%H %h %I %i %j %k %l' ; '%M %p %r %S %T' ; '%U %u %V %v %W %w %X %x %y %%'`,
  ),
}

/** `{same}` stands for one kind throughout a template, and `{any}` for a new one each time. */
const generic = lines(`
  IF({int}, {own}, {own}) ; IFNULL({own}, {own}) ; COALESCE({own}, {own}, {own})
  CASE WHEN {any} THEN {own} WHEN {int} THEN {own} END ; CASE {same} WHEN {same} THEN {own} ELSE {own} END
`)

/** True for a function that returns one of its arguments. */
export const isChoice = (template: string) => /^(IF|CASE|COALESCE)/.test(template)

const templates: Readonly<Record<Kind, readonly string[]>> = {
  int: lines(`
    {int} + {int} ; {int} - {int} ; {int} * {int} ; {int} % {int} ; -{int} ; ABS({int}) ; CEIL({int}) ; FLOOR({int}) ; ROUND({int})
    {int} & {int} ; {int} | {int} ; {int} ^ {int} ; ~{int} ; {int} << {int} ; {int} >> {small} ; SIGN({any})
    CAST({any} AS SIGNED) ; CAST({any} AS UNSIGNED) ; CAST({any} AS SIGNED) ; CRC32({string}) ; UNCOMPRESSED_LENGTH({string})
    {same} {compare} {same} ; {same} {compare} {same} ; {any} {compare} {any} ; {same} IN ({same}, {same})
    {any} XOR {any} ; {any} AND {any} ; {any} OR {any} ; NOT {any} ; {any} IS NULL ; {any} IS TRUE ; {any} IS FALSE
    LENGTH({any}) ; BIT_LENGTH({string}) ; CHAR_LENGTH({string}) ; ASCII({string}) ; STRCMP({string}, {string})
    FIELD({same}, {same}, {same}) ; JSON_LENGTH({json}) ; JSON_LENGTH({json}, {path})
    YEAR({time}) ; MONTH({time}) ; DAYOFMONTH({time}) ; DAYOFWEEK({time}) ; DAYOFYEAR({time}) ; WEEKOFYEAR({time})
    WEEK({time}) ; WEEK({time}, {small}) ; DATEDIFF({time}, {time})
    HOUR({duration}) ; MINUTE({duration}) ; SECOND({duration}) ; MICROSECOND({duration}) ; TIME_TO_SEC({duration})
  `),
  decimal: lines(`
    {decimal} + {decimal} ; {decimal} - {int} ; {decimal} * {decimal} ; {decimal} / {decimal} ; {int} / {int} ; {decimal} % {decimal}
    -{decimal} ; ABS({decimal}) ; CEIL({decimal}) ; FLOOR({decimal}) ; ROUND({decimal})
    CAST({any} AS DECIMAL({shape})) ; CAST({any} AS DECIMAL({shape})) ; CAST({any} AS DECIMAL({shape}))
  `),
  real: lines(`
    {real} + {any} ; {real} - {real} ; {real} * {real} ; {real} / {real} ; {real} % {real} ; -{real} ; ABS({real})
    CEIL({real}) ; FLOOR({real}) ; ROUND({real}) ; SQRT({real}) ; CAST({any} AS DOUBLE) ; CAST({any} AS DOUBLE) ; RAND({int})
    LN({real}) ; LOG({real}, {real}) ; LOG2({real}) ; LOG10({real}) ; EXP({real}) ; POW({real}, {small})
    SIN({real}) ; COS({real}) ; COT({real}) ; ASIN({real}) ; ACOS({real}) ; ATAN({real}) ; ATAN({real}, {real})
    DEGREES({real}) ; RADIANS({real})
  `),
  string: lines(`
    CONCAT({string}, {any}) ; CONCAT_WS({string}, {any}, {string}) ; REPLACE({string}, {string}, {string}) ; REVERSE({string})
    LTRIM({string}) ; RTRIM({string}) ; RIGHT({string}, {int}) ; SUBSTRING({string}, {small}) ; MID({string}, {small}, {int})
    HEX({any}) ; SPACE({int} % 5) ; ELT({int}, {string}, {any}) ; CONV({string}, {base}, {base}) ; MD5({any}) ; SHA1({string})
    CAST({any} AS CHAR) ; CAST({any} AS CHAR(3)) ; CAST({any} AS BINARY) ; CAST({any} AS BINARY(6))
    MONTHNAME({time}) ; DATE_FORMAT({time}, {format}) ; JSON_TYPE({json}) ; JSON_UNQUOTE({json})
    JSON_UNQUOTE(JSON_EXTRACT({json}, {member})) ; JSON_UNQUOTE(JSON_EXTRACT({json}, {member})) ; JSON_UNQUOTE(JSON_EXTRACT({json}, {member}))
  `),
  time: lines(`
    DATE({time}) ; CAST({any} AS DATE) ; CAST({any} AS DATETIME({precision})) ; CAST({any} AS DATETIME({precision}))
    CAST(CAST({time} AS CHAR) AS DATETIME({precision})) ; CAST({time} + 0 AS DATETIME({precision}))
    FROM_DAYS({int}) ; MAKEDATE({int}, {int})
  `),
  duration: lines(`
    CAST({any} AS TIME({precision})) ; CAST({any} AS TIME({precision})) ; MAKETIME({int}, {int}, {real})
    CAST(CAST({duration} AS CHAR) AS TIME({precision})) ; CAST({duration} + 0 AS TIME({precision}))
  `),
  json: lines(`
    JSON_EXTRACT({json}, {path}) ; JSON_EXTRACT({json}, {paths}) ; JSON_ARRAY({any}, {any}) ; JSON_OBJECT('a', {any}, 'b', {json})
    JSON_SET({json}, {path}, {any}) ; JSON_INSERT({json}, {path}, {any}) ; JSON_REMOVE({json}, {path}) ; JSON_MERGE({json}, {json})
    CAST({any} AS JSON) ; CAST(CAST({json} AS CHAR) AS JSON) ; JSON_OBJECT({string}, {any})
  `),
}
const kinds = Object.keys(templates) as Kind[]

export function randomKind(random: Random): Kind {
  return pick(random, kinds)
}

export function constantOf(random: Random, kind: Kind): string {
  return pick(random, constants[kind])
}

function leaf(random: Random, columns: readonly Column[], kind: Kind, mayBeConstant: boolean): Expression {
  const readsText = chance(random, 50)
  const matching = columns.filter(
    ({ type }) => kindsByFamily[type.family] === kind || (readsText && type.holds === kind),
  )
  if (mayBeConstant && (matching.length === 0 || chance(random, 35)))
    return { sql: chance(random, 4) ? 'NULL' : constantOf(random, kind), kind, template: '', args: [] }
  // A column of another type makes TiDB add a cast.
  const { name, type } = pick(random, matching.length > 0 ? matching : columns)
  const column = { sql: name, kind: kindsByFamily[type.family], template: '', args: [] }
  if (kind !== 'json' || matching.length > 0) return column
  return { sql: `JSON_ARRAY(${name})`, kind, template: 'JSON_ARRAY({any})', args: [column] }
}

/** The text of a call with other SQL in the places of its arguments. */
export function withArguments({ sql, args }: Expression, replacements: readonly string[]): string {
  let result = ''
  let rest = sql
  for (const [index, arg] of args.entries()) {
    const start = rest.indexOf(arg.sql)
    result += rest.slice(0, start) + replacements[index]
    rest = rest.slice(start + arg.sql.length)
  }
  return result + rest
}

/** An expression with functions that are nested up to `depth` levels deep. It uses at least one column. */
export function randomExpression(random: Random, columns: readonly Column[], kind: Kind, depth: number): Expression {
  const template = pick(random, chance(random, 18) ? generic : templates[kind]).replaceAll('{own}', `{${kind}}`)
  const same = randomKind(random)
  const args: Expression[] = []
  const sql = template.replace(/\{(\w+)\}/g, (_, name: string) => {
    if (name in choices) return pick(random, choices[name]!)
    const isFree = name === 'any' || (name !== 'json' && chance(random, 8))
    const argKind = isFree ? randomKind(random) : name === 'same' ? same : (name as Kind)
    const isNested = randomBelow(random, depth + 1) > 1
    args.push(
      isNested
        ? randomExpression(random, columns, argKind, depth - 1)
        : leaf(random, columns, argKind, args.length > 0),
    )
    return args.at(-1)!.sql
  })
  return { sql: `(${sql})`, kind, template, args }
}
