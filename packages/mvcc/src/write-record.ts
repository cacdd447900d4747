import type { Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type LockKind, maxShortValueBytes } from './lock-record.ts'
import { RecordReader } from './record-reader.ts'
import { RecordWriter, varint64Bytes } from './record-writer.ts'

export type WriteKind = 'put' | 'delete' | 'lock' | 'rollback'

/**
 * A record of the write column family: the commit or rollback of one transaction on one key. Every field is always
 * present.
 */
export interface Write {
  readonly kind: WriteKind
  readonly startTs: Timestamp
  readonly shortValue: Uint8Array | undefined
  /**
   * True if another transaction, whose `start_ts` equals this record's `commit_ts`, was rolled back. Its rollback
   * record would have the same key as this record, so this record represents both.
   */
  readonly hasOverlappedRollback: boolean
  /**
   * Prevents reads from seeing a version that was resurrected after GC. Adding an overlapped rollback rewrites this
   * record, and GC may have removed the record just before the rewrite. The fence is the `commit_ts` of the next newer
   * put or delete at the time of the rewrite, or 0 if there was none. If a read whose timestamp is at or above a
   * nonzero fence reaches this record, it treats the key as absent.
   */
  readonly gcFence: Timestamp | undefined
  /**
   * Lets a read pass a run of `lock` records with one seek, like `last_change_ts` of TiKV 6.5: the `commit_ts` of the
   * newest put or delete below this `lock` record, or 0 if there is none. GC may have removed a delete since.
   */
  readonly lastChangeTs: Timestamp | undefined
}

/** A write record and its commit timestamp. */
export interface VersionedWrite {
  readonly commitTs: Timestamp
  readonly write: Write
}

export function createWrite(
  kind: WriteKind,
  startTs: Timestamp,
  shortValue?: Uint8Array,
  lastChangeTs?: Timestamp,
): Write {
  return { kind, startTs, shortValue, hasOverlappedRollback: false, gcFence: undefined, lastChangeTs }
}

const protectedRollbackShortValue = 0x70

/** Creates a rollback record. A later rollback of the same key may collapse (remove) it, unless it is protected. */
export function createRollback(startTs: Timestamp, isProtected: boolean): Write {
  return createWrite('rollback', startTs, isProtected ? new Uint8Array([protectedRollbackShortValue]) : undefined)
}

export function isProtectedRollback(write: Write): boolean {
  return (
    write.kind === 'rollback' && write.shortValue?.length === 1 && write.shortValue[0] === protectedRollbackShortValue
  )
}

/** Marks `write` as also representing a rollback at its commit timestamp: see {@link Write.hasOverlappedRollback}. */
export function withOverlappedRollback(write: Write, gcFence: Timestamp | undefined): Write {
  return { ...write, hasOverlappedRollback: true, gcFence }
}

/** Kind of the write record that replaces a committed lock. */
export function writeKindOf(kind: LockKind): WriteKind {
  return kind === 'pessimistic' ? 'lock' : kind
}

/** True when a read at `readTs` that reaches this record must treat the key as absent: see {@link Write.gcFence}. */
export function isFenced(write: Write, readTs: Timestamp): boolean {
  return write.gcFence !== undefined && write.gcFence !== 0n && write.gcFence <= readTs
}

// On-disk type and tag bytes (see FORMAT.md). These values must never change.
export const kindBytes: Readonly<Record<WriteKind, number>> = { put: 0x50, delete: 0x44, lock: 0x4c, rollback: 0x52 }
export const shortValueTag = 0x76
const overlappedRollbackTag = 0x52
const gcFenceTag = 0x46
export const lastChangeTag = 0x4c

function kindOf(byte: number): WriteKind | undefined {
  switch (byte) {
    case 0x50:
      return 'put'
    case 0x44:
      return 'delete'
    case 0x4c:
      return 'lock'
    case 0x52:
      return 'rollback'
    default:
      return undefined
  }
}

/** Encodes a write record as it is stored (TiKV `components/txn_types/src/write.rs`). Returns a new array. */
export function encodeWrite(write: Write): Uint8Array {
  const shortValue = write.shortValue
  const writer = new RecordWriter(
    1 +
      varint64Bytes(write.startTs) +
      (shortValue === undefined ? 0 : 2 + shortValue.length) +
      (write.hasOverlappedRollback ? 1 : 0) +
      (write.gcFence === undefined ? 0 : 9) +
      (write.lastChangeTs === undefined ? 0 : 9),
  )

  writer.byte(kindBytes[write.kind])
  writer.varint(write.startTs)

  if (shortValue !== undefined) {
    assert(shortValue.length <= maxShortValueBytes, 'short value must be at most 255 bytes')
    writer.byte(shortValueTag)
    writer.byte(shortValue.length)
    writer.bytes(shortValue)
  }
  if (write.hasOverlappedRollback) writer.byte(overlappedRollbackTag)
  if (write.gcFence !== undefined) {
    writer.byte(gcFenceTag)
    writer.uint64(write.gcFence)
  }
  if (write.lastChangeTs !== undefined) {
    writer.byte(lastChangeTag)
    writer.uint64(write.lastChangeTs)
  }

  return writer.finish()
}

/**
 * Decodes a stored write record. The short value is a view into `record`. Decoding stops without an error at
 * an unknown tag, because newer releases may add fields at the end.
 * @throws MvccCorruptionError
 */
export function decodeWrite(record: Uint8Array): Write {
  const reader = new RecordReader(record, 'write record')
  const kind = kindOf(reader.byte())
  if (kind === undefined) throw reader.corrupted('unknown write type')
  const startTs = reader.varint()

  let shortValue: Uint8Array | undefined
  let hasOverlappedRollback = false
  let gcFence: Timestamp | undefined
  let lastChangeTs: Timestamp | undefined
  let isKnownTag = true
  while (isKnownTag && !reader.isAtEnd) {
    switch (reader.byte()) {
      case shortValueTag:
        shortValue = reader.bytes(reader.byte())
        break
      case overlappedRollbackTag:
        hasOverlappedRollback = true
        break
      case gcFenceTag:
        gcFence = reader.uint64()
        break
      case lastChangeTag:
        lastChangeTs = reader.uint64()
        break
      default:
        isKnownTag = false
    }
  }

  return { kind, startTs, shortValue, hasOverlappedRollback, gcFence, lastChangeTs }
}

/** True if an encoded write record is a delete. Does not validate the rest of the record. */
export function isDeleteRecord(record: Uint8Array): boolean {
  return record[0] === kindBytes.delete
}
