import type { Snapshot as ClientSnapshot, KeyValue } from '@stratakv/client'
import { ByteSlab, defaultScanPageSize, PageIterator, pagesOf } from '@stratakv/client/internal'
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument, is, type Shape } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import type { Key, KeyPrefix } from './key.ts'
import type { ByteRange, Entry, Layout } from './layout.ts'
import { expiryOf, isExpired, versionOf } from './record.ts'

/** Lets the caller abort a call. */
export interface CallOptions {
  /** Aborts the call with CallAbortedError, but does not interrupt the function of a transaction. A write that is
   * already committing may fail with UndeterminedCommitError instead. */
  readonly signal?: AbortSignal | undefined
}

/** Options of a read, such as whether a transaction checks it for conflicts. */
export interface ReadOptions extends CallOptions {
  /**
   * Only in a transaction. With `false`, the keys of this read are not checked at commit: the transaction conflicts less
   * often, but may commit although they have changed. Default: true.
   */
  readonly checkConflicts?: boolean | undefined
}

/** The range, direction and limit of a list. */
export interface ListOptions extends ReadOptions {
  /** Lists only keys at or after this one. Like `end`, it is a whole key, including the listed prefix. */
  readonly start?: Key | undefined
  /** Lists only keys before this one. */
  readonly end?: Key | undefined
  /** Lists in descending key order. `start` is still the lower bound. */
  readonly reverse?: boolean | undefined
  /** The maximum number of entries. Default: no limit for `list`, and 100 for `page`. */
  readonly limit?: number | undefined
}

/** Options for reading one page of a list. */
export interface PageOptions extends ListOptions {
  /** The `cursor` of the previous page. It is safe to accept from a user: it cannot reach keys outside the range. */
  readonly cursor?: string | undefined
}

/** One page of a list, with the cursor of the next page. */
export interface Page<Value = unknown, K extends Key = Key> {
  readonly entries: Entry<Value, K>[]
  /** Selects the next page, or is `undefined` after the last one. It is URL-safe, and reveals the last key. */
  readonly cursor: string | undefined
}

/** The data at one timestamp. */
export interface ReadView {
  readonly source: Pick<ClientSnapshot, 'get' | 'batchGet' | 'scan' | 'reverseScan'>
  /** Decides whether a value has expired. It is the physical part of the timestamp, unless that is stale. */
  readonly nowMs: number
}

export const callShape: Shape<CallOptions> = { signal: is.abortSignal }
export const callOptionsCheck = is.options<CallOptions>(callShape)
const readShape: Shape<ReadOptions> = { ...callShape, checkConflicts: is.boolean }
const listShape: Shape<ListOptions> = {
  ...readShape,
  start: is.array,
  end: is.array,
  reverse: is.boolean,
  limit: is.integer(0),
}
const readOptionsCheck = is.options<ReadOptions>(readShape)
const listOptionsCheck = is.options<ListOptions>(listShape)
const pageOptionsCheck = is.options<PageOptions>({ ...listShape, limit: is.integer(1), cursor: is.string })

const defaultPageLimit = 100
/** A list with a small limit may have to step over expired entries, so it fetches at least this many at a time. */
const minScanPageSize = 8
/** The values of a scan may be the store's own, so a codec that may keep or modify them gets copies. */
const valueSlab = new ByteSlab()

/**
 * The read methods of a database, a subspace, a snapshot and a transaction. Each call reads at a single timestamp, and
 * skips the values that have expired by then.
 *
 * **Errors.** A read may fail with InvalidArgumentError, DecodeError, SchemaValidationError, CallAbortedError,
 * ClosedError, SnapshotTooOldError if its timestamp is older than the GC life time (10 minutes by default), or
 * BackoffExhaustedError if the data is unavailable for 40 seconds.
 */
export abstract class Reader<Value = unknown, K extends Key = Key> {
  /** @internal */
  protected readonly layout: Layout<Value, K>
  /** Collects the keys to check at commit. Only a transaction has it. */
  readonly #readKeys: Uint8Array[] | undefined

  /** @internal */
  constructor(layout: Layout<Value, K>, readKeys?: Uint8Array[]) {
    this.layout = layout
    this.#readKeys = readKeys
  }

