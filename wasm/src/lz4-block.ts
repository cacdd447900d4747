import { CompressedBlockError } from '@stratakv/core'
import { assert, checkArgument, is, maxCompressorRawBytes } from '@stratakv/core/internal'

/** Minimum match length in bytes. A token stores the match length minus this value. */
export const minLz4MatchBytes = 4
/**
 * The LZ4 format requires that the last 5 bytes of the input are encoded as literals, and that no match starts within
 * its last 12 bytes (`LASTLITERALS` and `MFLIMIT` in liblz4). Decoders may rely on both rules.
 */
export const lz4LastLiterals = 5
export const lz4LastMatchStart = 12
/** Maximum match distance in bytes. */
export const maxLz4Distance = 65535
/** Maximum value of a 4-bit length field in the token. This value means that extra length bytes follow. */
export const lz4LengthMask = 15
/** Maximum acceleration. Higher values would have no effect. */
const maxAcceleration = 65537

/**
 * Returns the worst-case compressed size of `rawLength` bytes. In the worst case there are no matches, and the block
 * needs one extra length byte per 255 literals.
 */
export function lz4CompressBound(rawLength: number): number {
  checkArgument('rawLength', rawLength, is.anyNumber)
  assert(
    Number.isInteger(rawLength) && rawLength >= 0 && rawLength <= maxCompressorRawBytes,
    'rawLength must be an integer from 0 to maxCompressorRawBytes',
  )
  return rawLength + Math.floor(rawLength / 255) + 16
}

export function assertAcceleration(acceleration: number): void {
  assert(
    Number.isInteger(acceleration) && acceleration >= 1 && acceleration <= maxAcceleration,
    'acceleration must be an integer from 1 to 65537',
  )
}

/**
 * Throws if a block of `blockLength` bytes cannot possibly decompress to `rawLength` bytes. Call this before allocating
 * the output.
 */
export function checkPlausibleLength(blockLength: number, rawLength: number): void {
  assert(Number.isInteger(rawLength) && rawLength >= 0, 'rawLength must be a non-negative integer')
  // The maximum expansion is 255 output bytes per block byte, which is reached by the extra length bytes of a match.
  if (rawLength > blockLength * 255 || rawLength > maxCompressorRawBytes) {
    throw new CompressedBlockError('short', blockLength, blockLength, rawLength)
  }
}
