import type { LogIndex, Term } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import type { ConfState } from './conf-state.ts'
import type { Entry } from './entry.ts'
import type { HardState, Snapshot } from './message.ts'
import { RaftError } from './raft-error.ts'

/**
 * The interface through which a node reads its stored log and state. All calls are synchronous. Reading an entry that
 * is not in memory throws `RAFT_UNAVAILABLE`, and the node retries later. The log holds the entries
 * `[firstIndex, lastIndex]`, and the term of the entry before them.
 */
export interface RaftStorage {
  /** The state that a node would start from now: the hard state that was stored last, and the membership. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState }
  /** One more than the index of the last entry that was compacted. */
  firstIndex(): LogIndex
  lastIndex(): LogIndex
  /** Term of an entry in `[firstIndex - 1, lastIndex]`. @throws RAFT_COMPACTED, RAFT_UNAVAILABLE */
  term(index: LogIndex): Term
  /**
   * Returns the longest prefix of the entries `[from, to)` whose total size is at most `maxBytes`. The first entry is
   * always included.
   * @throws RAFT_COMPACTED, RAFT_UNAVAILABLE
   */
  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[]
  /** The newest snapshot. @throws RAFT_SNAPSHOT_UNAVAILABLE while one is being generated; the node retries later */
  snapshot(): Snapshot
}

export function raftCompactedError(index: LogIndex, firstIndex: LogIndex): RaftError {
  return new RaftError('RAFT_COMPACTED', `entry ${index} was compacted, the log begins at ${firstIndex}`)
}

export function raftUnavailableError(index: LogIndex, lastIndex: LogIndex): RaftError {
  return new RaftError(
    'RAFT_UNAVAILABLE',
    `entry ${index} is not in memory or is beyond the end of the log (last index ${lastIndex})`,
  )
}

export function raftSnapshotUnavailableError(): RaftError {
  return new RaftError('RAFT_SNAPSHOT_UNAVAILABLE', 'the snapshot is not ready yet')
}

export const raftStorageCheck = is.implementing(
  'RaftStorage',
  'initialState',
  'firstIndex',
  'lastIndex',
  'term',
  'entries',
  'snapshot',
)
