import { checkBytes } from './arguments.ts'
import { StrataError } from './errors.ts'

/** A text that should be hexadecimal is not. */
export class InvalidHexError extends StrataError {
  readonly code = 'CORE_INVALID_HEX'
  /** What came instead. Not always a string when it was read from JSON. */
  readonly text: unknown

  constructor(text: unknown) {
    super(`"${text}" is not hex`)
    this.text = text
  }
}

/** Upper-case hex, the form in which TiKV's error texts show keys. */
export function toHex(bytes: Uint8Array): string {
  checkBytes('bytes', bytes)
  let text = ''
  for (const byte of bytes) text += byte.toString(16).padStart(2, '0')
  return text.toUpperCase()
}

/** Reads two hexadecimal digits a byte, in upper or lower case. @throws InvalidHexError */
export function fromHex(text: string): Uint8Array {
  if (typeof text !== 'string' || !/^(?:[0-9a-fA-F]{2})*$/.test(text)) throw new InvalidHexError(text)
  const bytes = new Uint8Array(text.length / 2)
  for (let at = 0; at < bytes.length; at++) bytes[at] = Number.parseInt(text.slice(at * 2, at * 2 + 2), 16)
  return bytes
}
