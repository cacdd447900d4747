import { checkArgument, checkBytes, is } from './arguments.ts'
import { StrataError } from './errors.ts'

/** A backslash in a text begins none of the known escapes. */
export class InvalidEscapeError extends StrataError {
  readonly code = 'CORE_INVALID_ESCAPE'
  /** The backslash and what follows it. */
  readonly found: string

  constructor(found: string) {
    super(`${found} is no escape: write \\x and two hexadecimal digits for a byte, and \\\\ for a backslash`)
    this.found = found
  }
}

/** Characters that people cannot see, or that change how others look. */
const unseen = /[\\\p{C}\p{Zl}\p{Zp}]/gu

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * Keys and values for people: bytes that are UTF-8 text stand for themselves, all others and characters that cannot be seen as `\x00`, and a
 * backslash as `\\`. {@link fromEscapedText} reads it back without a loss.
 */
export function toEscapedText(bytes: Uint8Array): string {
  checkBytes('bytes', bytes)
  let text = ''
  for (let at = 0; at < bytes.length; ) {
    const byte = bytes[at]!
    // Most keys have only such bytes, and the decoder takes long for each call.
    if (byte >= 0x20 && byte < 0x7f && byte !== 0x5c) {
      text += String.fromCharCode(byte)
      at++
      continue
    }
    const length = sequenceLength(byte)
    // The decoder puts one or more replacement characters for bytes that are no text. So these bytes are text if they come back.
    const shown = length === 0 ? '' : decoder.decode(bytes.subarray(at, at + length))
    const isText = length === 1 || (length > 1 && isSame(encoder.encode(shown), bytes, at, length))
    text += isText ? shown.replace(unseen, escapeCharacter) : escapeByte(byte)
    at += isText ? length : 1
  }
  return text
}

/** Reads what {@link toEscapedText} has written, or what a person has typed. @throws InvalidEscapeError */
export function fromEscapedText(text: string): Uint8Array {
  checkArgument('text', text, is.string)
  const parts = text.split(/(\\(?:x[0-9a-fA-F]{2}|.?))/su)
  const bytes: number[] = []
  for (const part of parts) {
    if (!part.startsWith('\\')) for (const byte of encoder.encode(part)) bytes.push(byte)
    else if (part === '\\\\') bytes.push(0x5c)
    else if (part.length === 4) bytes.push(Number.parseInt(part.slice(2), 16))
    else throw new InvalidEscapeError(part)
  }
  return Uint8Array.from(bytes)
}

/** Length of the UTF-8 sequence that begins with this byte. 0: none does. */
function sequenceLength(first: number): number {
  if (first < 0x80) return 1
  if (first < 0xc2) return 0
  if (first < 0xe0) return 2
  if (first < 0xf0) return 3
  return first < 0xf5 ? 4 : 0
}

function isSame(encoded: Uint8Array, bytes: Uint8Array, at: number, length: number): boolean {
  return encoded.length === length && encoded.every((byte, index) => byte === bytes[at + index])
}

function escapeCharacter(character: string): string {
  return character === '\\' ? '\\\\' : Array.from(encoder.encode(character), escapeByte).join('')
}

function escapeByte(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`
}
