import type { MemoryLock, Timestamp } from '@stratakv/core'
import { assert, varintBytes } from '@stratakv/core/internal'
import { RecordReader } from './record-reader.ts'
import { compactBytesLength, RecordWriter, varint64Bytes } from './record-writer.ts'

/** A `pessimistic` lock reserves a key before its prewrite; readers ignore it. */
export type LockKind = 'put' | 'delete' | 'lock' | 'pessimistic'

/** Maximum length of a value that is stored in the lock, and later in the write record, instead of the default column family. */
export const maxShortValueBytes = 255

/** A lock on one key. Every field is always present, so that all locks share one V8 hidden class. */
export interface Lock {
  readonly kind: LockKind
  /** Raw key whose lock decides whether the transaction is committed. */
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  /** TTL in milliseconds, counted from the physical part of `startTs`. */
  readonly ttlMs: number
  readonly shortValue: Uint8Array | undefined
  /**
   * The transaction commits above this timestamp. A prewrite that skips the conflict check raises it to that of the key's
   * newest record. Otherwise it is 0 in optimistic transactions.
   */
  readonly forUpdateTs: Timestamp
  /** Number of keys in the transaction as the client reported it; 0 when unknown. */
  readonly txnSize: number
  /** Smallest timestamp at which the transaction may commit; 0 when there is no such limit. */
  readonly minCommitTs: Timestamp
  readonly useAsyncCommit: boolean
  /** Raw keys of the secondaries. Only the primary of an async-commit transaction lists them. */
  readonly secondaries: readonly Uint8Array[]
  /**
   * Start timestamps of other transactions that were rolled back on this key while it was locked. If this lock's commit
   * timestamp equals one of them, its write record must represent that rollback too: see `hasOverlappedRollback` in
   * write-record.ts. A list of {@link maxRollbackTsCount} timestamps may be incomplete.
   */
  readonly rollbackTs: readonly Timestamp[]
  /**
   * A timestamp that PD had issued before this two-phase commit lock was written. A backup or a change feed may have
   * passed it, so the key must not commit at or below it. Unlike `minCommitTs`, clients do not see it, and readers do not
   * push it. 0 if `startTs` is at least as high.
   */
  readonly closedTs: Timestamp
}

/** Limits `Lock.rollbackTs`, which any reader of the key can extend. */
export const maxRollbackTsCount = 64

/** Creates a lock. Optional fields that are left out are 0, false or empty. */
export function createLock(
  fields: Pick<Lock, 'kind' | 'primary' | 'startTs' | 'ttlMs'> &
    Partial<Omit<Lock, 'kind' | 'primary' | 'startTs' | 'ttlMs'>>,
): Lock {
  return {
    kind: fields.kind,
    primary: fields.primary,
    startTs: fields.startTs,
    ttlMs: fields.ttlMs,
    shortValue: fields.shortValue,
    forUpdateTs: fields.forUpdateTs ?? 0n,
    txnSize: fields.txnSize ?? 0,
    minCommitTs: fields.minCommitTs ?? 0n,
    useAsyncCommit: fields.useAsyncCommit ?? false,
    secondaries: fields.secondaries ?? [],
    rollbackTs: fields.rollbackTs ?? [],
    closedTs: fields.closedTs ?? 0n,
  }
}

/** Converts an in-memory pessimistic lock to a `Lock`. */
export function lockFromMemory(lock: MemoryLock): Lock {
  return createLock({
    kind: 'pessimistic',
    primary: lock.primary,
    startTs: lock.startTs,
    ttlMs: lock.ttlMs,
    forUpdateTs: lock.forUpdateTs,
    minCommitTs: lock.minCommitTs,
  })
}

export function isPessimisticTxn(lock: Lock): boolean {
  return lock.forUpdateTs !== 0n
}

// On-disk type and tag bytes (see FORMAT.md). These values must never change.
const kindBytes: Readonly<Record<LockKind, number>> = { put: 0x50, delete: 0x44, lock: 0x4c, pessimistic: 0x53 }
const shortValueTag = 0x76
const forUpdateTsTag = 0x66
const txnSizeTag = 0x74
const minCommitTsTag = 0x63
const asyncCommitTag = 0x61
const rollbackTsTag = 0x72
const closedTsTag = 0x43

function kindOf(byte: number): LockKind | undefined {
  switch (byte) {
    case 0x50:
      return 'put'
    case 0x44:
      return 'delete'
    case 0x4c:
      return 'lock'
    case 0x53:
      return 'pessimistic'
    default:
      return undefined
  }
}

/** Length of a tag and its eight-byte number. */
const taggedNumberBytes = 9

