import { createHash } from 'node:crypto'
import { type Checksum, compareBytes, emptyBytes, FileNotFoundError, KiB } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { BackupFile, ObjectStorage } from './backup-storage.ts'
import {
  blockHeaderBytes,
  checkFileHeader,
  decodeBlock,
  decodeBlockHeader,
  encodeBlock,
  encodeEndBlock,
  encodeFileHeader,
  fileHeaderBytes,
  pairBytes,
} from './data-file-format.ts'
import { type ByteSink, type ByteSource, decryptingSource, encryptingSink, type Identities } from './encryption.ts'
import { BackupCorruptedError, scanOrderError } from './errors.ts'
import { type DataFileEntry, dataFileName, isDataFileName } from './manifest.ts'
import { equalChecksums, type Pair, PairChecksummer } from './pair-checksum.ts'

/** Target uncompressed block size: a trade-off between memory use (a block is read whole) and compression ratio. */
const targetBlockBytes = KiB(256)

export type FileOpener = Pick<ObjectStorage, 'open'>

export interface DataFileDeps {
  readonly fs: FileOpener
  readonly checksum: Checksum
  /** For reading encrypted files. */
  readonly identities?: Identities | undefined
}

/**
 * - `open`: pairs may be added. `finish` leads to `sealed`, and `close` to `closed`.
 * - `sealed`: `finish` is running or has failed. The end block may have been written, so only `close` may be called.
 * - `closed`: the file is complete or abandoned.
 */
type WriterState = 'open' | 'sealed' | 'closed'

/** Writes one data file. Calls must not overlap. */
export class DataFileWriter {
  readonly #deps: DataFileDeps
  readonly #file: BackupFile
  readonly #name: string
  readonly #compress: boolean
  readonly #hash = createHash('sha256')
  readonly #checksummer: PairChecksummer
  readonly #fileSink: ByteSink = { write: (chunks) => this.#append(chunks), end: async () => {}, abort: async () => {} }
  #state: WriterState = 'open'
  #sink = this.#fileSink
  /** The pairs that have not been written. `#blockBytes` is their size before compression. */
  #block: Pair[] = []
  #blockBytes = 0
  #blockCount = 0
  /** The number of bytes that were passed to the file, which are exactly those in `#hash`. */
  #sizeBytes = 0
  #firstKey: Uint8Array | undefined
  #lastKey: Uint8Array | undefined

  private constructor(deps: DataFileDeps, file: BackupFile, name: string, compress: boolean) {
    this.#deps = deps
    this.#file = file
    this.#name = name
    this.#compress = compress
    this.#checksummer = new PairChecksummer(deps.checksum)
  }

  /** Creates the next data file. @param fileNumber starts at 1 */
  static async create(
    deps: DataFileDeps,
    directory: string,
    fileNumber: number,
    options: { readonly compress: boolean; readonly recipients?: readonly string[] | undefined },
  ): Promise<DataFileWriter> {
    const name = dataFileName(fileNumber)
    const file = await deps.fs.open(`${directory}/${name}`, 'create-new')
    const writer = new DataFileWriter(deps, file, name, options.compress)
    try {
      if (options.recipients !== undefined) writer.#sink = await encryptingSink(options.recipients, writer.#sink.write)
      await writer.#sink.write([encodeFileHeader(deps.checksum, fileNumber)])
      return writer
    } catch (error) {
      await writer.close()
      throw error
    }
  }

  /** Size of the file, including buffered pairs. With encryption, it may lag by a few blocks. */
  get sizeBytes(): number {
    return this.#sizeBytes + this.#blockBytes
  }

