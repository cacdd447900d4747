import { fromEscapedText, fromHex, toEscapedText, toHex } from '@stratakv/core'
import { FlagValueError } from '../flag-value.ts'

/** How keys and values are parsed and printed. */
export interface KeyFormat {
  read(text: string): Uint8Array
  write(bytes: Uint8Array): string
}

/** Prints text unchanged and escapes all other bytes as `\xNN`. */
const escapedFormat: KeyFormat = { read: fromEscapedText, write: toEscapedText }

const hexFormat: KeyFormat = {
  read(text) {
    try {
      return fromHex(text)
    } catch {
      throw new FlagValueError('--hex', text, 'pairs of hexadecimal digits such as 7573657231')
    }
  },
  write: toHex,
}

export function keyFormat(isHex: boolean): KeyFormat {
  return isHex ? hexFormat : escapedFormat
}
