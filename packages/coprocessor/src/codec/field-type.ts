import type { ColumnInfo, FieldType } from '@stratakv/proto/tipb'
import { unsupported } from '../errors.ts'

/** MySQL's column types, by their numbers in its client protocol. */
export const mysqlType = {
  tiny: 1,
  short: 2,
  long: 3,
  float: 4,
  double: 5,
  null: 6,
  timestamp: 7,
  longLong: 8,
  int24: 9,
  date: 10,
  duration: 11,
  datetime: 12,
  year: 13,
  varchar: 15,
  bit: 16,
  json: 245,
  newDecimal: 246,
  enum: 247,
  set: 248,
  tinyBlob: 249,
  mediumBlob: 250,
  longBlob: 251,
  blob: 252,
  varString: 253,
  string: 254,
  geometry: 255,
} as const

/** MySQL's IDs of the collations that TiDB 6.1 implements. */
export const collationId = {
  gbkChineseCi: 28,
  utf8GeneralCi: 33,
  utf8mb4GeneralCi: 45,
  utf8mb4Bin: 46,
  latin1Bin: 47,
  binary: 63,
  asciiBin: 65,
  utf8Bin: 83,
  gbkBin: 87,
  utf8UnicodeCi: 192,
  utf8mb4UnicodeCi: 224,
} as const

/** The bits of a field type's flags that affect a value. */
export const fieldFlag = { unsigned: 32, parseToJson: 1 << 18, boolean: 1 << 19 } as const

/** How the values of a column type are represented and compared. */
export type ValueType = 'null' | 'int' | 'real' | 'decimal' | 'string' | 'time' | 'duration' | 'json' | 'enum' | 'set'

const columnTypes: Record<ValueType, readonly (keyof typeof mysqlType)[]> = {
  null: ['null'],
  int: ['tiny', 'short', 'long', 'longLong', 'int24', 'year', 'bit'],
  real: ['float', 'double'],
  decimal: ['newDecimal'],
  string: ['varchar', 'tinyBlob', 'mediumBlob', 'longBlob', 'blob', 'varString', 'string', 'geometry'],
  time: ['timestamp', 'date', 'datetime'],
  duration: ['duration'],
  json: ['json'],
  enum: ['enum'],
  set: ['set'],
}
const valueTypes = new Map<number, ValueType>(
  Object.entries(columnTypes).flatMap(([type, names]) =>
    names.map((name) => [mysqlType[name], type as ValueType] as const),
  ),
)

export function valueTypeOf({ tp }: FieldType | ColumnInfo): ValueType {
  const type = valueTypes.get(tp)
  if (type === undefined) throw unsupported(`the column type ${tp}`)
  return type
}

export function isUnsigned({ flag }: FieldType | ColumnInfo): boolean {
  return (flag & fieldFlag.unsigned) !== 0
}

export function isBinary({ collate }: FieldType): boolean {
  return Math.abs(collate) === collationId.binary
}

/** The number of digits in the fraction of a second. */
export function precisionOf({ tp, decimal }: FieldType): number {
  return tp === mysqlType.date ? 0 : Math.min(Math.max(decimal, 0), 6)
}