function encodedLength(lock: Lock): number {
  let length = 1 + compactBytesLength(lock.primary) + varint64Bytes(lock.startTs) + varintBytes(lock.ttlMs)
  if (lock.shortValue !== undefined) length += 2 + lock.shortValue.length
  if (lock.forUpdateTs !== 0n) length += taggedNumberBytes
  if (lock.txnSize > 0) length += taggedNumberBytes
  if (lock.minCommitTs !== 0n) length += taggedNumberBytes
  if (lock.useAsyncCommit) {
    length += 1 + varintBytes(lock.secondaries.length)
    for (const secondary of lock.secondaries) length += compactBytesLength(secondary)
  }
  if (lock.rollbackTs.length > 0) length += 1 + varintBytes(lock.rollbackTs.length) + 8 * lock.rollbackTs.length
  if (lock.closedTs !== 0n) length += taggedNumberBytes
  return length
}

/** Encodes a lock as it is stored (TiKV `components/txn_types/src/lock.rs`). Returns a new array. */
export function encodeLock(lock: Lock): Uint8Array {
  const writer = new RecordWriter(encodedLength(lock))
  writer.byte(kindBytes[lock.kind])
  writer.compactBytes(lock.primary)
  writer.varint(lock.startTs)
  writer.varintNumber(lock.ttlMs)

  if (lock.shortValue !== undefined) {
    assert(lock.shortValue.length <= maxShortValueBytes, 'short value must be at most 255 bytes')
    writer.byte(shortValueTag)
    writer.byte(lock.shortValue.length)
    writer.bytes(lock.shortValue)
  }
  if (lock.forUpdateTs !== 0n) {
    writer.byte(forUpdateTsTag)
    writer.uint64(lock.forUpdateTs)
  }
  if (lock.txnSize > 0) {
    writer.byte(txnSizeTag)
    writer.uint64(BigInt(lock.txnSize))
  }
  if (lock.minCommitTs !== 0n) {
    writer.byte(minCommitTsTag)
    writer.uint64(lock.minCommitTs)
  }
  if (lock.useAsyncCommit) {
    writer.byte(asyncCommitTag)
    writer.varintNumber(lock.secondaries.length)
    for (const secondary of lock.secondaries) writer.compactBytes(secondary)
  }
  if (lock.rollbackTs.length > 0) {
    writer.byte(rollbackTsTag)
    writer.varintNumber(lock.rollbackTs.length)
    for (const timestamp of lock.rollbackTs) writer.uint64(timestamp)
  }
  if (lock.closedTs !== 0n) {
    writer.byte(closedTsTag)
    writer.uint64(lock.closedTs)
  }

  return writer.finish()
}

/**
 * Decodes a stored lock. Byte strings of the result are views into `record`. Decoding stops without an error
 * at an unknown tag, because newer releases may add fields at the end.
 * @throws MvccCorruptionError
 */
export function decodeLock(record: Uint8Array): Lock {
  const reader = new RecordReader(record, 'lock record')
  const kind = kindOf(reader.byte())
  if (kind === undefined) throw reader.corrupted('unknown lock type')
  const primary = reader.compactBytes()
  const startTs = reader.varint()
  // Records written by early versions of TiKV end here.
  const ttlMs = reader.isAtEnd ? 0 : reader.varintNumber()

  let shortValue: Uint8Array | undefined
  let forUpdateTs: Timestamp = 0n
  let txnSize = 0
  let minCommitTs: Timestamp = 0n
  let useAsyncCommit = false
  let secondaries: Uint8Array[] = []
  let rollbackTs: Timestamp[] = []
  let closedTs: Timestamp = 0n
  let isKnownTag = true
  while (isKnownTag && !reader.isAtEnd) {
    switch (reader.byte()) {
      case shortValueTag:
        shortValue = reader.bytes(reader.byte())
        break
      case forUpdateTsTag:
        forUpdateTs = reader.uint64()
        break
      case txnSizeTag:
        txnSize = reader.uint64Number()
        break
      case minCommitTsTag:
        minCommitTs = reader.uint64()
        break
      case asyncCommitTag: {
        useAsyncCommit = true
        secondaries = []
        // A corrupt count is safe: each iteration consumes at least one byte, or throws at the end of the record.
        for (let count = reader.varintNumber(); count > 0; count--) secondaries.push(reader.compactBytes())
        break
      }
      case rollbackTsTag: {
        rollbackTs = []
        for (let count = reader.varintNumber(); count > 0; count--) rollbackTs.push(reader.uint64())
        break
      }
      case closedTsTag:
        closedTs = reader.uint64()
        break
      default:
        isKnownTag = false
    }
  }
  return {
    kind,
    primary,
    startTs,
    ttlMs,
    shortValue,
    forUpdateTs,
    txnSize,
    minCommitTs,
    useAsyncCommit,
    secondaries,
    rollbackTs,
    closedTs,
  }
}
