import type { FieldType } from '@stratakv/proto/tipb'
import { decimalToReal, formatDecimal } from '../codec/decimal-math.ts'
import { formatDuration } from '../codec/duration.ts'
import { fieldFlag, isBinary, isUnsigned, mysqlType } from '../codec/field-type.ts'
import {
  type Json,
  jsonDouble,
  jsonDuration,
  jsonInt,
  jsonLiteral,
  jsonOpaque,
  jsonString,
  jsonTime,
} from '../codec/json.ts'
import { formatJson, parseJson } from '../codec/json-text.ts'
import { bytesOf } from '../codec/text.ts'
import { formatTime } from '../codec/time.ts'
import type { Evaluation } from './evaluation.ts'
import { convert, type Getter, getterAs, type Operand } from './operand.ts'

/** The fewest digits that identify the number, without an exponent. */
export function formatReal(value: number, isFloat = false): string {
  if (value < 0 || Object.is(value, -0)) return `-${formatReal(-value, isFloat)}`
  let shortest = value.toExponential()
  for (let count = 0; isFloat && count < 9; count++) {
    if (Math.fround(Number(value.toExponential(count))) !== Math.fround(value)) continue
    shortest = value.toExponential(count)
    break
  }
  const [digits, exponent] = shortest.replace('.', '').split('e') as [string, string]
  const point = Number(exponent) + 1
  if (point <= 0) return `0.${'0'.repeat(-point)}${digits}`
  return point >= digits.length ? digits.padEnd(point, '0') : `${digits.slice(0, point)}.${digits.slice(point)}`
}

/** Converts a value of any type to a string. */
export function stringGetter(source: Operand): Getter<Uint8Array> {
  const { tp } = source.field
  if (tp === mysqlType.bit) return getterAs(source, 'string')
  return convert(source, 'string', {
    int: (value) => bytesOf(tp === mysqlType.year && value === 0 ? '0000' : `${value}`),
    real: (value) => bytesOf(formatReal(value, tp === mysqlType.float)),
    decimal: (value) => bytesOf(formatDecimal(value)),
    string: (bytes) => bytes,
    time: (time) => bytesOf(formatTime(time)),
    duration: (duration) => bytesOf(formatDuration(duration)),
    json: (json) => bytesOf(formatJson(json)),
  })
}

/** Converts a value of any type to JSON. The flags of `target` tell whether a string is a document or a JSON string. */
export function jsonGetter(source: Operand, target: FieldType, evaluation: Evaluation): Getter<Json> {
  const { field } = source
  const hasMoreTypes = evaluation.deps.dialect !== '6.1'
  return convert(source, 'string', {
    int: (value) =>
      field.flag & fieldFlag.boolean ? jsonLiteral(value !== 0) : jsonInt(BigInt(value), isUnsigned(field)),
    real: jsonDouble,
    decimal: (value) => jsonDouble(decimalToReal(value)),
    time: (time) => (hasMoreTypes ? jsonTime(time) : jsonString(bytesOf(formatTime({ ...time, precision: 6 })))),
    duration: (duration) =>
      hasMoreTypes ? jsonDuration(duration) : jsonString(bytesOf(formatDuration({ ...duration, precision: 6 }))),
    json: (json) => json,
    string(bytes) {
      if (hasMoreTypes && isBinary(field)) return jsonOpaque(field.tp, bytes)
      return target.flag & fieldFlag.parseToJson ? parseJson(bytes) : jsonString(bytes)
    },
  })
}
