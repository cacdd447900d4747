import { fromEscapedText, fromHex, toEscapedText, toHex } from '@stratakv/core'
import { FlagValueError } from '../flag-value.ts'

/** How keys and values are parsed and printed. */
export interface KeyFormat {
  parse(text: string): Uint8Array
  format(bytes: Uint8Array): string
}

/** Prints printable text unchanged and escapes all other bytes as `\xNN`. */
const escapedFormat: KeyFormat = { parse: fromEscapedText, format: toEscapedText }

const hexFormat: KeyFormat = {
  parse(text) {
    try {
      return fromHex(text)
    } catch {
      throw new FlagValueError('--hex', text, 'pairs of hexadecimal digits such as 7573657231')
    }
  },
  format: toHex,
}

export function getKeyFormat(isHex: boolean): KeyFormat {
  return isHex ? hexFormat : escapedFormat
}
