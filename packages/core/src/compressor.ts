import { StrataError } from './errors.ts'

/** Maximum input size of an LZ4 block in bytes, as in the LZ4 reference implementation. */
export const maxCompressorRawBytes = 0x7e000000

/**
 * Compresses and decompresses raw LZ4 blocks. A raw block has no frame and no checksum, so the caller must store the
 * uncompressed length separately. Calls are synchronous and stateless, and do not modify their inputs. All
 * implementations can read each other's blocks, but may produce different blocks from the same data.
 */
export interface Compressor {
  /** Returns the maximum compressed size of `rawLength` bytes. `rawLength` must not exceed `maxCompressorRawBytes`. */
  compressBound(rawLength: number): number
  /**
   * Compresses `data` into a new array owned by the caller. The array's underlying `ArrayBuffer` may be shared with
   * other results. `acceleration` (1 to 65537, default 1) trades compression ratio for speed. Incompressible data grows
   * slightly.
   */
  compress(data: Uint8Array, acceleration?: number): Uint8Array
  /**
   * Compresses `data` into `target` at `offset`, and returns the end offset. `target` must have
   * `compressBound(data.length)` bytes available there, all of which may be overwritten. `data` and `target` must not
   * overlap.
   */
  compressInto(data: Uint8Array, target: Uint8Array, offset: number, acceleration?: number): number
  /**
   * Decompresses `block` into a new array owned by the caller, as with `compress`. Both arguments may be untrusted: no
   * memory is allocated for a `rawLength` that is impossible for the size of the block.
   * @throws CompressedBlockError if the block is malformed or does not decompress to exactly `rawLength` bytes
   */
  decompress(block: Uint8Array, rawLength: number): Uint8Array
}

/** The input is not a valid LZ4 block with the expected uncompressed length. */
export class CompressedBlockError extends StrataError {
  readonly code = 'CORE_COMPRESSED_BLOCK_MALFORMED'
  /**
   * Why a block was rejected:
   * - `truncated`: it ends inside a sequence or directly after a match.
   * - `distance`: a match distance is 0 or points before the first byte.
   * - `overlong`: it decompresses to more than `rawLength` bytes.
   * - `short`: it decompresses to fewer than `rawLength` bytes.
   * - `unknown`: the implementation does not report the reason.
   */
  readonly reason: 'truncated' | 'distance' | 'overlong' | 'short' | 'unknown'
  /**
   * Offset of the error in the block. For `overlong` it is the offset of the sequence, for `distance` the offset of the
   * two-byte match distance, and for `truncated` the block's length. Undefined if the implementation does not report an
   * offset.
   */
  readonly offset: number | undefined
  readonly blockLength: number
  /** The expected uncompressed length. */
  readonly rawLength: number

  constructor(
    reason: CompressedBlockError['reason'],
    offset: number | undefined,
    blockLength: number,
    rawLength: number,
  ) {
    super(
      `malformed LZ4 block (${blockLength} bytes, expected to decompress to ${rawLength} bytes): error type "${reason}"${offset === undefined ? '' : ` at offset ${offset}`}`,
    )
    this.reason = reason
    this.offset = offset
    this.blockLength = blockLength
    this.rawLength = rawLength
  }
}
