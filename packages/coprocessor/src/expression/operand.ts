import { emptyBytes } from '@stratakv/core'
import type { FieldType } from '@stratakv/proto/tipb'
import { type Cell, flag, type Int, toInt } from '../codec/datum.ts'
import type { DatumWriter } from '../codec/datum-writer.ts'
import { compareDecimals, type Decimal } from '../codec/decimal.ts'
import { collationId, isUnsigned, mysqlType, type ValueType, valueTypeOf } from '../codec/field-type.ts'
import { compareJson, decodeJson } from '../codec/json.ts'
import { durationToReal, timeToReal } from '../codec/time.ts'
import { malformed, unsupported } from '../errors.ts'
import { collationOf } from './collation.ts'
import type { Evaluation } from './evaluation.ts'

/** A time is packed and in the session's zone, a duration is in nanoseconds, and an ENUM is its index. */
export interface Values {
  null: never
  int: Int
  real: number
  decimal: Decimal
  string: Uint8Array
  time: Int
  duration: Int
  json: Uint8Array
  enum: Int
  set: Int
}
export type Value = Values[ValueType]
/** Evaluates an expression for the current row. */
export type Getter<T = Value> = () => T | null

/** A column, a constant or a function call. */
export interface Operand {
  readonly field: FieldType
  readonly type: ValueType
  readonly isConstant: boolean
  readonly get: Getter
  /** Writes the value as TiDB expects it in a result. */
  write(writer: DatumWriter): void
}

function decoderOf(field: FieldType, evaluation: Evaluation): (cell: Cell) => Value {
  switch (valueTypeOf(field)) {
    case 'int': {
      // The same bits are signed or unsigned according to the type, whatever their flag says.
      if (isUnsigned(field)) return (cell) => reinterpret(cell.int(), true)
      return (cell) => reinterpret(cell.int(), false)
    }
    case 'real':
      return field.tp === mysqlType.float ? (cell) => Math.fround(cell.real()) : (cell) => cell.real()
    case 'decimal':
      return (cell) => cell.decimal()
    case 'string':
      return (cell) => cell.string()
    case 'json':
      return (cell) => cell.json()
    case 'time':
      if (field.tp !== mysqlType.timestamp) return (cell) => cell.int()
      return (cell) => {
        evaluation.work += 100
        return evaluation.timeZone.fromUtc(reinterpret(cell.int(), true))
      }
    default:
      return (cell) => cell.int()
  }
}

function reinterpret(value: Int, asUnsigned: boolean): Int {
  if (typeof value === 'number' && (value >= 0 || !asUnsigned)) return value
  return toInt(asUnsigned ? BigInt.asUintN(64, BigInt(value)) : BigInt.asIntN(64, BigInt(value)))
}

export function columnOperand(field: FieldType, locate: () => Cell, evaluation: Evaluation): Operand {
  const decode = decoderOf(field, evaluation)
  const get = () => {
    const cell = locate()
    return cell.flag === flag.null ? null : decode(cell)
  }
  return { field, type: valueTypeOf(field), isConstant: false, get, write: (writer) => writer.cell(locate()) }
}

export function constantOperand(field: FieldType, cell: Cell, evaluation: Evaluation): Operand {
  const type = cell.flag === flag.null ? 'null' : valueTypeOf(field)
  // Unlike a FLOAT column, a constant of that type has not been rounded.
  const value = type === 'null' ? null : type === 'real' ? cell.real() : decoderOf(field, evaluation)(cell)
  return { field, type, isConstant: true, get: () => value, write: (writer) => writer.cell(cell) }
}

/** Returns the operand's value as `type`. TiDB adds a cast wherever a conversion is more than this does. */
export function getterAs<Type extends ValueType>(operand: Operand, type: Type): Getter<Values[Type]> {
  const { get } = operand
  const convert = (map: (value: Int) => Value) => mapValue(get as Getter<Int>, map) as Getter<Values[Type]>
  if (operand.type === type || operand.type === 'null' || (operand.type === 'enum' && type === 'int'))
    return get as Getter<Values[Type]>
  if (operand.type === 'enum' && type === 'string') {
    const { elems } = operand.field
    return convert((index) => {
      if (index < 0 || index > elems.length) throw malformed(`the ENUM has no element ${index}`)
      return elems[Number(index) - 1] ?? emptyBytes
    })
  }
  if (operand.type === 'int' && type === 'decimal') return convert((value) => ({ unscaled: BigInt(value), scale: 0 }))
  throw unsupported(`a value of type ${operand.type} in place of one of type ${type}`)
}

