import { checkArgument, is } from '@stratakv/core/internal'
import { DecodeError } from './errors.ts'

/** A stored value: the codec's bytes and their expiry. See FORMAT.md. */
export interface ValueRecord {
  readonly payload: Uint8Array
  /** When the value expires, in Unix milliseconds by PD's clock. `undefined` if it never does. */
  readonly expiresAtMs?: number | undefined
}

/** Starts a header. UTF-8 never contains this byte, so JSON and text without a TTL are stored unchanged. */
const headerMarker = 0xff
/** The second byte of a header. These numbers are stored: do not change them. */
const noExpiry = 0
const withExpiry = 1
const expiryHeaderBytes = 10

const recordCheck = is.object<ValueRecord>({ payload: is.bytes, expiresAtMs: is.optional(is.unsigned) })

/** Returns the bytes to store, which may be `record.payload` itself. @throws InvalidArgumentError */
export function encodeRecord(record: ValueRecord): Uint8Array {
  checkArgument('record', record, recordCheck)
  const { payload, expiresAtMs } = record
  if (expiresAtMs === undefined) {
    // Other TiKV clients take an empty value for a missing key, so it gets a header too.
    if (payload.length > 0 && payload[0] !== headerMarker) return payload
    return Buffer.concat([Uint8Array.of(headerMarker, noExpiry), payload])
  }
  const bytes = Buffer.allocUnsafe(expiryHeaderBytes + payload.length)
  bytes[0] = headerMarker
  bytes[1] = withExpiry
  bytes.writeBigUInt64BE(BigInt(expiresAtMs), 2)
  bytes.set(payload, expiryHeaderBytes)
  return bytes
}

/** The inverse of {@link encodeRecord}. The payload is a view of `bytes`. @throws DecodeError, InvalidArgumentError */
export function decodeRecord(bytes: Uint8Array): ValueRecord {
  checkArgument('bytes', bytes, is.bytes)
  if (bytes[0] !== headerMarker) return { payload: bytes, expiresAtMs: undefined }
  if (bytes[1] === noExpiry) return { payload: bytes.subarray(2), expiresAtMs: undefined }
  const expiresAtMs = expiryOf(bytes)
  if (expiresAtMs === undefined) throw new DecodeError('the value starts with 0xff, but has no known header')
  return { payload: bytes.subarray(expiryHeaderBytes), expiresAtMs }
}

/** Returns `undefined` for a missing value, and for any value without a valid expiry. */
export function expiryOf(bytes: Uint8Array | undefined): number | undefined {
  if (bytes?.[0] !== headerMarker || bytes[1] !== withExpiry || bytes.length < expiryHeaderBytes) return undefined
  const expiresAtMs = Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(2))
  return Number.isSafeInteger(expiresAtMs) ? expiresAtMs : undefined
}

/** A value expires when PD's clock reaches its expiry. */
export function isExpired(bytes: Uint8Array, nowMs: number): boolean {
  return (expiryOf(bytes) ?? Number.POSITIVE_INFINITY) <= nowMs
}