  /** @internal */
  protected abstract view(signal: AbortSignal | undefined): ReadView | Promise<ReadView>

  /** Returns the value of `key`, or `undefined` if it does not exist. */
  async get(key: K, options?: ReadOptions): Promise<Value | undefined> {
    const bytes = this.layout.encodeKey('key', key)
    checkArgument('options', options, readOptionsCheck)
    this.#conflictKeys(options)?.push(bytes)
    const signal = options?.signal
    const release = clock.keepAlive()
    try {
      const { source, nowMs } = await this.view(signal)
      const stored = await source.get(bytes, signal && { signal })
      return stored === undefined || isExpired(stored, nowMs) ? undefined : this.layout.decodeValue(bytes, stored)
    } finally {
      release()
    }
  }

  /** Like `get`, but also returns the value's version and when it expires. */
  async getEntry(key: K, options?: ReadOptions): Promise<Entry<Value, K> | undefined> {
    this.layout.encodeKey('key', key)
    return (await this.getEntries([key], options))[0]
  }

  /** Returns the values in the order of `keys`, with `undefined` for missing keys. */
  async getMany(keys: readonly K[], options?: ReadOptions): Promise<(Value | undefined)[]> {
    return (await this.getEntries(keys, options)).map((entry) => entry?.value)
  }

  /** Like `getMany`, but also returns each value's version and when it expires. */
  async getEntries(keys: readonly K[], options?: ReadOptions): Promise<(Entry<Value, K> | undefined)[]> {
    checkArgument('keys', keys, is.array)
    const encoded = Array.from(keys, (key, index) => this.layout.encodeKey(`keys[${index}]`, key))
    checkArgument('options', options, readOptionsCheck)
    const conflictKeys = this.#conflictKeys(options)
    for (const bytes of encoded) conflictKeys?.push(bytes)
    const signal = options?.signal
    const release = clock.keepAlive()
    try {
      const { source, nowMs } = await this.view(signal)
      return (await source.batchGet(encoded, { signal })).map((stored, index) =>
        stored === undefined || isExpired(stored, nowMs) ? undefined : toEntry(this.layout, encoded[index]!, stored),
      )
    } finally {
      release()
    }
  }

  /**
   * Iterates in key order over the entries whose keys start with `prefix`, including the key `prefix` itself. Whole
   * elements are compared, so `['us']` does not match `['users']`. Entries are fetched as the iteration proceeds.
   */
  list(prefix?: KeyPrefix<K>, options?: ListOptions): AsyncGenerator<Entry<Value, K>, void, undefined> {
    return this.#list(prefix, options, toEntry)
  }

  /** Like `list`, but yields only the keys. It does not decode the values. */
  keys(prefix?: KeyPrefix<K>, options?: ListOptions): AsyncGenerator<K, void, undefined> {
    return this.#list(prefix, options, (layout, key) => layout.decodeKey(key))
  }

  /** Returns the number of entries that `list` would yield. It reads them all, so set `limit` if there may be many. */
  async count(prefix?: KeyPrefix<K>, options?: ListOptions): Promise<number> {
    let count = 0
    for await (const _ of this.#list(prefix, options, () => {})) count++
    return count
  }

  #list<T>(prefix: Key | undefined, options: ListOptions | undefined, convert: Convert<Value, K, T>) {
    checkArgument('options', options, listOptionsCheck)
    const range = this.#bounded(this.layout.range(prefix), options)
    return this.#scan(range, { ...options }, this.#conflictKeys(options), convert)
  }

