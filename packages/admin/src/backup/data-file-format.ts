import { promisify } from 'node:util'
import { deflateRaw, inflateRaw } from 'node:zlib'
import { type Checksum, compareBytes, KiB, MiB } from '@stratakv/core'
import { assert, putVarint, VarintCursor, varintBytes, varintTruncated } from '@stratakv/core/internal'
import { BackupCorruptedError, backupTooNewError } from './errors.ts'
import type { Pair } from './pair-checksum.ts'

/*
 * Encodes and decodes the data files of a backup. FORMAT.md has the grammar and a worked example. All integers are
 * little-endian. The constants below are part of the on-disk format and must never change.
 */

/** ASCII "STRATABK". */
const magic = Uint8Array.of(0x53, 0x54, 0x52, 0x41, 0x54, 0x41, 0x42, 0x4b)
const dataFormatVersion = 1
export const fileHeaderBytes = 24
export const blockHeaderBytes = 18
const blockTypePairs = 0x01
/** Like `blockTypePairs`, but each pair has an expiry time before its key. */
const blockTypeExpiringPairs = 0x02
const blockTypeEnd = 0xff
const codecNone = 0
const codecDeflate = 1
/**
 * Maximum block size; readers reject larger blocks. Blocks are normally much smaller, but a large pair is never split.
 */
export const maxBlockBytes: number = MiB(128)

/** How the pairs of a block are encoded. */
interface PairEncoding {
  /** Whether each pair includes its expiry time. */
  readonly canExpire: boolean
}

const defaultPairEncoding: PairEncoding = { canExpire: false }

const deflate = promisify(deflateRaw)
const inflate = promisify(inflateRaw)
/** Uses the fastest compression level, because a backup competes for CPU with the running cluster. */
const deflateLevel = 1
/** A block is compressed only if this many parts of this size, spread over it, shrink below this ratio together. */
const sampleCount = 4
const sampleBytes = KiB(2)
const maxUsefulRatio = 0.95

/** Encoded size of an expiry time (Unix seconds). */
const expiryBytes = 8

/**
 * Encodes the header of a data file.
 * @param fileNumber 1-based position of the file in key order
 */
export function encodeFileHeader(checksum: Checksum, fileNumber: number): Uint8Array {
  const header = new Uint8Array(fileHeaderBytes)
  const view = new DataView(header.buffer)
  header.set(magic)
  view.setUint16(8, dataFormatVersion, true)
  view.setUint32(12, fileNumber, true)
  view.setUint32(20, checksum.crc32c(header.subarray(0, 20)), true)
  return header
}

/** @throws BackupCorruptedError, BACKUP_TOO_NEW */
export function checkFileHeader(checksum: Checksum, path: string, header: Uint8Array, fileNumber: number): void {
  const view = new DataView(header.buffer, header.byteOffset, header.byteLength)
  if (header.length < fileHeaderBytes || compareBytes(header.subarray(0, magic.length), magic) !== 0) {
    throw new BackupCorruptedError(path, 0, 'not a backup data file (bad magic number)')
  }
  if (view.getUint32(20, true) !== checksum.crc32c(header.subarray(0, 20))) {
    throw new BackupCorruptedError(path, 0, 'header checksum mismatch')
  }
  const version = view.getUint16(8, true)
  if (version > dataFormatVersion) throw backupTooNewError(path, version, dataFormatVersion)
  if (view.getUint32(12, true) !== fileNumber) {
    throw new BackupCorruptedError(
      path,
      0,
      `header has file number ${view.getUint32(12, true)}, expected ${fileNumber}`,
    )
  }
}

/** Encodes the pairs of a block, uncompressed, into a new array. */
export function encodePairs(pairs: readonly Pair[], { canExpire }: PairEncoding = defaultPairEncoding): Uint8Array {
  let length = canExpire ? expiryBytes * pairs.length : 0
  for (const pair of pairs) length += pairBytes(pair)
  const uncompressed = new Uint8Array(length)
  let offset = 0
  const view = new DataView(uncompressed.buffer)
  for (const { key, value, expiresAt = 0 } of pairs) {
    offset = putVarint(uncompressed, offset, key.length)
    offset = putVarint(uncompressed, offset, value.length)
    if (canExpire) {
      view.setBigUint64(offset, BigInt(Math.min(expiresAt, Number.MAX_SAFE_INTEGER)), true)
      offset += expiryBytes
    }
    uncompressed.set(key, offset)
    uncompressed.set(value, offset + key.length)
    offset += key.length + value.length
  }
  return uncompressed
}

