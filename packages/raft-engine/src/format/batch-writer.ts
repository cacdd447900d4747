import type { Checksum, Compressor, LogIndex, RegionId } from '@stratakv/core'
import {
  assert,
  maxCompressorRawBytes,
  maxVarintBytes,
  putVarint,
  raftLogBatchTooLargeError,
} from '@stratakv/core/internal'
import { AddressSpaceError, KernelMemoryError, type Kernels, lz4CompressBound } from '@stratakv/wasm'
import {
  type BatchCompression,
  batchChecksumBytes,
  batchHeaderBytes,
  compressionTypes,
  maxBatchEntriesBytes,
} from './batch-header.ts'
import { BatchItems } from './batch-items.ts'
import type { FormatVersion } from './file-header.ts'

/**
 * WASM memory grows in steps of this size. The steps are large because each growth detaches all views of the memory.
 */
const growthBytes = 1024 * 1024
/** `reset` releases the memory if it has grown beyond this size. */
const maxRetainedMemoryBytes = 8 * 1024 * 1024
/** Size of the uncompressed-length prefix of an LZ4 block. */
const rawLengthBytes = 4

export interface LogBatchWriterDeps {
  /** Creates a WASM instance for this writer's exclusive use. Called again when `reset` releases memory. */
  readonly createKernels: () => Kernels
  /** Replaces the WASM CRC32. */
  readonly customChecksum?: Checksum | undefined
  /** Replaces the WASM LZ4 compressor. */
  readonly customCompressor?: Compressor | undefined
}

export interface LogBatchWriterOptions {
  /**
   * Minimum size of a batch's entries for compression to be attempted. The compressed form is used only if it is
   * smaller. 0 disables compression.
   */
  readonly compressionThresholdBytes: number
  /** LZ4 acceleration, 1 to 65537. Higher values are faster and compress less. */
  readonly compressionAcceleration: number
}

/** A finished batch in the writer's memory. It is valid until the writer is reset. */
export interface SealedBatch {
  /** Offset in the writer's memory. The next batch follows without a gap. */
  readonly offset: number
  readonly totalBytes: number
  /** Offset of the footer from the start of the batch. */
  readonly footerOffset: number
  /** Checksum of the footer before the file's signature is XORed into it; see `sign`. */
  readonly unsignedCrc: number
  readonly compression: BatchCompression
  /**
   * Size of the stored entries with their checksum, 0 if there are none. They begin 16 bytes after the start of the
   * batch.
   */
  readonly entriesBlockBytes: number
  /** Size of the uncompressed entries. */
  readonly entriesBytes: number
  readonly itemCount: number
}

/**
 * Assembles, compresses and checksums log batches in WASM memory. Files are written directly from that memory. Batches
 * are contiguous, so several can be written in one call.
 *
 * Call `begin`, then the `add` methods, then `seal`. An `add` that throws has no effect. An `add` can grow the memory,
 * which detaches all views of it, so do not add while a file write from a view is in flight.
 */
export class LogBatchWriter {
  readonly #deps: LogBatchWriterDeps
  readonly #options: LogBatchWriterOptions
  readonly #items = new BatchItems()
  #kernels: Kernels
  #maxRetainedBytes = maxRetainedMemoryBytes
  /** Start of the batch that is being assembled. */
  #batchStart: number
  #entriesBytes = 0
  #isOpen = false

  constructor(deps: LogBatchWriterDeps, options: LogBatchWriterOptions) {
    this.#deps = deps
    this.#options = options
    this.#kernels = deps.createKernels()
    this.#batchStart = this.#kernels.arenaStart
  }

  /** Size of the uncompressed entries in the batch that is being assembled. */
  get entriesBytes(): number {
    return this.#entriesBytes
  }

  get itemCount(): number {
    return this.#items.count
  }

  /** Total size of the sealed batches. */
  get sealedBytes(): number {
    return this.#batchStart - this.#kernels.arenaStart
  }

  /** Size of the writer's memory. */
  get memoryBytes(): number {
    return this.#kernels.view().length
  }

  /** Starts a batch, discarding any unsealed one. */
  begin(): void {
    this.#items.clear()
    this.#entriesBytes = 0
    this.#isOpen = true
  }

  /**
   * Adds entries with consecutive indexes and copies their payloads. Does nothing if there are none.
   *
   * @throws RAFT_LOG_BATCH_TOO_LARGE if the batch has more than 2^31 - 1 bytes of entries, or does not fit in memory
   */
  addEntries(regionId: RegionId, firstIndex: LogIndex, payloads: readonly Uint8Array[]): void {
    this.#assertOpen(regionId)
    if (payloads.length === 0) return
    assert(
      isIndex(firstIndex) && isIndex(firstIndex + (payloads.length - 1)),
      'log indexes must be non-negative safe integers',
    )
    let bytes = 0
    for (const payload of payloads) bytes += payload.length
    const entriesBytes = this.#entriesBytes + bytes
    if (entriesBytes > maxBatchEntriesBytes) {
      throw raftLogBatchTooLargeError(entriesBytes, maxBatchEntriesBytes)
    }
    const memory = this.#reserve(entriesBytes, BatchItems.maxEntriesItemBytes(payloads.length))
    this.#items.addEntries(regionId, firstIndex, payloads, this.#entriesBytes)
    let at = this.#batchStart + batchHeaderBytes + this.#entriesBytes
    for (const payload of payloads) {
      memory.set(payload, at)
      at += payload.length
    }
    this.#entriesBytes = entriesBytes
  }

