import { type Decimal, groupDigits, maxDigits, maxScaleFor, powerOfTen } from './decimal.ts'

// Exact arithmetic on bigints, cut to the digits that MySQL's nine groups of nine digits would keep.

export const zeroDecimal: Decimal = { unscaled: 0n, scale: 0 }
/** MySQL's limit on the digits after the decimal point of a column or a result. */
export const maxScale = 30
/** MySQL's default `div_precision_increment`, which TiDB 6 cannot change. */
const divisionIncrement = 4

const absolute = (value: bigint) => (value < 0n ? -value : value)
const wholeGroups = (digits: number) => Math.ceil(digits / groupDigits) * groupDigits

export function decimalOf(value: number | bigint): Decimal {
  return { unscaled: BigInt(value), scale: 0 }
}

/** All nines. */
export function largestDecimal(precision: number, scale: number, isNegative: boolean): Decimal {
  const unscaled = powerOfTen(precision) - 1n
  return { unscaled: isNegative ? -unscaled : unscaled, scale }
}

/** True if the integer part has at most this many digits. */
export function hasIntegerDigits({ unscaled, scale }: Decimal, count: number): boolean {
  return absolute(unscaled) < powerOfTen(count + scale)
}

function unscaledAt({ unscaled, scale }: Decimal, targetScale: number): bigint {
  return scale >= targetScale ? unscaled : unscaled * powerOfTen(targetScale - scale)
}

/** @param mode `nearest` rounds a tie away from zero */
export function roundDecimal(
  value: Decimal,
  scale: number,
  mode: 'nearest' | 'truncate' | 'ceiling' | 'floor' = 'nearest',
): Decimal {
  if (scale >= value.scale) return { unscaled: unscaledAt(value, scale), scale }
  const unit = powerOfTen(value.scale - scale)
  const rest = value.unscaled % unit
  const isAway =
    mode === 'nearest' ? 2n * absolute(rest) >= unit : mode === 'ceiling' ? rest > 0n : mode === 'floor' && rest < 0n
  return { unscaled: value.unscaled / unit + (isAway ? (rest < 0n ? -1n : 1n) : 0n), scale }
}

/** Drops the end of a fraction for which there is no room. Returns `undefined` if the integer part is too large. */
export function fitDecimal(value: Decimal): Decimal | undefined {
  if (value.scale <= 36 && hasIntegerDigits(value, 45)) return value
  const room = maxScaleFor(`${absolute(value.unscaled)}`.length - value.scale)
  return room < 0 ? undefined : roundDecimal(value, Math.min(room, value.scale), 'truncate')
}

export function compareDecimals(left: Decimal, right: Decimal): number {
  const a = unscaledAt(left, right.scale)
  const b = unscaledAt(right, left.scale)
  return a < b ? -1 : a > b ? 1 : 0
}

export function negateDecimal({ unscaled, scale }: Decimal): Decimal {
  return { unscaled: -unscaled, scale }
}

export function addDecimals(left: Decimal, right: Decimal): Decimal {
  const scale = Math.max(left.scale, right.scale)
  return { unscaled: unscaledAt(left, scale) + unscaledAt(right, scale), scale }
}

export function multiplyDecimals(left: Decimal, right: Decimal): Decimal {
  const product = { unscaled: left.unscaled * right.unscaled, scale: left.scale + right.scale }
  return product.scale <= maxScale
    ? product
    : roundDecimal(product, Math.min(product.scale, wholeGroups(maxScale)), 'truncate')
}

/** The quotient is truncated after whole groups, and so has more digits than its type. The divisor must not be zero. */
export function divideDecimals(left: Decimal, right: Decimal): Decimal {
  if (left.unscaled === 0n) return { unscaled: 0n, scale: Math.min(left.scale + divisionIncrement, maxScale) }
  const scale = Math.max(
    wholeGroups(left.scale) + wholeGroups(right.scale),
    wholeGroups(left.scale + right.scale + divisionIncrement),
  )
  return { unscaled: unscaledAt(left, scale + right.scale) / right.unscaled, scale }
}

/** It has the sign of the dividend. The divisor must not be zero. */
export function decimalRemainder(left: Decimal, right: Decimal): Decimal {
  const scale = Math.max(left.scale, right.scale)
  return { unscaled: unscaledAt(left, scale) % unscaledAt(right, scale), scale }
}

export function formatDecimal({ unscaled, scale }: Decimal): string {
  if (scale === 0) return `${unscaled}`
  const digits = `${absolute(unscaled)}`.padStart(scale + 1, '0')
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

export function decimalToReal({ unscaled, scale }: Decimal): number {
  const whole = Number(unscaled)
  // A division of two exact numbers is rounded correctly.
  if (Number.isSafeInteger(whole) && scale <= 22) return whole / Number(powerOfTen(scale))
  return Number(`${unscaled}e-${scale}`)
}

export interface ParsedDecimal {
  readonly value: Decimal
  /** `truncated` if other text follows the number, or if digits were dropped. */
  readonly problem: 'no-number' | 'truncated' | 'overflow' | undefined
}

/** Reads the longest prefix that is a number. Its time is linear in the length of the text. */
export function parseDecimal(text: string): ParsedDecimal {
  const [prefix, sign, whole = '', fraction = '', exponent = '0'] = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?/i.exec(
    text,
  )!
  if (whole === '' && fraction === '') return { value: zeroDecimal, problem: 'no-number' }
  const digits = (whole + fraction).replace(/^0+/, '')
  const fullScale = fraction.length - Math.min(Math.max(Number(exponent), -(2 ** 31)), 2 ** 31)
  const room = maxScaleFor(digits === '' ? 0 : digits.length - fullScale)
  if (room < 0) return { value: largestDecimal(maxDigits, 0, sign === '-'), problem: 'overflow' }
  const scale = Math.min(Math.max(fullScale, 0), room)
  const keptCount = digits === '' ? 0 : Math.max(0, digits.length + scale - fullScale)
  const unscaled = BigInt(`${sign}0${digits.slice(0, keptCount).padEnd(keptCount, '0')}`)
  const isTruncated = prefix.length < text.length || keptCount < digits.length
  return { value: { unscaled, scale }, problem: isTruncated ? 'truncated' : undefined }
}
