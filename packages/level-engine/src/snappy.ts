/** The bytes are not a valid Snappy block. */
export class SnappyDecodeError extends Error {}

/** Maximum ratio of uncompressed to compressed size. */
const maxExpansion = 64

/**
 * Decompresses a Snappy block (see format_description.txt of google/snappy). Used only to check LevelDB's files
 * offline; LevelDB has its own decompressor.
 *
 * @param maxLength a block that declares a larger uncompressed size is rejected
 * @throws SnappyDecodeError
 */
export function decompressSnappy(compressed: Uint8Array, maxLength: number): Uint8Array {
  let at = 0
  const byte = (): number => {
    const value = compressed[at++]
    if (value === undefined) throw new SnappyDecodeError('unexpected end of input')
    return value
  }
  const littleEndian = (byteCount: number): number => {
    let value = 0
    for (let index = 0; index < byteCount; index++) value += byte() * 2 ** (8 * index)
    return value
  }
  let length = 0
  for (let scale = 1, more = true; more; scale *= 128) {
    const part = byte()
    length += (part & 0x7f) * scale
    more = part >= 0x80
    // An input byte expands to at most 64 bytes. Reject a larger declared length before allocating.
    if (length > maxLength || length > compressed.length * maxExpansion)
      throw new SnappyDecodeError('declared length is too large')
  }
  const output = new Uint8Array(length)
  let end = 0
  while (at < compressed.length) {
    const tag = byte()
    const kind = tag & 3
    if (kind === 0) {
      const code = tag >>> 2
      const count = code < 60 ? code + 1 : littleEndian(code - 59) + 1
      if (at + count > compressed.length || end + count > length)
        throw new SnappyDecodeError('literal is out of bounds')
      output.set(compressed.subarray(at, at + count), end)
      at += count
      end += count
    } else {
      const count = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1
      const offset = kind === 1 ? (tag >>> 5) * 256 + byte() : littleEndian(kind === 2 ? 2 : 4)
      if (offset === 0 || offset > end || end + count > length) throw new SnappyDecodeError('copy is out of bounds')
      // Byte by byte, because a copy may overlap its own output.
      for (let index = 0; index < count; index++, end++) output[end] = output[end - offset]!
    }
  }
  if (end !== length) throw new SnappyDecodeError(`decompressed to ${end} bytes, expected ${length}`)
  return output
}