/** Uncompressed size of a pair in a block, excluding its expiry time. */
export function pairBytes({ key, value }: Pair): number {
  return varintBytes(key.length) + varintBytes(value.length) + key.length + value.length
}

export async function encodeBlock(
  checksum: Checksum,
  pairs: readonly Pair[],
  options: { readonly compress: boolean },
): Promise<Uint8Array[]> {
  const canExpire = pairs.some(({ expiresAt = 0 }) => expiresAt > 0)
  const uncompressed = encodePairs(pairs, { canExpire })
  // Stores do not serve values of this size by default. A block that no reader accepts must not be written.
  assert(uncompressed.length <= maxBlockBytes, 'a backup cannot hold a key and value of more than 127 MiB')
  const compressed =
    options.compress && (await mayShrink(uncompressed))
      ? await deflate(uncompressed, { level: deflateLevel })
      : uncompressed
  const isCompressed = compressed.length < uncompressed.length
  return frameBlock(checksum, {
    type: canExpire ? blockTypeExpiringPairs : blockTypePairs,
    codec: isCompressed ? codecDeflate : codecNone,
    count: pairs.length,
    uncompressedBytes: uncompressed.length,
    stored: isCompressed ? compressed : uncompressed,
  })
}

/** Tries a sample, because DEFLATE is slowest on data that does not shrink, such as encrypted or compressed values. */
async function mayShrink(block: Uint8Array): Promise<boolean> {
  if (block.length < 2 * sampleCount * sampleBytes) return true
  const stride = Math.floor(block.length / sampleCount)
  const parts = Array.from({ length: sampleCount }, (_, index) =>
    block.subarray(index * stride, index * stride + sampleBytes),
  )
  const sample = Buffer.concat(parts)
  return (await deflate(sample, { level: deflateLevel })).length < maxUsefulRatio * sample.length
}

/** Encodes the end block. A file without one is incomplete. @param blockCount number of preceding blocks */
export function encodeEndBlock(checksum: Checksum, blockCount: number): Uint8Array[] {
  return frameBlock(checksum, {
    type: blockTypeEnd,
    codec: codecNone,
    count: blockCount,
    uncompressedBytes: 0,
    stored: new Uint8Array(),
  })
}

interface BlockHeader {
  readonly type: number
  readonly codec: number
  readonly count: number
  readonly uncompressedBytes: number
}

function frameBlock(checksum: Checksum, block: BlockHeader & { readonly stored: Uint8Array }): Uint8Array[] {
  const header = new Uint8Array(blockHeaderBytes)
  const view = new DataView(header.buffer)
  header[0] = block.type
  header[1] = block.codec
  view.setUint32(2, block.count, true)
  view.setUint32(6, block.uncompressedBytes, true)
  view.setUint32(10, block.stored.length, true)
  view.setUint32(14, checksum.crc32c(block.stored, checksum.crc32c(header.subarray(0, 14))), true)
  return [header, block.stored]
}

/** A decoded block header. */
export interface DecodedBlockHeader extends BlockHeader {
  readonly isEnd: boolean
  readonly storedBytes: number
  readonly crc: number
}

/** Decodes a block header and validates its lengths. Does not verify the checksum. @throws BackupCorruptedError */
export function decodeBlockHeader(path: string, offset: number, header: Uint8Array): DecodedBlockHeader {
  if (header.length < blockHeaderBytes) throw new BackupCorruptedError(path, offset, 'truncated block header')
  const view = new DataView(header.buffer, header.byteOffset, header.byteLength)
  const blockHeader = {
    type: header[0]!,
    codec: header[1]!,
    count: view.getUint32(2, true),
    uncompressedBytes: view.getUint32(6, true),
    storedBytes: view.getUint32(10, true),
    crc: view.getUint32(14, true),
    isEnd: header[0] === blockTypeEnd,
  }
  if (blockHeader.storedBytes > maxBlockBytes || blockHeader.uncompressedBytes > maxBlockBytes) {
    throw new BackupCorruptedError(
      path,
      offset,
      `block of ${Math.max(blockHeader.storedBytes, blockHeader.uncompressedBytes)} bytes exceeds the size limit`,
    )
  }
  return blockHeader
}

