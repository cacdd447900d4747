import { assert } from '@stratakv/core'
import { EntryTooLargeError, KeyExistsError, TransactionTooLargeError } from './errors.ts'
import { keyName } from './key-name.ts'

export interface Mutation {
  /** `check-not-exists` writes nothing: the commit fails if the key exists. */
  readonly kind: 'put' | 'insert' | 'delete' | 'lock' | 'check-not-exists'
  readonly key: Uint8Array
  /** Value of a put or an insert; empty for the other kinds. */
  readonly value: Uint8Array
  /** Only for `lock`: what a pessimistic transaction has found when it locked the key. Its reads see that. */
  readonly found?: BufferedRead
}

/** What the buffer makes a read see: a value, or that the key does not exist. */
export type BufferedRead = Uint8Array | 'deleted'

export interface BufferedKey {
  readonly key: Uint8Array
  readonly read: BufferedRead
}

/** The values of keys that a pessimistic transaction has locked. `undefined`: the key does not exist. */
export type FoundValues = ReadonlyMap<Uint8Array, Uint8Array | undefined>

export interface MemBufferLimits {
  /** Most keys that the transaction may write, lock or check. */
  readonly maxEntryCount: number
  /** Largest size of one key with its value, in bytes. */
  readonly maxEntryBytes: number
  /** Largest size of all keys and values, in bytes. */
  readonly maxTransactionBytes: number
}

/** client-go's limits. An entry has 6 MiB, since a store refuses Raft entries over 8 MiB. A transaction has 100 MiB and 300,000 entries. */
export const defaultMemBufferLimits: MemBufferLimits = {
  maxEntryCount: 300_000,
  maxEntryBytes: 6 * 1024 * 1024,
  maxTransactionBytes: 100 * 1024 * 1024,
}

const noValue = new Uint8Array(0)

/**
 * The writes of a transaction until its commit, one for each key. It decides what a later write of a key makes of an earlier one. It does
 * not talk to stores. Keys and values are kept as given, not copied.
 */
export class MemBuffer {
  readonly #limits: MemBufferLimits
  readonly #entries = new Map<string, Mutation>()
  /** The keys' names in key order. Absent after a new key was added. */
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

  /** What a read of `key` sees of these writes: a value, a deletion, or `undefined`, when the snapshot has to be read. */
  read(key: Uint8Array): BufferedRead | undefined {
    const entry = this.#entries.get(keyName(key))
    return entry === undefined ? undefined : readOf(entry)
  }

  /** `undefined`: this transaction has neither written nor locked the key. */
  kindOf(key: Uint8Array): Mutation['kind'] | undefined {
    return this.#entries.get(keyName(key))?.kind
  }

  /** @throws EntryTooLargeError, TransactionTooLargeError */
  put(key: Uint8Array, value: Uint8Array): void {
    const name = keyName(key)
    const before = this.#entries.get(name)
    // This transaction relies on the key having been absent before. The commit still has to check that.
    const kind = before !== undefined && mustNotExist(before) ? 'insert' : 'put'
    this.#set(name, { kind, key, value })
  }

  /**
   * @throws KeyExistsError when this transaction has written the key, or found it when it locked it; EntryTooLargeError,
   * TransactionTooLargeError
   */
  insert(key: Uint8Array, value: Uint8Array): void {
    const name = keyName(key)
    const before = this.#entries.get(name)
    if (before !== undefined && readOf(before) instanceof Uint8Array) throw new KeyExistsError(key)
    // This transaction has deleted the key, so it can be inserted whatever the store holds.
    this.#set(name, { kind: before?.kind === 'delete' ? 'put' : 'insert', key, value })
  }

  /** @throws EntryTooLargeError, TransactionTooLargeError */
  delete(key: Uint8Array): void {
    const name = keyName(key)
    const before = this.#entries.get(name)
    const kind = before !== undefined && mustNotExist(before) ? 'check-not-exists' : 'delete'
    this.#set(name, { kind, key, value: noValue })
  }

