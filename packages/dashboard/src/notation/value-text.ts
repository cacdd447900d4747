import { fromEscapedText, toEscapedText } from '@stratakv/core/internal'
import { decodeRecord, encodeRecord, expiryIndexEntry } from '@stratakv/kv/internal/format'
import { formatKey, isTupleKey } from './key-text.ts'

/** A value as the application sees it. */
export interface StoredRecord {
  readonly value: Uint8Array
  /** In Unix milliseconds. `undefined` if the value does not expire. */
  readonly expiresAtMs?: number | undefined
}

/** Removes the header of `@stratakv/kv` from a transactional value. Only values of tuple keys can have one. */
export function toRecord(key: Uint8Array, stored: Uint8Array): StoredRecord {
  if (!isTupleKey(key)) return { value: stored }
  try {
    const { payload, expiresAtMs } = decodeRecord(stored)
    return { value: payload, expiresAtMs }
  } catch {
    // Another application wrote this value.
    return { value: stored }
  }
}

/** Writes a record as `@stratakv/kv` does. The caller ensures that only a tuple key has an expiry time. */
export function putRecord(
  txn: { readonly startTs: bigint; put(key: Uint8Array, value: Uint8Array): void },
  key: Uint8Array,
  { value, expiresAtMs }: StoredRecord,
): void {
  txn.put(key, isTupleKey(key) ? encodeRecord({ payload: value, version: txn.startTs, expiresAtMs }) : value)
  if (expiresAtMs === undefined) return
  const entry = expiryIndexEntry(key, expiresAtMs)
  txn.put(entry.key, entry.value)
}

/** Explains a transactional key that belongs to the expiry index of `@stratakv/kv`. Otherwise returns `undefined`. */
export function describeIndexKey(key: Uint8Array): string | undefined {
  // The prefix is followed by the expiry time in 8 bytes, and then by the key that expires.
  const indexed = key.subarray(10)
  return key[0] === 0xff && key[1] === 0x01 && isTupleKey(indexed) ? `expiry index of ${formatKey(indexed)}` : undefined
}

/**
 * Formats JSON as it is stored, and any other value as escaped text. {@link parseValue} returns the same bytes.
 * @param keepsLineBreaks if false, the result is one line
 */
export function formatValue(value: Uint8Array, keepsLineBreaks = false): string {
  const escaped = toEscapedText(value).replace(/\\\\|\\x0a/g, (sequence) =>
    keepsLineBreaks && sequence !== '\\\\' ? '\n' : sequence,
  )
  const verbatim = escaped.replaceAll('\\\\', '\\')
  if (verbatim === escaped) return escaped
  const hasByteEscape = escaped.replaceAll('\\\\', '').includes('\\')
  if (!hasByteEscape && isJson(verbatim)) return verbatim
  // Escaping can turn a value into JSON, as with "\q". Its first byte is then ASCII.
  return isJson(escaped) ? `\\x${value[0]!.toString(16).padStart(2, '0')}${escaped.slice(1)}` : escaped
}

/** Takes JSON as it is, and anything else as escaped text. @throws CORE_INVALID_ESCAPE */
export function parseValue(text: string): Uint8Array {
  return isJson(text) ? new TextEncoder().encode(text) : fromEscapedText(text)
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
