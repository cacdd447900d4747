import { StrataError } from './errors.ts'

/** Longest input of an LZ4 block, in bytes; the limit of LZ4's reference implementation. */
export const maxCompressorRawBytes = 0x7e000000

/**
 * Compresses data to bare LZ4 blocks and back. A bare block has no frame and no checksum, and the caller must store the length of
 * the data separately. Calls are synchronous, keep no state and leave their inputs unchanged. Every implementation can read the
 * blocks of all others, but two of them may make different blocks from the same data.
 */
export interface Compressor {
  /** Largest size of a block made from `rawLength` bytes. `rawLength` is at most `maxCompressorRawBytes`. */
  compressBound(rawLength: number): number
  /**
   * Returns the block in a new array that the caller owns; the array's `buffer` may hold other results too. `acceleration` (1 to
   * 65537, default 1) trades size for speed: the greater it is, the fewer places are searched for a match. Incompressible data
   * grows a little.
   */
  compress(data: Uint8Array, acceleration?: number): Uint8Array
  /**
   * Writes the block into `target` at `offset` and returns the offset after its last byte. `target` needs room for
   * `compressBound(data.length)` bytes there, and all of them may be overwritten. `data` and `target` must not overlap.
   */
  compressInto(data: Uint8Array, target: Uint8Array, offset: number, acceleration?: number): number
  /**
   * Returns the data inside `block`, in a new array that the caller owns like that of `compress`. Both arguments may come from an
   * untrusted sender: no memory is allocated for a `rawLength` that so short a block cannot hold.
   * @throws CompressedBlockError when the block is malformed or does not hold exactly `rawLength` bytes
   */
  decompress(block: Uint8Array, rawLength: number): Uint8Array
}

/**
 * Why a block is refused. `truncated`: it ends inside a sequence or directly after a match. `distance`: a match refers to a place
 * before the first byte, or its distance is 0. `overlong`: it holds more than `rawLength` bytes. `short`: it holds fewer.
 * `unknown`: the implementation cannot tell.
 */
export type CompressedBlockFault = 'truncated' | 'distance' | 'overlong' | 'short' | 'unknown'

/** The bytes are not an LZ4 block that holds the expected number of bytes. */
export class CompressedBlockError extends StrataError {
  readonly code = 'CORE_COMPRESSED_BLOCK_MALFORMED'
  readonly reason: CompressedBlockFault
  /**
   * Offset of the fault in the block: of the sequence that is too long, of the two bytes of the distance, or the block's length
   * if it ends too early. Undefined when the implementation cannot tell.
   */
  readonly offset: number | undefined
  readonly blockLength: number
  /** Number of bytes that the block was expected to hold. */
  readonly rawLength: number

  constructor(reason: CompressedBlockFault, offset: number | undefined, blockLength: number, rawLength: number) {
    super(
      `malformed block of ${blockLength} bytes for ${rawLength}: ${reason}${offset === undefined ? '' : ` at offset ${offset}`}`,
    )
    this.reason = reason
    this.offset = offset
    this.blockLength = blockLength
    this.rawLength = rawLength
  }
}
