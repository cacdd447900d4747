import { compareBytes, MiB } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { InvalidEtcdRequestError, pdLimitError } from './errors.ts'
import { type EtcdKeyValue, type EtcdRange, isUnbounded, rangeContains } from './etcd-entry.ts'
import type { EtcdEvent, EtcdHistory } from './etcd-history.ts'

/** The options of a read, as in etcd's `RangeRequest`. For the numbers, 0 is the same as omitting the option. */
export interface EtcdRangeOptions {
  /** The revision to read. Default: the current one. */
  readonly revision?: number
  /** Default: `key`. Entries that are equal in this field stay in ascending key order. */
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value'
  readonly descending?: boolean
  /** The bounds are inclusive. */
  readonly minModRevision?: number
  readonly maxModRevision?: number
  readonly minCreateRevision?: number
  readonly maxCreateRevision?: number
}

export interface EtcdRangeResponse {
  /** Filtered, sorted, and truncated to the limit. */
  readonly entries: readonly EtcdKeyValue[]
  /** Number of keys in the range, ignoring the limit and the revision bounds. */
  readonly count: number
  /** True if the limit has cut off entries. */
  readonly more: boolean
}

export type EtcdOperation =
  /** A `limit` of 0 means no limit. */
  | { readonly kind: 'range'; readonly range: EtcdRange; readonly limit: number; readonly options?: EtcdRangeOptions }
  | {
      readonly kind: 'put'
      readonly key: Uint8Array
      readonly value: Uint8Array
      /** Attaches the key to this lease. Without it, or with 0, the key is detached from its lease. */
      readonly lease?: bigint
      /** Keeps the value of the key, which must exist. */
      readonly ignoreValue?: boolean
      /** Keeps the lease of the key, which must exist. */
      readonly ignoreLease?: boolean
    }
  | { readonly kind: 'delete'; readonly range: EtcdRange }
  /** Its comparisons see the state before the outermost transaction. */
  | { readonly kind: 'transaction'; readonly transaction: EtcdTransaction }

/** The result of an operation. `revision` is the store's revision after it. */
export type EtcdResponse = { readonly revision: number } & (
  | ({ readonly kind: 'range' } & EtcdRangeResponse)
  /** `previous` is the entry before the put. */
  | { readonly kind: 'put'; readonly previous: EtcdKeyValue | undefined }
  | { readonly kind: 'delete'; readonly previous: readonly EtcdKeyValue[] }
  | ({ readonly kind: 'transaction' } & EtcdTransactionResult)
)

export interface EtcdComparison {
  readonly key: Uint8Array
  /** If set, the comparison must be true for every key of the range. */
  readonly rangeEnd?: Uint8Array
  readonly result: 'equal' | 'greater' | 'less' | 'not-equal'
  readonly target:
    | { readonly field: 'version' | 'createRevision' | 'modRevision'; readonly value: number }
    | { readonly field: 'lease'; readonly value: bigint }
    | { readonly field: 'value'; readonly value: Uint8Array }
}

export interface EtcdTransaction {
  /** If all comparisons are true, `success` runs; otherwise `failure` runs. */
  readonly comparisons: readonly EtcdComparison[]
  readonly success: readonly EtcdOperation[]
  readonly failure: readonly EtcdOperation[]
}

export interface EtcdTransactionResult {
  readonly succeeded: boolean
  readonly responses: readonly EtcdResponse[]
  readonly revision: number
}

/** Maximum request size, as in etcd (`--max-request-bytes`). */
export const maxEtcdRequestBytes = MiB(1.5)
/** Maximum operations per transaction, as in etcd (`--max-txn-ops`). */
const maxOperationCount = 128

/** The committed state that a transaction runs on. */
export interface EtcdState {
  /** By hex key. */
  readonly entries: ReadonlyMap<string, EtcdKeyValue>
  readonly history: EtcdHistory
  /** The keys of `entries` in ascending order. */
  sortedKeys(): readonly string[]
  hasLease(id: bigint): boolean
}

/** Entries by hex key that replace those of the state. `undefined` is a deleted key. */
type Overlay = ReadonlyMap<string, EtcdKeyValue | undefined>
const noOverlay: Overlay = new Map()
const emptyBytes = new Uint8Array(0)

/**
 * Runs operations with etcd's semantics (etcd v3.7, server/etcdserver/txn) and collects their effects, without changing
 * the state.
 */
