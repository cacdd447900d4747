import type { File } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { batchSignature } from './format/batch-writer.ts'
import type { FileHeader } from './format/file-header.ts'
import type { LogQueue } from './format/file-name.ts'

/**
 * A log file. Memtables refer to it by `slot`, a small integer. It can be purged once it has no live data and all
 * earlier files are purged.
 */
export class LogFile {
  readonly queue: LogQueue
  readonly seq: number
  /** Index of the file in the {@link FileTable}. */
  readonly slot: number
  readonly directory: string
  readonly path: string
  readonly handle: File
  readonly header: FileHeader
  /** End of the last batch, which is the offset of the next write. */
  endOffset: number
  /**
   * Number of live entries and key-value pairs in this file, plus the number of live atomic groups that begin in it.
   */
  liveCount = 0
  #readerCount = 0
  #onReleased: (() => void) | undefined

  constructor(
    fields: Pick<LogFile, 'queue' | 'seq' | 'slot' | 'directory' | 'path' | 'handle' | 'header' | 'endOffset'>,
  ) {
    this.queue = fields.queue
    this.seq = fields.seq
    this.slot = fields.slot
    this.directory = fields.directory
    this.path = fields.path
    this.handle = fields.handle
    this.header = fields.header
    this.endOffset = fields.endOffset
  }

  /**
   * The value that is XORed into the footer checksums of the file's batches: the low 32 bits of its sequence number, or
   * 0 in format version 1, which has no signatures.
   */
  get signature(): number {
    return batchSignature(this.header.version, this.seq)
  }

  /** Prevents the file from being removed or recycled until `release` is called. */
  acquire(): void {
    this.#readerCount++
  }

  release(): void {
    this.#readerCount--
    assert(this.#readerCount >= 0, 'release() must match an acquire()')
    if (this.#readerCount === 0) this.#onReleased?.()
  }

  /**
   * Resolves when all readers have released the file. Call it only once no memtable refers to the file, so that no new
   * reader can acquire it.
   */
  async waitForReaders(): Promise<void> {
    if (this.#readerCount === 0) return
    await new Promise<void>((resolve) => {
      this.#onReleased = resolve
    })
  }
}

/** All files of both queues, by slot. Free slots are reused to keep the numbers small. */
export class FileTable {
  readonly #files: (LogFile | undefined)[] = []
  readonly #freeSlots: number[] = []
  readonly #onRemoved: (file: LogFile) => void

  /** `onRemoved` is called before the slot can be reused. */
  constructor(onRemoved: (file: LogFile) => void) {
    this.#onRemoved = onRemoved
  }

  /** Assigns a slot to a file. */
  add(fields: Omit<ConstructorParameters<typeof LogFile>[0], 'slot'>): LogFile {
    const slot = this.#freeSlots.pop() ?? this.#files.length
    const file = new LogFile({ ...fields, slot })
    this.#files[slot] = file
    return file
  }

  at(slot: number): LogFile {
    const file = this.#files[slot]
    assert(file !== undefined, 'a memtable must not refer to a removed file')
    return file
  }

  remove(file: LogFile): void {
    assert(file.liveCount === 0, 'a removed file must have no live data')
    this.#onRemoved(file)
    this.#files[file.slot] = undefined
    this.#freeSlots.push(file.slot)
  }
}
