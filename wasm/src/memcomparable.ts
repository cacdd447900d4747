import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { MemcomparableError } from './errors.ts'

/** Number of key bytes in a group. */
const groupBytes = 8
/** Size in bytes of a group plus the marker byte after it. */
const encodedGroupBytes = 9
/**
 * Marker byte of a full group. The last group is never full: its marker is this value minus the number of padding
 * bytes.
 */
const fullMarker = 0xff

/**
 * Returns the length in bytes of the encoding of a key of `keyLength` bytes.
 *
 * Each group takes nine bytes, and the encoding always ends with a padded group.
 */
export function encodedLength(keyLength: number): number {
  return (Math.floor(keyLength / groupBytes) + 1) * encodedGroupBytes
}

/**
 * Encodes `key` into a new array that the caller owns. Encoded keys have the same bytewise order as the original keys,
 * and no encoded key is a prefix of another.
 *
 * Allocation dominates the cost. V8 allocates arrays over 64 bytes (keys over 55 bytes) off-heap, which is ten times
 * slower.
 * @example
 * ```ts
 * import { decodeBytes, encodeBytes } from '@stratakv/wasm'
 *
 * const encoded = encodeBytes(Uint8Array.of(0x61)) // 61 00 00 00 00 00 00 00 F8
 * console.log(decodeBytes(encoded).key) // 61
 * ```
 */
export function encodeBytes(key: Uint8Array): Uint8Array {
  checkBytes('key', key)
  const target = new Uint8Array(encodedLength(key.length))
  write(key, target, 0)
  return target
}

/**
 * Writes the encoding of `key` to `target` at `offset`, and returns the offset after it. `key` and `target` must not
 * overlap. The encoding must fit: this is asserted before anything is written.
 */
export function encodeBytesInto(key: Uint8Array, target: Uint8Array, offset: number): number {
  assert(offset >= 0 && offset + encodedLength(key.length) <= target.length, 'the encoding must fit its target')
  const next = write(key, target, offset)
  const markerOffset = next - 1
  for (let at = markerOffset - (groupBytes - (key.length % groupBytes)); at < markerOffset; at++) target[at] = 0
  return next
}

/** Writes the encoding except for its padding bytes, which must already be zero. */
function write(key: Uint8Array, target: Uint8Array, offset: number): number {
  const length = key.length
  const fullBytes = length - (length % groupBytes)

  // Copy byte by byte: for keys of tens of bytes, one call to `TypedArray.prototype.set` costs more than this whole
  // function.
  let at = 0
  let to = offset
  for (; at < fullBytes; at += groupBytes) {
    target[to] = key[at]!
    target[to + 1] = key[at + 1]!
    target[to + 2] = key[at + 2]!
    target[to + 3] = key[at + 3]!
    target[to + 4] = key[at + 4]!
    target[to + 5] = key[at + 5]!
    target[to + 6] = key[at + 6]!
    target[to + 7] = key[at + 7]!
    target[to + 8] = fullMarker
    to += encodedGroupBytes
  }

  const padding = groupBytes - (length - at)
  while (at < length) target[to++] = key[at++]!
  to += padding
  target[to] = fullMarker - padding
  return to + 1
}

/** Result of {@link decodeBytes}. */
export interface DecodedBytes {
  /** A new array; the caller owns it. */
  readonly key: Uint8Array
  /** Offset of the first byte after the encoding, where a timestamp or another encoding may follow. */
  readonly next: number
}

/**
 * Decodes the encoding that starts at `offset`, ignoring any bytes after it. Throws `MemcomparableError` if the
 * encoding is truncated, has an invalid marker, or has non-zero padding.
 */
export function decodeBytes(encoded: Uint8Array, offset = 0): DecodedBytes {
  checkBytes('encoded', encoded)
  checkArgument('offset', offset, is.unsigned)
  assert(offset >= 0, 'offset must not be negative')
  // First pass: find the final group, so that the key is allocated once and only for valid input.
  let groupOffset = offset
  let marker = 0
  for (; ; groupOffset += encodedGroupBytes) {
    if (groupOffset + encodedGroupBytes > encoded.length) throw malformedError(encoded.length, 'truncated')
    marker = encoded[groupOffset + groupBytes]!
    if (marker !== fullMarker) break
  }
  if (marker < fullMarker - groupBytes) throw malformedError(groupOffset + groupBytes, 'marker')
  const padding = fullMarker - marker
  for (let at = groupOffset + groupBytes - padding; at < groupOffset + groupBytes; at++) {
    if (encoded[at] !== 0) throw malformedError(at, 'padding')
  }

  const length = ((groupOffset - offset) / encodedGroupBytes) * groupBytes + groupBytes - padding
  const key = new Uint8Array(length)
  let from = offset
  let to = 0
  while (to < length) {
    const groupEnd = Math.min(to + groupBytes, length)
    while (to < groupEnd) key[to++] = encoded[from++]!
    from++
  }
  return { key, next: groupOffset + encodedGroupBytes }
}

function malformedError(offset: number, reason: MemcomparableError['reason']): MemcomparableError {
  return new MemcomparableError(offset, reason)
}
