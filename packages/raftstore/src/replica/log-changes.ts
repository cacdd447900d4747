import type { LogIndex, RaftLogChange, RegionId } from '@stratakv/core'
import type { HardState, NumberedReady } from '@stratakv/raft'
import { encodeEntry } from '@stratakv/raft/wire'
import { encodeRaftState, raftStateKey } from '../state-records.ts'

/**
 * Returns the log engine changes that persist a Ready. `current` and `lastIndex` are the hard state and last index that
 * result from the Ready.
 */
export function readyToLogChanges(
  regionId: RegionId,
  { entries, hardState: changed, mustSync, snapshot }: NumberedReady,
  current: HardState,
  lastIndex: LogIndex,
): RaftLogChange[] {
  // For a Ready with a snapshot, applying the snapshot already persists the hard state. A write is needed here only if
  // entries follow the snapshot.
  if (!mustSync || (snapshot !== undefined && entries.length === 0)) return []
  const { term, vote, commit } = changed ?? current
  const changes: RaftLogChange[] = []
  const first = entries[0]
  if (first !== undefined) {
    changes.push({ type: 'append', regionId, firstIndex: first.index, entries: entries.map(encodeEntry) })
  }
  // Cap the persisted commit index at the last index. Otherwise, after a restart, committed entries would appear to be
  // missing from the log.
  const hardState = { term, vote, commit: Math.min(commit, lastIndex) }
  const value = encodeRaftState({ hardState, lastIndex })
  changes.push({ type: 'put', regionId, key: raftStateKey, value })
  return changes
}