  /**
   * Makes the commit fail when another transaction writes one of `keys` meanwhile. Keys that this transaction writes are locked anyway.
   * Adds all keys or none.
   *
   * @throws EntryTooLargeError, TransactionTooLargeError
   */
  lock(keys: readonly Uint8Array[]): void {
    const added: string[] = []
    const bytes = this.#bytes
    try {
      for (const key of keys) {
        const name = keyName(key)
        if (this.#entries.has(name)) continue
        this.#set(name, { kind: 'lock', key, value: noValue })
        added.push(name)
      }
    } catch (error) {
      for (const name of added) this.#entries.delete(name)
      this.#bytes = bytes
      throw error
    }
  }

  /**
   * Adds keys that have just been locked, with what they hold. Writes of this transaction stay as they are. Adds all keys or none.
   *
   * @throws KeyExistsError when this transaction has inserted a key that exists; TransactionTooLargeError
   */
  found(values: FoundValues): void {
    const added: Mutation[] = []
    let bytes = this.#bytes
    for (const [key, value] of values) {
      const before = this.#entries.get(keyName(key))
      if (value !== undefined && before !== undefined && mustNotExist(before)) throw new KeyExistsError(key)
      if (before !== undefined) continue
      const entry: Mutation = { kind: 'lock', key, value: noValue, found: value ?? 'deleted' }
      added.push(entry)
      bytes += bytesOf(entry)
    }
    this.#checkLimits(this.#entries.size + added.length, bytes)
    for (const entry of added) this.#entries.set(keyName(entry.key), entry)
    if (added.length > 0) this.#sorted = undefined
    this.#bytes = bytes
  }

  /** All mutations in key order. */
  mutations(): Mutation[] {
    return this.#names().map((name) => this.#entries.get(name)!)
  }

  /** What a read of `[start, end)` sees of the buffer, in key order. An empty `end` means no limit. */
  range(start: Uint8Array, end: Uint8Array): BufferedKey[] {
    if (this.#entries.size === 0) return []
    const names = this.#names()
    const from = firstAtOrAfter(names, keyName(start))
    const to = end.length === 0 ? names.length : firstAtOrAfter(names, keyName(end))
    const found: BufferedKey[] = []
    for (let index = from; index < to; index++) {
      const entry = this.#entries.get(names[index]!)!
      const read = readOf(entry)
      if (read !== undefined) found.push({ key: entry.key, read })
    }
    return found
  }

  #names(): readonly string[] {
    // Names compare as their keys do: a character for each byte.
    this.#sorted ??= [...this.#entries.keys()].sort((left, right) => (left < right ? -1 : 1))
    return this.#sorted
  }

  #set(name: string, entry: Mutation): void {
    const { maxEntryBytes } = this.#limits
    const before = this.#entries.get(name)
    const entryBytes = bytesOf(entry)
    if (entryBytes > maxEntryBytes) throw new EntryTooLargeError(entry.key, entryBytes, maxEntryBytes)
    const bytes = this.#bytes + entryBytes - (before === undefined ? 0 : bytesOf(before))
    this.#checkLimits(this.#entries.size + (before === undefined ? 1 : 0), bytes)
    if (before === undefined) this.#sorted = undefined
    this.#entries.set(name, entry)
    this.#bytes = bytes
    assert(this.#bytes >= 0, 'sizes never add up to less than nothing')
  }

  #checkLimits(entryCount: number, bytes: number): void {
    const { maxEntryCount, maxTransactionBytes } = this.#limits
    if (bytes > maxTransactionBytes) {
      throw new TransactionTooLargeError('maxTransactionBytes', bytes, maxTransactionBytes)
    }
    if (entryCount > maxEntryCount) throw new TransactionTooLargeError('maxEntryCount', entryCount, maxEntryCount)
  }
}

/** True when the commit fails if the store has the key. */
export function mustNotExist({ kind }: Mutation): boolean {
  return kind === 'insert' || kind === 'check-not-exists'
}

function bytesOf({ key, value, found }: Mutation): number {
  return key.length + value.length + (found instanceof Uint8Array ? found.length : 0)
}

/** What a read sees of a mutation; `undefined`: the stored value. */
function readOf({ kind, value, found }: Mutation): BufferedRead | undefined {
  switch (kind) {
    case 'put':
    case 'insert':
      return value
    case 'delete':
    case 'check-not-exists':
      return 'deleted'
    case 'lock':
      return found
  }
}

function firstAtOrAfter(names: readonly string[], name: string): number {
  let low = 0
  let high = names.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (names[middle]! < name) low = middle + 1
    else high = middle
  }
  return low
}
