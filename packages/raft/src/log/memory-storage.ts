import { InvalidArgumentError, type LogIndex, type Term } from '@stratakv/core'
import { checkArgument, checkBytes } from '@stratakv/core/internal'
import type { ConfState } from '../conf-state.ts'
import type { Entry } from '../entry.ts'
import { entryBytes } from '../entry-bytes.ts'
import { type HardState, type Snapshot, snapshotCheck } from '../message.ts'
import { RaftError } from '../raft-error.ts'
import { type RaftStorage, raftCompactedError, raftUnavailableError } from '../storage.ts'

const emptyConfState: ConfState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
const noBytes = new Uint8Array(0)

/**
 * A log in memory, for tests and for groups that need no durability.
 * @example
 * ```ts
 * import { MemoryRaftStorage } from '@stratakv/raft'
 *
 * const storage = new MemoryRaftStorage()
 * const [data, context] = [Uint8Array.of(7), new Uint8Array(0)]
 * storage.append([{ type: 'normal', term: 1, index: 1, data, context }])
 *
 * // Once the entry is applied, a snapshot of the state machine can replace it.
 * storage.setSnapshot(1, storage.initialState().confState, Uint8Array.of(7))
 * storage.compact(1)
 * console.log(storage.firstIndex()) // 2
 * ```
 */
export class MemoryRaftStorage implements RaftStorage {
  #hardState: HardState = { term: 0, vote: 0, commit: 0 }
  #snapshot: Snapshot
  /** Index of the entry before the first one in `#entries`. */
  #prevIndex: LogIndex
  #prevTerm: Term
  #entries: Entry[] = []

  /** The log begins after `snapshot`. Without a snapshot, the log is empty and the group has no members. */
  constructor(snapshot: Snapshot = { index: 0, term: 0, confState: emptyConfState, data: noBytes }) {
    checkArgument('snapshot', snapshot, snapshotCheck)
    this.#snapshot = snapshot
    this.#prevIndex = snapshot.index
    this.#prevTerm = snapshot.term
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState }
  }

  firstIndex(): LogIndex {
    return this.#prevIndex + 1
  }

  lastIndex(): LogIndex {
    return this.#prevIndex + this.#entries.length
  }

  term(index: LogIndex): Term {
    if (index < this.#prevIndex) throw raftCompactedError(index, this.firstIndex())
    if (index === this.#prevIndex) return this.#prevTerm
    const entry = this.#entries[index - this.#prevIndex - 1]
    if (entry === undefined) throw raftUnavailableError(index, this.lastIndex())
    return entry.term
  }

  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    if (from <= this.#prevIndex) throw raftCompactedError(from, this.firstIndex())
    if (to > this.lastIndex() + 1) throw raftUnavailableError(to - 1, this.lastIndex())

    const start = from - this.#prevIndex - 1
    let end = start
    for (let bytes = 0; end < start + to - from; end++) {
      bytes += entryBytes(this.#entries[end]!)
      if (bytes > maxBytes && end > start) break
    }
    return this.#entries.slice(start, end)
  }

  /** @throws RAFT_STORAGE_MISMATCH if the log is compacted beyond the snapshot, so that a follower could never catch up */
  snapshot(): Snapshot {
    if (this.#snapshot.index < this.#prevIndex)
      throw new RaftError(
        'RAFT_STORAGE_MISMATCH',
        `the log is compacted up to entry ${this.#prevIndex}, but the snapshot ends at ${this.#snapshot.index}: call setSnapshot before compact`,
      )
    return this.#snapshot
  }

  setHardState(hardState: HardState): void {
    this.#hardState = hardState
  }

  /**
   * Appends entries, overwriting the log from the first entry's index onward. Entries that are already compacted are
   * ignored. The time does not depend on the length of the log.
   */
  append(entries: readonly Entry[]): void {
    const kept = entries.filter(({ index }) => index > this.#prevIndex)
    if (kept.length === 0) return
    const at = kept[0]!.index - this.#prevIndex - 1
    if (at > this.#entries.length)
      throw new InvalidArgumentError(
        'entries',
        `must not leave a gap after entry ${this.lastIndex()}: store a Ready's snapshot before its entries`,
      )

    this.#entries.length = at
    for (const entry of kept) this.#entries.push(entry)
  }

  /**
   * Replaces the whole log with the snapshot. Returns false and does nothing if the current snapshot is at least as
   * new.
   */
  applySnapshot(snapshot: Snapshot): boolean {
    if (snapshot.index <= this.#snapshot.index) return false
    this.#snapshot = snapshot
    this.#prevIndex = snapshot.index
    this.#prevTerm = snapshot.term
    this.#entries = []
    return true
  }

  /** Creates the snapshot that `snapshot()` returns from now on, with a copy of `data`. `index` must be in the log. */
  setSnapshot(index: LogIndex, confState: ConfState, data: Uint8Array): Snapshot {
    checkBytes('data', data)
    this.#snapshot = { index, term: this.term(index), confState, data: new Uint8Array(data) }
    return this.#snapshot
  }

  /** Drops the entries up to and including `index`. @throws RAFT_COMPACTED, RAFT_UNAVAILABLE */
  compact(index: LogIndex): void {
    const term = this.term(index)
    if (index === this.#prevIndex) throw raftCompactedError(index, this.firstIndex())
    this.#entries = this.#entries.slice(index - this.#prevIndex)
    this.#prevIndex = index
    this.#prevTerm = term
  }
}
