import { checkArgument } from '@stratakv/core'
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
    anomalies.push(...new DependencyGraph(analysis.effective, analysis.orders).anomalies())
  }
  return anomalies
}

/** A history, and what the checks below derive from it. */
class Analysis {
  readonly history: History
  readonly byId: ReadonlyMap<number, HistoryTxn>
  /** The longest list of each key, which determines the order of its writers. */
  readonly orders: ReadonlyMap<string, readonly number[]>
  /** The transactions that took effect: committed ones, and those with an unknown outcome whose writes are in some list. */
  readonly effective: readonly HistoryTxn[]

  constructor(history: History) {
    this.history = history
    this.byId = new Map(history.txns.map((txn) => [txn.id, txn]))
    const orders = new Map(history.finalLists)
    const seen = new Set<number>()
    for (const { key, list } of allLists(history)) {
      for (const id of list) seen.add(id)
      if (list.length > (orders.get(key)?.length ?? 0)) orders.set(key, list)
    }
    this.orders = orders
    this.effective = history.txns.filter(
      ({ id, outcome }) => outcome === 'committed' || (outcome === 'unknown' && seen.has(id)),
    )
  }
}

interface SeenList {
  readonly key: string
  readonly list: readonly number[]
  /** The transaction that read the list; `undefined` for the final list. */
  readonly reader: HistoryTxn | undefined
}

function* allLists({ txns, finalLists }: History): Iterable<SeenList> {
  for (const reader of txns) for (const [key, list] of reader.reads) yield { key, list, reader }
  for (const [key, list] of finalLists) yield { key, list, reader: undefined }
}

function readerIds({ reader }: SeenList): number[] {
  return reader === undefined ? [] : [reader.id]
}

function* garbageReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const seen of allLists(history)) {
    const { key, list } = seen
    const excess = list.find((id) => countOf(list, id) > (byId.get(id)?.appends.get(key) ?? Number.POSITIVE_INFINITY))
    if (excess !== undefined) {
      yield { type: 'garbage-read', txns: [excess, ...readerIds(seen)], key, detail: `${excess} appears too often` }
    }
    const unknown = list.find((id) => !byId.get(id)?.appends.has(key))
    if (unknown !== undefined) {
      yield { type: 'garbage-read', txns: [unknown, ...readerIds(seen)], key, detail: `${unknown} never wrote it` }
    }
  }
}

function* intermediateReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const seen of allLists(history)) {
    const { key, list } = seen
    const partial = list.find((id) => countOf(list, id) < (byId.get(id)?.appends.get(key) ?? 0))
    if (partial === undefined) continue
    yield {
      type: 'intermediate-read',
      txns: [partial, ...readerIds(seen)],
      key,
      detail: `only some writes of ${partial} are visible`,
    }
  }
}

function countOf(list: readonly number[], id: number): number {
  return list.reduce((count, other) => (other === id ? count + 1 : count), 0)
}

function* abortedReads({ history, byId }: Analysis): Iterable<Anomaly> {
  for (const seen of allLists(history)) {
    const { key, list } = seen
    const aborted = list.find((id) => byId.get(id)?.outcome === 'aborted')
    if (aborted === undefined) continue
    yield { type: 'aborted-read', txns: [aborted, ...readerIds(seen)], key, detail: `${aborted} was aborted` }
  }
}

function* incompatibleOrders({ history, orders }: Analysis): Iterable<Anomaly> {
  for (const seen of allLists(history)) {
    const { key, list } = seen
    const order = orders.get(key)!
    const at = list.findIndex((id, index) => order[index] !== id)
    if (at < 0) continue
    const detail = `${list[at]} and ${order[at]} both appear at position ${at}`
    yield { type: 'incompatible-order', txns: [list[at]!, order[at]!, ...readerIds(seen)], key, detail }
  }
}

function* lostWrites({ history }: Analysis): Iterable<Anomaly> {
  for (const { id, outcome, appends } of history.txns) {
    if (outcome !== 'committed') continue
    for (const key of appends.keys()) {
      if (history.finalLists.get(key)?.includes(id)) continue
      yield { type: 'lost-write', txns: [id], key, detail: `${id} was acknowledged and is not in the final list` }
    }
  }
}

function* lostUpdates({ effective }: Analysis): Iterable<Anomaly> {
  const firstReaders = new Map<string, number>()
  for (const { id, reads, appends } of effective) {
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
          detail: `both read version ${read.at(-1) ?? 'empty'}`,
        }
    }
  }
}

/** Finds readers that saw a transaction's write to one key but not its write to another. */
function* partialReads({ effective, byId }: Analysis): Iterable<Anomaly> {
  for (const reader of effective) {
    const seen = new Set([...reader.reads.values()].flat())
    for (const id of seen) {
      const missed = [...(byId.get(id)?.appends.keys() ?? [])].find(
        (key) => reader.reads.get(key)?.includes(id) === false,
      )
      if (missed === undefined) continue
      yield {
        type: 'partial-read',
        txns: [id, reader.id],
        key: missed,
        detail: `${id} is visible on another key but not on this one`,
      }
    }
  }
}

function* timestampAnomalies({ effective, byId, orders }: Analysis): Iterable<Anomaly> {
  for (const { id, startTs, commitTs } of effective) {
    if (commitTs === undefined || commitTs > startTs) continue
    yield { type: 'wrong-timestamp', txns: [id], detail: `committed at ${commitTs}, started at ${startTs}` }
  }
  for (const [key, order] of orders) {
    let before: HistoryTxn | undefined
    for (const id of order) {
      const txn = byId.get(id)
      if (txn?.commitTs === undefined || txn === before) continue
      if (before?.commitTs !== undefined && before.commitTs >= txn.commitTs) {
        const type = before.commitTs === txn.commitTs ? 'wrong-timestamp' : 'wrong-commit-order'
        const detail = `${before.commitTs} is listed before ${txn.commitTs}`
        yield { type, txns: [before.id, id], key, detail }
      }
      before = txn
    }
  }
}

/**
 * Finds readers that did not see exactly the writes committed up to their start timestamp. Writes with an unknown
 * commit timestamp are ignored.
 */
function* wrongSnapshots({ history, byId, orders }: Analysis): Iterable<Anomaly> {
  for (const reader of history.txns) {
    for (const [key, list] of reader.reads) {
      const seen = new Set(list)
      for (const id of orders.get(key) ?? []) {
        const commitTs = byId.get(id)?.commitTs
        if (commitTs === undefined || seen.has(id) === commitTs <= reader.startTs) continue
        const detail = `read at ${reader.startTs}, ${seen.has(id) ? 'with' : 'without'} what was committed at ${commitTs}`
        yield { type: 'wrong-snapshot', txns: [id, reader.id], key, detail }
      }
    }
  }
}
