import type { FieldType } from '@stratakv/proto/tipb'
import { fitsInt, type Int, intRange, toInt } from '../codec/datum.ts'
import type { Decimal } from '../codec/decimal.ts'
import {
  decimalOf,
  decimalToReal,
  formatDecimal,
  parseDecimal,
  roundDecimal,
  zeroDecimal,
} from '../codec/decimal-math.ts'
import { type Duration, roundDuration, splitDuration } from '../codec/duration.ts'
import { isBinary, isUnsigned, mysqlType } from '../codec/field-type.ts'
import { contentOf, type Json } from '../codec/json.ts'
import { formatJson } from '../codec/json-text.ts'
import { textOf } from '../codec/text.ts'
import { formatTime, isZeroTime, roundTime, type Time } from '../codec/time.ts'
import { mysqlError } from '../errors.ts'
import type { Evaluation } from './evaluation.ts'
import { type Conversions, convert, type Getter, type Operand } from './operand.ts'

// The conversions of every type to a number, which casts, aggregates and conditions share. They have the results,
// the warnings and the errors of TiDB's `types/convert.go`.

/** The characters that `trim` removes, but that are not white space in text, or in a binary string. */
const notSpaceInText = /\ufeff/g
const notSpaceInBinary = /[^\S\t-\r ]/g

/** The text of a string that is to be parsed, without the white space around it. */
export function trimmedText(bytes: Uint8Array, field: FieldType): string {
  const notSpace = isBinary(field) && field.tp !== mysqlType.json ? notSpaceInBinary : notSpaceInText
  return textOf(bytes).replace(notSpace, '\ufffd').trim()
}

export function roundHalfToEven(value: number): number {
  const rounded = Math.round(value)
  return rounded - value === 0.5 ? 2 * Math.round(value / 2) : rounded
}

function withFraction(whole: number, micros: number, precision: number): Decimal {
  return roundDecimal({ unscaled: BigInt(whole) * 1_000_000n + BigInt(micros), scale: 6 }, precision, 'truncate')
}

/** MySQL's number `YYYYMMDDhhmmss.ffffff`, or `YYYYMMDD` for a date. */
function timeToDecimal(time: Time): Decimal {
  const date = time.year * 10_000 + time.month * 100 + time.day
  if (time.type === mysqlType.date || isZeroTime(time)) return decimalOf(date)
  return withFraction(date * 1e6 + time.hour * 10_000 + time.minute * 100 + time.second, time.micros, time.precision)
}

/** MySQL's number `hhmmss.ffffff`. */
function durationToDecimal(duration: Duration): Decimal {
  const { hour, minute, second, micros } = splitDuration(duration)
  const sign = duration.micros < 0 ? -1 : 1
  return withFraction(sign * (hour * 10_000 + minute * 100 + second), sign * micros, duration.precision)
}

/** Like `convert`, but a hexadecimal literal is a number, as is a JSON value that holds one. */
function convertToNumber<To>(
  source: Operand,
  evaluation: Evaluation,
  typeName: string,
  conversions: Omit<Conversions<To>, 'json'> & {
    readonly jsonString?: (bytes: Uint8Array) => To
    readonly jsonInt?: (value: Int) => To
  },
): Getter<To> {
  const json = (value: Json) => {
    const content = contentOf(value)
    if (content.kind === 'string') return (conversions.jsonString ?? conversions.string)(content.value)
    if (content.kind === 'boolean') return conversions.int(Number(content.value))
    if (typeof content.value === 'bigint') return (conversions.jsonInt ?? conversions.int)(toInt(content.value))
    if (typeof content.value === 'number') return conversions.real(content.value)
    evaluation.incorrectValue(typeName, formatJson(value))
    return conversions.int(0)
  }

  const literal = (bytes: Uint8Array) => {
    if (bytes.subarray(0, -8).every((byte) => byte === 0))
      return conversions.int(toInt(bytes.subarray(-8).reduce((high, byte) => (high << 8n) | BigInt(byte), 0n)))
    evaluation.incorrectValue('BINARY', textOf(bytes))
    return conversions.int(intRange.maxUnsigned)
  }

  // The value of a correlated column is a constant too, but only a literal is unsigned.
  const isLiteral = source.isConstant && isBinary(source.field) && isUnsigned(source.field)
  return convert(source, 'int', { ...conversions, string: isLiteral ? literal : conversions.string, json })
}

/** Like MySQL, uses the longest prefix that is a number. A zero byte after it ends the text. */
function parseReal(bytes: Uint8Array, field: FieldType, evaluation: Evaluation): number {
  const text = trimmedText(bytes, field)
  const prefix = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/i.exec(text)?.[0] ?? ''
  const value = Number(prefix)
  const isComplete = prefix.length === text.length || (prefix !== '' && text[prefix.length] === '\0')
  if (!isComplete || !Number.isFinite(value)) evaluation.incorrectValue('DOUBLE', text)
  return Math.min(Math.max(value, -Number.MAX_VALUE), Number.MAX_VALUE)
}

/** Only a cast of an SQL string takes empty text for a valid 0. */
function parseNonEmptyReal(bytes: Uint8Array, field: FieldType, evaluation: Evaluation): number {
  const value = parseReal(bytes, field, evaluation)
  if (value === 0 && trimmedText(bytes, field) === '') evaluation.incorrectValue('DOUBLE', '')
  return value
}

