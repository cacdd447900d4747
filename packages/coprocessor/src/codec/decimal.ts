import { malformed, mysqlError, StatementError } from '../errors.ts'

/** The number `unscaled / 10^scale`. */
export interface Decimal {
  readonly unscaled: bigint
  readonly scale: number
}

/** MySQL's binary form stores nine digits in four bytes, and the remaining digits of each side in fewer. */
const groupDigits = 9
const groupSizes = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4]
/** TiDB computes with nine groups. */
const maxGroups = 9
const powersOfTen = Array.from({ length: groupDigits * maxGroups + 1 }, (_, exponent) => 10n ** BigInt(exponent))

const sizeOf = (digits: number) => Math.floor(digits / groupDigits) * 4 + groupSizes[digits % groupDigits]!

/** The size of the encoded decimal at `at`: its precision, its scale and its digits. */
export function decimalSize(bytes: Uint8Array, at: number): number {
  const [precision = 0, scale = 0] = [bytes[at], bytes[at + 1]]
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
  const scale = bytes[start + 1]!
  const first = start + 2
  const mask = bytes[first]! & 0x80 ? 0 : 0xff
  let unscaled = 0n
  let at = first
  for (const digits of groupsOf(bytes[start]!, scale)) {
    if (digits === 0) continue
    let group = 0
    for (const end = at + groupSizes[digits]!; at < end; at++)
      group = group * 256 + (bytes[at]! ^ mask ^ (at === first ? 0x80 : 0))
    unscaled = unscaled * powersOfTen[digits]! + BigInt(group)
  }
  return { unscaled: mask === 0 ? unscaled : -unscaled, scale }
}

/** Pads the fraction to `minScale` digits, if TiDB can hold that many. @throws StatementError if the value is too large */
export function encodeDecimal(value: Decimal, minScale = 0): Uint8Array {
  const isNegative = value.unscaled < 0n
  const digits = (isNegative ? -value.unscaled : value.unscaled).toString().padStart(value.scale + 1, '0')
  const integerDigits = digits.length - value.scale
  const maxScale = (maxGroups - Math.ceil(integerDigits / groupDigits)) * groupDigits
  if (value.scale > maxScale)
    throw new StatementError(mysqlError.dataOutOfRange, "DECIMAL value is out of range in 'sum'")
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

function unscaledAt({ unscaled, scale }: Decimal, targetScale: number): bigint {
  return scale >= targetScale ? unscaled : unscaled * powersOfTen[targetScale - scale]!
}

export function compareDecimals(left: Decimal, right: Decimal): number {
  const a = unscaledAt(left, right.scale)
  const b = unscaledAt(right, left.scale)
  return a < b ? -1 : a > b ? 1 : 0
}

export function addDecimals(left: Decimal, right: Decimal): Decimal {
  const scale = Math.max(left.scale, right.scale)
  return { unscaled: unscaledAt(left, scale) + unscaledAt(right, scale), scale }
}