  /**
   * Adds a pair. Keys must be in ascending order. The caller must not modify the pair's bytes before {@link finish}.
   * @throws BACKUP_SCAN_ORDER
   */
  async add(pair: Pair): Promise<void> {
    assert(this.#state === 'open', 'pairs are added only to an open data file')
    if (this.#lastKey !== undefined && compareBytes(pair.key, this.#lastKey) <= 0) {
      throw scanOrderError(this.#lastKey, pair.key)
    }
    this.#firstKey ??= pair.key
    this.#lastKey = pair.key
    this.#checksummer.add(pair)
    this.#block.push(pair)
    this.#blockBytes += pairBytes(pair)
    if (this.#blockBytes >= targetBlockBytes) await this.#flush()
  }

  /** Writes the end block and syncs the file. The caller must also sync the directory to make the file name durable. */
  async finish(): Promise<DataFileEntry> {
    assert(this.#state === 'open', 'only an open data file can be finished')
    this.#state = 'sealed'

    await this.#flush()
    await this.#sink.write(encodeEndBlock(this.#deps.checksum, this.#blockCount))
    await this.#sink.end()
    await this.#file.sync('all')
    await this.#file.close()
    this.#state = 'closed'

    return {
      name: this.#name,
      sizeBytes: this.#sizeBytes,
      sha256: this.#hash.digest('hex'),
      firstKey: this.#firstKey ?? emptyBytes,
      lastKey: this.#lastKey ?? emptyBytes,
      sum: this.#checksummer.sum,
      isEncrypted: this.#sink !== this.#fileSink,
    }
  }

  /** Abandons the file. It has no end block, so readers treat it as incomplete. */
  async close(): Promise<void> {
    this.#state = 'closed'
    await this.#sink.abort()
    await this.#file.close()
  }

  async #flush(): Promise<void> {
    if (this.#block.length === 0) return
    await this.#sink.write(await encodeBlock(this.#deps.checksum, this.#block, { compress: this.#compress }))
    this.#blockCount++
    this.#block = []
    this.#blockBytes = 0
  }

  async #append(chunks: readonly Uint8Array[]): Promise<void> {
    for (const chunk of chunks) {
      this.#hash.update(chunk)
      this.#sizeBytes += chunk.length
    }
    await this.#file.append(chunks)
  }
}

/**
 * Reads the pairs of one file, block by block. Each block is verified before its pairs are returned. The whole file
 * (hash, checksum, first and last key) is verified after the last block, so corruption may only be detected at the end.
 *
 * @throws BackupCorruptedError, BACKUP_TOO_NEW
 */
export async function* readDataFile(
  { fs, checksum, identities = new Map() }: DataFileDeps,
  directory: string,
  entry: DataFileEntry,
  fileNumber: number,
): AsyncGenerator<readonly Pair[], void, void> {
  const path = `${directory}/${entry.name}`
  if (!isDataFileName(entry.name)) throw new BackupCorruptedError(path, 0, 'invalid data file name')
  const file = await fs.open(path, 'read').catch((error: unknown) => {
    throw error instanceof FileNotFoundError ? new BackupCorruptedError(path, 0, 'file is missing') : error
  })

  let plaintext: ReturnType<typeof decryptingSource> | undefined
  try {
    const sizeBytes = await file.sizeBytes()
    if (sizeBytes !== entry.sizeBytes) {
      throw new BackupCorruptedError(path, 0, `file has ${sizeBytes} bytes, expected ${entry.sizeBytes}`)
    }

    const hash = createHash('sha256')
    const checksummer = new PairChecksummer(checksum)
    let fileOffset = 0
    const readFile: ByteSource = async (length) => {
      const buffer = new Uint8Array(Math.min(length, Math.max(0, sizeBytes - fileOffset)))
      const bytes = buffer.subarray(0, await file.readAt(buffer, fileOffset))
      hash.update(bytes)
      fileOffset += bytes.length
      return bytes
    }

    if (entry.isEncrypted) plaintext = decryptingSource(path, identities, readFile)
    let offset = 0
    const readBytes: ByteSource = async (length) => {
      const bytes = await (plaintext?.read ?? readFile)(length)
      offset += bytes.length
      return bytes
    }

    checkFileHeader(checksum, path, await readBytes(fileHeaderBytes), fileNumber)
    let firstKey: Uint8Array | undefined
    let lastKey: Uint8Array | undefined
    for (let blockCount = 0; ; blockCount++) {
      const location = { path, offset }
      const header = await readBytes(blockHeaderBytes)
      const blockHeader = decodeBlockHeader(path, location.offset, header)
      const pairs = await decodeBlock(checksum, location, header, await readBytes(blockHeader.storedBytes))
      if (blockHeader.isEnd) {
        if (blockHeader.count !== blockCount)
          throw new BackupCorruptedError(path, location.offset, 'block count mismatch')
        break
      }

      for (const pair of pairs) {
        if (lastKey !== undefined && compareBytes(pair.key, lastKey) <= 0) {
          throw new BackupCorruptedError(path, location.offset, 'keys are out of order')
        }
        firstKey ??= pair.key
        lastKey = pair.key
        checksummer.add(pair)
      }
      yield pairs
    }

    if ((await readBytes(1)).length > 0)
      throw new BackupCorruptedError(path, offset - 1, 'trailing bytes after the end block')
    if (hash.digest('hex') !== entry.sha256) throw new BackupCorruptedError(path, 0, 'SHA-256 mismatch')
    const isListed = (listed: Uint8Array, key = emptyBytes) =>
      compareBytes(entry.isEncrypted ? key.subarray(0, listed.length) : key, listed) === 0
    const matchesManifest =
      equalChecksums({ ...checksummer.sum, ...(entry.isEncrypted && { crc64Xor: entry.sum.crc64Xor }) }, entry.sum) &&
      isListed(entry.firstKey, firstKey) &&
      isListed(entry.lastKey, lastKey)
    if (!matchesManifest) throw new BackupCorruptedError(path, 0, 'contents do not match the manifest')
  } finally {
    await plaintext?.close()
    await file.close()
  }
}