export function realGetter(source: Operand, evaluation: Evaluation): Getter<number> {
  return convertToNumber(source, evaluation, 'FLOAT', {
    int: Number,
    real: (value) => value,
    decimal: decimalToReal,
    time: (time) => decimalToReal(timeToDecimal(time)),
    duration: (duration) => decimalToReal(durationToDecimal(duration)),
    string: (bytes) => parseReal(bytes, source.field, evaluation),
    jsonString: (bytes) => parseNonEmptyReal(bytes, source.field, evaluation),
  })
}

export function decimalGetter(source: Operand, evaluation: Evaluation): Getter<Decimal> {
  return convertToNumber(source, evaluation, 'DECIMAL', {
    int: decimalOf,
    decimal: (value) => value,
    time: timeToDecimal,
    duration: durationToDecimal,
    real(number) {
      const { value, problem } = parseDecimal(`${number}`)
      if (problem === 'overflow') evaluation.overflowed('DECIMAL', `${number}`, 'DECIMAL')
      return problem === 'truncated' && value.unscaled === 0n ? zeroDecimal : value
    },
    string(bytes) {
      const text = trimmedText(bytes, source.field)
      const { value, problem } = parseDecimal(text)
      if (problem === 'overflow') evaluation.truncated(mysqlError.dataOutOfRange, "DECIMAL value is out of range in ''")
      else if (problem !== undefined) evaluation.incorrectValue('DECIMAL', text)
      return value
    },
  })
}

/** An integer keeps its 64 bits, whatever its sign. Other values are rounded, and clamped to the range of the result. */
export function intGetter(source: Operand, asUnsigned: boolean, evaluation: Evaluation): Getter<Int> {
  const typeName = asUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT'
  const wrapped = asUnsigned
    ? {
        code: mysqlError.wrappedToUnsigned,
        message: 'Cast to unsigned converted a negative integer to its positive complement',
      }
    : {
        code: mysqlError.wrappedToSigned,
        message: 'Cast to signed converted a large integer to its negative complement',
      }

  const clamp = (value: bigint, isUnsignedRange: boolean): Int => {
    const [min, max] = isUnsignedRange ? [0n, intRange.maxUnsigned] : [intRange.min, intRange.max]
    return toInt(value < min ? min : value > max ? max : value)
  }
  const decimal = (value: Decimal) => {
    const rounded = roundDecimal(value, 0).unscaled
    if (!fitsInt(rounded, asUnsigned)) evaluation.overflowed(typeName, formatDecimal(value), 'DECIMAL')
    return clamp(rounded, asUnsigned)
  }

  return convertToNumber<Int>(source, evaluation, 'INTEGER', {
    int: (value) => value,
    decimal,
    duration: (duration) => toInt(durationToDecimal(roundDuration(duration, 0)).unscaled),
    time(time) {
      const rounded = roundTime(time, 0)
      return rounded === undefined ? evaluation.invalidTime(formatTime(time)) : toInt(timeToDecimal(rounded).unscaled)
    },
    real(value) {
      const rounded = BigInt(roundHalfToEven(value))
      // The largest integer becomes the next power of two as a double.
      if (!fitsInt(rounded > 0n ? rounded - 1n : rounded, asUnsigned)) evaluation.overflowed(typeName, `${value}`)
      return clamp(rounded, asUnsigned && (rounded >= 0n || evaluation.clipsToZero))
    },
    string(bytes) {
      const text = trimmedText(bytes, source.field)
      const prefix = /^[+-]?\d+/.exec(text)?.[0] ?? ''
      const value = parseDecimal(prefix).value.unscaled
      if (!fitsInt(value, value >= 0n)) evaluation.overflowed(typeName, text, 'INTEGER')
      else if (!fitsInt(value, asUnsigned)) evaluation.warn(wrapped.code, wrapped.message)
      if (prefix === '' || prefix.length < text.length) evaluation.incorrectValue('INTEGER', text)
      return clamp(value, value >= 0n)
    },
    jsonInt(value) {
      if (!fitsInt(BigInt(value), asUnsigned)) evaluation.overflowed(typeName, `${value}`)
      return clamp(BigInt(value), asUnsigned && (value >= 0 || evaluation.clipsToZero))
    },
    jsonString(bytes) {
      const text = trimmedText(bytes, source.field)
      const { value, problem } = parseDecimal(text)
      if (problem !== undefined) evaluation.incorrectValue('DOUBLE', text)
      return decimal(value)
    },
  })
}

/** Evaluates a value of any type as a condition. */
export function truthGetter(source: Operand, evaluation: Evaluation): Getter<boolean> {
  return convert(source, 'int', {
    int: (value) => value !== 0,
    real: (value) => value !== 0,
    decimal: ({ unscaled }) => unscaled !== 0n,
    string: (bytes) => parseNonEmptyReal(bytes, source.field, evaluation) !== 0,
    time: (time) => !isZeroTime(time),
    duration: ({ micros }) => micros !== 0,
    json: (json) => ![0, 0n].includes(contentOf(json).value as number),
  })
}
