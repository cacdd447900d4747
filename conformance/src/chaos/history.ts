import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import type { Timestamp } from '@stratakv/core'
import type { HistoryTxn } from '@stratakv/testkit'

/** A get or compare-and-swap of a raw key. Values are unique, and '' is a missing key. Calls that certainly had no effect are left out. */
export interface RegisterOperation {
  readonly client: number
  readonly key: string
  /** A swap that found another value than it expected is a `read`. */
  readonly outcome: 'read' | 'swapped' | 'unknown'
  /** The value that was read or replaced; for `unknown`, the expected one. */
  readonly found: string
  readonly written?: string
  /** Integer microseconds on the runner's monotonic clock. */
  readonly invokedUs: number
  readonly returnedUs: number
}

export interface RecordedTxn extends HistoryTxn {
  /** The highest commit timestamp that was acknowledged before this transaction began; 0 for stale reads. */
  readonly minStartTs: Timestamp
}

/** A batch of `changes()`, with keys and values as strings. */
export interface RecordedBatch {
  readonly changes: readonly { readonly key: string; readonly value: string; readonly timestamp: Timestamp }[]
  readonly checkpoint: Timestamp
}

/** Everything that clients observed. */
export interface ChaosHistory {
  readonly registers: RegisterOperation[]
  readonly txns: RecordedTxn[]
  readonly batches: RecordedBatch[]
}

/** The data after the workloads have stopped. */
export interface FinalState {
  readonly timestamp: Timestamp
  readonly registers: ReadonlyMap<string, string>
  readonly lists: ReadonlyMap<string, readonly number[]>
}

/** Workloads use this many keys at a time. */
export const slotCount = 6

/**
 * Workloads move on to a new generation of keys regularly, and no operation spans two. Each is checked alone, so checking takes linear time.
 * The slot comes first, which spreads the keys of a generation over regions.
 */
export function keyOf(mode: 'raw' | 'txn', slot: number, generation: number): string {
  return `${mode}${slot}/${generation}`
}

export function generationOf(key: string): string {
  return key.slice(key.indexOf('/') + 1)
}

/** Writes one line of JSON for each record. Timestamps become strings, and maps objects. */
export function writeRecords(path: string, records: Iterable<unknown>): Promise<void> {
  const plain = (_: string, value: unknown) => {
    if (value instanceof Map) return Object.fromEntries(value)
    return typeof value === 'bigint' ? String(value) : value
  }
  return pipeline(function* () {
    for (const record of records) yield `${JSON.stringify(record, plain)}\n`
  }, createWriteStream(path))
}
