import { emptyBytes } from '@stratakv/core'
import type { FieldType } from '@stratakv/proto/tipb'
import { type Cell, flag, type Int, reinterpret } from '../codec/datum.ts'
import type { DatumWriter } from '../codec/datum-writer.ts'
import type { Decimal } from '../codec/decimal.ts'
import { compareDecimals, decimalOf } from '../codec/decimal-math.ts'
import type { Duration } from '../codec/duration.ts'
import { isUnsigned, mysqlType, precisionOf, type ValueType, valueTypeOf } from '../codec/field-type.ts'
import { compareJson, decodeJson, type Json } from '../codec/json.ts'
import { compareTimes, packTime, type Time } from '../codec/time.ts'
import { malformed, unsupported } from '../errors.ts'
import { countBytes, countScanned } from '../step-budget.ts'
import { collationOf } from './collation.ts'
import type { Evaluation } from './evaluation.ts'

/** An ENUM is its index. */
export interface Values {
  null: never
  int: Int
  real: number
  decimal: Decimal
  string: Uint8Array
  time: Time
  duration: Duration
  json: Json
  enum: Int
  set: Int
}
export type Value = Values[ValueType]
/** The types that functions take and return. */
export type ScalarType = Exclude<ValueType, 'null' | 'enum' | 'set'>
/** Evaluates an expression for the current row. */
export type Getter<T = Value> = () => T | null

/** A column, a constant or a function call. */
export interface Operand {
  readonly field: FieldType
  readonly type: ValueType
  readonly isConstant: boolean
  readonly get: Getter
  /** For a cast of an integer or a string to a string, the type of its argument. */
  readonly castFrom?: FieldType
  /**
   * Writes the value as TiDB expects it in a result.
   * @param value what `get` has returned for this row, if it was called, so that a function is not evaluated twice
   */
  write(writer: DatumWriter, value?: Value): void
}

function finite(value: number): number {
  if (!Number.isFinite(value)) throw malformed('a floating-point number is not finite')
  return value
}

/** Every string and document that an operand returns is counted, before a function can work on it. */
function counted(bytes: Uint8Array): Uint8Array {
  countBytes(bytes.length)
  return bytes
}

/** Values of the other types have a small, fixed size. */
function countingGetter(type: ValueType, get: Getter): Getter {
  if (type !== 'string' && type !== 'json') return get
  return () => {
    const value = get()
    if (value !== null) countBytes(byteCountOf(type, value))
    return value
  }
}

function byteCountOf(type: 'string' | 'json', value: Value): number {
  return (type === 'json' ? (value as Json).payload : (value as Uint8Array)).length
}

function decoderOf(field: FieldType, evaluation: Evaluation): (cell: Cell) => Value {
  const precision = precisionOf(field)
  switch (valueTypeOf(field)) {
    case 'int': {
      // The same bits are signed or unsigned according to the type, whatever their flag says.
      if (isUnsigned(field)) return (cell) => reinterpret(cell.int(), true)
      return (cell) => reinterpret(cell.int(), false)
    }
    case 'real':
      return field.tp === mysqlType.float ? (cell) => finite(Math.fround(cell.real())) : (cell) => finite(cell.real())
    case 'decimal':
      return (cell) => cell.decimal()
    case 'string':
      return (cell) => counted(cell.string())
    case 'json':
      return (cell) => decodeJson(counted(cell.json()))
    case 'duration':
      return (cell) => ({ micros: Math.trunc(Number(cell.int()) / 1000), precision })
    case 'time':
      if (field.tp !== mysqlType.timestamp) return (cell) => cell.time(field.tp, precision)
      return (cell) => evaluation.timeZone.fromUtc(cell.time(field.tp, precision))
    default:
      return (cell) => cell.int()
  }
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
  const value = type === 'null' ? null : type === 'real' ? finite(cell.real()) : decoderOf(field, evaluation)(cell)
  const get = type === 'string' ? () => counted(value as Uint8Array) : countingGetter(type, () => value)
  return { field, type, isConstant: true, get, write: (writer) => writer.cell(cell) }
}

