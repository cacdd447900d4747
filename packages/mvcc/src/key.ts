import { equalBytes, type Timestamp } from '@stratakv/core'
import { decodeBytes, encodeBytes, encodedLength, MemcomparableError } from '@stratakv/wasm'
import { encodeBatch } from '@stratakv/wasm/internal'
import { MvccCorruptionError } from './corruption-error.ts'
import { readUint64Descending, writeUint64Descending } from './uint64.ts'

/** Length of the timestamp that follows the encoded key in the write and default column families. */
export const timestampBytes = 8

/** Encodes a raw key into the form that the lock column family, the latches and the region boundaries use. Returns a new array. */
export function encodeKey(rawKey: Uint8Array): Uint8Array {
  return encodeBytes(rawKey)
}

/** Like {@link encodeKey}, in WebAssembly if there are many keys. The results may share one new buffer. */
export function encodeKeys(rawKeys: readonly Uint8Array[]): Uint8Array[] {
  return encodeBatch(rawKeys)
}

/** Decodes an encoded key that has no timestamp suffix. Returns a new array. @throws MvccCorruptionError */
export function decodeKey(key: Uint8Array): Uint8Array {
  try {
    const { key: rawKey, next } = decodeBytes(key)
    if (next === key.length) return rawKey
  } catch (cause) {
    if (!(cause instanceof MemcomparableError)) throw cause
    throw new MvccCorruptionError('key', key, cause.reason, { cause })
  }
  throw new MvccCorruptionError('key', key, 'trailing bytes after the encoded key')
}

/** True when `key` is the encoding of `rawKey`. */
export function isEncodedFrom(key: Uint8Array, rawKey: Uint8Array): boolean {
  return key.length === encodedLength(rawKey.length) && equalBytes(key, encodeBytes(rawKey))
}

/** Appends `timestamp` to an encoded key, in a form that sorts newer versions first. Returns a new array. */
export function appendTs(key: Uint8Array, timestamp: Timestamp): Uint8Array {
  const versioned = new Uint8Array(key.length + timestampBytes)
  versioned.set(key)
  writeUint64Descending(versioned, key.length, timestamp)
  return versioned
}

/** The smallest key that a version of the encoded `key` can have. Returns a new array. */
export function newestVersionKey(key: Uint8Array): Uint8Array {
  const versioned = new Uint8Array(key.length + timestampBytes)
  versioned.set(key)
  return versioned
}

/** The timestamp of a versioned key. @throws MvccCorruptionError */
export function tsOf(versionedKey: Uint8Array): Timestamp {
  if (versionedKey.length < timestampBytes)
    throw new MvccCorruptionError('key', versionedKey, 'too short for a timestamp')
  return readUint64Descending(versionedKey, versionedKey.length - timestampBytes)
}

/** The encoded key within a versioned key, as a view. @throws MvccCorruptionError */
export function keyOf(versionedKey: Uint8Array): Uint8Array {
  if (versionedKey.length < timestampBytes)
    throw new MvccCorruptionError('key', versionedKey, 'too short for a timestamp')
  return versionedKey.subarray(0, versionedKey.length - timestampBytes)
}

/** The inverse of {@link appendTs}; `key` is a view. @throws MvccCorruptionError */
export function splitTs(versionedKey: Uint8Array): { readonly key: Uint8Array; readonly timestamp: Timestamp } {
  return { key: keyOf(versionedKey), timestamp: tsOf(versionedKey) }
}

/**
 * True when `versionedKey` is a version of `key`. Compares from the last byte backward, because adjacent keys usually
 * share a prefix.
 */
export function isVersionOf(versionedKey: Uint8Array, key: Uint8Array): boolean {
  if (versionedKey.length !== key.length + timestampBytes) return false
  for (let index = key.length - 1; index >= 0; index--) {
    if (versionedKey[index] !== key[index]) return false
  }
  return true
}

/**
 * Upper bound for the versions of `key`: greater than all of them, but less than every version of the next
 * key. This works because no encoded key is a prefix of another.
 */
export function versionsEnd(key: Uint8Array): Uint8Array {
  const end = new Uint8Array(key.length + timestampBytes + 1).fill(0xff)
  end.set(key)
  return end
}

/**
 * True if the timestamp of `versionedKey` is at or below the timestamp in `suffix`, an 8-byte timestamp suffix in the
 * format of {@link appendTs}.
 */
export function isAtOrBelow(versionedKey: Uint8Array, suffix: Uint8Array): boolean {
  const offset = versionedKey.length - timestampBytes
  for (let index = 0; index < timestampBytes; index++) {
    const difference = versionedKey[offset + index]! - suffix[index]!
    if (difference !== 0) return difference > 0
  }
  return true
}
