import { ParseError } from './parse-error.ts'

/** Matches the backslash, and characters that are invisible or affect how other characters are rendered. */
const needsEscape = /[\\\p{C}\p{Zl}\p{Zp}]/gu

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * Formats a key or value for display. Valid UTF-8 is shown as is, other bytes and invisible characters are escaped like
 * `\x00`, and a backslash becomes `\\`. {@link fromEscapedText} reverses this losslessly.
 */
export function toEscapedText(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length;) {
    const byte = bytes[at]!
    // Fast path: most keys are printable ASCII, and each decoder call is expensive.
    if (byte >= 0x20 && byte < 0x7f && byte !== 0x5c) {
      text += String.fromCharCode(byte)
      at++
      continue
    }
    const length = sequenceLength(byte)
    // The decoder substitutes replacement characters for invalid UTF-8, so the bytes are valid if they survive a round
    // trip.
    const decoded = length === 0 ? '' : decoder.decode(bytes.subarray(at, at + length))
    const isText = length === 1 || (length > 1 && equalsAt(encoder.encode(decoded), bytes, at, length))
    text += isText ? decoded.replace(needsEscape, escapeCharacter) : escapeByte(byte)
    at += isText ? length : 1
  }
  return text
}

/** Parses the output of {@link toEscapedText}, or user input in the same format. @throws CORE_INVALID_ESCAPE */
export function fromEscapedText(text: string): Uint8Array {
  const parts = text.split(/(\\(?:x[0-9a-fA-F]{2}|.?))/su)
  const bytes: number[] = []
  for (const part of parts) {
    if (!part.startsWith('\\')) for (const byte of encoder.encode(part)) bytes.push(byte)
    else if (part === '\\\\') bytes.push(0x5c)
    else if (part.length === 4) bytes.push(Number.parseInt(part.slice(2), 16))
    else
      throw new ParseError(
        'CORE_INVALID_ESCAPE',
        `invalid escape sequence ${part}: use \\x and two hex digits for a byte, or \\\\ for a backslash`,
      )
  }
  return Uint8Array.from(bytes)
}

/** Returns the length of the UTF-8 sequence that starts with this byte, or 0 if it cannot start one. */
function sequenceLength(first: number): number {
  if (first < 0x80) return 1
  if (first < 0xc2) return 0
  if (first < 0xe0) return 2
  if (first < 0xf0) return 3
  return first < 0xf5 ? 4 : 0
}

function equalsAt(encoded: Uint8Array, bytes: Uint8Array, at: number, length: number): boolean {
  return encoded.length === length && encoded.every((byte, index) => byte === bytes[at + index])
}

function escapeCharacter(character: string): string {
  return character === '\\' ? '\\\\' : Array.from(encoder.encode(character), escapeByte).join('')
}

function escapeByte(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`
}
