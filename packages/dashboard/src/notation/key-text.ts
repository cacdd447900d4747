import { concatBytes, type KeyRange, StrataError } from '@stratakv/core'
import { fromEscapedText, fromHex, toEscapedText, toHex } from '@stratakv/core/internal'
import { decodeKey, encodeKey, type Key, type KeyPart } from '@stratakv/kv/internal/format'

/** Text that starts with `[` is not a valid tuple. */
export class InvalidKeyTextError extends StrataError {
  readonly code = 'DASHBOARD_INVALID_KEY_TEXT'
  constructor(text: string, reason: string) {
    super(
      `invalid tuple key ${text}: ${reason}. Write a tuple like ["users",42], or start a string key with \\x5b for [`,
    )
  }
}

/**
 * Formats a key as a tuple, such as `["users",42]`, if it is one in the format of `@stratakv/kv`, and otherwise as
 * escaped text. {@link parseKey} returns the same bytes.
 */
export function formatKey(key: Uint8Array): string {
  return formatTupleKey(key) ?? toEscapedText(key).replace(/^\[/, '\\x5b')
}

/** Formats a key from `GET /locks`, without the API V2 prefix of the keyspace DEFAULT: `x` and three zero bytes. */
export function formatLockedKey(escapedText: string): string {
  return formatKey(fromEscapedText(escapedText.replace(/^x(\\x00){3}/, '')))
}

/** Whether {@link formatKey} shows `key` as a tuple. */
export function isTupleKey(key: Uint8Array): boolean {
  return formatTupleKey(key) !== undefined
}

/**
 * Parses a tuple if `text` starts with `[`, and otherwise escaped text. A tuple is a JSON array that may also contain
 * bytes (`0x00ff`) and `Infinity`. A number with a fraction or an exponent is a double, and any other an integer.
 * @throws InvalidKeyTextError, CORE_INVALID_ESCAPE
 */
export function parseKey(text: string): Uint8Array {
  if (!text.startsWith('[')) return fromEscapedText(text)
  try {
    return encodeKey(parseTuple(text))
  } catch (error) {
    throw new InvalidKeyTextError(text, (error as Error).message)
  }
}

/**
 * Returns the range of keys that start with the bytes of a string, or with the whole parts of a tuple. An empty `end`
 * is unbounded.
 * @throws like {@link parseKey}
 */
export function parsePrefix(text: string): KeyRange {
  const start = parseKey(text)
  // No part starts with 0xff. After a string, that byte would continue the string: "a" must not match "a\0b".
  if (text.startsWith('[')) return { start, end: concatBytes(start, Uint8Array.of(0xff)) }
  const end = start.slice(0, start.findLastIndex((byte) => byte !== 0xff) + 1)
  if (end.length > 0) end[end.length - 1]!++
  return { start, end }
}

function formatTupleKey(key: Uint8Array): string | undefined {
  // Some type codes are printable, so a string such as `!users!42` would otherwise be shown as a number.
  if (key.every((byte) => byte >= 0x20 && byte < 0x7f)) return undefined
  try {
    return formatPart(decodeKey(key))
  } catch {
    return undefined
  }
}

function formatPart(part: KeyPart): string {
  if (Array.isArray(part)) return `[${part.map(formatPart).join(',')}]`
  if (part instanceof Uint8Array) return `0x${toHex(part).toLowerCase()}`
  if (typeof part === 'string') return JSON.stringify(part).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, toUnicodeEscapes)
  if (part === null || typeof part !== 'object' || !('double' in part)) return String(part)
  return Object.is(part.double, -0) ? '-0.0' : String(part.double).replace(/^-?\d+$/, '$&.0')
}

function toUnicodeEscapes(character: string): string {
  return character.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function parseTuple(text: string): Key {
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[\w.+-]+|\S/gs)!.reverse()
  const unexpected = (token: string | undefined) => new Error(token ? `unexpected ${token}` : 'the ] is missing')
  const nextPart = (): KeyPart => {
    const token = tokens.pop()
    if (token === undefined) throw unexpected(token)
    if (token !== '[') return parseScalar(token)
    const parts: KeyPart[] = []
    while (tokens.at(-1) !== ']') {
      const separator = parts.length === 0 ? ',' : tokens.pop()
      if (separator !== ',') throw unexpected(separator)
      parts.push(nextPart())
    }
    tokens.pop()
    return parts
  }
  const tuple = nextPart()
  if (tokens.length > 0) throw unexpected(tokens.pop())
  return tuple as Key
}

function parseScalar(token: string): KeyPart {
  if (/^0x([0-9a-fA-F]{2})*$/.test(token)) return fromHex(token.slice(2))
  if (/^-?\d+$/.test(token)) return BigInt(token)
  if (/^-?(Infinity|\d+(\.\d+)?([eE][+-]?\d+)?)$/.test(token)) return { double: Number(token) }
  try {
    return JSON.parse(token)
  } catch {
    throw new Error(/^[a-z]/i.test(token) ? `the string ${token} needs double quotes` : `unexpected ${token}`)
  }
}
