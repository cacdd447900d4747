import {
  type EngineIterator,
  equalBytes,
  isPromise,
  type KeyRange,
  type KvSnapshot,
  type MaybePromise,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { appendTs, decodeLock, decodeWrite, MvccReader, tsOf, type VersionStream, type Write } from '@stratakv/mvcc'
import { type ChangeRow, rowBytes } from './change-row.ts'
import { type ChangeScan, maxPageBytes, maxPageRecords, openChanges } from './change-scan.ts'
import { RowArena } from './row-arena.ts'
import { committedRow, lockRow } from './transaction-rows.ts'

export interface TransactionScanOptions {
  /** The keys to scan, encoded. */
  readonly range: KeyRange
  /** Only versions committed after this timestamp are returned. */
  readonly checkpoint: Timestamp
  readonly includeOldValues: boolean
}

/** After this many long values in a row, stepping through their column family is cheaper than looking up each one. */
const minDenseCount = 8

/**
 * Reads a region's current prewrites and all versions committed after the checkpoint, in key order. The lock of a key
 * comes first, then its versions, newest first. (TiKV `src/storage/mvcc/reader/scanner/forward.rs`, the delta scanner.)
 */
export class TransactionScan implements ChangeScan {
  readonly #options: TransactionScanOptions
  readonly #reader: MvccReader
  readonly #locks: EngineIterator
  readonly #writes: VersionStream
  readonly #snapshot: KvSnapshot
  /** Open while the long values follow each other. */
  #values: EngineIterator | undefined
  #denseCount = 0
  /** The arena for the rows of the current page. */
  #arena = new RowArena(maxPageBytes)
  #isStarted = false
  #hasWrites = true
  /** True if the rest of the current key is not above the checkpoint. */
  #isKeyDone = false

  constructor(snapshot: KvSnapshot, options: TransactionScanOptions) {
    this.#options = options
    this.#snapshot = snapshot
    this.#reader = new MvccReader(snapshot)
    this.#locks = snapshot.iterate('lock', { lowerBound: options.range.start, upperBound: options.range.end })
    this.#writes = openChanges(snapshot, 'write', options)
  }

  next(): MaybePromise<readonly ChangeRow[] | undefined> {
    return runSteps(this.#readPage())
  }

  close(): void {
    this.#reader.close()
    this.#locks.close()
    this.#writes.close()
    this.#closeValues()
  }

  *#readPage(): Steps<readonly ChangeRow[] | undefined> {
    const [locks, writes] = [this.#locks, this.#writes]
    if (!this.#isStarted) {
      this.#isStarted = true
      yield* wait(locks.seekToFirst())
    }
    if (!locks.valid && !this.#hasWrites) return undefined

    const rows: ChangeRow[] = []
    this.#arena = new RowArena(maxPageBytes)
    let pageBytes = 0
    for (let count = 0; count < maxPageRecords && pageBytes < maxPageBytes; count++) {
      if (this.#hasWrites && !writes.hasRecord)
        this.#hasWrites = yield* wait(this.#isKeyDone ? writes.skipKey() : writes.refill())
      if (!locks.valid && !this.#hasWrites) break

      if (this.#hasWrites && writes.isAtNextKey()) writes.enterKey()
      const isLock = locks.valid && (!this.#hasWrites || writes.compareKey(locks.key) >= 0)
      if (!isLock) {
        writes.take()
        this.#isKeyDone = !writes.isNewer()
        if (this.#isKeyDone) {
          this.#closeValues()
          continue
        }
      }

      const row = yield* isLock ? this.#readLock() : this.#readVersion()
      if (row === undefined) continue
      rows.push(row)
      pageBytes += rowBytes(row)
    }
    return rows
  }

  *#readLock(): Steps<ChangeRow | undefined> {
    const { key } = this.#locks
    const lock = decodeLock(this.#locks.value)
    const isValueInDefaultCf = lock.kind === 'put' && lock.shortValue === undefined
    const value = isValueInDefaultCf ? yield* wait(this.#reader.loadValue(key, lock)) : undefined
    const row = yield* this.#withOldValue(key, lockRow(key, lock, value, this.#arena))
    yield* wait(this.#locks.next())
    return row
  }

  *#readVersion(): Steps<ChangeRow | undefined> {
    const writes = this.#writes
    const key = writes.copyKey()
    const write = decodeWrite(writes.value())
    const isValueInDefaultCf = write.kind === 'put' && write.shortValue === undefined
    const value = isValueInDefaultCf ? yield* this.#loadLongValue(key, write) : undefined
    const row = committedRow(key, { commitTs: tsOf(writes.storedKey()), write }, value, this.#arena)
    return yield* this.#withOldValue(key, row)
  }

  *#loadLongValue(key: Uint8Array, write: Write): Steps<Uint8Array> {
    if (++this.#denseCount >= minDenseCount) {
      const target = appendTs(key, write.startTs)
      const isOpen = this.#values !== undefined
      this.#values ??= this.#snapshot.iterate('default', { lowerBound: target, upperBound: this.#options.range.end })
      const cursor = this.#values
      const moved = isOpen ? cursor.next() : cursor.seekToFirst()
      if ((isPromise(moved) ? yield* awaitPromise(moved) : moved) && equalBytes(cursor.key, target)) return cursor.value
      this.#closeValues()
    }
    return yield* wait(this.#reader.loadValue(key, write))
  }

  #closeValues(): void {
    this.#values?.close()
    this.#values = undefined
    this.#denseCount = 0
  }

  *#withOldValue(key: Uint8Array, row: ChangeRow | undefined): Steps<ChangeRow | undefined> {
    if (row === undefined) return undefined
    if (!this.#options.includeOldValues) return { ...row, oldValueTs: undefined }
    return yield* oldValueSteps(this.#reader, key, row)
  }
}

/** Returns the row with its old value loaded. `key` is the row's encoded key. */
export function* oldValueSteps(reader: MvccReader, key: Uint8Array, row: ChangeRow): Steps<ChangeRow> {
  if (row.oldValueTs === undefined) return row
  const previous = yield* reader.dataWriteSteps(key, row.oldValueTs)
  const oldValue = previous?.write.kind === 'put' ? yield* wait(reader.loadValue(key, previous.write)) : undefined
  return { ...row, oldValueTs: undefined, oldValue }
}
