import { fromEscapedText, fromHex, toEscapedText, toHex } from '@stratakv/core'
import { FlagValueError } from '../flag-value.ts'

/** How keys and values are parsed and printed. */
export interface KeyText {
  read(text: string): Uint8Array
  write(bytes: Uint8Array): string
}

/** Prints text unchanged and escapes all other bytes as `\x00`. */
const escapedText: KeyText = { read: fromEscapedText, write: toEscapedText }

const hexText: KeyText = {
  read(text) {
    try {
      return fromHex(text)
    } catch {
      throw new FlagValueError('--hex', text, 'pairs of hexadecimal digits such as 7573657231')
    }
  },
  write: toHex,
}

export function keyText(isHex: boolean): KeyText {
  return isHex ? hexText : escapedText
}
