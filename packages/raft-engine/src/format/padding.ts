/**
 * If a file header specifies an alignment, a batch may be preceded by zero padding up to the next multiple of that
 * alignment. This engine never writes padding. The reader checks for padding only where it fails to decode a batch.
 */

/**
 * Returns the end offset of the padding that begins at `offset`. Returns undefined if padding is impossible there,
 * because the file has no alignment or `offset` is already aligned.
 */
export function paddingEnd(offset: number, alignmentBytes: number): number | undefined {
  if (alignmentBytes === 0) return undefined
  const remainder = offset % alignmentBytes
  if (remainder === 0) return undefined
  const end = offset - remainder + alignmentBytes
  return Number.isSafeInteger(end) ? end : undefined
}

/**
 * True when the bytes between two batches are padding. Checks only the first and the last byte, as TiKV's Raft Engine
 * does.
 */
export function isPadding(bytes: Uint8Array): boolean {
  return bytes.length > 0 && bytes[0] === 0 && bytes[bytes.length - 1] === 0
}
