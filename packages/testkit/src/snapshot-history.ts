import type { Timestamp } from '@stratakv/core'
import { is } from '@stratakv/core/internal'

/**
 * A transaction as observed by its client in a list-append workload. The value of each key is a list, and each write
 * appends the id of its transaction. So a list shows which transactions wrote the key, and in which order. Anomalies
 * can be found from the lists alone, without knowing when each transaction ran (Kingsbury and Alvaro, "Elle", section
 * 4).
 */
export interface HistoryTxn {
  /** Unique in the history, not 0. */
  readonly id: number
  readonly startTs: Timestamp
  /**
   * The outcome reported to the client. `aborted` means that the transaction definitely had no effect, and `unknown`
   * that it may or may not have committed.
   */
  readonly outcome: 'committed' | 'aborted' | 'unknown'
  /** Commit timestamp of a committed transaction. Omitted if it was read-only. */
  readonly commitTs?: Timestamp
  /** The lists that the transaction read, by key. A read is omitted if the transaction had already written that key. */
  readonly reads: ReadonlyMap<string, readonly number[]>
  /** Number of times that the transaction appended its id, by key. */
  readonly appends: ReadonlyMap<string, number>
}

/** All transactions of a test, and the final list of each key, read after all transactions ended. */
export interface History {
  readonly txns: readonly HistoryTxn[]
  readonly finalLists: ReadonlyMap<string, readonly number[]>
}

/**
 * The ways in which a history can break snapshot isolation. The names come from the papers by Adya and by Cerone and
 * Gotsman.
 */
export type AnomalyType =
  /**
   * A list contains the id of a transaction that never appended to it, or contains an id more often than it was
   * appended.
   */
  | 'garbage-read'
  /** G1a: a write of an aborted transaction was read. */
  | 'aborted-read'
  /** G1b: a transaction wrote to a key several times, and only some of these writes were read. */
  | 'intermediate-read'
  /** A transaction wrote several keys, and a reader saw its write to one key but not to another (fractured read). */
  | 'partial-read'
  /** Two lists of the same key disagree: neither is a prefix of the other. */
  | 'incompatible-order'
  /** A write of a committed transaction is not in the final list. */
  | 'lost-write'
  /** Two committed transactions read the same version of a key, and both wrote the key. */
  | 'lost-update'
  /** G0: a cycle of transactions that overwrote each other. */
  | 'write-cycle'
  /** G1c: a cycle of transactions that overwrote each other or read each other's writes. */
  | 'circular-information-flow'
  /** G-single: a cycle with one anti-dependency, that is, one transaction overwrote what another had read. */
  | 'read-skew'
  /**
   * A cycle with several anti-dependencies, no two of which are consecutive. Snapshot isolation forbids such a cycle,
   * unlike write skew, whose anti-dependencies are consecutive.
   */
  | 'long-fork'
  /** A transaction did not read exactly what had been committed up to its start timestamp. */
  | 'wrong-snapshot'
  /** The ids in a list are not ordered by the commit timestamps of their transactions. */
  | 'wrong-commit-order'
  /**
   * A transaction's commit timestamp is not greater than its start timestamp, or two transactions that wrote the same
   * key have the same commit timestamp.
   */
  | 'wrong-timestamp'

export interface Anomaly {
  readonly type: AnomalyType
  /** IDs of the transactions involved. */
  readonly txns: readonly number[]
  readonly key?: string
  /** A human-readable explanation. */
  readonly detail: string
}

const historyTxnCheck = is.having<HistoryTxn>({
  id: is.unsigned,
  startTs: is.bigint,
  outcome: is.oneOf('unknown', 'aborted', 'committed'),
  commitTs: is.optional(is.bigint),
  reads: is.iterable,
  appends: is.iterable,
})
export const historyCheck = is.having<History>({ txns: is.arrayOf(historyTxnCheck), finalLists: is.iterable })
