import { isPromise, type LogIndex, type MaybePromise, type Term } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import type { ConfState, Entry, HardState, RaftStorage, Snapshot } from '@stratakv/raft'
import {
  limitEntries,
  raftCompactedError,
  raftSnapshotUnavailableError,
  raftUnavailableError,
} from '@stratakv/raft/internal'
import type { LogPosition } from '../region-state.ts'

/** The heap size of an entry without its payload: an object and a typed array. */
const entryOverheadBytes = 160

/** The terms of a log's entries, run-length encoded. */
export class TermRuns {
  /** Runs by ascending start index. The first run also covers the last truncated entry. */
  #runs: { readonly from: LogIndex; readonly term: Term }[]

  constructor(index: LogIndex, term: Term) {
    this.#runs = [{ from: index, term }]
  }

  /** Returns the term of a log entry, or of the last truncated entry. */
  at(index: LogIndex): Term {
    const runs = this.#runs
    assert(index >= runs[0]!.from, 'cannot look up the term of a compacted entry')
    // A log has few runs, and most lookups are for its newest entries.
    for (let at = runs.length - 1; ; at--) if (runs[at]!.from <= index) return runs[at]!.term
  }

  /** Sets the term of the entries from `index` onward. */
  set(index: LogIndex, term: Term): void {
    while (this.#runs.length > 0 && this.#runs.at(-1)!.from >= index) this.#runs.pop()
    if (this.#runs.at(-1)?.term !== term) this.#runs.push({ from: index, term })
  }

  /** Drops the entries up to and including `index`, but keeps the term of the entry at `index`. */
  compactTo(index: LogIndex): void {
    const term = this.at(index)
    const later = this.#runs.filter(({ from }) => from > index)
    this.#runs = [{ from: index, term }, ...later]
  }
}

/** Reads entries `[from, to)` from the log engine, as many as `maxBytes` allows. */
export type ReadEntries = (from: LogIndex, to: LogIndex, maxBytes: number) => MaybePromise<readonly Entry[]>

export interface PeerStorageState {
  readonly hardState: HardState
  readonly confState: ConfState
  readonly truncated: LogPosition
  /** All entries after `truncated`. They are read once, when the replica is opened. */
  readonly entries: readonly Entry[]
}

export interface PeerStorageDeps {
  readonly read: ReadEntries
  /** The newest snapshot that can be sent. If there is none, starts generating one and returns `undefined`. */
  readonly snapshot: () => Snapshot | undefined
  /** Called when uncached entries have been fetched, so that Raft can request them again. */
  readonly onFetched: () => void
  /** Called when the log engine fails to read entries that the log contains. */
  readonly onReadFailed: (error: Error) => void
}

/**
 * The Raft storage of a replica (TiKV's `peer_storage.rs`). The newest entries are cached until they are applied and every
 * active follower has them. Older entries are read from the log engine; if that read is asynchronous, Raft gets a
 * RAFT_UNAVAILABLE and retries later. All terms are kept in memory.
 */
export class PeerStorage implements RaftStorage {
  readonly #deps: PeerStorageDeps
  readonly #initial: { readonly hardState: HardState; readonly confState: ConfState }
  #terms: TermRuns
  /** The index of the last compacted entry. */
  #truncated: LogIndex
  /** The entries `[cacheFirstIndex, lastIndex]`. */
  #cache: Entry[]
  /** Invariant: `truncated < cacheFirstIndex <= lastIndex + 1`. */
  #cacheFirstIndex: LogIndex
  /** The sum of the payloads in `#cache`. */
  #cacheBytes = 0
  #lastIndex: LogIndex
  /** For each index in `[truncated, lastIndex]`, the payload bytes of all entries up to it, from an arbitrary origin. */
  #offsets: number[] = [0]
  /** Entries fetched from the log engine for a follower that lags behind the cache. */
  #fetched: readonly Entry[] = []
  #isFetching = false

  constructor({ hardState, confState, truncated, entries }: PeerStorageState, deps: PeerStorageDeps) {
    this.#deps = deps
    this.#initial = { hardState, confState }
    this.#truncated = truncated.index
    this.#terms = new TermRuns(truncated.index, truncated.term)
    this.#cacheFirstIndex = truncated.index + 1
    this.#lastIndex = truncated.index
    this.#cache = []
    this.append(entries)
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#initial
  }

  firstIndex(): LogIndex {
    return this.#truncated + 1
  }

  lastIndex(): LogIndex {
    return this.#lastIndex
  }

  /** Number of cached entries. */
  get cachedCount(): number {
    return this.#cache.length
  }

  /** Total payload size of the log's entries, cached or not. */
  get sizeBytes(): number {
    return this.bytesBetween(this.#truncated, this.#lastIndex)
  }

  /** Total payload size of the entries `(from, to]` that the log has. */
  bytesBetween(from: LogIndex, to: LogIndex): number {
    return Math.max(0, this.#offsetAt(to) - this.#offsetAt(from))
  }

  /** The first index of the longest tail of the log that has at most `maxBytes`. */
  firstIndexWithin(maxBytes: number): LogIndex {
    const minOffset = this.#offsets.at(-1)! - maxBytes
    return this.#truncated + 1 + this.#offsets.findIndex((offset) => offset >= minOffset)
  }

  #offsetAt(index: LogIndex): number {
    return this.#offsets[Math.min(Math.max(index, this.#truncated), this.#lastIndex) - this.#truncated]!
  }

  /** Memory of the cached entries, and of those that were fetched for a lagging follower. */
  get memoryBytes(): number {
    const payloadBytes = this.#fetched.reduce((sum, { data }) => sum + data.length, this.#cacheBytes)
    return payloadBytes + (this.#cache.length + this.#fetched.length) * entryOverheadBytes
  }

  term(index: LogIndex): Term {
    if (index < this.#truncated) throw raftCompactedError(index, this.firstIndex())
    if (index > this.#lastIndex) throw raftUnavailableError(index, this.#lastIndex)
    return this.#terms.at(index)
  }

  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    if (from <= this.#truncated) throw raftCompactedError(from, this.firstIndex())
    if (to > this.#lastIndex + 1) throw raftUnavailableError(to - 1, this.#lastIndex)
    if (from >= this.#cacheFirstIndex)
      return limitEntries(this.#cache.slice(from - this.#cacheFirstIndex, to - this.#cacheFirstIndex), maxBytes)
    const offset = from - (this.#fetched[0]?.index ?? Number.POSITIVE_INFINITY)
    if (offset >= 0 && offset < this.#fetched.length) {
      return limitEntries(this.#fetched.slice(offset, offset + to - from), maxBytes)
    }
    return this.#fetch(from, Math.min(to, this.#cacheFirstIndex), maxBytes)
  }

  snapshot(): Snapshot {
    const snapshot = this.#deps.snapshot()
    if (snapshot === undefined) throw raftSnapshotUnavailableError()
    return snapshot
  }

  /**
   * Appends entries that are about to be written to the log engine. They replace all entries from the first one's index
   * on.
   */
  append(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    assert(
      first.index <= this.#lastIndex + 1 && first.index > this.#truncated,
      'appended entries must start after the truncated index and leave no gap',
    )
    this.#truncateFrom(first.index)
    for (const entry of entries) {
      if (this.#terms.at(this.#lastIndex) !== entry.term) this.#terms.set(entry.index, entry.term)
      this.#cache.push(entry)
      this.#cacheBytes += entry.data.length
      this.#offsets.push(this.#offsets.at(-1)! + entry.data.length)
      this.#lastIndex = entry.index
    }
    if (checksInvariants) this.#assertInvariants()
  }

  /** Drops the entries up to and including `position`. */
  compactTo({ index }: LogPosition): void {
    if (index <= this.#truncated) return
    assert(index <= this.#lastIndex, 'cannot compact a log beyond its last index')
    this.#terms.compactTo(index)
    this.#offsets = this.#offsets.slice(index - this.#truncated)
    this.#truncated = index
    this.evictTo(index)
    if ((this.#fetched.at(-1)?.index ?? 0) <= index) this.#fetched = []
    if (checksInvariants) this.#assertInvariants()
  }

  /** Empties the log after a snapshot at `position`. The log then starts after that position. */
  restore({ index, term }: LogPosition): void {
    this.#terms = new TermRuns(index, term)
    this.#truncated = index
    this.#lastIndex = index
    this.#cache = []
    this.#cacheFirstIndex = index + 1
    this.#cacheBytes = 0
    this.#offsets = [0]
    this.#fetched = []
  }

  /** Removes entries up to and including `index` from memory. They must already have been applied. */
  evictTo(index: LogIndex): void {
    const count = Math.min(index - this.#cacheFirstIndex + 1, this.#cache.length)
    if (count <= 0) return
    for (const { data } of this.#cache.splice(0, count)) this.#cacheBytes -= data.length
    this.#cacheFirstIndex += count
  }

  #assertInvariants(): void {
    assert(this.#cacheFirstIndex > this.#truncated, 'the entry cache must hold no compacted entry')
    assert(this.#cacheFirstIndex + this.#cache.length === this.#lastIndex + 1, 'the entry cache must end with the log')
    assert(
      this.#cacheBytes === this.bytesBetween(this.#cacheFirstIndex - 1, this.#lastIndex),
      'the size of the entry cache must match its entries',
    )
    assert(this.#offsets.length === this.#lastIndex - this.#truncated + 1, 'each entry must have an offset')
  }

  #truncateFrom(index: LogIndex): void {
    if (index > this.#lastIndex) return
    this.#fetched = []
    if (index < this.#cacheFirstIndex) {
      // Reaching this branch indicates a bug: only applied entries are evicted, and Raft replaces only uncommitted
      // ones. If the cache is empty, it restarts at `index`. Otherwise the assertion fails.
      assert(this.#cache.length === 0, 'cannot replace entries that were evicted from the entry cache')
      this.#cacheFirstIndex = index
    }
    for (const { data } of this.#cache.splice(index - this.#cacheFirstIndex)) this.#cacheBytes -= data.length
    this.#lastIndex = index - 1
    this.#offsets.length = index - this.#truncated
    this.#terms.set(index, this.#terms.at(index - 1))
  }

  #fetch(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    if (!this.#isFetching) {
      const found = this.#deps.read(from, to, maxBytes)
      if (!isPromise(found)) return found
      this.#isFetching = true
      found.then(
        (entries) => {
          this.#isFetching = false
          // The entries may have been compacted or replaced during the read.
          const isStillValid = entries.length > 0 && from > this.#truncated && entries.at(-1)!.index <= this.#lastIndex
          if (!isStillValid || entries.some(({ index, term }) => this.#terms.at(index) !== term)) return
          this.#fetched = entries
          this.#deps.onFetched()
        },
        (error: Error) => {
          this.#isFetching = false
          // The log engine may have removed entries that were compacted during the read. They are no longer needed.
          if (from > this.#truncated) this.#deps.onReadFailed(error)
        },
      )
    }
    throw raftUnavailableError(from, this.#lastIndex)
  }
}
