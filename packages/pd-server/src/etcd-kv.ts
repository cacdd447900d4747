import { checkArgument, compareBytes, fromHex, is, toHex } from '@stratakv/core'
import { isEtcdRange, isEtcdTransaction, isFiniteNumber } from './argument-checks.ts'
import { InvalidEtcdRequestError, PdLimitError } from './errors.ts'
import type { Metadata, MetadataChange } from './metadata.ts'
import {
  encodeDecimal,
  encodeJson,
  isNonNegativeInteger,
  metadataKeys,
  type PersistedValues,
} from './persisted-values.ts'
import type { SerialQueue } from './serial-queue.ts'

/** A key-value pair with etcd's revision fields. */
export interface EtcdKeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision at which the key was created. */
  readonly createRevision: number
  /** The revision of the key's last change. */
  readonly modRevision: number
  /** Number of writes to the key since it was created, starting at 1. */
  readonly version: number
}

/**
 * The key range `[key, rangeEnd)`. An empty `rangeEnd` selects only `key`, and a single zero byte selects all keys from
 * `key` onward.
 */
export interface EtcdRange {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

export interface EtcdRangeResponse {
  /** In key order, truncated to the limit. */
  readonly entries: readonly EtcdKeyValue[]
  /** Total number of matching entries, ignoring the limit. */
  readonly count: number
}

export type EtcdOperation =
  /** A `limit` of 0 means no limit. */
  | { readonly kind: 'range'; readonly range: EtcdRange; readonly limit: number }
  | { readonly kind: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly range: EtcdRange }

export type EtcdResponse =
  | ({ readonly kind: 'range' } & EtcdRangeResponse)
  /** `previous` is the entry before the put. */
  | { readonly kind: 'put'; readonly previous: EtcdKeyValue | undefined }
  | { readonly kind: 'delete'; readonly previous: readonly EtcdKeyValue[] }

export interface EtcdComparison {
  readonly key: Uint8Array
  readonly result: 'equal' | 'greater' | 'less' | 'not-equal'
  readonly target:
    | { readonly field: 'version' | 'createRevision' | 'modRevision'; readonly value: number }
    | { readonly field: 'value'; readonly value: Uint8Array }
}

export interface EtcdTransaction {
  /** If all comparisons are true, `success` runs; otherwise `failure` runs. */
  readonly comparisons: readonly EtcdComparison[]
  readonly success: readonly EtcdOperation[]
  readonly failure: readonly EtcdOperation[]
}

/** Maximum number of stored keys. TiDB needs only a few. */
const maxEtcdKeys = 10_000
/** Maximum request size, as in etcd (`--max-request-bytes`). */
const maxEtcdRequestBytes = 1.5 * 1024 * 1024
/** Maximum operations per transaction, as in etcd (`--max-txn-ops`). */
const maxEtcdTransactionOperations = 128

/**
 * The subset of etcd's key-value store that TiKV clients access through PD's endpoint. It keeps only the current
 * revision, and has no leases or watches. A write is durable when its promise resolves, and each write increments the
 * revision.
 */
export class EtcdKv {
  readonly #metadata: Metadata
  readonly #queue: SerialQueue
  readonly #entries = new Map<string, EtcdKeyValue>()
  /** Cache of the sorted, hex-encoded keys. Invalidated by writes. */
  #sortedKeys: string[] | undefined
  #revision: number

  /** @param queue serializes these writes with other metadata changes */
  constructor(metadata: Metadata, values: PersistedValues, queue: SerialQueue) {
    this.#metadata = metadata
    this.#queue = queue
    this.#revision = values.safeInteger(metadataKeys.etcdRevision) ?? 1
    for (const entry of values.decodeAll(metadataKeys.etcdPrefix, decodeEntry))
      this.#entries.set(toHex(entry.key), entry)
  }

  /** Revision of the newest durable write; 1 before the first write, as in etcd. */
  get revision(): number {
    return this.#revision
  }

