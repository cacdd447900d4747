import { ownRecordPrefixes } from '@stratakv/cluster-records'
import { compareBytes, MiB } from '@stratakv/core'
import { overLimit, toHex } from '@stratakv/core/internal'
import { InvalidEtcdRequestError } from './errors.ts'
import { decodeEntry, type EtcdKeyValue, type EtcdRange, entryJson } from './etcd-entry.ts'
import { type EtcdEvent, EtcdHistory, type PreparedChange } from './etcd-history.ts'
import { type EtcdDeps, EtcdLeases } from './etcd-leases.ts'
import {
  checkKey,
  type EtcdRangeOptions,
  type EtcdRangeResponse,
  type EtcdState,
  type EtcdTransaction,
  type EtcdTransactionResult,
  StagedTransaction,
  validateTransaction,
} from './etcd-transaction.ts'
import { encodeJson, metadataKeys } from './persisted-values.ts'

/**
 * Limits on all entries together. The first two ensure that the deletion of all keys fits in one metadata commit, so
 * that every lease can expire.
 */
const quotas: readonly { readonly limit: number; readonly sizeOf: (entry: EtcdKeyValue) => number }[] = [
  { limit: 10_000, sizeOf: () => 1 },
  { limit: MiB(1.5), sizeOf: ({ key }) => key.length },
  { limit: MiB(64), sizeOf: ({ value }) => value.length },
]

/** StrataKV's own records may exceed a quota by this factor if they have no lease. Otherwise no new store could start. */
const ownRecordsFactor = 1.1

/**
 * The etcd key-value store that programs access through PD's endpoint, with leases and a bounded history. A write is
 * durable when its promise resolves, and each write increments the revision.
 */
export class EtcdKv {
  readonly leases: EtcdLeases
  readonly #deps: EtcdDeps
  readonly #entries = new Map<string, EtcdKeyValue>()
  readonly #history: EtcdHistory
  readonly #state: EtcdState
  readonly #listeners = new Set<() => void>()
  /** Cache of the sorted, hex-encoded keys. Invalidated when a key is created or deleted. */
  #sortedKeys: string[] | undefined
  /** The used part of each of `quotas`. */
  #usage: readonly number[]