export class StagedTransaction {
  readonly events: EtcdEvent[] = []
  readonly staged = new Map<string, EtcdKeyValue | undefined>()
  readonly #state: EtcdState

  constructor(state: EtcdState) {
    this.#state = state
  }

  get #revision(): number {
    return this.#state.history.revision + Number(this.events.length > 0)
  }

  /** @throws InvalidEtcdRequestError */
  run({ comparisons, success, failure }: EtcdTransaction): EtcdTransactionResult {
    const succeeded = comparisons.every((comparison) => this.#evaluate(comparison))
    const responses = (succeeded ? success : failure).map((operation) => this.#execute(operation))
    return { succeeded, responses, revision: this.#revision }
  }

  /** @throws InvalidEtcdRequestError */
  range(range: EtcdRange, limit: number, options: EtcdRangeOptions = {}): EtcdRangeResponse {
    const { revision = 0, sortBy = 'key', descending = false } = options
    const { history } = this.#state
    if (revision > history.revision) throw new InvalidEtcdRequestError('mvcc: required revision is a future revision')
    if (revision > 0 && revision < Math.min(history.compactRevision, history.revision))
      throw new InvalidEtcdRequestError('mvcc: required revision has been compacted')
    const all = this.#entriesIn(range, revision > 0 ? history.undoTo(revision) : this.staged)
    const entries = all.filter(
      ({ modRevision, createRevision }) =>
        isWithin(modRevision, options.minModRevision, options.maxModRevision) &&
        isWithin(createRevision, options.minCreateRevision, options.maxCreateRevision),
    )
    if (sortBy !== 'key' || descending)
      entries.sort((left, right) => (descending ? -1 : 1) * compareFields(left[sortBy], right[sortBy]))
    const more = limit > 0 && entries.length > limit
    return { entries: more ? entries.slice(0, limit) : entries, count: all.length, more }
  }

  delete(entries: readonly EtcdKeyValue[]): void {
    for (const previous of entries) this.#stage({ key: previous.key, current: undefined, previous })
  }

  #execute(operation: EtcdOperation): EtcdResponse {
    switch (operation.kind) {
      case 'range':
        return {
          kind: 'range',
          ...this.range(operation.range, operation.limit, operation.options),
          revision: this.#revision,
        }
      case 'put':
        return { kind: 'put', previous: this.#put(operation), revision: this.#revision }
      case 'delete': {
        const previous = this.#entriesIn(operation.range, this.staged)
        this.delete(previous)
        return { kind: 'delete', previous, revision: this.#revision }
      }
      case 'transaction':
        return { kind: 'transaction', ...this.run(operation.transaction) }
    }
  }

  #put(put: Extract<EtcdOperation, { kind: 'put' }>): EtcdKeyValue | undefined {
    if (put.lease && !this.#state.hasLease(put.lease)) throw new InvalidEtcdRequestError('requested lease not found')
    const [previous] = this.#entriesIn({ key: put.key, rangeEnd: emptyBytes }, this.staged)
    if ((put.ignoreValue || put.ignoreLease) && !previous) throw new InvalidEtcdRequestError('key not found')
    const revision = this.#state.history.revision + 1
    const lease = put.ignoreLease ? previous!.lease : put.lease
    // The bytes are copied, because they may be views of a large network buffer.
    const key = previous?.key ?? new Uint8Array(put.key)
    const current: EtcdKeyValue = {
      key,
      value: put.ignoreValue ? previous!.value : new Uint8Array(put.value),
      createRevision: previous?.createRevision ?? revision,
      modRevision: revision,
      version: (previous?.version ?? 0) + 1,
      ...(lease ? { lease } : {}),
    }
    this.#stage({ key, current, previous })
    return previous
  }

  #stage(event: EtcdEvent): void {
    this.events.push(event)
    this.staged.set(toHex(event.key), event.current)
  }

  /** The entries in the range, in key order. */
  #entriesIn(range: EtcdRange, overlay: Overlay): EtcdKeyValue[] {
    const start = toHex(range.key)
    let keys = [start]
    if (range.rangeEnd.length > 0) {
      const end = isUnbounded(range) ? undefined : toHex(range.rangeEnd)
      const isInRange = (hex: string) => hex >= start && (end === undefined || hex < end)
      keys = this.#state.sortedKeys().filter(isInRange)
      if (overlay.size > 0) keys = [...new Set([...keys, ...[...overlay.keys()].filter(isInRange)])].sort()
    }
    return keys
      .map((hex) => (overlay.has(hex) ? overlay.get(hex) : this.#state.entries.get(hex)))
      .filter((entry) => entry !== undefined)
  }

  #evaluate({ key, rangeEnd = emptyBytes, result, target }: EtcdComparison): boolean {
    const values = this.#entriesIn({ key, rangeEnd }, noOverlay).map((entry) => entry[target.field] ?? 0)
    if (values.length === 0) {
      // A missing key has no value to compare with, and 0 in the other fields.
      if (target.field === 'value') return false
      values.push(0)
    }
    return values.every((value) => {
      const order = compareFields(value, target.value)
      return { equal: order === 0, 'not-equal': order !== 0, greater: order > 0, less: order < 0 }[result]
    })
  }
}

function compareFields(left: number | bigint | Uint8Array, right: number | bigint | Uint8Array): number {
  if (left instanceof Uint8Array) return compareBytes(left, right as Uint8Array)
  return Number(left > (right as number)) - Number(left < (right as number))
}

function isWithin(value: number, min = 0, max = 0): boolean {
  return value >= min && (max === 0 || value <= max)
}

/** @throws InvalidEtcdRequestError */
export function checkKey(key: Uint8Array): void {
  if (key.length === 0) throw new InvalidEtcdRequestError('key is not provided')
}

/**
 * The checks that do not depend on the state. They cover both branches (etcd v3.7, server/etcdserver/api/v3rpc/key.go).
 * @throws InvalidEtcdRequestError, PD_LIMIT
 */
export function validateTransaction(transaction: EtcdTransaction): void {
  const sizeBytes = checkOperations(transaction, maxOperationCount)
  collectWrites(transaction.success)
  collectWrites(transaction.failure)
  if (sizeBytes > maxEtcdRequestBytes) throw pdLimitError('bytes in one etcd request', maxEtcdRequestBytes, sizeBytes)
}

/** Returns the size of the puts in bytes. A nested transaction may use what its parent leaves of `maxCount`. */
function checkOperations({ comparisons, success, failure }: EtcdTransaction, maxCount: number): number {
  const count = Math.max(comparisons.length, success.length, failure.length)
  if (count > maxCount) throw new InvalidEtcdRequestError('too many operations in txn request')
  for (const { key } of comparisons) checkKey(key)
  let sizeBytes = 0
  for (const operation of [...success, ...failure]) {
    if (operation.kind === 'transaction') sizeBytes += checkOperations(operation.transaction, maxCount - count)
    else if (operation.kind !== 'put') checkKey(operation.range.key)
    else {
      checkKey(operation.key)
      if (operation.ignoreValue && operation.value.length > 0) throw new InvalidEtcdRequestError('value is provided')
      if (operation.ignoreLease && operation.lease) throw new InvalidEtcdRequestError('lease is provided')
      sizeBytes += operation.key.length + operation.value.length
    }
  }
  return sizeBytes
}

/**
 * Rejects a branch that puts a key twice, or puts a key that it also deletes. As in etcd, a deletion without an upper
 * bound is exempt, and so is one in a later nested transaction.
 */
function collectWrites(operations: readonly EtcdOperation[]): { puts: Uint8Array[]; deletes: EtcdRange[] } {
  const puts = new Map<string, Uint8Array>()
  const deletes = operations.flatMap((each) => (each.kind === 'delete' && !isUnbounded(each.range) ? [each.range] : []))
  /** The keys are from alternative branches, so they may repeat among themselves. */
  const addPuts = (keys: readonly Uint8Array[]) => {
    if (keys.some((key) => puts.has(toHex(key)) || deletes.some((range) => rangeContains(range, key))))
      throw new InvalidEtcdRequestError('duplicate key given in txn request')
    for (const key of keys) puts.set(toHex(key), key)
  }
  for (const operation of operations) {
    if (operation.kind !== 'transaction') continue
    const branches = [operation.transaction.success, operation.transaction.failure].map(collectWrites)
    addPuts(branches.flatMap((branch) => branch.puts))
    for (const range of branches.flatMap((branch) => branch.deletes)) deletes.push(range)
  }
  for (const operation of operations) if (operation.kind === 'put') addPuts([operation.key])
  return { puts: [...puts.values()], deletes }
}
