import type { LogIndex, Term } from '@stratakv/core'
import type { Entry } from '../entry.ts'
import type { RaftLogger } from '../logger.ts'
import type { Snapshot } from '../message.ts'

/**
 * The tail of the log that is not known to be durable: an optional received snapshot, followed by `entries`, which
 * begin at index `offset`. Entries below `offsetInProgress` have been returned to the application, which is persisting
 * them.
 */
export class UnstableLog {
  readonly #logger: RaftLogger
  #offset: LogIndex
  #offsetInProgress: LogIndex
  #entries: Entry[] = []
  #snapshot: Snapshot | undefined
  #isSnapshotInProgress = false

  /** Creates an empty unstable log. `offset` is the index after the last stored entry. */
  constructor(offset: LogIndex, logger: RaftLogger) {
    this.#offset = offset
    this.#offsetInProgress = offset
    this.#logger = logger
  }

  get offset(): LogIndex {
    return this.#offset
  }

  get offsetInProgress(): LogIndex {
    return this.#offsetInProgress
  }

  get entryCount(): number {
    return this.#entries.length
  }

  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }

  /**
   * First index of the log if there is an unstable snapshot. Otherwise `undefined`, and the caller must query the
   * storage.
   */
  get firstIndex(): LogIndex | undefined {
    return this.#snapshot === undefined ? undefined : this.#snapshot.index + 1
  }

  /** Last index of the whole log, even if there are no unstable entries. */
  get lastIndex(): LogIndex {
    return this.#offset + this.#entries.length - 1
  }

  term(index: LogIndex): Term | undefined {
    if (index < this.#offset) return this.#snapshot?.index === index ? this.#snapshot.term : undefined
    return this.#entries[index - this.#offset]?.term
  }

  /** Both bounds must be within the unstable entries. */
  slice(from: LogIndex, to: LogIndex): readonly Entry[] {
    return this.#entries.slice(from - this.#offset, to - this.#offset)
  }

  get hasNextEntries(): boolean {
    return this.#offset + this.#entries.length > this.#offsetInProgress
  }

  /** Entries that have not been returned to the application yet. */
  nextEntries(): readonly Entry[] {
    return this.#entries.slice(this.#offsetInProgress - this.#offset)
  }

  get nextSnapshot(): Snapshot | undefined {
    return this.#isSnapshotInProgress ? undefined : this.#snapshot
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0
  }

  /** Marks all unstable entries and the snapshot as being persisted by the application. */
  acceptInProgress(): void {
    if (this.#entries.length > 0) this.#offsetInProgress = this.#offset + this.#entries.length
    if (this.#snapshot !== undefined) this.#isSnapshotInProgress = true
  }

  /**
   * Marks the entries up to `index` as durable, if the entry at `index` still has `term`. Otherwise the entry was
   * replaced while it was being written, and its replacement is acknowledged separately.
   */
  stableTo(index: LogIndex, term: Term): void {
    const unstableTerm = this.term(index)
    if (unstableTerm === undefined) {
      this.#info(() => `entry at index ${index} missing from unstable log; ignoring`)
      return
    }
    if (index < this.#offset) {
      this.#info(() => `entry at index ${index} matched unstable snapshot; ignoring`)
      return
    }
    if (unstableTerm !== term) {
      this.#info(
        () =>
          `entry at (index,term)=(${index},${term}) mismatched with entry at (${index},${unstableTerm}) in unstable log; ignoring`,
      )
      return
    }
    this.#entries = this.#entries.slice(index + 1 - this.#offset)
    this.#offset = index + 1
    this.#offsetInProgress = Math.max(this.#offsetInProgress, this.#offset)
  }

  stableSnapshotTo(index: LogIndex): void {
    if (this.#snapshot?.index !== index) return
    this.#snapshot = undefined
    this.#isSnapshotInProgress = false
  }

  /** Replaces the whole log with the snapshot. */
  restore(snapshot: Snapshot): void {
    this.#offset = snapshot.index + 1
    this.#offsetInProgress = this.#offset
    this.#entries = []
    this.#snapshot = snapshot
    this.#isSnapshotInProgress = false
  }

  /**
   * Truncates the log at the index of `entries[0]` and appends `entries`, which must not be empty. The appended entries
   * are not marked as being persisted, even if the entries that they replace were.
   */
  append(entries: readonly Entry[]): void {
    const from = entries[0]!.index
    if (from === this.#offset + this.#entries.length) {
      for (const entry of entries) this.#entries.push(entry)
      return
    }
    if (from <= this.#offset) {
      this.#info(() => `replace the unstable entries from index ${from}`)
      this.#entries = [...entries]
      this.#offset = from
      this.#offsetInProgress = from
      return
    }
    this.#info(() => `truncate the unstable entries before index ${from}`)
    this.#entries = [...this.#entries.slice(0, from - this.#offset), ...entries]
    this.#offsetInProgress = Math.min(this.#offsetInProgress, from)
  }

  #info(text: () => string): void {
    if (this.#logger.isEnabled('info')) this.#logger.log('info', text())
  }
}
