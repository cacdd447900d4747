// Parsers for the fields of records. Each throws if its field is malformed, and `record.ts` then names the record.
import { maxTimestamp, type Timestamp } from '@stratakv/core'

export function check(isWellFormed: boolean): asserts isWellFormed {
  if (!isWellFormed) throw new SyntaxError('malformed field')
}

/** Parses an unsigned 64-bit decimal. `BigInt` alone would also accept a sign, hex, and an empty string. */
export function parseTimestamp(field: unknown): Timestamp {
  check(typeof field === 'string' && /^\d{1,20}$/.test(field))
  const timestamp = BigInt(field)
  check(timestamp <= maxTimestamp)
  return timestamp
}

export function parseInteger(field: string): number {
  check(/^\d+$/.test(field) && Number.isSafeInteger(Number(field)))
  return Number(field)
}

export function parseChoice<const Choice extends string>(field: unknown, choices: readonly Choice[]): Choice {
  const choice = choices.find((each) => each === field)
  check(choice !== undefined)
  return choice
}

export function splitPair(text: string, separator: string): [string, string] {
  const [first, second, surplus] = text.split(separator)
  check(first !== undefined && second !== undefined && surplus === undefined)
  return [first, second]
}
