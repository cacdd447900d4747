import { checkBytes } from './arguments.ts'
import { StrataError } from './errors.ts'

/** The input is not a valid hex string. */
export class InvalidHexError extends StrataError {
  readonly code = 'CORE_INVALID_HEX'
  /** The invalid input. May not be a string if it was parsed from JSON. */
  readonly text: unknown

  constructor(text: unknown) {
    super(`"${text}" is not a valid hex string`)
    this.text = text
  }
}

/** Encodes bytes as uppercase hex, as TiKV does for keys in error messages. */
export function toHex(bytes: Uint8Array): string {
  checkBytes('bytes', bytes)
  let text = ''
  for (const byte of bytes) text += byte.toString(16).padStart(2, '0')
  return text.toUpperCase()
}

/** Decodes an uppercase or lowercase hex string. @throws InvalidHexError */
export function fromHex(text: string): Uint8Array {
  if (typeof text !== 'string' || !/^(?:[0-9a-fA-F]{2})*$/.test(text)) throw new InvalidHexError(text)
  const bytes = new Uint8Array(text.length / 2)
  for (let at = 0; at < bytes.length; at++) bytes[at] = Number.parseInt(text.slice(at * 2, at * 2 + 2), 16)
  return bytes
}