  /** @internal */
  constructor(deps: EtcdDeps) {
    this.#deps = deps
    const entries = deps.values.decodeAll(metadataKeys.etcdPrefix, decodeEntry)
    for (const entry of entries) this.#entries.set(toHex(entry.key), entry)
    this.#usage = quotas.map(({ sizeOf }) => entries.reduce((sum, entry) => sum + sizeOf(entry), 0))
    this.#history = new EtcdHistory(deps.values, this.#entries)
    this.leases = new EtcdLeases(deps, async (id, revocation) => {
      const transaction = new StagedTransaction(this.#state)
      transaction.delete(this.attachedTo(id))
      await this.#commit(transaction, revocation)
      return this.revision
    })
    this.#state = {
      entries: this.#entries,
      history: this.#history,
      sortedKeys: () => (this.#sortedKeys ??= [...this.#entries.keys()].sort()),
      hasLease: (id) => this.leases.get(id) !== undefined,
    }
  }

  /** Revision of the newest durable write; 1 before the first write, as in etcd. */
  get revision(): number {
    return this.#history.revision
  }

  /** The oldest revision whose events are available; -1 if nothing was compacted. */
  get compactRevision(): number {
    return this.#history.compactRevision
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#entries.get(toHex(key))?.value
  }

  /**
   * @param limit maximum number of entries; 0 means no limit
   * @throws InvalidEtcdRequestError if the key is empty, or the revision is compacted or in the future
   */
  range(range: EtcdRange, limit: number, options: EtcdRangeOptions = {}): EtcdRangeResponse {
    checkKey(range.key)
    return new StagedTransaction(this.#state).range(range, limit, options)
  }

  /** The entries that are attached to a lease, in key order. */
  attachedTo(lease: bigint): EtcdKeyValue[] {
    const attached = [...this.#entries.values()].filter((entry) => entry.lease === lease)
    return attached.sort((left, right) => compareBytes(left.key, right.key))
  }

  /**
   * The events of a revision, in the order of its operations. Empty for a future revision.
   * @throws InvalidEtcdRequestError if the revision is compacted
   */
  eventsAt(revision: number): readonly EtcdEvent[] {
    if (revision < this.compactRevision) throw new InvalidEtcdRequestError('mvcc: required revision has been compacted')
    return this.#history.eventsAt(revision)
  }

  /**
   * Calls `listener` when a new revision is durable. It must not throw.
   * @returns an unsubscribe function
   */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** @throws PD_LIMIT, InvalidEtcdRequestError, or an error from committing the metadata */
  async put(key: Uint8Array, value: Uint8Array): Promise<EtcdKeyValue | undefined> {
    const { responses } = await this.transact({ comparisons: [], success: [{ kind: 'put', key, value }], failure: [] })
    const response = responses[0]
    return response?.kind === 'put' ? response.previous : undefined
  }

  /** Deletes the keys of a range. Resolves to the entries that were deleted. */
  async delete(range: EtcdRange): Promise<readonly EtcdKeyValue[]> {
    const { responses } = await this.transact({ comparisons: [], success: [{ kind: 'delete', range }], failure: [] })
    const response = responses[0]
    return response?.kind === 'delete' ? response.previous : []
  }

  /**
   * Runs a transaction atomically and durably.
   * @throws PD_LIMIT, InvalidEtcdRequestError, or an error from committing the metadata
   */
  async transact(transaction: EtcdTransaction): Promise<EtcdTransactionResult> {
    return this.#deps.queue.run(() => this.transactInQueue(transaction))
  }

  /** Like {@link EtcdKv.transact}, for callers that are already running as a task of the serial queue. @internal */
  async transactInQueue(transaction: EtcdTransaction): Promise<EtcdTransactionResult> {
    validateTransaction(transaction)
    const staged = new StagedTransaction(this.#state)
    const result = staged.run(transaction)
    await this.#commit(staged)
    return result
  }

  /**
   * Discards the history before `revision`. Resolves when that is durable.
   * @throws InvalidEtcdRequestError if the revision is already compacted or in the future
   */
  async compact(revision: number): Promise<void> {
    await this.#deps.queue.run(async () => {
      if (revision > this.revision) throw new InvalidEtcdRequestError('mvcc: required revision is a future revision')
      if (revision <= this.compactRevision)
        throw new InvalidEtcdRequestError('mvcc: required revision has been compacted')
      const compaction = this.#history.prepareCompaction(revision)
      await this.#deps.metadata.commit(compaction.changes)
      compaction.apply()
    })
  }

  async #commit({ events, staged }: StagedTransaction, revocation?: PreparedChange): Promise<void> {
    const steps = revocation === undefined ? [] : [revocation]
    if (events.length > 0) steps.push(this.#prepareEntries(staged), this.#history.prepareAppend(events))
    if (steps.length === 0) return
    await this.#deps.metadata.commit(steps.flatMap(({ changes }) => changes))
    for (const step of steps) step.apply()
    for (const listener of this.#listeners) listener()
  }

  /** @throws InvalidEtcdRequestError if the changes would exceed a quota */
  #prepareEntries(staged: ReadonlyMap<string, EtcdKeyValue | undefined>): PreparedChange {
    const isOwn = (entry: EtcdKeyValue | undefined) =>
      entry === undefined ||
      (!entry.lease && ownRecordPrefixes.some((prefix) => Buffer.from(entry.key).toString().startsWith(prefix)))
    const factor = [...staged.values()].every(isOwn) ? ownRecordsFactor : 1
    const usage = quotas.map(({ limit, sizeOf }, index) => {
      const size = (entry: EtcdKeyValue | undefined) => (entry === undefined ? 0 : sizeOf(entry))
      let used = this.#usage[index]!
      for (const [hex, entry] of staged) used += size(entry) - size(this.#entries.get(hex))
      if (used > factor * limit && used > this.#usage[index]!)
        throw overLimit('pd-metadata', new InvalidEtcdRequestError('mvcc: database space exceeded'))
      return used
    })
    return {
      changes: [...staged].map(([hex, entry]) => ({
        key: metadataKeys.etcd(hex),
        value: entry && encodeJson(entryJson(entry)),
      })),
      apply: () => {
        this.#usage = usage
        for (const [hex, entry] of staged) {
          if (entry === undefined || !this.#entries.has(hex)) this.#sortedKeys = undefined
          if (entry === undefined) this.#entries.delete(hex)
          else this.#entries.set(hex, entry)
        }
      },
    }
  }
}
