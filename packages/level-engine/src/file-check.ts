import { type Checksum, VarintCursor } from '@stratakv/core'
import { decompressSnappy, SnappyDecodeError } from './snappy.ts'

// Verifies the checksums of LevelDB's files without using LevelDB, which modifies and removes files on open. The
// formats are described in doc/table_format.md and doc/log_format.md of google/leveldb.

/** The first corruption in a file. */
export interface FileCorruption {
  /** Offset of the corruption in the file, in bytes. */
  readonly offset: number
  readonly detail: string
  /** True if no valid record follows, so the corruption may be a torn write. */
  readonly isTail: boolean
}

const footerBytes = 48
const trailerBytes = 5
/** The last eight bytes of a table, as two little-endian halves. */
const tableMagic = [0x8b80fb57, 0xdb477524] as const
const codecNone = 0
const codecSnappy = 1
/**
 * Maximum uncompressed block size. Most LevelDB blocks are 4 KiB, but a block that holds a large value is as large as
 * that value.
 */
const maxBlockBytes = 1024 * 1024 * 1024

const logBlockBytes = 32 * 1024
const logHeaderBytes = 7
const maxRecordType = 4

interface BlockHandle {
  readonly offset: number
  readonly size: number
}

/** Verifies all blocks of an SST file and returns the first corruption. */
export function checkTable(checksum: Checksum, file: Uint8Array): FileCorruption | undefined {
  const [firstError] = findTableCorruptions(checksum, file)
  return firstError === undefined ? undefined : { offset: firstError.offset, detail: firstError.message, isTail: false }
}

/** The compression type that marks a corrupt block. It is not a valid type, so LevelDB skips the block. */
const corruptBlockCodec = 0x7f

/**
 * Returns a copy of the SST file with corrupt blocks marked so that LevelDB skips them. LevelDB would not detect them,
 * because it verifies no checksums, even during repair. Returns `undefined` if no block is corrupt, or if the
 * corruption cannot be skipped (for example, in the index block).
 */
export function markCorruptBlocks(checksum: Checksum, file: Uint8Array): Uint8Array | undefined {
  const blocks = findTableCorruptions(checksum, file).map(({ block }) => block)
  if (blocks.length === 0 || blocks.includes(undefined)) return undefined
  // Not `slice`, which returns a view if the file is a Buffer.
  const marked = new Uint8Array(file)
  for (const { offset, size } of blocks as BlockHandle[]) marked[offset + size] = corruptBlockCodec
  return marked
}

function findTableCorruptions(checksum: Checksum, file: Uint8Array): BlockCorruptionError[] {
  if (file.length < footerBytes)
    return [new BlockCorruptionError(0, `file of ${file.length} bytes is too short for an SST footer`)]
  const footerStart = file.length - footerBytes
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  const magic = [view.getUint32(file.length - 8, true), view.getUint32(file.length - 4, true)]
  if (magic[0] !== tableMagic[0] || magic[1] !== tableMagic[1]) {
    return [new BlockCorruptionError(file.length - 8, 'bad SST magic number')]
  }
  const errors: BlockCorruptionError[] = []
  const collectErrors = (run: () => void) => {
    try {
      run()
    } catch (error) {
      if (!(error instanceof BlockCorruptionError)) throw error
      errors.push(error)
    }
  }
  collectErrors(() => {
    const footer = new BlockCursor(file.subarray(footerStart, file.length - 8), footerStart)
    for (const indexHandle of [footer.handle(), footer.handle()]) {
      for (const handle of parseBlockHandles(readBlock(checksum, file, indexHandle), indexHandle)) {
        collectErrors(() => void readBlock(checksum, file, handle, { isData: true }))
      }
    }
  })
  return errors
}

class BlockCorruptionError extends Error {
  readonly offset: number
  /**
   * The corrupt block, if LevelDB can skip it. Undefined if the corruption is in the index, which makes the file
   * unreadable.
   */
  readonly block: BlockHandle | undefined
  constructor(offset: number, detail: string, block?: BlockHandle) {
    super(detail)
    this.offset = offset
    this.block = block
  }
}

/** @throws BlockCorruptionError */
function readBlock(
  checksum: Checksum,
  file: Uint8Array,
  handle: BlockHandle,
  { isData }: { readonly isData: boolean } = { isData: false },
): Uint8Array {
  const { offset, size } = handle
  const corruption = (detail: string) => new BlockCorruptionError(offset, detail, isData ? handle : undefined)
  const end = offset + size
  if (end + trailerBytes > file.length) throw new BlockCorruptionError(offset, 'block handle points outside the file')
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  if (unmask(view.getUint32(end + 1, true)) !== checksum.crc32c(file.subarray(offset, end + 1))) {
    throw corruption('block checksum mismatch')
  }
  const stored = file.subarray(offset, end)
  const codec = file[end]
  if (codec === codecNone) return stored
  if (codec !== codecSnappy) throw corruption(`unknown block compression type ${codec}`)
  try {
    return decompressSnappy(stored, maxBlockBytes)
  } catch (error) {
    if (!(error instanceof SnappyDecodeError)) throw error
    throw corruption(`failed to decompress block: ${error.message}`)
  }
}