  get(key: Uint8Array): Uint8Array | undefined {
    checkArgument('key', key, is.bytes)
    return this.#entries.get(toHex(key))?.value
  }

  /** @param limit maximum number of entries; 0 means no limit */
  range(range: EtcdRange, limit: number): EtcdRangeResponse {
    checkArgument('range', range, isEtcdRange)
    checkArgument('limit', limit, isFiniteNumber)
    return toRangeResponse(this.#entriesInRange(range, new Map()), limit)
  }

  /** @throws PdLimitError, or an error from committing the metadata */
  async put(key: Uint8Array, value: Uint8Array): Promise<EtcdKeyValue | undefined> {
    checkArgument('key', key, is.bytes)
    checkArgument('value', value, is.bytes)
    const { responses } = await this.transact({ comparisons: [], success: [{ kind: 'put', key, value }], failure: [] })
    const response = responses[0]
    return response?.kind === 'put' ? response.previous : undefined
  }

  /** Deletes the keys of a range. Resolves to the entries that were deleted. */
  async delete(range: EtcdRange): Promise<readonly EtcdKeyValue[]> {
    checkArgument('range', range, isEtcdRange)
    const { responses } = await this.transact({ comparisons: [], success: [{ kind: 'delete', range }], failure: [] })
    const response = responses[0]
    return response?.kind === 'delete' ? response.previous : []
  }

  /**
   * Runs a transaction atomically and durably.
   * @throws PdLimitError, InvalidEtcdRequestError, or an error from committing the metadata
   */
  async transact(
    transaction: EtcdTransaction,
  ): Promise<{ succeeded: boolean; responses: readonly EtcdResponse[]; revision: number }> {
    checkArgument('transaction', transaction, isEtcdTransaction)
    return this.#queue.run(() => this.transactInQueue(transaction))
  }

  /** Like {@link EtcdKv.transact}, for callers that are already running as a task of the serial queue. @internal */
  async transactInQueue(
    transaction: EtcdTransaction,
    extraChanges: readonly MetadataChange[] = [],
  ): Promise<{ succeeded: boolean; responses: readonly EtcdResponse[]; revision: number }> {
    checkSize(transaction)
    const succeeded = transaction.comparisons.every((comparison) => this.#evaluate(comparison))
    const revision = this.#revision + 1
    const staged = new Map<string, EtcdKeyValue | undefined>()
    const responses: EtcdResponse[] = []
    for (const operation of succeeded ? transaction.success : transaction.failure) {
      responses.push(this.#stage(operation, staged, revision))
    }
    if (staged.size === 0 && extraChanges.length === 0) return { succeeded, responses, revision: this.#revision }
    let count = this.#entries.size
    const changes: MetadataChange[] = [...extraChanges]
    for (const [hex, entry] of staged) {
      count += Number(entry !== undefined) - Number(this.#entries.has(hex))
      changes.push({ key: metadataKeys.etcd(hex), value: entry === undefined ? undefined : encodeEntry(entry) })
    }
    if (count > maxEtcdKeys && count > this.#entries.size) throw new PdLimitError('etcd keys', maxEtcdKeys, count)
    if (staged.size > 0) changes.push({ key: metadataKeys.etcdRevision, value: encodeDecimal(revision) })
    await this.#metadata.commit(changes)
    if (staged.size > 0) {
      for (const [hex, entry] of staged) {
        if (entry === undefined) this.#entries.delete(hex)
        else this.#entries.set(hex, entry)
      }
      this.#sortedKeys = undefined
      this.#revision = revision
    }
    return { succeeded, responses, revision: this.#revision }
  }

  #stage(operation: EtcdOperation, staged: Map<string, EtcdKeyValue | undefined>, revision: number): EtcdResponse {
    switch (operation.kind) {
      case 'range':
        return { kind: 'range', ...toRangeResponse(this.#entriesInRange(operation.range, staged), operation.limit) }
      case 'put': {
        if (operation.key.length === 0) throw new InvalidEtcdRequestError('key is not provided')
        const hex = toHex(operation.key)
        const previous = staged.has(hex) ? staged.get(hex) : this.#entries.get(hex)
        staged.set(hex, {
          key: operation.key,
          value: operation.value,
          createRevision: previous?.createRevision ?? revision,
          modRevision: revision,
          version: (previous?.version ?? 0) + 1,
        })
        return { kind: 'put', previous }
      }
      case 'delete': {
        const previous = this.#entriesInRange(operation.range, staged)
        for (const entry of previous) staged.set(toHex(entry.key), undefined)
        return { kind: 'delete', previous }
      }
    }
  }

  /** The entries in the range, in key order, as they will be when `staged` is applied. */
  #entriesInRange({ key, rangeEnd }: EtcdRange, staged: ReadonlyMap<string, EtcdKeyValue | undefined>): EtcdKeyValue[] {
    if (key.length === 0) throw new InvalidEtcdRequestError('key is not provided')
    const getEntry = (hex: string) => (staged.has(hex) ? staged.get(hex) : this.#entries.get(hex))
    if (rangeEnd.length === 0) {
      const entry = getEntry(toHex(key))
      return entry === undefined ? [] : [entry]
    }
    const unbounded = rangeEnd.length === 1 && rangeEnd[0] === 0
    const start = toHex(key)
    const end = toHex(rangeEnd)
    this.#sortedKeys ??= [...this.#entries.keys()].sort()
    const candidates =
      staged.size === 0 ? this.#sortedKeys : [...new Set([...this.#sortedKeys, ...staged.keys()])].sort()
    return candidates
      .filter((hex) => hex >= start && (unbounded || hex < end))
      .map(getEntry)
      .filter((entry) => entry !== undefined)
  }

  #evaluate({ key, result, target }: EtcdComparison): boolean {
    const entry = this.#entries.get(toHex(key))
    let order: number
    if (target.field === 'value') {
      // As in etcd: a missing key has no value to compare with.
      if (entry === undefined) return false
      order = compareBytes(entry.value, target.value)
    } else {
      const actual = entry?.[target.field] ?? 0
      order = actual - target.value
    }
    switch (result) {
      case 'equal':
        return order === 0
      case 'not-equal':
        return order !== 0
      case 'greater':
        return order > 0
      case 'less':
        return order < 0
    }
  }
}

function toRangeResponse(entriesInRange: readonly EtcdKeyValue[], limit: number): EtcdRangeResponse {
  return { entries: limit > 0 ? entriesInRange.slice(0, limit) : entriesInRange, count: entriesInRange.length }
}

function checkSize({ comparisons, success, failure }: EtcdTransaction): void {
  for (const operations of [comparisons, success, failure]) {
    if (operations.length > maxEtcdTransactionOperations) {
      throw new PdLimitError('operations in one transaction', maxEtcdTransactionOperations, operations.length)
    }
  }
  let sizeBytes = 0
  for (const operation of [...success, ...failure]) {
    if (operation.kind === 'put') sizeBytes += operation.key.length + operation.value.length
  }
  if (sizeBytes > maxEtcdRequestBytes)
    throw new PdLimitError('bytes in one etcd request', maxEtcdRequestBytes, sizeBytes)
}

interface EntryJson {
  readonly value: string
  readonly create: number
  readonly mod: number
  readonly version: number
}

function encodeEntry(entry: EtcdKeyValue): Uint8Array {
  const json: EntryJson = {
    value: toHex(entry.value),
    create: entry.createRevision,
    mod: entry.modRevision,
    version: entry.version,
  }
  return encodeJson(json)
}

/** @throws TypeError, InvalidHexError */
export function decodeEntry(json: EntryJson, hexKey: string): EtcdKeyValue {
  if (![json.create, json.mod, json.version].every(isNonNegativeInteger))
    throw new TypeError('its revisions and version must be non-negative integers')
  return {
    key: fromHex(hexKey),
    value: fromHex(json.value),
    createRevision: json.create,
    modRevision: json.mod,
    version: json.version,
  }
}
