import type { Checksum, ColumnFamily } from '@stratakv/core'
import { RaftstoreError } from '../raftstore-error.ts'

/*
 * The transfer format of a region's data: a sequence of chunks, each with its own checksum.
 *
 *   data   01 <cf u8> <pair>* <crc32c u32le>          pair: <key length u32le> <key> <value length u32le> <value>
 *   end    02 <pair count u48le> <data chunk count u32le> <crc32c u32le>
 *
 * Keys have no data prefix (`z`), and ascend within a column family. Column families are ordered as in
 * `snapshotColumnFamilies`. A checksum covers the preceding bytes of its chunk. The end chunk is always the last.
 * A later format must begin with a chunk of a new kind, which makes this version reject the snapshot.
 */
const dataKind = 1
const endKind = 2
const crcBytes = 4
const endChunkBytes = 1 + 6 + 4 + crcBytes

export const snapshotColumnFamilies: readonly ColumnFamily[] = ['default', 'lock', 'write']

export function snapshotCorruptionError(detail: string, options?: ErrorOptions): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_SNAPSHOT_CORRUPTION', `snapshot is corrupt: ${detail}`, options)
}

export interface SnapshotPair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

export type SnapshotChunk =
  | { readonly type: 'data'; readonly cf: ColumnFamily; readonly pairs: readonly SnapshotPair[] }
  | { readonly type: 'end'; readonly pairCount: number; readonly chunkCount: number }

/** Size of a pair in a chunk. */
export function pairBytes({ key, value }: SnapshotPair): number {
  return 8 + key.length + value.length
}

export function encodeChunk(chunk: SnapshotChunk, checksum: Checksum): Uint8Array {
  if (chunk.type === 'end') {
    const bytes = new Uint8Array(endChunkBytes)
    const view = new DataView(bytes.buffer)
    bytes[0] = endKind
    view.setUint32(1, chunk.pairCount % 2 ** 32, true)
    view.setUint16(5, Math.floor(chunk.pairCount / 2 ** 32), true)
    view.setUint32(7, chunk.chunkCount, true)
    return withChecksum(bytes, view, checksum)
  }

  const size = chunk.pairs.reduce((sum, pair) => sum + pairBytes(pair), 2 + crcBytes)
  const bytes = new Uint8Array(size)
  const view = new DataView(bytes.buffer)
  bytes[0] = dataKind
  bytes[1] = snapshotColumnFamilies.indexOf(chunk.cf)

  let offset = 2
  for (const { key, value } of chunk.pairs) {
    for (const field of [key, value]) {
      view.setUint32(offset, field.length, true)
      bytes.set(field, offset + 4)
      offset += 4 + field.length
    }
  }
  return withChecksum(bytes, view, checksum)
}

function withChecksum(bytes: Uint8Array, view: DataView, checksum: Checksum): Uint8Array {
  const offset = bytes.length - crcBytes
  view.setUint32(offset, checksum.crc32c(bytes.subarray(0, offset)), true)
  return bytes
}

/**
 * Decodes a chunk and verifies its checksum. The returned keys and values are views of `bytes`.
 * @throws RAFTSTORE_SNAPSHOT_CORRUPTION
 */
export function decodeChunk(bytes: Uint8Array, checksum: Checksum): SnapshotChunk {
  if (bytes.length < 2 + crcBytes) throw snapshotCorruptionError(`chunk is too short (${bytes.length} bytes)`)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const end = bytes.length - crcBytes
  if (checksum.crc32c(bytes.subarray(0, end)) !== view.getUint32(end, true)) {
    throw snapshotCorruptionError('chunk checksum mismatch')
  }

  if (bytes[0] === endKind && bytes.length === endChunkBytes) {
    const pairCount = view.getUint32(1, true) + view.getUint16(5, true) * 2 ** 32
    return { type: 'end', pairCount, chunkCount: view.getUint32(7, true) }
  }

  const cf = snapshotColumnFamilies[bytes[1]!]
  if (bytes[0] !== dataKind || cf === undefined) {
    throw snapshotCorruptionError(
      `unknown chunk kind ${bytes[0]} or column family ${bytes[1]}, possibly from a newer version`,
    )
  }

  const pairs: SnapshotPair[] = []
  let offset = 2
  const readField = (): Uint8Array => {
    const length = offset + 4 <= end ? view.getUint32(offset, true) : Number.POSITIVE_INFINITY
    if (offset + 4 + length > end) throw snapshotCorruptionError('a key-value pair extends past the end of its chunk')
    offset += 4 + length
    return bytes.subarray(offset - length, offset)
  }
  while (offset < end) pairs.push({ key: readField(), value: readField() })
  return { type: 'data', cf, pairs }
}

/**
 * Checks the chunks of one snapshot as they arrive: none is missing or repeated, and all keys are in order and within
 * the region.
 */
export class SnapshotChecker {
  readonly #contains: (key: Uint8Array) => boolean
  readonly #compare: (left: Uint8Array, right: Uint8Array) => number
  #cfIndex = 0
  #lastKey: Uint8Array | undefined
  #pairCount = 0
  #chunkCount = 0
  #isComplete = false

  constructor(contains: (key: Uint8Array) => boolean, compare: (left: Uint8Array, right: Uint8Array) => number) {
    this.#contains = contains
    this.#compare = compare
  }

  get isComplete(): boolean {
    return this.#isComplete
  }

  /** @throws RAFTSTORE_SNAPSHOT_CORRUPTION */
  check(chunk: SnapshotChunk): void {
    if (this.#isComplete) throw snapshotCorruptionError('unexpected chunk after the end marker')
    if (chunk.type === 'end') {
      if (chunk.pairCount !== this.#pairCount || chunk.chunkCount !== this.#chunkCount) {
        throw snapshotCorruptionError(
          `received ${this.#pairCount} pairs in ${this.#chunkCount} chunks, expected ${chunk.pairCount} in ${chunk.chunkCount}`,
        )
      }
      this.#isComplete = true
      return
    }

    this.#chunkCount++
    const cfIndex = snapshotColumnFamilies.indexOf(chunk.cf)
    if (cfIndex < this.#cfIndex) throw snapshotCorruptionError('column families are out of order')
    if (cfIndex > this.#cfIndex) this.#lastKey = undefined
    this.#cfIndex = cfIndex

    for (const { key } of chunk.pairs) {
      if (this.#lastKey !== undefined && this.#compare(this.#lastKey, key) >= 0) {
        throw snapshotCorruptionError('keys are out of order')
      }
      if (!this.#contains(key)) throw snapshotCorruptionError('a key is outside the region')
      this.#lastKey = key
      this.#pairCount++
    }
  }
}
