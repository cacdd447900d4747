import { type Random, randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import { dateText, documentText, nameText, numberText } from './realistic-text.ts'

export type Family = 'integer' | 'decimal' | 'real' | 'string' | 'time' | 'duration' | 'json' | 'enum' | 'bit'

/** The type of a column in a random table, with a source of its values. */
export interface ColumnType {
  readonly sql: string
  readonly family: Family
  /** Set for strings, ENUM and SET. */
  readonly collation?: string
  /** Set for TEXT and BLOB, which have no default and need a prefix length in an index. */
  readonly isLarge?: boolean
  /** Set if the values are so far apart that their floating-point sum depends entirely on the order. */
  readonly hasWideRange?: boolean
  /** Set for a string column whose values are meant to be converted to this kind. */
  readonly holds?: 'time' | 'real'
  /** Returns a literal of this type. */
  literal(random: Random): string
}

export const collations = [
  'binary',
  'ascii_bin',
  'latin1_bin',
  'utf8_bin',
  'utf8_general_ci',
  'utf8_unicode_ci',
  'utf8mb4_bin',
  'utf8mb4_general_ci',
  'utf8mb4_unicode_ci',
  'gbk_bin',
  'gbk_chinese_ci',
] as const

export function charsetOf(collation: string): string {
  return collation.split('_')[0]!
}

export function chance(random: Random, percent: number): boolean {
  return randomBelow(random, 100) < percent
}

/** Calls `make` from `min` to `max` times. */
export function several<T>(random: Random, min: number, max: number, make: (index: number) => T): T[] {
  return Array.from({ length: min + randomBelow(random, max - min + 1) }, (_, index) => make(index))
}

export function quote(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "''").replaceAll('\0', '\\0').replaceAll('\t', '\\t')}'`
}

const asciiPieces = [...'aaAAbBsSzZ  \t\0%_\\|', 'ss', 'ab', 'abcdefgh', '1', '0', '-2.5']
const gbkPieces = [...asciiPieces, ...'中文啊阿丂éêüａＡ']
const bmpPieces = [...asciiPieces, ...'ßäÄéÉæÆıİǆﬁ中文ａ\u00a0\u0301\u200b\u3000\ufdfa\ufffd\uffff', 'ae']
const piecesByCharset: Readonly<Record<string, readonly string[]>> = {
  binary: [...asciiPieces, ...'é中😀'],
  ascii: asciiPieces,
  latin1: [...asciiPieces, ...'éÉßÿ'],
  utf8: bmpPieces,
  utf8mb4: [...bmpPieces, ...'😀😁\u{10000}\u{10ffff}'],
  gbk: gbkPieces,
}

/** Short strings from a small alphabet, so that many are equal, or equal in some collation. */
export function randomText(random: Random, collation: string): string {
  const pieces = piecesByCharset[charsetOf(collation)]!
  return several(random, 0, chance(random, 80) ? 2 : 5, () => pick(random, pieces)).join('')
}

function integerType(random: Random): ColumnType {
  const sizes = { TINYINT: 8n, SMALLINT: 16n, MEDIUMINT: 24n, INT: 32n, BIGINT: 64n }
  const [name, bits] = pick(random, [...Object.entries(sizes), ['BIGINT', 64n] as const])
  const isUnsigned = chance(random, 40)
  const half = 1n << (bits - 1n)
  const [min, max] = isUnsigned ? [0n, 2n * half - 1n] : [-half, half - 1n]
  const edges = [min, min + 1n, max - 1n, max, half - 1n, half, 127n, 128n, 255n, 256n, -129n, 65_536n]
  const valid = [...edges, 2n ** 53n, 2n ** 53n + 1n, -(2n ** 53n) - 1n].filter((each) => each >= min && each <= max)
  return {
    sql: `${name}${isUnsigned ? ' UNSIGNED' : ''}`,
    family: 'integer',
    literal: (random) => `${chance(random, 30) ? pick(random, valid) : randomBelow(random, 12) - (isUnsigned ? 0 : 4)}`,
  }
}

