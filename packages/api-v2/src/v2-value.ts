import type { RawValue } from '@stratakv/core'
import { checkBytes, malformedRawDataError } from '@stratakv/core/internal'
import { expiryBytes, readExpiry, writeExpiry } from './expiry.ts'

/** The last byte of a stored value holds these flags. The other bits are reserved. */
const expiryFlag = 0b01
const deleteFlag = 0b10

/** The stored value of a deletion. */
export const tombstone: Uint8Array = Uint8Array.of(deleteFlag)

/** Encodes a value, followed by its optional expiry time and the flags. Returns a new array. */
export function encodeV2Value(value: Uint8Array, expiresAtUnixSeconds: number): Uint8Array {
  checkBytes('value', value)
  const hasExpiry = expiresAtUnixSeconds !== 0
  const stored = new Uint8Array(value.length + (hasExpiry ? expiryBytes : 0) + 1)
  stored.set(value)
  if (hasExpiry) {
    writeExpiry(stored, value.length, expiresAtUnixSeconds)
    stored[stored.length - 1] = expiryFlag
  }
  return stored
}

/**
 * Returns `undefined` for a tombstone or an expired value. A stored expiry time of 0 counts as expired, whereas in
 * V1TTL it means no expiry.
 */
export function decodeV2Value(stored: Uint8Array, nowUnixSeconds: number): RawValue | undefined {
  const flags = stored[stored.length - 1]
  if (flags === undefined) throw malformedRawDataError('value', stored, 'missing flags byte')
  if ((flags & ~(expiryFlag | deleteFlag)) !== 0) {
    throw malformedRawDataError('value', stored, `unknown flags ${flags}`)
  }
  if ((flags & expiryFlag) === 0) {
    return flags === 0 ? { value: stored.subarray(0, -1), expiresAtUnixSeconds: 0 } : undefined
  }
  const valueBytes = stored.length - 1 - expiryBytes
  if (valueBytes < 0) throw malformedRawDataError('value', stored, 'too short for an expiry time')
  const expiresAtUnixSeconds = readExpiry(stored, valueBytes)
  if ((flags & deleteFlag) !== 0 || expiresAtUnixSeconds <= nowUnixSeconds) return undefined
  return { value: stored.subarray(0, valueBytes), expiresAtUnixSeconds }
}