  /** Copies key and value. @throws RAFT_LOG_BATCH_TOO_LARGE */
  addPut(regionId: RegionId, key: Uint8Array, value: Uint8Array): void {
    this.#addKeyValue(regionId, key, value)
  }

  /** Copies the key. @throws RAFT_LOG_BATCH_TOO_LARGE */
  addDelete(regionId: RegionId, key: Uint8Array): void {
    this.#addKeyValue(regionId, key, undefined)
  }

  /** Adds a command that drops the entries below `index`. @throws RAFT_LOG_BATCH_TOO_LARGE */
  addCompact(regionId: RegionId, index: LogIndex): void {
    this.#assertOpen(regionId)
    assert(isIndex(index), 'log index must be a non-negative safe integer')
    this.#reserve(this.#entriesBytes, BatchItems.maxEntriesItemBytes(0))
    this.#items.addCompact(regionId, index)
  }

  /** Adds a command that drops a region with its entries and key-value pairs. @throws RAFT_LOG_BATCH_TOO_LARGE */
  addClean(regionId: RegionId): void {
    this.#assertOpen(regionId)
    this.#reserve(this.#entriesBytes, BatchItems.maxEntriesItemBytes(0))
    this.#items.addClean(regionId)
  }

  /**
   * Finishes the batch, which must have at least one item: compresses the entries, adds the items and the checksums.
   * Never throws for lack of memory. The footer checksum does not include a file signature yet, which is correct for
   * format version 1; see `sign`.
   */
  seal(): SealedBatch {
    assert(this.#isOpen, 'begin() must be called before seal()')
    assert(this.#items.count > 0, 'a batch must have at least one item')
    this.#isOpen = false

    const offset = this.#batchStart
    const itemCount = this.#items.count
    const entriesBytes = this.#entriesBytes
    const compressedBytes = this.#compress(offset + batchHeaderBytes, entriesBytes)
    const compression = compressedBytes === 0 ? 'none' : 'lz4'
    const storedBytes = compressedBytes === 0 ? entriesBytes : compressedBytes
    const entriesBlockBytes = storedBytes === 0 ? 0 : storedBytes + batchChecksumBytes
    const footerOffset = batchHeaderBytes + entriesBlockBytes

    const memory = this.#kernels.view()
    let at = offset + batchHeaderBytes + storedBytes
    if (storedBytes > 0) {
      putU32(memory, at, this.#crc32(offset + batchHeaderBytes, storedBytes))
      at += batchChecksumBytes
    }

    at = putVarint(memory, at, itemCount)
    this.#items.copyTo(memory, at)
    at += this.#items.lengthBytes
    const unsignedCrc = this.#crc32(offset + footerOffset, at - offset - footerOffset)
    putU32(memory, at, unsignedCrc)
    at += batchChecksumBytes

    const totalBytes = at - offset
    putHeader(memory, offset, totalBytes, compressionTypes[compression], footerOffset)

    this.#batchStart = at
    this.#items.clear()
    this.#entriesBytes = 0
    return {
      offset,
      totalBytes,
      footerOffset,
      unsignedCrc,
      compression,
      entriesBlockBytes,
      entriesBytes,
      itemCount,
    }
  }

  /**
   * XORs the target file's signature into the footer checksum of a sealed batch. A batch can be signed again for a
   * different file.
   */
  sign(batch: SealedBatch, version: FormatVersion, seq: number): void {
    assert(Number.isSafeInteger(seq) && seq > 0, 'file sequence number must be a positive safe integer')
    putU32(
      this.#kernels.view(),
      batch.offset + batch.totalBytes - batchChecksumBytes,
      batch.unsignedCrc ^ batchSignature(version, seq),
    )
  }

  /** Returns a view of sealed batches for writing to a file. It is detached if a later `add` grows the memory. */
  bytes(offset: number, lengthBytes: number): Uint8Array {
    assert(
      offset >= this.#kernels.arenaStart && offset + lengthBytes <= this.#batchStart,
      'range must be within the sealed batches',
    )
    return this.#kernels.view().subarray(offset, offset + lengthBytes)
  }

  /** Discards all batches, sealed or not, and releases the memory if it exceeds 8 MiB. Invalidates all views. */
  reset(): void {
    if (this.memoryBytes > this.#maxRetainedBytes) this.#releaseMemory()
    this.#batchStart = this.#kernels.arenaStart
    this.#items.clear()
    this.#entriesBytes = 0
    this.#isOpen = false
  }

  /** WASM memory cannot shrink, so the instance is replaced. Without address space for another one, it stays in use. */
  #releaseMemory(): void {
    try {
      this.#kernels = this.#deps.createKernels()
    } catch (error) {
      if (!(error instanceof AddressSpaceError)) throw error
      // A failed allocation costs several full garbage collections, so it must not be repeated after every write.
      this.#maxRetainedBytes = this.memoryBytes
    }
  }

  #addKeyValue(regionId: RegionId, key: Uint8Array, value: Uint8Array | undefined): void {
    this.#assertOpen(regionId)
    this.#reserve(this.#entriesBytes, BatchItems.maxKeyValueBytes(key, value))
    this.#items.addKeyValue(regionId, key, value)
  }

  #assertOpen(regionId: RegionId): void {
    assert(this.#isOpen, 'begin() must be called before adding to a batch')
    assert(Number.isSafeInteger(regionId) && regionId >= 0, 'region id must be a non-negative safe integer')
  }

  /**
   * Reserves space for the whole batch, with `entriesBytes` of entries and `itemBytes` of additional items, so that
   * `seal` need not allocate.
   */
  #reserve(entriesBytes: number, itemBytes: number): Uint8Array {
    const footerBytes = maxVarintBytes + this.#items.lengthBytes + itemBytes
    const end = this.#batchStart + batchHeaderBytes + entriesBytes + footerBytes + 2 * batchChecksumBytes
    const memory = this.#kernels.view()
    if (end <= memory.length) return memory
    try {
      this.#grow(end)
    } catch (error) {
      if (!(error instanceof KernelMemoryError)) throw error
      throw raftLogBatchTooLargeError(error.memoryBytes, error.maxMemoryBytes)
    }
    return this.#kernels.view()
  }

  /** Grows the memory to at least `end`. @throws KernelMemoryError */
  #grow(end: number): void {
    const { arenaStart } = this.#kernels
    const arenaBytes = end - arenaStart
    try {
      this.#kernels.reserveArena(Math.ceil(arenaBytes / growthBytes) * growthBytes)
    } catch (error) {
      if (!(error instanceof KernelMemoryError)) throw error
      this.#kernels.reserveArena(arenaBytes)
    }
  }

