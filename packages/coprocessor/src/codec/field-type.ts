import type { ColumnInfo, FieldType } from '@stratakv/proto/tipb'
import { unsupported } from '../errors.ts'

/** MySQL's column types, by their numbers in its client protocol. */
export const mysqlType = { float: 4, timestamp: 7, date: 10, year: 13, varchar: 15, bit: 16, varString: 253 } as const

/** How the values of a column type are represented and compared. */
export type ValueType = 'null' | 'int' | 'real' | 'decimal' | 'string' | 'time' | 'duration' | 'json' | 'enum' | 'set'

const typeNumbers: Record<ValueType, readonly number[]> = {
  null: [6],
  int: [1, 2, 3, 8, 9, 13, 16],
  real: [4, 5],
  decimal: [246],
  string: [15, 249, 250, 251, 252, 253, 254, 255],
  time: [7, 10, 12],
  duration: [11],
  json: [245],
  enum: [247],
  set: [248],
}
const valueTypes = new Map(
  Object.entries(typeNumbers).flatMap(([type, numbers]) => numbers.map((tp) => [tp, type as ValueType] as const)),
)

export function valueTypeOf({ tp }: FieldType | ColumnInfo): ValueType {
  const type = valueTypes.get(tp)
  if (type === undefined) throw unsupported(`the column type ${tp}`)
  return type
}

export function isUnsigned({ flag }: FieldType | ColumnInfo): boolean {
  return (flag & 32) !== 0
}