/** Verifies a block and returns its pairs, which are views into the block's buffer. @throws BackupCorruptedError */
export async function decodeBlock(
  checksum: Checksum,
  location: { readonly path: string; readonly offset: number },
  header: Uint8Array,
  stored: Uint8Array,
): Promise<Pair[]> {
  const corruptionError = (reason: string, cause?: unknown) =>
    new BackupCorruptedError(location.path, location.offset, reason, { cause })
  const blockHeader = decodeBlockHeader(location.path, location.offset, header)
  if (stored.length < blockHeader.storedBytes) throw corruptionError('truncated block')
  if (blockHeader.crc !== checksum.crc32c(stored, checksum.crc32c(header.subarray(0, 14)))) {
    throw corruptionError('block checksum mismatch')
  }
  if (blockHeader.isEnd) return []
  if (blockHeader.type !== blockTypePairs && blockHeader.type !== blockTypeExpiringPairs)
    throw corruptionError(`unknown block type ${blockHeader.type}`)
  const uncompressed = await decompress(blockHeader, stored, corruptionError)
  if (uncompressed.length !== blockHeader.uncompressedBytes)
    throw corruptionError(`block has ${uncompressed.length} bytes, expected ${blockHeader.uncompressedBytes}`)
  return decodePairs(uncompressed, blockHeader.count, corruptionError, {
    canExpire: blockHeader.type === blockTypeExpiringPairs,
  })
}

async function decompress(
  blockHeader: DecodedBlockHeader,
  stored: Uint8Array,
  corruptionError: (reason: string, cause?: unknown) => BackupCorruptedError,
): Promise<Uint8Array> {
  if (blockHeader.codec === codecNone) return stored
  if (blockHeader.codec !== codecDeflate) throw corruptionError(`unknown block codec ${blockHeader.codec}`)
  try {
    return await inflate(stored, { maxOutputLength: Math.max(1, blockHeader.uncompressedBytes) })
  } catch (cause) {
    throw corruptionError('failed to decompress block', cause)
  }
}

/**
 * Decodes the pairs of an uncompressed block as views into its buffer. @throws the result of `corruptionError` if the
 * block is malformed or `count` is wrong
 */
export function decodePairs(
  uncompressed: Uint8Array,
  count: number,
  corruptionError: (reason: string) => BackupCorruptedError,
  { canExpire }: PairEncoding = defaultPairEncoding,
): Pair[] {
  const pairs: Pair[] = []
  const view = new DataView(uncompressed.buffer, uncompressed.byteOffset, uncompressed.byteLength)
  let offset = 0
  const cursor = new VarintCursor()
  const readLength = (): number => {
    const value = cursor.reset(uncompressed, offset, uncompressed.length).next()
    if (value === varintTruncated) throw corruptionError('truncated pair')
    if (value < 0 || value >= 2 ** 28) throw corruptionError('key or value length exceeds 2^28')
    offset = cursor.at
    return value
  }

  while (offset < uncompressed.length) {
    const keyLength = readLength()
    const valueLength = readLength()
    let expiresAt = 0
    if (canExpire) {
      if (offset + expiryBytes > uncompressed.length) throw corruptionError('truncated pair')
      expiresAt = Number(view.getBigUint64(offset, true))
      if (!Number.isSafeInteger(expiresAt)) throw corruptionError('expiry time out of range')
      offset += expiryBytes
    }

    const keyEnd = offset + keyLength
    const valueEnd = keyEnd + valueLength
    if (valueEnd > uncompressed.length) throw corruptionError('truncated pair')
    const pair = { key: uncompressed.subarray(offset, keyEnd), value: uncompressed.subarray(keyEnd, valueEnd) }
    pairs.push(expiresAt === 0 ? pair : { ...pair, expiresAt })
    offset = valueEnd
  }

  if (pairs.length !== count) throw corruptionError(`block has ${pairs.length} pairs, expected ${count}`)
  return pairs
}
