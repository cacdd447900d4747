import { malformed, outOfRange } from '../errors.ts'

/** The number `unscaled / 10^scale`. */
export interface Decimal {
  readonly unscaled: bigint
  readonly scale: number
}

/** MySQL's binary form stores nine digits in four bytes, and the remaining digits of each side in fewer. */
export const groupDigits = 9
const groupSizes = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4]
const groupFactors = groupSizes.map((_, digits) => 10 ** digits)
/** TiDB computes with nine groups. */
const maxGroups = 9
export const maxDigits = groupDigits * maxGroups
const powersOfTen = Array.from({ length: maxDigits + 1 }, (_, exponent) => 10n ** BigInt(exponent))

export function powerOfTen(exponent: number): bigint {
  return powersOfTen[exponent] ?? 10n ** BigInt(exponent)
}

/** The room that an integer part leaves for the fraction. Negative if it does not fit itself. */
export function maxScaleFor(integerDigits: number): number {
  return (maxGroups - Math.ceil(Math.max(1, integerDigits) / groupDigits)) * groupDigits
}

const sizeOf = (digits: number) => Math.floor(digits / groupDigits) * 4 + groupSizes[digits % groupDigits]!

/** The size of the encoded decimal at `at`: its precision, its scale and its digits. */
export function decimalSize(bytes: Uint8Array, at: number): number {
  const precision = bytes[at] ?? 0
  const scale = bytes[at + 1] ?? 0
  if (precision === 0 || scale > precision || precision >= powersOfTen.length)
    throw malformed(`DECIMAL(${precision}, ${scale}) is not a valid type`)
  return 2 + sizeOf(precision - scale) + sizeOf(scale)
}

/** The number of digits in each group, from the most significant one. */
function groupsOf(precision: number, scale: number): number[] {
  const fullGroups = Math.floor((precision - scale) / groupDigits) + Math.floor(scale / groupDigits)
  const groups = [(precision - scale) % groupDigits]
  for (let count = 0; count < fullGroups; count++) groups.push(groupDigits)
  groups.push(scale % groupDigits)
  return groups
}

/** The sign bit is set for a positive number, and a negative one has all other bits inverted. */
export function decodeDecimal(bytes: Uint8Array, start: number): Decimal {
  const precision = bytes[start]!
  const scale = bytes[start + 1]!
  const first = start + 2
  const mask = bytes[first]! & 0x80 ? 0 : 0xff
  // Up to 15 digits are exact in a number, which is much faster.
  const isSmall = precision <= 15
  let small = 0
  let unscaled = 0n
  // Only the first group of the integer part and the last one of the fraction can be short.
  for (let rest = precision, at = first; rest > 0;) {
    const digits = rest > scale ? (rest - scale) % groupDigits || groupDigits : Math.min(rest, groupDigits)
    rest -= digits
    let group = 0
    for (const end = at + groupSizes[digits]!; at < end; at++)
      group = group * 256 + (bytes[at]! ^ mask ^ (at === first ? 0x80 : 0))
    if (isSmall) small = small * groupFactors[digits]! + group
    else unscaled = unscaled * powersOfTen[digits]! + BigInt(group)
  }
  if (isSmall) unscaled = BigInt(small)
  return { unscaled: mask === 0 ? unscaled : -unscaled, scale }
}

/** Pads the fraction to `minScale` digits, if TiDB can hold that many. @throws StatementError if the value is too large */
export function encodeDecimal(value: Decimal, minScale = 0): Uint8Array {
  const isNegative = value.unscaled < 0n
  const digits = (isNegative ? -value.unscaled : value.unscaled).toString().padStart(value.scale + 1, '0')
  const integerDigits = digits.length - value.scale
  const maxScale = maxScaleFor(integerDigits)
  if (value.scale > maxScale) throw outOfRange('DECIMAL', digits)
  const scale = Math.max(value.scale, Math.min(minScale, maxScale))
  const precision = integerDigits + scale
  const padded = digits.padEnd(precision, '0')
  const bytes = [precision, scale]
  let at = 0
  for (const count of groupsOf(precision, scale)) {
    const group = Number(padded.slice(at, at + count))
    at += count
    for (let shift = 8 * (groupSizes[count]! - 1); shift >= 0; shift -= 8)
      bytes.push(((isNegative ? ~group : group) >> shift) & 0xff)
  }
  bytes[2]! ^= 0x80
  return Uint8Array.from(bytes)
}
