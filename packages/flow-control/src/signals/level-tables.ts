import { concatBytes } from '@stratakv/core'
import { type LevelSize, levelCount } from './level-sizes.ts'

/** The MANIFEST has the format of a WAL; see LevelDB's doc/log_format.md. */
const logBlockBytes = 32 * 1024
const logHeaderBytes = 7

/** Record fragment types. An unfragmented record has the type `full`. */
const recordType = { full: 1, last: 4 } as const

/** Field tags of a MANIFEST record; see LevelDB's db/version_edit.cc. */
const fieldTag = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLogNumber: 9,
} as const

/**
 * The SST files of each level, according to LevelDB's MANIFEST. Each record is a version edit that adds and removes
 * files.
 */
export class LevelTables {
  /** For each level, file sizes in bytes by file number. */
  readonly #tables = Array.from({ length: levelCount }, () => new Map<number, number>())
  /** Total file size of each level, in bytes. */
  readonly #bytes = this.#tables.map(() => 0)

  get sizes(): LevelSize[] {
    return this.#tables.map((tables, level) => ({ fileCount: tables.size, bytes: this.#bytes[level]! }))
  }

  /**
   * Applies the records in `bytes`, which begin at `offset` in the MANIFEST. Returns the offset after the last complete
   * record. The next call must begin there.
   */
  apply(bytes: Uint8Array, offset: number): number {
    let end = 0
    let fragments: Uint8Array[] = []
    for (let at = 0; ;) {
      const blockRemainingBytes = logBlockBytes - ((offset + at) % logBlockBytes)
      if (blockRemainingBytes < logHeaderBytes) at += blockRemainingBytes
      if (at + logHeaderBytes > bytes.length) break
      const next = at + logHeaderBytes + bytes[at + 4]! + 256 * bytes[at + 5]!
      if (next > bytes.length) break
      const type = bytes[at + 6]!
      fragments.push(bytes.subarray(at + logHeaderBytes, next))
      at = next
      if (type !== recordType.full && type !== recordType.last) continue
      this.#applyRecord(new RecordCursor(concatBytes(...fragments)))
      fragments = []
      end = at
    }
    return offset + end
  }

  #applyRecord(record: RecordCursor): void {
    while (!record.isAtEnd) {
      const tag = record.varint()
      switch (tag) {
        case fieldTag.comparator:
          record.skip(record.varint())
          break
        case fieldTag.logNumber:
        case fieldTag.nextFileNumber:
        case fieldTag.lastSequence:
        case fieldTag.previousLogNumber:
          record.varint()
          break
        case fieldTag.compactPointer:
          record.varint()
          record.skip(record.varint())
          break
        case fieldTag.deletedFile:
          this.#setFileSize(record.varint(), record.varint(), 0)
          break
        case fieldTag.newFile:
          this.#setFileSize(record.varint(), record.varint(), record.varint())
          // Skip the smallest and the largest key.
          record.skip(record.varint())
          record.skip(record.varint())
          break
        default:
          throw new Error(`unknown MANIFEST field tag ${tag}`)
      }
    }
  }

  /** Adds an SST file of size `bytes` to the level, or removes the file if `bytes` is 0. */
  #setFileSize(level: number, fileNumber: number, bytes: number): void {
    const tables = this.#tables[level]!
    this.#bytes[level]! += bytes - (tables.get(fileNumber) ?? 0)
    if (bytes === 0) tables.delete(fileNumber)
    else tables.set(fileNumber, bytes)
  }
}

class RecordCursor {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length
  }

  varint(): number {
    for (let value = 0, scale = 1; !this.isAtEnd; scale *= 128) {
      const byte = this.#bytes[this.#at++]!
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
    throw new Error('truncated MANIFEST record')
  }

  skip(byteCount: number): void {
    this.#at += byteCount
  }
}
