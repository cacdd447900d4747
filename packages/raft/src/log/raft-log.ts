import type { LogIndex, Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { Entry } from '../entry.ts'
import { entriesBytes, limitEntries } from '../entry-bytes.ts'
import { readyIgnoredError } from '../errors.ts'
import type { RaftLogger } from '../logger.ts'
import type { Snapshot } from '../message.ts'
import { RaftError } from '../raft-error.ts'
import { type RaftStorage, raftCompactedError, raftUnavailableError } from '../storage.ts'
import { UnstableLog } from './unstable.ts'

/** Consecutive entries that follow the entry at `prevIndex`, as carried by an append message. */
export interface LogSlice {
  readonly prevIndex: LogIndex
  readonly prevTerm: Term
  readonly entries: readonly Entry[]
}

export interface RaftLogOptions {
  readonly storage: RaftStorage
  readonly logger: RaftLogger
  /**
   * Maximum encoded size of the entries that have been returned to the application but not applied yet. A single entry
   * may be larger.
   */
  readonly maxApplyingBytes: number
}

/**
 * A node's log: entries in storage, followed by unstable entries that are not known to be durable. Invariant:
 * `applied <= applying <= committed <= lastIndex`. Entries up to `applying` have been returned to the application to be
 * applied.
 */
export class RaftLog {
  readonly unstable: UnstableLog
  readonly #storage: RaftStorage
  readonly #logger: RaftLogger
  readonly #maxApplyingBytes: number
  #committed: LogIndex
  #applying: LogIndex
  #applied: LogIndex
  #applyingBytes = 0
  #isApplyingPaused = false

  constructor({ storage, logger, maxApplyingBytes }: RaftLogOptions) {
    const truncatedIndex = storage.firstIndex() - 1
    this.#storage = storage
    this.#logger = logger
    this.#maxApplyingBytes = maxApplyingBytes
    this.#committed = truncatedIndex
    this.#applying = truncatedIndex
    this.#applied = truncatedIndex
    this.unstable = new UnstableLog(storage.lastIndex() + 1, logger)
  }

  get committed(): LogIndex {
    return this.#committed
  }

  get applying(): LogIndex {
    return this.#applying
  }

  get applied(): LogIndex {
    return this.#applied
  }

  get firstIndex(): LogIndex {
    return this.unstable.firstIndex ?? this.#storage.firstIndex()
  }

  get lastIndex(): LogIndex {
    return this.unstable.lastIndex
  }

  get lastTerm(): Term {
    return this.term(this.lastIndex)
  }

  /** Term of an entry in `[firstIndex - 1, lastIndex]`. @throws RAFT_COMPACTED, RAFT_UNAVAILABLE */
  term(index: LogIndex): Term {
    const unstableTerm = this.unstable.term(index)
    if (unstableTerm !== undefined) return unstableTerm
    if (index + 1 < this.firstIndex) throw raftCompactedError(index, this.firstIndex)
    if (index > this.lastIndex) throw raftUnavailableError(index, this.lastIndex)
    return this.#storage.term(index)
  }

  /** Returns the term of the entry at `index`, or 0 if the entry is compacted or unavailable. No entry has term 0. */
  termOrZero(index: LogIndex): Term {
    try {
      return this.term(index)
    } catch (error) {
      if (
        (error instanceof RaftError && error.code === 'RAFT_COMPACTED') ||
        (error instanceof RaftError && error.code === 'RAFT_UNAVAILABLE')
      )
        return 0
      throw error
    }
  }

  matches(index: LogIndex, term: Term): boolean {
    if (index + 1 < this.firstIndex || index > this.lastIndex) return false
    return this.termOrZero(index) === term
  }

  /**
   * True if a log that ends at `index` and `term` is at least as up to date as this log. The later last term wins; if
   * the terms are equal, the longer log wins. (Raft paper, section 5.4.1.)
   */
  isUpToDate(index: LogIndex, term: Term): boolean {
    const { lastTerm } = this
    return term > lastTerm || (term === lastTerm && index >= this.lastIndex)
  }

  /**
   * Entries from `index` to the end of the log, at most `maxBytes` as in `slice`. Empty when `index` is beyond the end.
   * @throws RAFT_COMPACTED
   */
  entriesFrom(index: LogIndex, maxBytes: number): readonly Entry[] {
    const { lastIndex } = this
    return index > lastIndex ? [] : this.slice(index, lastIndex + 1, maxBytes)
  }

  /**
   * Returns the longest prefix of the entries `[from, to)` whose total size is at most `maxBytes`. The first entry is
   * always included.
   * @throws RAFT_COMPACTED, RAFT_UNAVAILABLE
   */
  slice(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    if (from >= to) return []
    if (from < this.firstIndex) throw raftCompactedError(from, this.firstIndex)
    assert(to <= this.lastIndex + 1, 'the slice must not extend past the last index')
    const { offset } = this.unstable
    if (from >= offset) return limitEntries(this.unstable.slice(from, to), maxBytes)
    const stableTo = Math.min(to, offset)
    const stable = this.#storage.entries(from, stableTo, maxBytes)
    if (to <= offset || stable.length < stableTo - from) return stable
    const stableBytes = entriesBytes(stable)
    if (stableBytes >= maxBytes) return stable
    const unstable = limitEntries(this.unstable.slice(offset, to), maxBytes - stableBytes)
    if (unstable.length === 1 && stableBytes + entriesBytes(unstable) > maxBytes) return stable
    return [...stable, ...unstable]
  }

  /** Calls `visit` for each entry of `[from, to)` until it returns false. Reads about `pageBytes` bytes at a time. */
  scan(from: LogIndex, to: LogIndex, pageBytes: number, visit: (entry: Entry) => boolean): void {
    for (let at = from; at < to;) {
      const page = this.slice(at, to, pageBytes)
      for (const entry of page) if (!visit(entry)) return
      at += page.length
    }
  }

  /**
   * Handles the entries of an append message (etcd's `maybeAppend`). If the log matches at `prevIndex`, appends the
   * missing entries and returns the index of the last entry in the slice; otherwise returns `undefined`. A conflicting
   * entry is replaced, together with everything after it. Committed entries never conflict. (Raft paper, figure 2,
   * AppendEntries.)
   */
  appendSlice({ prevIndex, prevTerm, entries }: LogSlice, leaderCommit: LogIndex): LogIndex | undefined {
    if (!this.matches(prevIndex, prevTerm)) return undefined
    const lastNewIndex = prevIndex + entries.length
    const conflictIndex = this.#findConflict(entries)
    if (conflictIndex !== undefined) {
      assert(
        conflictIndex > this.#committed,
        `entry ${conflictIndex} conflicts with committed entry ${this.#committed}`,
      )
      this.append(entries.slice(conflictIndex - prevIndex - 1))
    }
    this.commitTo(Math.min(leaderCommit, lastNewIndex))
    return lastNewIndex
  }

  /** Appends entries, overwriting the log from the first entry's index onward. */
  append(entries: readonly Entry[]): void {
    if (entries.length === 0) return
    assert(entries[0]!.index > this.#committed, 'committed entries must not be overwritten')
    this.unstable.append(entries)
  }

  /**
   * Finds the last entry at or below `index` whose term is at most `term`. Another log that has `term` at `index` can
   * match this log only up to that entry. The returned term is 0 if the entry has been compacted.
   */
  findConflictByTerm(index: LogIndex, term: Term): { readonly index: LogIndex; readonly term: Term } {
    for (let at = index; at > 0; at--) {
      const localTerm = this.termOrZero(at)
      if (localTerm === 0) return { index: at, term: 0 }
      if (localTerm <= term) return { index: at, term: localTerm }
    }
    return { index: 0, term: 0 }
  }

  /** The commit index never decreases: a lower index is ignored. */
  commitTo(index: LogIndex): void {
    if (index <= this.#committed) return
    assert(
      index <= this.lastIndex,
      `commit index ${index} is beyond the last index ${this.lastIndex}: was the Raft log lost or truncated?`,
    )
    this.#committed = index
  }

  /**
   * Commits up to `index` if that entry has `term`. (Raft paper, section 5.4.2: a leader commits only entries of its
   * own term by counting acknowledgements.)
   */
  maybeCommit(index: LogIndex, term: Term): boolean {
    if (index <= this.#committed || !this.matches(index, term)) return false
    this.commitTo(index)
    return true
  }

  /** Records that the application has applied the entries up to `index`. `bytes` is their encoded size. */
  appliedTo(index: LogIndex, bytes: number): void {
    assert(
      index >= this.#applied && index <= this.#committed,
      'the applied index must not decrease or exceed the commit index',
    )
    this.#applied = index
    this.#applying = Math.max(this.#applying, index)
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes)
    this.#isApplyingPaused = this.#applyingBytes >= this.#maxApplyingBytes
  }

  /**
   * Records that the entries up to `index` have been returned to the application to be applied. `bytes` is their
   * encoded size.
   */
  acceptApplying(index: LogIndex, bytes: number, allowUnstable: boolean): void {
    assert(index <= this.#committed, 'only committed entries may be applied')
    this.#applying = index
    this.#applyingBytes += bytes
    // Also pause if only some of the committed entries were returned, because the next entry did not fit into the
    // remaining quota.
    this.#isApplyingPaused = this.#applyingBytes >= this.#maxApplyingBytes || index < this.#maxAppliable(allowUnstable)
  }

  hasNextCommitted(allowUnstable: boolean): boolean {
    if (this.#isApplyingPaused || this.unstable.snapshot !== undefined) return false
    return this.#applying < this.#maxAppliable(allowUnstable)
  }

  /**
   * Returns the committed entries to apply next. `allowUnstable` includes entries that are not durable on this node
   * yet.
   */
  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return []
    const maxBytes = this.#maxApplyingBytes - this.#applyingBytes
    return this.slice(this.#applying + 1, this.#maxAppliable(allowUnstable) + 1, maxBytes)
  }

  /** Call when a write has been reported as durable. @throws RAFT_READY_IGNORED if the storage does not have it */
  checkStored(snapshot: Snapshot | undefined): void {
    if (snapshot !== undefined && this.#storage.firstIndex() <= snapshot.index)
      throw readyIgnoredError(
        `its snapshot at index ${snapshot.index} is not in the storage: store ready.snapshot, and restore the state machine from it`,
      )
    const stableIndex = this.unstable.offset - 1
    if (this.unstable.snapshot === undefined && this.#storage.lastIndex() < stableIndex)
      throw readyIgnoredError(`entry ${stableIndex} is not in the storage: store ready.entries first`)
  }

  /** Replaces the whole log with a snapshot, which counts as committed. */
  restore(snapshot: Snapshot): void {
    if (this.#logger.isEnabled('info')) {
      this.#logger.log(
        'info',
        `log [${this.describe()}] starts to restore snapshot [index: ${snapshot.index}, term: ${snapshot.term}]`,
      )
    }
    this.#committed = snapshot.index
    this.unstable.restore(snapshot)
  }

  /** @throws RAFT_SNAPSHOT_UNAVAILABLE */
  snapshot(): Snapshot {
    return this.unstable.snapshot ?? this.#storage.snapshot()
  }

  describe(): string {
    const { offset, offsetInProgress, entryCount } = this.unstable
    return `committed=${this.#committed}, applied=${this.#applied}, applying=${this.#applying}, unstable.offset=${offset}, unstable.offsetInProgress=${offsetInProgress}, len(unstable.Entries)=${entryCount}`
  }

  #maxAppliable(allowUnstable: boolean): LogIndex {
    return allowUnstable ? this.#committed : Math.min(this.#committed, this.unstable.offset - 1)
  }

  /** Index of the first given entry that is missing from this log or has a different term here. */
  #findConflict(entries: readonly Entry[]): LogIndex | undefined {
    for (const { index, term } of entries) {
      if (this.matches(index, term)) continue
      if (index <= this.lastIndex && this.#logger.isEnabled('info')) {
        const existingTerm = this.termOrZero(index)
        this.#logger.log(
          'info',
          `found conflict at index ${index} [existing term: ${existingTerm}, conflicting term: ${term}]`,
        )
      }
      return index
    }
    return undefined
  }
}
