import { is, type LogIndex, StrataError, type Term } from '@stratakv/core'
import type { ConfState } from './conf-state.ts'
import type { Entry } from './entry.ts'
import type { HardState, Snapshot } from './message.ts'

/**
 * The interface through which a node reads its stored log and state. All calls are synchronous. Reading an entry that
 * is not in memory throws {@link RaftUnavailableError}, and the node retries later. The log holds the entries
 * `[firstIndex, lastIndex]`, and the term of the entry before them.
 */
export interface RaftStorage {
  initialState(): { readonly hardState: HardState; readonly confState: ConfState }
  /** One more than the index of the last entry that was compacted. */
  firstIndex(): LogIndex
  lastIndex(): LogIndex
  /** Term of an entry in `[firstIndex - 1, lastIndex]`. @throws RaftCompactedError, RaftUnavailableError */
  term(index: LogIndex): Term
  /**
   * Returns the longest prefix of the entries `[from, to)` whose total size is at most `maxBytes`. The first entry is
   * always included.
   * @throws RaftCompactedError, RaftUnavailableError
   */
  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[]
  /** The newest snapshot. @throws RaftSnapshotUnavailableError while one is being generated; the node retries later */
  snapshot(): Snapshot
}

/** The requested entries were compacted. A follower that needs them must receive a snapshot. */
export class RaftCompactedError extends StrataError {
  readonly code = 'RAFT_COMPACTED'
  constructor(index: LogIndex, firstIndex: LogIndex) {
    super(`entry ${index} was compacted, the log begins at ${firstIndex}`)
  }
}

/** The log does not have the entries, or does not have them in memory. */
export class RaftUnavailableError extends StrataError {
  readonly code = 'RAFT_UNAVAILABLE'
  constructor(index: LogIndex, lastIndex: LogIndex) {
    super(`entry ${index} is not in memory or is beyond the end of the log (last index ${lastIndex})`)
  }
}

/** The snapshot is still being generated. */
export class RaftSnapshotUnavailableError extends StrataError {
  readonly code = 'RAFT_SNAPSHOT_UNAVAILABLE'
  constructor() {
    super('the snapshot is not ready yet')
  }
}

export const raftStorageCheck = is.implementing('RaftStorage', 'initialState', 'firstIndex')