function decimalType(random: Random): ColumnType {
  const shapes = ['5,2', '10,0', '9,9', '15,4', '18,9', '20,0', '30,10', '38,19', '65,0', '65,30']
  const shape = pick(random, shapes)
  const [precision, scale] = shape.split(',').map(Number) as [number, number]
  const isUnsigned = chance(random, 15)
  const literal = (random: Random): string => {
    const digits = (count: number) => several(random, 0, count, () => randomBelow(random, 10)).join('')
    const [whole, fraction] = pick(random, [
      () => ['9'.repeat(precision - scale), '9'.repeat(scale)],
      () => ['', scale === 0 ? '' : '1'.padStart(scale, '0')],
      () => [digits(precision - scale), digits(scale)],
      () => [digits(Math.min(1, precision - scale)), scale === 0 ? '' : pick(random, ['', '5', '50'])],
      () => [digits(Math.min(1, precision - scale)), ''],
    ])()
    return `${!isUnsigned && chance(random, 35) ? '-' : ''}${whole || '0'}${fraction ? `.${fraction}` : ''}`
  }
  return { sql: `DECIMAL(${shape})${isUnsigned ? ' UNSIGNED' : ''}`, family: 'decimal', literal }
}

function realType(random: Random): ColumnType {
  const sql = pick(random, ['FLOAT', 'DOUBLE'])
  const hasWideRange = chance(random, 50)
  const limits = sql === 'FLOAT' ? ['3.4e38', '-3.4e38', '1e-37'] : ['1.7e308', '-1.7e308', '5e-324']
  const edges = [...limits, '0.1e0', '-0.3e0', '16777217e0', '9007199254740992e0', '1.8446744073709552e19']
  return {
    sql,
    family: 'real',
    hasWideRange,
    literal: (random) =>
      hasWideRange && chance(random, 40) ? pick(random, edges) : `${(randomBelow(random, 33) - 12) / 4}e0`,
  }
}

function stringType(random: Random): ColumnType {
  const collation = pick(random, collations)
  const kind = randomBelow(random, 5)
  const names = collation === 'binary' ? ['BLOB', 'BINARY(4)', 'VARBINARY(40)'] : ['TEXT', 'CHAR(12)', 'VARCHAR(40)']
  const suffix = collation === 'binary' ? '' : ` CHARACTER SET ${charsetOf(collation)} COLLATE ${collation}`
  return {
    sql: `${names[Math.min(kind, 2)]}${suffix}`,
    family: 'string',
    collation,
    isLarge: kind === 0,
    literal: (random) =>
      collation === 'binary' && chance(random, 25)
        ? pick(random, ["x'ff'", "x'00'", "x'80ff00'", "x'61c3'", "x'e4b8'"])
        : quote(randomText(random, collation)),
  }
}

/** Around the changes of daylight saving time in New York, Berlin and Lord Howe, both in UTC and in local time. */
const instants = [
  ...['01:30', '02:30', '03:00', '06:59', '07:00'].map((time) => `2021-03-14 ${time}:00`),
  ...['01:15', '01:30', '05:30', '05:45', '06:15', '06:30'].map((time) => `2021-11-07 ${time}:00`),
  ...['00:30', '01:30', '02:30'].map((time) => `2021-10-31 ${time}:00`),
  ...['2021-04-03 14:45:00', '2021-04-03 15:15:00', '1988-07-01 12:00:00', '2020-02-29 23:59:59'],
  ...['2021-07-01 00:00:00', '1970-01-01 00:00:01', '2038-01-19 03:14:07', '0000-00-00 00:00:00'],
]

function withFraction(random: Random, text: string, places: number): string {
  if (places === 0 || /^(0000|2038|-?838)/.test(text) || chance(random, 60)) return `'${text}'`
  return `'${text}.${pick(random, ['5', '000001', '999999', '123456']).slice(0, places)}'`
}