function mapValue<From, To>(get: Getter<From>, map: (value: From) => To): Getter<To> {
  return () => {
    const value = get()
    return value === null ? null : map(value)
  }
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })
/** The characters that `trim` removes, but that are not white space in text, or in a binary string. */
const notSpaceInText = /\ufeff/g
const notSpaceInBinary = /[^\S\t-\r ]/g

/** Like MySQL, uses the longest prefix that is a number. */
function parseReal(bytes: Uint8Array, notSpace: RegExp, evaluation: Evaluation): number {
  evaluation.work += 50 + bytes.length
  const text = utf8.decode(bytes).replace(notSpace, '\ufffd').trim()
  const prefix = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/i.exec(text)?.[0] ?? ''
  const value = Number(prefix)
  if (prefix.length < text.length || !Number.isFinite(value)) evaluation.truncated(text)
  return Math.min(Math.max(value, -Number.MAX_VALUE), Number.MAX_VALUE)
}

/** Converts a value of any type to a DOUBLE, as the arguments of SUM and AVG are. */
export function realGetter(operand: Operand, evaluation: Evaluation): Getter<number> {
  switch (operand.type) {
    case 'real':
      return getterAs(operand, 'real')
    case 'decimal':
      return mapValue(getterAs(operand, 'decimal'), ({ unscaled, scale }) => Number(`${unscaled}e-${scale}`))
    case 'string': {
      const notSpace = Math.abs(operand.field.collate) === collationId.binary ? notSpaceInBinary : notSpaceInText
      return mapValue(getterAs(operand, 'string'), (bytes) => parseReal(bytes, notSpace, evaluation))
    }
    case 'time':
      return mapValue(getterAs(operand, 'time'), (packed) => timeToReal(packed, operand.field.tp === mysqlType.date))
    case 'duration':
      return mapValue(getterAs(operand, 'duration'), durationToReal)
    case 'json':
      return mapValue(getterAs(operand, 'json'), (bytes) => {
        const value = decodeJson(bytes)
        if (value instanceof Uint8Array) return parseReal(value, notSpaceInText, evaluation)
        return typeof value === 'object' ? 0 : Number(value)
      })
    default:
      return mapValue(operand.get, Number)
  }
}

/** Evaluates a value of any type as a condition. */
export function truthGetter(operand: Operand, evaluation: Evaluation): Getter<boolean> {
  switch (operand.type) {
    case 'decimal':
      return mapValue(getterAs(operand, 'decimal'), ({ unscaled }) => unscaled !== 0n)
    case 'string':
      return mapValue(realGetter(operand, evaluation), (value) => value !== 0)
    case 'json':
      return mapValue(getterAs(operand, 'json'), (bytes) => ![0, 0n].includes(decodeJson(bytes) as number))
    default:
      return mapValue(operand.get, (value) => value !== 0)
  }
}

export type Comparator<T = Value> = (left: T, right: T) => number

const compareNumbers: Comparator<Int> = (left, right) => (left < right ? -1 : left > right ? 1 : 0)

/** @param collate the collation ID of a field type; used only for strings */
export function comparatorOf(type: ValueType, collate: number): Comparator {
  if (type === 'string') return collationOf(collate).compare as Comparator
  return (type === 'decimal' ? compareDecimals : type === 'json' ? compareJson : compareNumbers) as Comparator
}

/** Copies a value that is kept beyond its row, because a view would keep a whole batch of rows in memory. */
export function retain<T extends Value | null>(value: T): T {
  return value instanceof Uint8Array ? (new Uint8Array(value) as T) : value
}

export function sizeOf(value: Value | null): number {
  return value instanceof Uint8Array ? value.length + 200 : 32
}
