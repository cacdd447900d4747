import { type FieldType, InUnionMetadata } from '@stratakv/proto/tipb'
import { reinterpret } from '../codec/datum.ts'
import { type Decimal, maxDigits, maxScaleFor } from '../codec/decimal.ts'
import {
  compareDecimals,
  formatDecimal,
  hasIntegerDigits,
  largestDecimal,
  roundDecimal,
  zeroDecimal,
} from '../codec/decimal-math.ts'
import { isUnsigned, mysqlType } from '../codec/field-type.ts'
import { asBuffer, characterCount, decodeText, encodeText, skipCharacters } from '../codec/text.ts'
import { malformed, mysqlError, StatementError } from '../errors.ts'
import { type Evaluation, incorrectValueMessage } from '../expression/evaluation.ts'
import { type Getter, getterAs, mapValue, type Operand, type ScalarType, type Values } from '../expression/operand.ts'
import { decimalGetter, intGetter, realGetter, trimmedText } from '../expression/to-number.ts'
import { jsonGetter, stringGetter } from '../expression/to-string.ts'
import { durationGetter, timeGetter } from '../expression/to-time.ts'
import { type Call, define, type FunctionFamily, forEachType, strict } from './scalar-function.ts'

// A cast is a conversion, after which the value is made to fit the length and the scale of the type. As in TiKV, the
// type of the argument chooses the conversion, and not the first half of the signature.

/** In a UNION, a negative number becomes 0 in an unsigned column. */
function sourceOf({ args, field, metadata }: Call): Operand {
  const source = args[0]!
  if (!isUnsigned(field) || !InUnionMetadata.decode(metadata).inUnion) return source
  const clip = <Type extends ScalarType>(
    type: Type,
    isNegative: (value: Values[Type]) => boolean,
    zero: Values[Type],
  ) => ({
    ...source,
    get: mapValue(getterAs(source, type), (value) => (isNegative(value) ? zero : value)),
  })
  if (source.type === 'int' || source.type === 'real') return clip(source.type, (value) => value < 0, 0)
  if (source.type === 'decimal') return clip('decimal', ({ unscaled }) => unscaled < 0n, zeroDecimal)
  if (source.type !== 'string') return source
  return clip('string', (bytes) => trimmedText(bytes, source.field).startsWith('-'), Uint8Array.of(0x30))
}

/** A signed integer keeps its bits as an unsigned number of any type. */
function numberSourceOf(call: Call): Operand {
  const source = sourceOf(call)
  if (source.type !== 'int' || !isUnsigned(call.field)) return source
  return { ...source, get: mapValue(getterAs(source, 'int'), (value) => reinterpret(value, true)) }
}

function fitReal(value: number, { flen, decimal }: FieldType, evaluation: Evaluation): number {
  const unit = 10 ** decimal
  const max = 10 ** (flen - decimal) - 1 / unit
  const rounded = Number.isFinite(value * unit) ? (Math.sign(value) * Math.round(Math.abs(value) * unit)) / unit : value
  if (Math.abs(rounded) <= max) return rounded
  evaluation.overflowed('DOUBLE', `${value}`)
  return Math.sign(value) * max
}

function fitDecimalType(value: Decimal, { flen, decimal }: FieldType, evaluation: Evaluation): Decimal {
  const rounded = roundDecimal(value, decimal)
  if (!hasIntegerDigits(rounded, flen - decimal)) {
    evaluation.overflowed('DECIMAL', `(${flen}, ${decimal})`)
    return largestDecimal(flen, decimal, value.unscaled < 0n)
  }
  if (value.scale > decimal && compareDecimals(rounded, value) !== 0)
    evaluation.warn(mysqlError.truncatedWrongValue, incorrectValueMessage('DECIMAL', formatDecimal(value)))
  return rounded
}

/** False if the type leaves its length or its scale open. */
function hasFixedScale({ flen, decimal }: FieldType): boolean {
  if (flen < 0 || decimal < 0) return false
  if (flen < decimal) throw new StatementError(mysqlError.scaleAbovePrecision, 'For DECIMAL(M, D), M must be >= D')
  return true
}