  /**
   * Compresses the entries in place and returns their new size. Returns 0 and leaves them unchanged if compression is
   * disabled, does not shrink them, or runs out of memory.
   */
  #compress(source: number, lengthBytes: number): number {
    const { compressionThresholdBytes, compressionAcceleration } = this.#options
    if (compressionThresholdBytes === 0 || lengthBytes < compressionThresholdBytes) return 0
    if (lengthBytes > maxCompressorRawBytes) return 0

    const { customCompressor } = this.#deps
    const target = source + lengthBytes
    const targetEnd = target + (customCompressor?.compressBound(lengthBytes) ?? lz4CompressBound(lengthBytes))
    try {
      this.#grow(targetEnd)
    } catch (error) {
      if (!(error instanceof KernelMemoryError)) throw error
      return 0
    }

    const memory = this.#kernels.view()
    const blockBytes =
      customCompressor?.compressInto(
        memory.subarray(source, target),
        memory.subarray(target, targetEnd),
        0,
        compressionAcceleration,
      ) ?? this.#kernels.lz4CompressAt(source, lengthBytes, target, compressionAcceleration)
    if (rawLengthBytes + blockBytes >= lengthBytes) return 0

    putU32(memory, source, lengthBytes)
    memory.copyWithin(source + rawLengthBytes, target, target + blockBytes)
    return rawLengthBytes + blockBytes
  }

  #crc32(pointer: number, lengthBytes: number): number {
    const { customChecksum } = this.#deps
    if (customChecksum === undefined) return this.#kernels.crc32At(pointer, lengthBytes)
    return customChecksum.crc32(this.#kernels.view().subarray(pointer, pointer + lengthBytes))
  }
}

/**
 * The value that is XORed into the footer checksums of a file. In version 2 it distinguishes current batches from stale
 * ones in a recycled file.
 */
export function batchSignature(version: FormatVersion, seq: number): number {
  // Larger sequence numbers are truncated to their low 32 bits.
  return version === 1 ? 0 : seq >>> 0
}

function isIndex(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

function putU32(target: Uint8Array, at: number, value: number): void {
  target[at] = value
  target[at + 1] = value >>> 8
  target[at + 2] = value >>> 16
  target[at + 3] = value >>> 24
}

/**
 * Writes a batch header. WASM memory is at most 4 GiB, so both big-endian lengths fit in 32 bits and their high bytes
 * stay zero.
 */
function putHeader(target: Uint8Array, at: number, totalBytes: number, type: number, footerOffset: number): void {
  target.fill(0, at, at + batchHeaderBytes)
  target[at + 3] = totalBytes >>> 24
  target[at + 4] = totalBytes >>> 16
  target[at + 5] = totalBytes >>> 8
  target[at + 6] = totalBytes
  target[at + 7] = type
  target[at + 12] = footerOffset >>> 24
  target[at + 13] = footerOffset >>> 16
  target[at + 14] = footerOffset >>> 8
  target[at + 15] = footerOffset
}
