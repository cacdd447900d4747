import { type Int, intRange } from '../codec/datum.ts'
import { decimalOf, negateDecimal, roundDecimal } from '../codec/decimal-math.ts'
import { mysqlType } from '../codec/field-type.ts'
import { bytesOf } from '../codec/text.ts'
import { mysqlError, outOfRange } from '../errors.ts'
import { getterAs } from '../expression/operand.ts'
import { roundHalfToEven, trimmedText } from '../expression/to-number.ts'
import { checkedInt } from './arithmetic.ts'
import { type Call, define, type FunctionFamily, strict } from './scalar-function.ts'

/** NULL outside of its domain. */
function ofReal(name: string, apply: (value: number) => number) {
  return strict(['real'], 'real', (value) => {
    const result = apply(value)
    if (Math.abs(result) === Number.POSITIVE_INFINITY) throw outOfRange('DOUBLE', `${name}(${value})`)
    return Number.isNaN(result) ? null : result
  })
}

function invalidLogarithm({ evaluation }: Call): null {
  evaluation.warn(mysqlError.invalidLogarithm, 'Invalid argument for logarithm')
  return null
}

function logarithm(apply: (value: number) => number) {
  return strict(['real'], 'real', (value, call) => (value > 0 ? apply(value) : invalidLogarithm(call)))
}

const sameInt = strict(['int'], 'int', (value) => value)
const intAsDecimal = strict(['int'], 'decimal', decimalOf)

function wholeDecimal(mode: 'nearest' | 'ceiling' | 'floor') {
  return strict(['decimal'], 'decimal', (value) => roundDecimal(value, 0, mode))
}

function wholeInt(mode: 'ceiling' | 'floor') {
  return strict(['decimal'], 'int', (value, call) => {
    const { unscaled } = roundDecimal(value, 0, mode)
    return checkedInt(unscaled, call, () => `${mode}(${unscaled})`)
  })
}

/** The bytes of a BIT value are a number, not its digits. */
function digitsOfBits(bytes: Uint8Array, base: number): string {
  const value = bytes.subarray(0, 8).reduce((high, byte) => (high << 8n) | BigInt(byte), 0n)
  return (base < 0 ? BigInt.asIntN(64, value) : value).toString(Math.abs(base))
}

/** A negative base means that the number is signed on that side. */
function convertBase(bytes: Uint8Array, fromBase: Int, toBase: Int, { args }: Call): Uint8Array | null {
  const [from, to] = [Math.abs(Number(fromBase)), Math.abs(Number(toBase))]
  if (Math.min(from, to) < 2 || Math.max(from, to) > 36) return null
  const { field, castFrom = field } = args[0]!
  const text = castFrom.tp === mysqlType.bit ? digitsOfBits(bytes, Number(fromBase)) : trimmedText(bytes, field)
  const [, sign, digits] = /^([+-]?)0*([\da-z]{0,65})/i.exec(text)!
  let value = 0n
  for (const character of digits!) {
    const digit = Number.parseInt(character, from)
    if (Number.isNaN(digit)) break
    value = value * BigInt(from) + BigInt(digit)
  }
  if (value > intRange.maxUnsigned) throw outOfRange('BIGINT UNSIGNED', `conv(${text})`)
  if (sign === '-') value = -value
  if (fromBase < 0) value = value < intRange.min ? intRange.min : value > intRange.max ? intRange.max : value
  return bytesOf((toBase < 0 ? BigInt.asIntN(64, value) : BigInt.asUintN(64, value)).toString(to).toUpperCase())
}

/** The first number of MySQL's generator. */
function firstRandom(seed: Int): number {
  const modulus = 0x3fff_ffff
  const low = Number(BigInt.asUintN(32, BigInt(seed)))
  const first = (Math.imul(low, 0x1_0001) + 55_555_555) >>> 0
  const second = Math.imul(low, 0x1000_0001) >>> 0
  return ((3 * first + second) % modulus) / modulus
}

export const mathFunctions = {
  AbsInt: strict(['int'], 'int', (value, call) =>
    typeof value === 'number' ? Math.abs(value) : checkedInt(value < 0n ? -value : value, call, () => `abs(${value})`),
  ),
  AbsUInt: sameInt,
  AbsReal: ofReal('abs', Math.abs),
  AbsDecimal: strict(['decimal'], 'decimal', (value) => (value.unscaled < 0n ? negateDecimal(value) : value)),
  CeilIntToInt: sameInt,
  CeilIntToDec: intAsDecimal,
  CeilDecToInt: wholeInt('ceiling'),
  CeilDecToDec: wholeDecimal('ceiling'),
  CeilReal: ofReal('ceil', Math.ceil),
  FloorIntToInt: sameInt,
  FloorIntToDec: intAsDecimal,
  FloorDecToInt: wholeInt('floor'),
  FloorDecToDec: wholeDecimal('floor'),
  FloorReal: ofReal('floor', Math.floor),
  RoundInt: sameInt,
  RoundDec: wholeDecimal('nearest'),
  RoundReal: ofReal('round', roundHalfToEven),
  Sign: strict(['real'], 'int', (value) => Math.sign(value) + 0),
  Sqrt: ofReal('sqrt', Math.sqrt),
  Exp: ofReal('exp', Math.exp),
  Pow: strict(['real', 'real'], 'real', (base, exponent) => {
    if (Number.isFinite(base ** exponent)) return base ** exponent
    throw outOfRange('DOUBLE', `pow(${base}, ${exponent})`)
  }),
  Log1Arg: logarithm(Math.log),
  Log2: logarithm(Math.log2),
  Log10: logarithm(Math.log10),
  Log2Args: strict(['real', 'real'], 'real', (base, value, call) =>
    base > 0 && base !== 1 && value > 0 ? Math.log(value) / Math.log(base) : invalidLogarithm(call),
  ),
  PI: strict([], 'real', () => Math.PI),
  Sin: ofReal('sin', Math.sin),
  Cos: ofReal('cos', Math.cos),
  Cot: ofReal('cot', (value) => 1 / Math.tan(value)),
  Asin: ofReal('asin', Math.asin),
  Acos: ofReal('acos', Math.acos),
  Atan1Arg: ofReal('atan', Math.atan),
  Atan2Args: strict(['real', 'real'], 'real', (y, x) => Math.atan2(y, x)),
  Degrees: ofReal('degrees', (value) => value * (180 / Math.PI)),
  Radians: ofReal('radians', (value) => value * (Math.PI / 180)),
  Conv: strict(['string', 'int', 'int'], 'string', convertBase),
  RandWithSeedFirstGen: define(1, 'real', ({ args }) => {
    const getSeed = getterAs(args[0]!, 'int')
    return () => firstRandom(getSeed() ?? 0)
  }),
} satisfies FunctionFamily