function timeType(random: Random): ColumnType {
  const name = pick(random, ['DATE', 'DATETIME', 'TIMESTAMP', 'TIMESTAMP'])
  const places = pick(random, [0, 0, 3, 6])
  const wider = ['1000-01-01 00:00:00', '9999-12-31 23:59:59', '2021-00-00 00:00:00', '0001-01-01 00:00:00']
  const values = name === 'TIMESTAMP' ? instants : [...instants, ...wider]
  if (name === 'DATE')
    return { sql: name, family: 'time', literal: (random) => `'${pick(random, values).slice(0, 10)}'` }
  return {
    sql: `${name}(${places})`,
    family: 'time',
    literal: (random) => withFraction(random, pick(random, values), places),
  }
}

function durationType(random: Random): ColumnType {
  const places = pick(random, [0, 2, 6])
  const values = ['00:00:00', '00:00:01', '-00:00:01', '12:30:00', '24:00:00', '-25:10:05', '838:59:59', '-838:59:59']
  return {
    sql: `TIME(${places})`,
    family: 'duration',
    literal: (random) => withFraction(random, pick(random, values), places),
  }
}

function yearType(): ColumnType {
  return { sql: 'YEAR', family: 'integer', literal: (random) => `${pick(random, [0, 1901, 1999, 2000, 2021, 2155])}` }
}

/** No two are equal as JSON, so MIN and MAX have one answer. */
const documents = [
  ...['null', 'true', 'false', '0', '1', '-1', '2.0', '2.5', '9007199254740993', '18446744073709551615'],
  ...['""', '"a"', '"A"', '"a "', '"1"', '"中"', '[]', '[1]', '[1, 2]', '[1, "a"]', '[[1], null]', '[2.0]'],
  ...['{}', '{"a": 1}', '{"a": 2}', '{"b": 1}', '{"a": 1, "b": [true]}'],
]

function jsonType(): ColumnType {
  return { sql: 'JSON', family: 'json', isLarge: true, literal: (random) => quote(pick(random, documents)) }
}

function enumType(random: Random): ColumnType {
  const collation = pick(random, ['utf8mb4_bin', 'utf8mb4_general_ci', 'utf8mb4_unicode_ci', 'gbk_chinese_ci'])
  // The order of the names is not that of their numbers.
  const names = ['z', 'B', 'a', '中', '2', 'ss']
  const isSet = chance(random, 40)
  const value = (random: Random) => (isSet ? names.filter(() => chance(random, 25)).join(',') : pick(random, names))
  return {
    sql: `${isSet ? 'SET' : 'ENUM'}(${names.map(quote).join(', ')}) CHARACTER SET ${charsetOf(collation)} COLLATE ${collation}`,
    family: 'enum',
    collation,
    literal: (random) => quote(value(random)),
  }
}

function bitType(random: Random): ColumnType {
  const bits = pick(random, [1n, 7n, 8n, 17n, 64n])
  const values = [0n, 1n, 2n, 49n, 97n, 256n, 1n << (bits - 1n), -1n].map((value) =>
    BigInt.asUintN(Number(bits), value),
  )
  return { sql: `BIT(${bits})`, family: 'bit', literal: (random) => `${pick(random, values)}` }
}

const text = {
  sql: 'VARCHAR(60) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin',
  family: 'string',
  collation: 'utf8mb4_bin',
} as const

/** Columns with text as applications store it, by name. Every table has them. */
export const realisticTypes: Readonly<Record<string, ColumnType>> = {
  created: { ...text, holds: 'time', hasWideRange: true, literal: (random) => quote(dateText(random)) },
  note: {
    ...text,
    holds: 'real',
    hasWideRange: true,
    literal: (random) => quote(pick(random, [numberText, nameText])(random)),
  },
  document: { ...jsonType(), literal: (random) => quote(documentText(random)) },
}

const typeFactories = [
  ...[integerType, integerType, integerType, decimalType, decimalType, realType],
  ...[stringType, stringType, stringType, stringType, stringType, stringType],
  ...[timeType, timeType, timeType, durationType, yearType, jsonType, enumType, bitType],
]

export function randomColumnType(random: Random): ColumnType {
  return pick(random, typeFactories)(random)
}
