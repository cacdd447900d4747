import type { Timestamp } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { DecodeError } from './errors.ts'

/** A stored value: the codec's bytes, their version and their expiry. See FORMAT.md. */
export interface ValueRecord {
  readonly payload: Uint8Array
  /** A timestamp of the transaction that wrote the value. 0 if another client has written it without a header. */
  readonly version: Timestamp
  /** When the value expires, in Unix milliseconds by PD's clock. `undefined` if it never does. */
  readonly expiresAtMs?: number | undefined
}

/** Starts a header. UTF-8 never contains this byte, so JSON and text that other clients write need no header. */
const headerMarker = 0xff
/** The second byte of a header. These numbers are stored: do not change them. */
const noExpiry = 0
const withExpiry = 1
const versionEnd = 10
const expiryEnd = 18

const recordCheck = is.object<ValueRecord>({
  payload: is.bytes,
  version: is.uint64,
  expiresAtMs: is.optional(is.unsigned),
})

/** Returns the bytes to store. @throws InvalidArgumentError */
export function encodeRecord(record: ValueRecord): Uint8Array {
  checkArgument('record', record, recordCheck)
  const { payload, version, expiresAtMs } = record
  const headerBytes = expiresAtMs === undefined ? versionEnd : expiryEnd
  const bytes = Buffer.allocUnsafe(headerBytes + payload.length)
  bytes[0] = headerMarker
  bytes[1] = expiresAtMs === undefined ? noExpiry : withExpiry
  bytes.writeBigUInt64BE(version, 2)
  if (expiresAtMs !== undefined) bytes.writeBigUInt64BE(BigInt(expiresAtMs), versionEnd)
  bytes.set(payload, headerBytes)
  return bytes
}

/** The inverse of {@link encodeRecord}. The payload is a view of `bytes`. @throws DecodeError, InvalidArgumentError */
export function decodeRecord(bytes: Uint8Array): ValueRecord {
  checkArgument('bytes', bytes, is.bytes)
  return { payload: payloadOf(bytes), version: BigInt(`0x${versionOf(bytes)}`), expiresAtMs: expiryOf(bytes) }
}

/** Returns a view of `bytes`. @throws DecodeError */
export function payloadOf(bytes: Uint8Array): Uint8Array {
  if (bytes[0] !== headerMarker) return bytes
  if (bytes[1] === noExpiry && bytes.length >= versionEnd) return bytes.subarray(versionEnd)
  if (expiryOf(bytes) === undefined) throw new DecodeError('the value starts with 0xff, but has no known header')
  return bytes.subarray(expiryEnd)
}

/** A version as applications see it: 16 hexadecimal digits. */
export function formatVersion(version: Timestamp): string {
  return version.toString(16).padStart(16, '0')
}

const unversioned = formatVersion(0n)
const hexCodes = Buffer.from('0123456789abcdef')
const versionCodes = new Array<number>(unversioned.length).fill(0)

/** The version of a stored value, as {@link formatVersion} formats it. */
export function versionOf(bytes: Uint8Array): string {
  if (bytes[0] !== headerMarker || bytes.length < versionEnd) return unversioned
  for (let at = 2; at < versionEnd; at++) {
    versionCodes[2 * at - 4] = hexCodes[bytes[at]! >> 4]!
    versionCodes[2 * at - 3] = hexCodes[bytes[at]! & 15]!
  }
  return String.fromCharCode(...versionCodes)
}

/** Returns `undefined` for a missing value, and for any value without a valid expiry. */
export function expiryOf(bytes: Uint8Array | undefined): number | undefined {
  if (bytes?.[0] !== headerMarker || bytes[1] !== withExpiry || bytes.length < expiryEnd) return undefined
  const expiresAtMs = Number(new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(versionEnd))
  return Number.isSafeInteger(expiresAtMs) ? expiresAtMs : undefined
}

/** A value expires when PD's clock reaches its expiry. */
export function isExpired(bytes: Uint8Array, nowMs: number): boolean {
  return (expiryOf(bytes) ?? Number.POSITIVE_INFINITY) <= nowMs
}
