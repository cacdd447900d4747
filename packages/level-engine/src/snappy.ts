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
  const readByte = (): number => {
    const value = compressed[at++]
    if (value === undefined) throw new SnappyDecodeError('unexpected end of input')
    return value
  }
  const readLittleEndian = (byteCount: number): number => {
    let value = 0
    for (let index = 0; index < byteCount; index++) value += readByte() * 2 ** (8 * index)
    return value
  }
  let length = 0
  for (let scale = 1, more = true; more; scale *= 128) {
    const varintByte = readByte()
    length += (varintByte & 0x7f) * scale
    more = varintByte >= 0x80
    // An input byte expands to at most 64 bytes. Reject a larger declared length before allocating.
    if (length > maxLength || length > compressed.length * maxExpansion)
      throw new SnappyDecodeError('declared length is too large')
  }
  const output = new Uint8Array(length)
  let outputOffset = 0
  while (at < compressed.length) {
    const tag = readByte()
    const kind = tag & 3
    if (kind === 0) {
      const code = tag >>> 2
      const count = code < 60 ? code + 1 : readLittleEndian(code - 59) + 1
      if (at + count > compressed.length || outputOffset + count > length)
        throw new SnappyDecodeError('literal is out of bounds')
      output.set(compressed.subarray(at, at + count), outputOffset)
      at += count
      outputOffset += count
    } else {
      const count = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1
      const offset = kind === 1 ? (tag >>> 5) * 256 + readByte() : readLittleEndian(kind === 2 ? 2 : 4)
      if (offset === 0 || offset > outputOffset || outputOffset + count > length)
        throw new SnappyDecodeError('copy is out of bounds')
      // Byte by byte, because a copy may overlap its own output.
      for (let index = 0; index < count; index++, outputOffset++) output[outputOffset] = output[outputOffset - offset]!
    }
  }
  if (outputOffset !== length) throw new SnappyDecodeError(`decompressed to ${outputOffset} bytes, expected ${length}`)
  return output
}
