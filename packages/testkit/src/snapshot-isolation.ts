import { checkArgument } from '@stratakv/core/internal'
import { DependencyGraph } from './dependency-graph.ts'
import { type Anomaly, type History, type HistoryTxn, historyCheck } from './snapshot-history.ts'

/**
 * Finds all violations of snapshot isolation in a history, using only the lists and the timestamps reported to clients.
 * Write skew is not an anomaly, because snapshot isolation allows it.
 *
 * A transaction with the outcome `unknown` counts as committed if its writes appear in any list, and otherwise as
 * aborted.
 */
export function snapshotIsolationAnomalies(history: History): Anomaly[] {
  checkArgument('history', history, historyCheck)
  const analysis = new Analysis(history)
  const anomalies = [
    ...garbageReads(analysis),
    ...abortedReads(analysis),
    ...intermediateReads(analysis),
    ...incompatibleOrders(analysis),
    ...lostWrites(analysis),
    ...lostUpdates(analysis),
    ...partialReads(analysis),
    ...timestampAnomalies(analysis),
    ...wrongSnapshots(analysis),
  ]
  // The dependency graph is well defined only if all lists of a key agree on one version order, so skip the cycle
  // search otherwise.
  if (!anomalies.some(({ type }) => type === 'garbage-read' || type === 'incompatible-order')) {
    anomalies.push(...new DependencyGraph(analysis.committedTxns, analysis.versionOrders).anomalies())
  }
  return anomalies
}

/** A history, and what the checks below derive from it. */
class Analysis {
  readonly history: History
  readonly byId: ReadonlyMap<number, HistoryTxn>
  /** The longest list of each key, which determines the order of its writers. */
  readonly versionOrders: ReadonlyMap<string, readonly number[]>
  /** The transactions that took effect: committed ones, and those with an unknown outcome whose writes are in some list. */
  readonly committedTxns: readonly HistoryTxn[]

  constructor(history: History) {
    this.history = history
    this.byId = new Map(history.txns.map((txn) => [txn.id, txn]))
    const versionOrders = new Map(history.finalLists)
    const seen = new Set<number>()
    for (const { key, list } of allLists(history)) {
      for (const id of list) seen.add(id)
      if (list.length > (versionOrders.get(key)?.length ?? 0)) versionOrders.set(key, list)
    }
    this.versionOrders = versionOrders
    this.committedTxns = history.txns.filter(
      ({ id, outcome }) => outcome === 'committed' || (outcome === 'unknown' && seen.has(id)),
    )
  }
}

interface ObservedList {
  readonly key: string
  readonly list: readonly number[]
  /** The transaction that read the list; `undefined` for the final list. */
  readonly reader: HistoryTxn | undefined
}

function* allLists({ txns, finalLists }: History): Iterable<ObservedList> {
  for (const reader of txns) for (const [key, list] of reader.reads) yield { key, list, reader }
  for (const [key, list] of finalLists) yield { key, list, reader: undefined }
}

function readerIds({ reader }: ObservedList): number[] {
  return reader === undefined ? [] : [reader.id]
}

function* garbageReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const observed of allLists(history)) {
    const { key, list } = observed
    const duplicateId = list.find(
      (id) => countOf(list, id) > (byId.get(id)?.appends.get(key) ?? Number.POSITIVE_INFINITY),
    )
    if (duplicateId !== undefined) {
      yield {
        type: 'garbage-read',
        txns: [duplicateId, ...readerIds(observed)],
        key,
        detail: `transaction ${duplicateId} appears in the list more often than it appended to it`,
      }
    }

    const unknownId = list.find((id) => !byId.get(id)?.appends.has(key))
    if (unknownId !== undefined) {
      yield {
        type: 'garbage-read',
        txns: [unknownId, ...readerIds(observed)],
        key,
        detail: `transaction ${unknownId} appears in the list but never appended to it`,
      }
    }
  }
}

function* intermediateReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const observed of allLists(history)) {
    const { key, list } = observed
    const partiallyVisibleId = list.find((id) => countOf(list, id) < (byId.get(id)?.appends.get(key) ?? 0))
    if (partiallyVisibleId === undefined) continue
    yield {
      type: 'intermediate-read',
      txns: [partiallyVisibleId, ...readerIds(observed)],
      key,
      detail: `only some of the writes of transaction ${partiallyVisibleId} to the key are visible`,
    }
  }
}

function countOf(list: readonly number[], id: number): number {
  return list.reduce((count, other) => (other === id ? count + 1 : count), 0)
}

function* abortedReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const observed of allLists(history)) {
    const { key, list } = observed
    const aborted = list.find((id) => byId.get(id)?.outcome === 'aborted')
    if (aborted === undefined) continue
    const detail = `transaction ${aborted} appears in the list but was aborted`
    yield { type: 'aborted-read', txns: [aborted, ...readerIds(observed)], key, detail }
  }
}

function* incompatibleOrders({ history, versionOrders }: Analysis): Iterable<Anomaly> {
  for (const observed of allLists(history)) {
    const { key, list } = observed
    const order = versionOrders.get(key)!
    const mismatchIndex = list.findIndex((id, index) => order[index] !== id)
    if (mismatchIndex < 0) continue
    const detail = `lists differ at index ${mismatchIndex}: id ${list[mismatchIndex]} vs. ${order[mismatchIndex]}`
    yield {
      type: 'incompatible-order',
      txns: [list[mismatchIndex]!, order[mismatchIndex]!, ...readerIds(observed)],
      key,
      detail,
    }
  }
}

function* lostWrites({ history }: Analysis): Iterable<Anomaly> {
  for (const { id, outcome, appends } of history.txns) {
    if (outcome !== 'committed') continue
    for (const key of appends.keys()) {
      if (history.finalLists.get(key)?.includes(id)) continue
      yield { type: 'lost-write', txns: [id], key, detail: `committed transaction ${id} is not in the final list` }
    }
  }
}

function* lostUpdates({ committedTxns }: Analysis): Iterable<Anomaly> {
  const firstReaders = new Map<string, number>()
  for (const { id, reads, appends } of committedTxns) {
    for (const key of appends.keys()) {
      const read = reads.get(key)
      if (read === undefined) continue
      const version = `${key}/${read.at(-1) ?? 0}`
      const other = firstReaders.get(version)
      if (other === undefined) firstReaders.set(version, id)
      else
        yield {
          type: 'lost-update',
          txns: [other, id],
          key,
          detail: `both transactions wrote the key after reading the same version (${read.at(-1) ?? 'empty'})`,
        }
    }
  }
}

/** Finds readers that saw a transaction's write to one key but not its write to another. */
function* partialReads({ committedTxns, byId }: Analysis): Iterable<Anomaly> {
  for (const reader of committedTxns) {
    const seen = new Set([...reader.reads.values()].flat())
    for (const id of seen) {
      const missedKey = [...(byId.get(id)?.appends.keys() ?? [])].find(
        (key) => reader.reads.get(key)?.includes(id) === false,
      )
      if (missedKey === undefined) continue
      yield {
        type: 'partial-read',
        txns: [id, reader.id],
        key: missedKey,
        detail: `the write of transaction ${id} to another key is visible, but its write to this key is not`,
      }
    }
  }
}

function* timestampAnomalies({ committedTxns, byId, versionOrders }: Analysis): Iterable<Anomaly> {
  for (const { id, startTs, commitTs } of committedTxns) {
    if (commitTs === undefined || commitTs > startTs) continue
    yield { type: 'wrong-timestamp', txns: [id], detail: `committed at ${commitTs}, started at ${startTs}` }
  }
  for (const [key, order] of versionOrders) {
    let previous: HistoryTxn | undefined
    for (const id of order) {
      const txn = byId.get(id)
      if (txn?.commitTs === undefined || txn === previous) continue
      if (previous?.commitTs !== undefined && previous.commitTs >= txn.commitTs) {
        const type = previous.commitTs === txn.commitTs ? 'wrong-timestamp' : 'wrong-commit-order'
        const detail = `the write committed at ${previous.commitTs} is listed before the write committed at ${txn.commitTs}`
        yield { type, txns: [previous.id, id], key, detail }
      }
      previous = txn
    }
  }
}

/**
 * Finds readers that did not see exactly the writes committed up to their start timestamp. Writes with an unknown
 * commit timestamp are ignored.
 */
function* wrongSnapshots({ history, byId, versionOrders }: Analysis): Iterable<Anomaly> {
  for (const reader of history.txns) {
    for (const [key, list] of reader.reads) {
      const seen = new Set(list)
      for (const id of versionOrders.get(key) ?? []) {
        const commitTs = byId.get(id)?.commitTs
        if (commitTs === undefined || seen.has(id) === commitTs <= reader.startTs) continue
        const detail = `the read at ${reader.startTs} ${seen.has(id) ? 'saw' : 'missed'} the write committed at ${commitTs}`
        yield { type: 'wrong-snapshot', txns: [id, reader.id], key, detail }
      }
    }
  }
}
