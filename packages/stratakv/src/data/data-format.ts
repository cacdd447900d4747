import type { KeyRangeInput } from '@stratakv/client'
import { fromHex, toHex } from '@stratakv/core/internal'
import { formatKey, formatValue, parseKey, parsePrefix, parseValue } from '@stratakv/dashboard/internal'
import { flagValueError } from '../flag-value.ts'

/** How keys and values are parsed and printed. Parsing a printed key or value returns the same bytes. */
export interface DataFormat {
  parseKey(text: string): Uint8Array
  parsePrefix(text: string): KeyRangeInput
  parseValue(text: string): Uint8Array
  formatKey(key: Uint8Array): string
  formatValue(value: Uint8Array): string
}

const textFormat: DataFormat = {
  parseKey,
  parsePrefix,
  parseValue,
  formatKey,
  formatValue,
}

function parseHex(text: string): Uint8Array {
  try {
    return fromHex(text)
  } catch {
    throw flagValueError('--hex', text, 'pairs of hexadecimal digits such as 7573657231')
  }
}

const hexFormat: DataFormat = {
  parseKey: parseHex,
  parsePrefix: (text) => ({ prefix: parseHex(text) }),
  parseValue: parseHex,
  formatKey: toHex,
  formatValue: toHex,
}

export function getDataFormat(isHex = false): DataFormat {
  return isHex ? hexFormat : textFormat
}
