import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import type { Timestamp } from '@stratakv/core'
import type { HistoryTxn } from '@stratakv/testkit/internal'

/**
 * A get or compare-and-swap on a raw key. Values are unique, and '' stands for a missing key. Calls that definitely had
 * no effect are not recorded.
 */
export interface RegisterOperation {
  readonly client: number
  readonly key: string
  /** A CAS whose comparison failed is recorded as a `read`. */
  readonly outcome: 'read' | 'swapped' | 'unknown'
  /** The value that was read or replaced. For `unknown`, the value that the CAS expected. */
  readonly found: string
  readonly written?: string
  /** Integer microseconds on the runner's monotonic clock. */
  readonly invokedUs: number
  readonly returnedUs: number
}

export interface RecordedTxn extends HistoryTxn {
  /** The client and its commit mode, unless it is `@stratakv/client`. */
  readonly client?: string
  /** The highest commit timestamp that was acknowledged before this transaction began; 0 for stale reads. */
  readonly minStartTs: Timestamp
}

/** A batch from the client's change stream (`changes()`), with keys and values as strings. */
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

/** All raw and transactional keys with their values. The two kinds have different prefixes. */
export type State = ReadonlyMap<string, string>

/** A point in a history. */
export interface HistoryMark {
  /** The numbers of register operations and of transactions that had been recorded. */
  readonly registerCount: number
  readonly txnCount: number
  /** The highest ids of those that had begun. */
  readonly lastRegisterId: number
  readonly lastTxnId: number
}

/** The data after the workloads have stopped. */
export interface FinalState {
  readonly timestamp: Timestamp
  readonly registers: ReadonlyMap<string, string>
  readonly lists: ReadonlyMap<string, readonly number[]>
}

/** Number of keys that each workload uses at a time. A slot is the index of one of these keys. */
export const slotCount = 6

/**
 * Number of sets of lists that the client programs use at a time. A lane is the index of one of these sets. With one
 * set, their many writers would do nothing but conflict.
 */
export const laneCount = 16

/**
 * Returns the key of a slot in a generation. Workloads regularly switch to a new generation of keys, and no operation
 * spans two generations, so each generation can be checked separately and checking takes linear time. The slot precedes
 * the generation in the key, which spreads a generation over several regions.
 */
export function keyOf(mode: 'raw' | 'txn', slot: number, generation: number, lane?: number): string {
  return `${mode}${slot}/${generation}${lane === undefined ? '' : `.${lane}`}`
}

/** A list may be padded with spaces. */
export function parseList(text: string): number[] {
  return text === '' ? [] : text.split(',').map(Number)
}

export function generationOf(key: string): string {
  return key.slice(key.indexOf('/') + 1)
}

/** Writes each record as one JSON line. Bigints are written as strings, and maps as objects. */
export function writeRecords(path: string, records: Iterable<unknown>): Promise<void> {
  const replacer = (_: string, value: unknown) => {
    if (value instanceof Map) return Object.fromEntries(value)
    return typeof value === 'bigint' ? String(value) : value
  }
  return pipeline(function* () {
    for (const record of records) yield `${JSON.stringify(record, replacer)}\n`
  }, createWriteStream(path))
}
