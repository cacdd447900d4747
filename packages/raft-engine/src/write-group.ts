import { type Clock, type Instant, KiB, type RaftLogChange } from '@stratakv/core'
import { batchHeaderBytes } from './format/batch-header.ts'
import type { LogBatchWriter, SealedBatch } from './format/batch-writer.ts'
import type { LogFile } from './log-file.ts'
import type { MemTables } from './memtables.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import { type LogRange, PendingLogRanges } from './pending-log-ranges.ts'
import type { TailAppend } from './tail-append.ts'

/**
 * Maximum size of the entries when several writes are merged into one batch. Larger batches have less overhead and
 * compress better, but reading one entry means reading all entries of its batch.
 */
const maxMergedEntriesBytes = KiB(64)

/**
 * A pending write. The write group reads `changes` until the write is resolved or rejected, so they must not be
 * modified before then.
 */
export interface Write {
  readonly changes: readonly RaftLogChange[]
  readonly sync: boolean
  /** Set if the index in `changes` has yet to be assigned. */
  readonly tailAppend: TailAppend | undefined
  /** Total size of payloads, keys and values. */
  readonly payloadBytes: number
  readonly calledAt: Instant
  readonly resolve: (writtenBytes: number) => void
  readonly reject: (error: unknown) => void
}

/** A sealed log batch and the writes that it contains. */
interface Batch {
  readonly sealed: SealedBatch
  readonly writes: readonly Write[]
}

export interface WriteGroupDeps {
  readonly clock: Clock
  readonly regions: MemTables
  /** No other group may use the writer until this group has been acknowledged or has failed. */
  readonly writer: LogBatchWriter
  readonly metrics: RaftEngineMetrics
  /** Returns the index range of a region's entries before this group's writes are applied. */
  readonly range: (regionId: number) => LogRange | undefined
}

/** A group commit: writes that are assembled, written to disk, applied to the memtables and acknowledged together. */
export class WriteGroup {
  readonly #deps: WriteGroupDeps
  readonly #ranges: PendingLogRanges
  readonly #writes: Write[] = []
  readonly #batches: Batch[] = []
  /** Writes in the batch that is being assembled. */
  #openBatchWrites: Write[] = []
  #payloadBytes = 0
  #needsSync = false
  /** End offsets of an append's entries. Reused for each append. */
  readonly #entryEnds: number[] = []

  constructor(deps: WriteGroupDeps) {
    this.#deps = deps
    this.#ranges = new PendingLogRanges(deps.range)
  }

  get writes(): readonly Write[] {
    return this.#writes
  }

  get payloadBytes(): number {
    return this.#payloadBytes
  }

  /** True when at least one of the writes must be durable before it is acknowledged. */
  get needsSync(): boolean {
    return this.#needsSync
  }

  /** Returns the index range of a region's entries after this group's writes are applied. */
  range(regionId: number): LogRange | undefined {
    return this.#ranges.range(regionId)
  }

  changesRange(regionId: number): boolean {
    return this.#ranges.has(regionId)
  }

  /**
   * Validates a write against those already added, and reserves its log index range.
   * @throws RAFT_LOG_GAP, RAFT_LOG_COMPACTED
   */
  reserve({ changes }: Write): void {
    this.#ranges.apply(changes)
  }