function fitString(bytes: Uint8Array, field: FieldType, evaluation: Evaluation): Uint8Array | null {
  const { flen } = field
  if (bytes.length > flen) {
    const isMultibyte = ['utf8', 'utf8mb4', 'gbk'].includes(field.charset)
    const length = isMultibyte ? characterCount(bytes) : bytes.length
    if (length <= flen) return bytes
    evaluation.truncated(mysqlError.dataTooLong, `Data Too Long, field len ${flen}, data len ${length}`)
    return bytes.subarray(0, isMultibyte ? skipCharacters(bytes, 0, flen) : flen)
  }
  if (field.tp !== mysqlType.string || field.charset !== 'binary') return bytes
  return evaluation.mayAllocate('cast_as_binary', flen) ? Buffer.concat([bytes], flen) : null
}

const casts: { readonly [Type in ScalarType]: (call: Call) => Getter<Values[Type]> } = {
  int: (call) => intGetter(sourceOf(call), isUnsigned(call.field), call.evaluation),
  real(call) {
    const { args, field, evaluation } = call
    const get = realGetter(numberSourceOf(call), evaluation)
    if (args[0]!.type !== 'string' || !hasFixedScale(field)) return get
    if (field.flen > 255) throw malformed(`DOUBLE(${field.flen}, ${field.decimal}) is not a valid type`)
    return mapValue(get, (value) => fitReal(value, field, evaluation))
  },
  decimal(call) {
    const { field, evaluation } = call
    let get = decimalGetter(numberSourceOf(call), evaluation)
    if (field.flen >= 0 && field.decimal >= 0) {
      // TiDB derives some types that are wider than any value.
      const decimal = Math.min(field.decimal, maxScaleFor(0))
      const fitted = { ...field, decimal, flen: Math.min(field.flen, maxDigits + decimal) }
      get = mapValue(get, (value) => (hasFixedScale(fitted) ? fitDecimalType(value, fitted, evaluation) : value))
    }
    return isUnsigned(field) ? mapValue(get, (value) => (value.unscaled < 0n ? zeroDecimal : value)) : get
  },
  string({ args, field, evaluation }) {
    const get = stringGetter(args[0]!)
    return field.flen < 0 || args[0]!.type === 'json'
      ? get
      : mapValue(get, (bytes) => fitString(bytes, field, evaluation))
  },
  time: ({ args, field, evaluation }) => timeGetter(args[0]!, field, evaluation),
  duration: ({ args, field, evaluation }) => durationGetter(args[0]!, field, evaluation),
  json: ({ args, field, evaluation }) => jsonGetter(args[0]!, field, evaluation),
}
const castTo = <Type extends ScalarType>(type: Type) => define(1, type, casts[type])

function transcode(convert: typeof encodeText, charsetOf: (call: Call) => string) {
  return strict(['string'], 'string', (bytes, call) => {
    const result = convert(bytes, charsetOf(call))
    if (result !== undefined) return result
    const start = asBuffer(bytes).toString('hex', 0, 16).toUpperCase()
    const message = `Cannot convert string '${start}' between binary and ${charsetOf(call).slice(0, 20)}`
    throw new StatementError(mysqlError.cannotConvertString, message)
  })
}

export const castFunctions = {
  ...forEachType('CastIntAs', castTo),
  ...forEachType('CastRealAs', castTo),
  ...forEachType('CastDecimalAs', castTo),
  ...forEachType('CastStringAs', castTo),
  ...forEachType('CastTimeAs', castTo),
  ...forEachType('CastDurationAs', castTo),
  ...forEachType('CastJsonAs', castTo),
  ToBinary: transcode(encodeText, ({ args }) => args[0]!.field.charset),
  FromBinary: transcode(decodeText, ({ field }) => field.charset),
} satisfies FunctionFamily
