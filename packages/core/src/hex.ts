import { ParseError } from './parse-error.ts'

export function invalidHexError(text: unknown): ParseError {
  return new ParseError('CORE_INVALID_HEX', `"${text}" is not a valid hex string`)
}

const digitCodes = new TextEncoder().encode('0123456789ABCDEF')
const decoder = new TextDecoder()

/** Encodes bytes as uppercase hex, as TiKV does for keys in error messages. */
export function toHex(bytes: Uint8Array): string {
  const codes = new Uint8Array(bytes.length * 2)
  for (let at = 0; at < bytes.length; at++) {
    codes[at * 2] = digitCodes[bytes[at]! >> 4]!
    codes[at * 2 + 1] = digitCodes[bytes[at]! & 15]!
  }
  return decoder.decode(codes)
}

/** Decodes an uppercase or lowercase hex string. @throws CORE_INVALID_HEX */
export function fromHex(text: string): Uint8Array {
  if (typeof text !== 'string' || text.length % 2 !== 0 || /[^0-9a-fA-F]/.test(text)) throw invalidHexError(text)
  const bytes = new Uint8Array(text.length / 2)
  for (let at = 0; at < bytes.length; at++) bytes[at] = (digitAt(text, at * 2) << 4) | digitAt(text, at * 2 + 1)
  return bytes
}

/** In ASCII, the low four bits of `A` and `a` are 1, and only letters have bit 6 set. */
function digitAt(text: string, index: number): number {
  const code = text.charCodeAt(index)
  return (code & 15) + 9 * (code >> 6)
}