  /**
   * Returns one page of a `list`. Pass the same prefix and options with the page's cursor to get the next one. Pages of
   * a database or subspace are read at different timestamps; those of a snapshot or transaction at the same.
   */
  async page(prefix?: KeyPrefix<K>, options?: PageOptions): Promise<Page<Value, K>> {
    checkArgument('options', options, pageOptionsCheck)
    const { limit = defaultPageLimit, reverse = false, cursor, signal } = options ?? {}

    const whole = this.layout.range(prefix)
    const direction = reverse ? 'd' : 'a'
    let range = this.#bounded(whole, options)
    if (cursor !== undefined) {
      const suffix = Buffer.from(cursor.slice(1), 'base64url')
      if (direction + suffix.toString('base64url') !== cursor) {
        throw new InvalidArgumentError('options.cursor', 'is not a cursor of a page in this direction')
      }
      const last = Buffer.concat([whole.start, suffix])
      range = intersect(range, reverse ? { end: last } : { start: Buffer.concat([last, Uint8Array.of(0)]) })
    }

    const entries: Entry<Value, K>[] = []
    // One more entry shows whether there is a next page.
    const scanOptions = { reverse, signal, limit: limit + 1 }
    for await (const entry of this.#scan(range, scanOptions, this.#conflictKeys(options), toEntry)) {
      if (entries.length === limit) {
        const last = this.layout.prefixed('key', entries.at(-1)!.key)
        return { entries, cursor: direction + last.toString('base64url', whole.start.length) }
      }
      entries.push(entry)
    }
    return { entries, cursor: undefined }
  }

  #bounded(range: ByteRange, { start, end }: ListOptions = {}): ByteRange {
    return intersect(range, {
      start: start && this.#bound('options.start', start, range),
      end: end && this.#bound('options.end', end, range),
    })
  }

  #bound(name: string, key: Key, range: ByteRange): Buffer {
    const bytes = this.layout.prefixed(name, key)
    if (bytes.compare(range.start) >= 0 && bytes.compare(range.end) < 0) return bytes
    throw new InvalidArgumentError(name, 'must be a whole key that starts with the listed prefix')
  }

  #conflictKeys(options: ReadOptions | undefined): Uint8Array[] | undefined {
    if (options?.checkConflicts === undefined) return this.#readKeys
    if (this.#readKeys === undefined) throw new InvalidArgumentError('options.checkConflicts', 'requires a transaction')
    return options.checkConflicts ? this.#readKeys : undefined
  }

  #scan<T>(
    range: ByteRange,
    options: ListOptions,
    conflictKeys: Uint8Array[] | undefined,
    convert: Convert<Value, K, T>,
  ): AsyncGenerator<T, void, undefined> {
    return new PageIterator(this.#scanPages(range, options), ({ key, value }) => {
      conflictKeys?.push(key)
      return convert(this.layout, key, this.layout.onlyReadsBytes ? value : valueSlab.copy(value))
    })
  }

  async *#scanPages(
    range: ByteRange,
    { reverse, signal, limit = Number.POSITIVE_INFINITY }: ListOptions,
  ): AsyncGenerator<readonly KeyValue[], void, undefined> {
    let release: (() => void) | undefined = clock.keepAlive()
    try {
      const { source, nowMs } = await this.view(signal)
      if (limit === 0 || range.start.compare(range.end) >= 0) return
      const options = { signal, pageSize: Math.min(Math.max(limit, minScanPageSize), defaultScanPageSize) }
      let remainingCount = limit
      for await (const pairs of pagesOf(reverse ? source.reverseScan(range, options) : source.scan(range, options))) {
        const page = pairs.filter(({ value }) => !isExpired(value, nowMs) && remainingCount-- > 0)
        // An abandoned iterator must not keep the process alive.
        release()
        release = undefined
        yield page
        if (remainingCount <= 0) return
        release = clock.keepAlive()
      }
    } finally {
      release?.()
    }
  }
}

type Convert<Value, K extends Key, T> = (layout: Layout<Value, K>, key: Uint8Array, stored: Uint8Array) => T

function intersect(
  range: ByteRange,
  { start, end }: { start?: Buffer | undefined; end?: Buffer | undefined },
): ByteRange {
  return {
    start: start !== undefined && start.compare(range.start) > 0 ? start : range.start,
    end: end !== undefined && end.compare(range.end) < 0 ? end : range.end,
  }
}

export function toEntry<Value, K extends Key>(
  layout: Layout<Value, K>,
  keyBytes: Uint8Array,
  stored: Uint8Array,
): Entry<Value, K> {
  const key = layout.decodeKey(keyBytes)
  const expiresAtMs = expiryOf(stored)
  const value = layout.decodeValue(keyBytes, stored)
  const version = versionOf(stored)
  return expiresAtMs === undefined ? { key, value, version } : { key, value, version, expiresAtMs }
}