/** Returns the block handles in an index or metaindex block. @throws BlockCorruptionError */
function parseBlockHandles(block: Uint8Array, { offset }: BlockHandle): BlockHandle[] {
  if (block.length < 4) throw new BlockCorruptionError(offset, 'index block is too short')
  const view = new DataView(block.buffer, block.byteOffset, block.byteLength)
  const restartsStart = block.length - 4 - 4 * view.getUint32(block.length - 4, true)
  if (restartsStart < 0)
    throw new BlockCorruptionError(offset, 'index block is too short for its number of restart points')
  const cursor = new BlockCursor(block.subarray(0, restartsStart), offset)
  const handles: BlockHandle[] = []
  while (!cursor.isAtEnd) {
    cursor.varint()
    const keyBytes = cursor.varint()
    const valueBytes = cursor.varint()
    cursor.skip(keyBytes)
    const valueEnd = cursor.at + valueBytes
    handles.push(cursor.handle())
    cursor.skip(valueEnd - cursor.at)
  }
  return handles
}

/** Checks the records of a WAL or MANIFEST file, which have the same format, and returns the first corruption. */
export function checkLog(checksum: Checksum, file: Uint8Array): FileCorruption | undefined {
  const corruption = (offset: number, detail: string): FileCorruption => ({
    offset,
    detail,
    isTail: !hasValidRecord(checksum, file, nextBlock(offset)),
  })
  let at = 0
  while (at < file.length) {
    const remainingBytes = logBlockBytes - (at % logBlockBytes)
    if (remainingBytes < logHeaderBytes) {
      at += remainingBytes
      continue
    }
    // A record truncated by the end of the file is not corruption: a crash can leave one, and LevelDB ignores it too.
    if (at + logHeaderBytes > file.length) return undefined
    const view = new DataView(file.buffer, file.byteOffset + at, logHeaderBytes)
    const length = view.getUint16(4, true)
    const type = view.getUint8(6)
    // Preallocated space.
    if (type === 0 && length === 0) {
      at += remainingBytes
      continue
    }
    if (length > remainingBytes - logHeaderBytes) return corruption(at, 'record extends past the end of its block')
    if (at + logHeaderBytes + length > file.length) return undefined
    if (type > maxRecordType) return corruption(at, `unknown record type ${type}`)
    if (unmask(view.getUint32(0, true)) !== checksum.crc32c(file.subarray(at + 6, at + logHeaderBytes + length))) {
      return {
        ...corruption(at, 'record checksum mismatch'),
        isTail: !isFollowedByValidRecord(checksum, file, at, length),
      }
    }
    at += logHeaderBytes + length
  }
  return undefined
}

/**
 * Whether a valid record follows the record at `at`, either directly (assuming that `length` is correct) or in a later
 * block.
 */
function isFollowedByValidRecord(checksum: Checksum, file: Uint8Array, at: number, length: number): boolean {
  return isValidRecordAt(checksum, file, at + logHeaderBytes + length) || hasValidRecord(checksum, file, nextBlock(at))
}

/**
 * Whether any block at or after offset `from` begins with a valid record. Every block starts with a record header, so
 * it can be parsed even if earlier blocks are corrupt.
 */
function hasValidRecord(checksum: Checksum, file: Uint8Array, from: number): boolean {
  for (let at = from; at < file.length; at += logBlockBytes) if (isValidRecordAt(checksum, file, at)) return true
  return false
}

function isValidRecordAt(checksum: Checksum, file: Uint8Array, at: number): boolean {
  if (at + logHeaderBytes > file.length) return false
  const view = new DataView(file.buffer, file.byteOffset + at, logHeaderBytes)
  const end = at + logHeaderBytes + view.getUint16(4, true)
  const type = view.getUint8(6)
  if (type === 0 || type > maxRecordType || end > file.length) return false
  return unmask(view.getUint32(0, true)) === checksum.crc32c(file.subarray(at + 6, end))
}

function nextBlock(at: number): number {
  return (Math.floor(at / logBlockBytes) + 1) * logBlockBytes
}

/** Unmasks a stored checksum. LevelDB masks checksums because a CRC over data that contains CRCs is weak. */
function unmask(masked: number): number {
  const rotated = (masked - 0xa282ead8) >>> 0
  return ((rotated >>> 17) | (rotated << 15)) >>> 0
}

/** Reads varints and block handles from a block. @throws BlockCorruptionError with the block's offset in the file */
class BlockCursor extends VarintCursor {
  readonly #offset: number

  constructor(bytes: Uint8Array, offset: number) {
    super()
    this.reset(bytes, 0, bytes.length)
    this.#offset = offset
  }

  get isAtEnd(): boolean {
    return this.at >= this.end
  }

  varint(): number {
    const value = this.next()
    if (value >= 0) return value
    throw new BlockCorruptionError(this.#offset, 'truncated index entry')
  }

  handle(): BlockHandle {
    return { offset: this.varint(), size: this.varint() }
  }

  skip(byteCount: number): void {
    if (byteCount < 0 || this.at + byteCount > this.end) {
      throw new BlockCorruptionError(this.#offset, 'truncated index entry')
    }
    this.at += byteCount
  }
}