/** The result of a function. An integer is signed or unsigned according to `field`. */
export function callOperand(field: FieldType, type: ScalarType, evaluate: Getter, { timeZone }: Evaluation): Operand {
  const asUnsigned = isUnsigned(field) || field.tp === mysqlType.bit
  const get =
    type === 'int'
      ? mapValue(evaluate as Getter<Int>, (value) => reinterpret(value, asUnsigned))
      : countingGetter(type, evaluate)
  const encoders: { [Type in ScalarType]: (writer: DatumWriter, value: Values[Type]) => void } = {
    int: (writer, value) => writer.int(value, asUnsigned),
    real: (writer, value) => writer.real(value),
    decimal: (writer, value) => writer.decimal(value, 0),
    string: (writer, value) => writer.string(value),
    time: (writer, value) =>
      writer.int(packTime(field.tp === mysqlType.timestamp ? timeZone.toUtc(value) : value), true),
    duration: (writer, value) => writer.duration(value),
    json: (writer, value) => writer.json(value),
  }
  const encode = encoders[type] as (writer: DatumWriter, value: Value) => void
  const write = (writer: DatumWriter, value = get()) => (value === null ? writer.null() : encode(writer, value))
  return { field, type, isConstant: false, get, write }
}

/** Returns the operand's value as `type`. TiDB adds a cast wherever a conversion is more than this does. */
export function getterAs<Type extends ValueType>(operand: Operand, type: Type): Getter<Values[Type]> {
  const { get, field } = operand
  const convert = (map: (value: Int) => Value) => mapValue(get as Getter<Int>, map) as Getter<Values[Type]>
  if (operand.type === type || operand.type === 'null' || (operand.type === 'enum' && type === 'int'))
    return get as Getter<Values[Type]>
  if (operand.type === 'enum' && type === 'string') {
    return convert((index) => {
      if (index < 0 || index > field.elems.length) throw malformed(`the ENUM has no element ${index}`)
      return counted(field.elems[Number(index) - 1] ?? emptyBytes)
    })
  }
  if (operand.type === 'int' && type === 'decimal') return convert(decimalOf)
  if (operand.type === 'int' && type === 'string' && field.tp === mysqlType.bit) {
    const start = field.flen > 0 && field.flen < 64 ? 8 - Math.ceil(field.flen / 8) : 0
    return convert((bits) => {
      const bytes = Buffer.alloc(8)
      bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(bits)))
      return bytes.subarray(start)
    })
  }
  throw unsupported(`a value of type ${operand.type} in place of one of type ${type}`)
}

/** Applies `map` to the values that are not NULL. */
export function mapValue<From, To>(get: Getter<From>, map: (value: From) => To | null): Getter<To> {
  return () => {
    const value = get()
    return value === null ? null : map(value)
  }
}

/** How a value of each type becomes a `To`. */
export type Conversions<To> = { readonly [Type in ScalarType]: (value: Values[Type]) => To | null }

/** @param enumAs whether an ENUM stands for its index or its name */
export function convert<To>(source: Operand, enumAs: 'int' | 'string', conversions: Conversions<To>): Getter<To> {
  const { type } = source
  const from = type === 'enum' || type === 'set' || type === 'null' ? enumAs : type
  return mapValue<Value, To>(getterAs(source, from), conversions[from] as (value: Value) => To | null)
}

export type Comparator<T = Value> = (left: T, right: T) => number

const compareNumbers: Comparator<Int> = (left, right) => (left < right ? -1 : left > right ? 1 : 0)
const comparators: { readonly [Type in ValueType]?: Comparator<Values[Type]> } = {
  decimal: compareDecimals,
  time: compareTimes,
  duration: (left, right) => left.micros - right.micros,
  json: compareJson,
}

/** @param collate the collation ID of a field type; used only for strings */
export function comparatorOf(type: ValueType, collate: number): Comparator {
  const compare = (
    type === 'string' ? collationOf(collate).compare : (comparators[type] ?? compareNumbers)
  ) as Comparator
  if (type !== 'string' && type !== 'json') return compare
  return (left, right) => {
    // A value can be compared many times, also with those of later rows.
    countScanned(byteCountOf(type, left) + byteCountOf(type, right))
    return compare(left, right)
  }
}

const isJson = (value: Value | null): value is Json => typeof value === 'object' && value !== null && 'payload' in value

/** Copies a value that is kept beyond its row, because a view would keep a whole batch of rows in memory. */
export function retain<T extends Value | null>(value: T): T {
  if (value instanceof Uint8Array) return new Uint8Array(value) as T
  return isJson(value) ? ({ type: value.type, payload: new Uint8Array(value.payload) } as T) : value
}

/** The approximate size on the heap, in bytes. */
export function sizeOf(value: Value | null): number {
  if (value instanceof Uint8Array) return value.length + 200
  return isJson(value) ? value.payload.length + 200 : typeof value === 'object' ? 100 : 32
}
