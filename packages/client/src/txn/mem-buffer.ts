import type { Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { EntryTooLargeError, KeyExistsError, TransactionTooLargeError } from './errors.ts'
import { keyToString } from './key-to-string.ts'

export interface Mutation {
  /** `check-not-exists` writes nothing: the commit fails if the key exists. */
  readonly kind: 'put' | 'insert' | 'delete' | 'lock' | 'check-not-exists'
  readonly key: Uint8Array
  /** Value of a put or an insert; empty for the other kinds. */
  readonly value: Uint8Array
  /**
   * Set for a lock acquired with fair locking. If that lock is lost, a delayed copy of its request can lock a newer
   * version, so the prewrite must check the lock's for_update_ts.
   */
  readonly expectedForUpdateTs?: Timestamp | undefined
  /**
   * For `lock` only: the value that a pessimistic transaction read when it locked the key. Later reads in the
   * transaction return this value.
   */
  readonly lockedValue?: BufferedValue
}

/** The result of a read from the buffer: a value, or a marker that the key does not exist. */
export type BufferedValue = Uint8Array | 'deleted'

export interface BufferedEntry {
  readonly key: Uint8Array
  readonly value: BufferedValue
}

/** The values of the keys that a pessimistic transaction has locked, with `undefined` for missing keys. */
export type LockedValues = ReadonlyMap<Uint8Array, Uint8Array | undefined>

/** Limits on the writes that a transaction buffers until it commits. */
export interface MemBufferLimits {
  /** Maximum number of keys that the transaction may write, lock or check. Default: 300,000. */
  readonly maxEntries: number
  /** Maximum size of one key and its value. Default: 6 MiB. */
  readonly maxEntryBytes: number
  /** Maximum total size of all keys and values. Default: 100 MiB. */
  readonly maxTransactionBytes: number
}

/** client-go's limits. A key-value pair is limited to 6 MiB because stores reject Raft entries over 8 MiB. */
export const defaultMemBufferLimits: MemBufferLimits = {
  maxEntries: 300_000,
  maxEntryBytes: 6 * 1024 * 1024,
  maxTransactionBytes: 100 * 1024 * 1024,
}

const emptyValue = new Uint8Array(0)

/**
 * Buffers a transaction's mutations until it commits, merging successive writes to a key into one. It performs no I/O.
 * Keys and values are not copied.
 */
export class MemBuffer {
  readonly #limits: MemBufferLimits
  readonly #entries = new Map<string, Mutation>()
  /** The map keys in sorted order. Cached, and cleared when a key is added. */
  #sorted: readonly string[] | undefined
  #bytes = 0

  constructor(limits: MemBufferLimits) {
    this.#limits = limits
  }

  get entryCount(): number {
    return this.#entries.size
  }

  /** Size of all keys and values, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the buffered value or deletion for `key`, or `undefined` if the snapshot must be read. */
  read(key: Uint8Array): BufferedValue | undefined {
    const entry = this.#entries.get(keyToString(key))
    return entry === undefined ? undefined : visibleValue(entry)
  }

  /** Returns `undefined` if this transaction has neither written nor locked the key. */
  kindOf(key: Uint8Array): Mutation['kind'] | undefined {
    return this.#entries.get(keyToString(key))?.kind
  }

  /** @throws EntryTooLargeError, TransactionTooLargeError */
  put(key: Uint8Array, value: Uint8Array): void {
    const mapKey = keyToString(key)
    const existing = this.#entries.get(mapKey)
    // If the key was inserted earlier in this transaction, the commit must still check that it does not exist.
    const kind = existing !== undefined && mustNotExist(existing) ? 'insert' : 'put'
    this.#set(mapKey, { kind, key, value })
  }

  /**
   * @throws KeyExistsError if this transaction has written the key, or has locked it and found a value;
   * EntryTooLargeError, TransactionTooLargeError
   */
  insert(key: Uint8Array, value: Uint8Array): void {
    const mapKey = keyToString(key)
    const existing = this.#entries.get(mapKey)
    if (existing !== undefined && visibleValue(existing) instanceof Uint8Array) throw new KeyExistsError(key)
    // If this transaction has deleted the key, it can be inserted regardless of the stored value, so a plain put is
    // enough.
    this.#set(mapKey, { kind: existing?.kind === 'delete' ? 'put' : 'insert', key, value })
  }

  /** @throws EntryTooLargeError, TransactionTooLargeError */
  delete(key: Uint8Array): void {
    const mapKey = keyToString(key)
    const existing = this.#entries.get(mapKey)
    const kind = existing !== undefined && mustNotExist(existing) ? 'check-not-exists' : 'delete'
    this.#set(mapKey, { kind, key, value: emptyValue })
  }

  /**
   * Makes the commit fail if another transaction has written one of `keys` since this one started. Keys that are
   * already in the buffer are skipped, because the commit checks them anyway. Adds all keys or none.
   *
   * @throws EntryTooLargeError, TransactionTooLargeError
   */
  lock(keys: readonly Uint8Array[]): void {
    const added: string[] = []
    const previousBytes = this.#bytes
    try {
      for (const key of keys) {
        const mapKey = keyToString(key)
        if (this.#entries.has(mapKey)) continue
        this.#set(mapKey, { kind: 'lock', key, value: emptyValue })
        added.push(mapKey)
      }
    } catch (error) {
      for (const mapKey of added) this.#entries.delete(mapKey)
      this.#bytes = previousBytes
      throw error
    }
  }

  /**
   * Adds keys that have just been locked, with their current values. The transaction's own writes are left unchanged.
   * Adds all keys or none.
   *
   * @throws KeyExistsError when this transaction has inserted a key that exists; TransactionTooLargeError
   */
  addLocked(values: LockedValues): void {
    const added: Mutation[] = []
    let bytes = this.#bytes
    for (const [key, value] of values) {
      const existing = this.#entries.get(keyToString(key))
      if (value !== undefined && existing !== undefined && mustNotExist(existing)) throw new KeyExistsError(key)
      if (existing !== undefined) continue
      const entry: Mutation = { kind: 'lock', key, value: emptyValue, lockedValue: value ?? 'deleted' }
      added.push(entry)
      bytes += bytesOf(entry)
    }
    this.#checkLimits(this.#entries.size + added.length, bytes)
    for (const entry of added) this.#entries.set(keyToString(entry.key), entry)
    if (added.length > 0) this.#sorted = undefined
    this.#bytes = bytes
  }

  /** All mutations in key order. */
  mutations(): Mutation[] {
    return this.#sortedKeys().map((mapKey) => this.#entries.get(mapKey)!)
  }

  /** Returns the buffered values and deletions in `[start, end)`, in key order. An empty `end` is unbounded. */
  range(start: Uint8Array, end: Uint8Array): BufferedEntry[] {
    if (this.#entries.size === 0) return []
    const sortedKeys = this.#sortedKeys()
    const from = lowerBoundIndex(sortedKeys, keyToString(start))
    const to = end.length === 0 ? sortedKeys.length : lowerBoundIndex(sortedKeys, keyToString(end))
    const entries: BufferedEntry[] = []
    for (let index = from; index < to; index++) {
      const entry = this.#entries.get(sortedKeys[index]!)!
      const value = visibleValue(entry)
      if (value !== undefined) entries.push({ key: entry.key, value })
    }
    return entries
  }

  #sortedKeys(): readonly string[] {
    // These strings sort like their keys, because each character is one byte.
    this.#sorted ??= [...this.#entries.keys()].sort((left, right) => (left < right ? -1 : 1))
    return this.#sorted
  }

  #set(mapKey: string, entry: Mutation): void {
    const { maxEntryBytes } = this.#limits
    const existing = this.#entries.get(mapKey)
    const entryBytes = bytesOf(entry)
    if (entryBytes > maxEntryBytes) throw new EntryTooLargeError(entry.key, entryBytes, maxEntryBytes)
    const bytes = this.#bytes + entryBytes - (existing === undefined ? 0 : bytesOf(existing))
    this.#checkLimits(this.#entries.size + (existing === undefined ? 1 : 0), bytes)
    if (existing === undefined) this.#sorted = undefined
    this.#entries.set(mapKey, entry)
    this.#bytes = bytes
    assert(this.#bytes >= 0, 'the buffer size must not be negative')
  }

  #checkLimits(entryCount: number, bytes: number): void {
    const { maxEntries, maxTransactionBytes } = this.#limits
    if (bytes > maxTransactionBytes) {
      throw new TransactionTooLargeError('maxTransactionBytes', bytes, maxTransactionBytes)
    }
    if (entryCount > maxEntries) throw new TransactionTooLargeError('maxEntries', entryCount, maxEntries)
  }
}

/** True if the mutation makes the commit fail when its key already exists in the store. */
export function mustNotExist({ kind }: Mutation): boolean {
  return kind === 'insert' || kind === 'check-not-exists'
}

function bytesOf({ key, value, lockedValue }: Mutation): number {
  return key.length + value.length + (lockedValue instanceof Uint8Array ? lockedValue.length : 0)
}

/** Returns the value that a read sees for this mutation, or `undefined` if the read must go to the snapshot. */
function visibleValue({ kind, value, lockedValue }: Mutation): BufferedValue | undefined {
  switch (kind) {
    case 'put':
    case 'insert':
      return value
    case 'delete':
    case 'check-not-exists':
      return 'deleted'
    case 'lock':
      return lockedValue
  }
}

function lowerBoundIndex(sortedKeys: readonly string[], target: string): number {
  let low = 0
  let high = sortedKeys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sortedKeys[middle]! < target) low = middle + 1
    else high = middle
  }
  return low
}