  /**
   * Encodes a write into the current batch. Call `reserve` first. After an error the group is unusable.
   * @throws RAFT_LOG_BATCH_TOO_LARGE
   */
  add(write: Write): void {
    const { writer } = this.#deps
    this.#writes.push(write)
    this.#payloadBytes += write.payloadBytes
    this.#needsSync ||= write.sync
    if (write.changes.length === 0) return
    if (this.#openBatchWrites.length > 0 && writer.entriesBytes + write.payloadBytes > maxMergedEntriesBytes)
      this.seal()
    if (this.#openBatchWrites.length === 0) writer.begin()
    this.#openBatchWrites.push(write)
    for (const change of write.changes) addChange(writer, change)
  }

  /** Seals the batch that is being assembled, if there is one. */
  seal(): void {
    if (this.#openBatchWrites.length === 0) return
    const { writer, metrics } = this.#deps
    const sealed = writer.seal()
    if (sealed.compression === 'lz4') metrics.observeCompressionRatio(sealed.entriesBlockBytes / sealed.entriesBytes)
    this.#batches.push({ sealed, writes: this.#openBatchWrites })
    this.#openBatchWrites = []
  }

  /** True if there is nothing to write: the group holds only sync requests, if anything. */
  get isEmpty(): boolean {
    return this.#batches.length === 0
  }

  /** Total size of all batches. */
  get storedBytes(): number {
    return this.#deps.writer.sealedBytes
  }

  /** Signs all batches for `file` and returns their bytes as a view of the writer's memory. */
  signForFile(file: LogFile): Uint8Array {
    const { writer } = this.#deps
    for (const { sealed } of this.#batches) writer.sign(sealed, file.header.version, file.seq)
    return writer.bytes(this.#batches[0]!.sealed.offset, writer.sealedBytes)
  }

  /**
   * Applies the batches, written to `file` at `offset`, to the memtables. This method is synchronous, so readers never
   * see a partially applied write.
   */
  apply(file: LogFile, offset: number): void {
    let batchOffset = offset
    for (const { sealed, writes } of this.#batches) {
      this.#applyBatch(sealed, writes, file, batchOffset)
      batchOffset += sealed.totalBytes
    }
  }

  /** Acknowledges the writes. Call after `apply`. */
  resolve(): void {
    for (const write of this.#writes) if (write.changes.length === 0) write.resolve(0)
    const now = this.#deps.clock.now()
    for (const { sealed, writes } of this.#batches) {
      const total = writes.reduce((sum, write) => sum + estimateWriteBytes(write), 0)
      for (const write of writes) {
        const writtenBytes = Math.max(1, Math.round((sealed.totalBytes * estimateWriteBytes(write)) / total))
        this.#deps.metrics.observeWrite(now - write.calledAt, writtenBytes)
        write.resolve(writtenBytes)
      }
    }
  }

  #applyBatch(sealed: SealedBatch, writes: readonly Write[], file: LogFile, offset: number): void {
    const { regions } = this.#deps
    const block = {
      slot: file.slot,
      offset: offset + batchHeaderBytes,
      storedBytes: sealed.entriesBlockBytes,
      isCompressed: sealed.compression === 'lz4',
    }

    let begin = 0
    for (const { changes } of writes) {
      for (const change of changes) {
        switch (change.type) {
          case 'append': {
            const count = change.entries.length
            if (count === 0) break
            let end = begin
            for (let at = 0; at < count; at++) {
              end += change.entries[at]!.length
              this.#entryEnds[at] = end
            }
            regions
              .getOrCreate(change.regionId)
              .append(block, { firstIndex: change.firstIndex, count, begin, ends: this.#entryEnds })
            begin = end
            break
          }
          case 'put':
            regions.put(change.regionId, change.key, change.value, file.slot)
            break
          case 'delete':
            regions.delete(change.regionId, new Uint8Array(change.key))
            break
          case 'compact':
            regions.compact(change.regionId, change.index)
            break
          case 'clean':
            regions.clean(change.regionId)
        }
      }
    }
  }
}

/**
 * Estimates a write's size, in order to apportion a batch's bytes among its writes. Each change adds a fixed overhead,
 * because `compact` and `clean` have no payload.
 */
function estimateWriteBytes({ payloadBytes, changes }: Write): number {
  return payloadBytes + 16 * changes.length
}

function addChange(writer: LogBatchWriter, change: RaftLogChange): void {
  switch (change.type) {
    case 'append':
      if (change.entries.length > 0) writer.addEntries(change.regionId, change.firstIndex, change.entries)
      break
    case 'put':
      writer.addPut(change.regionId, change.key, change.value)
      break
    case 'delete':
      writer.addDelete(change.regionId, change.key)
      break
    case 'compact':
      writer.addCompact(change.regionId, change.index)
      break
    case 'clean':
      writer.addClean(change.regionId)
  }
}
