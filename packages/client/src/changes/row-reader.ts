import { type Event_Row, Event_LogType as LogType, Event_Row_OpType as OpType } from '@stratakv/proto/cdcpb'
import { keyToString } from '../txn/key-to-string.ts'
import type { Change } from './change.ts'
import type { ChangeSource } from './change-source.ts'

/** Tracks the memory of uncommitted values across all regions of a feed. */
export interface PrewriteMemory {
  bytes: number
}

export interface RowReaderDeps {
  readonly memory: PrewriteMemory
  /** Takes bytes from an RPC message and returns an array that the caller may keep and modify, copying if necessary. */
  readonly toOwned: (bytes: Uint8Array) => Uint8Array
}

/** Memory overhead of a prewritten value beyond its bytes: the row, its map key and a map entry. */
const prewriteOverheadBytes = 500

/**
 * Converts the CDC event rows of one subscription to changes. A change's value arrives in the prewrite row and its
 * `commit_ts` in the commit row, so each prewrite is buffered until its commit arrives.
 */
export class RowReader {
  /**
   * True once the region's incremental scan has finished. From then on, a resolved timestamp guarantees that all rows
   * up to that timestamp have arrived.
   */
  isInitialized = false
  readonly #source: ChangeSource
  readonly #prewrites = new Map<string, Event_Row>()
  readonly #memory: PrewriteMemory
  readonly #toOwned: RowReaderDeps['toOwned']
  #prewriteBytes = 0
  /**
   * Commits and rollbacks that arrived before their prewrite. During the incremental scan, a real-time commit or
   * rollback may arrive before the scan has sent the matching prewrite.
   */
  #unmatchedRows: Event_Row[] = []

  constructor(source: ChangeSource, { memory, toOwned }: RowReaderDeps) {
    this.#source = source
    this.#memory = memory
    this.#toOwned = toOwned
  }

  /**
   * Calls `emit` for each change, in row order. Returns false if the value of a commit is missing because
   * `dropPrewrites` dropped it. The region must then be resubscribed.
   */
  read(rows: readonly Event_Row[], emit: (change: Change) => void): boolean {
    let isComplete = true
    for (const row of rows) {
      switch (row.type) {
        case LogType.PREWRITE:
          this.#prewrite(row)
          break
        case LogType.COMMIT:
          if (!this.#commit(row, emit)) {
            if (this.isInitialized) isComplete = false
            else this.#unmatchedRows.push(row)
          }
          break
        case LogType.ROLLBACK:
          if (!this.#removePrewrite(row) && !this.isInitialized) this.#unmatchedRows.push(row)
          break
        case LogType.COMMITTED:
          this.#emit(row, row, emit)
          break
        case LogType.INITIALIZED:
          this.isInitialized = true
          for (const unmatched of this.#unmatchedRows) {
            if (unmatched.type === LogType.ROLLBACK) this.#removePrewrite(unmatched)
            else if (!this.#commit(unmatched, emit)) isComplete = false
          }
          this.#unmatchedRows = []
          break
      }
    }
    return isComplete
  }

  /** Drops the buffered prewrites, to free their memory. */
  dropPrewrites(): void {
    this.#prewrites.clear()
    this.#trackBytes(-this.#prewriteBytes)
  }

  #trackBytes(bytes: number): void {
    this.#prewriteBytes += bytes
    this.#memory.bytes += bytes
  }

  #prewrite(row: Event_Row): void {
    if (this.#source.userKey(row.key) === undefined) return
    this.#removePrewrite(row)
    this.#prewrites.set(prewriteKey(row), row)
    this.#trackBytes(sizeOf(row))
  }

  /** Returns false if the prewrite is missing. */
  #commit(row: Event_Row, emit: (change: Change) => void): boolean {
    if (this.#source.userKey(row.key) === undefined) return true
    const prewrite = this.#removePrewrite(row)
    if (prewrite !== undefined) this.#emit(row, prewrite, emit)
    // A deletion has no value that could be missing.
    else if (row.opType === OpType.DELETE) this.#emit(row, row, emit)
    else return false
    return true
  }

  /** Removes the prewrite that `row` belongs to. */
  #removePrewrite(row: Event_Row): Event_Row | undefined {
    if (this.#prewrites.size === 0) return undefined
    const mapKey = prewriteKey(row)
    const prewrite = this.#prewrites.get(mapKey)
    if (prewrite === undefined) return undefined
    this.#prewrites.delete(mapKey)
    this.#trackBytes(-sizeOf(prewrite))
    return prewrite
  }

  #emit(row: Event_Row, { opType, value }: Event_Row, emit: (change: Change) => void): void {
    const key = this.#source.userKey(row.key)
    if (key === undefined) return
    emit({
      kind: this.#source.kind,
      key: this.#toOwned(key),
      value: opType === OpType.DELETE ? undefined : this.#toOwned(value),
      timestamp: row.commitTs,
      startTimestamp: row.startTs,
      expiresAtUnixSeconds: Number(row.expireTsUnixSecs),
    })
  }
}

/** The start timestamp distinguishes successive transactions that write the same key. */
function prewriteKey({ startTs, key }: Event_Row): string {
  return `${startTs}/${keyToString(key)}`
}

function sizeOf({ key, value }: Event_Row): number {
  return prewriteOverheadBytes + key.length + value.length
}
