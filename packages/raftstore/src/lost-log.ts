import type { KvEngine, LogIndex, RaftLogEngine, RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { applyStateKey } from './keys.ts'
import { RaftstoreError } from './raftstore-error.ts'
import { loadRegionRecords } from './region-records.ts'
import type { LogPosition } from './region-state.ts'
import { loadReplica } from './replica/load-replica.ts'
import {
  decodeApplyState,
  decodeRaftState,
  encodeApplyState,
  encodeRaftState,
  initialPosition,
  type RegionRecord,
  raftStateKey,
} from './state-records.ts'
import { checkLogOwner } from './store/log-owner.ts'

/** The KV engine and the Raft log engine of a store that is not running. */
export interface OfflineStore {
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
}

/** A region whose Raft log lacks entries that have already been applied. A store with such a region does not start. */
export interface LostLog {
  readonly regionId: RegionId
  /** Index of the last applied entry. */
  readonly appliedIndex: LogIndex
  /** True if {@link resetLostLog} is safe: no other store has the region, and the log has no unapplied entry. */
  readonly canReset: boolean
}

/**
 * Finds the regions for which `RaftStore.open` would throw a RAFTSTORE_LOG_LOST. As a side effect, writes the store ident
 * to the log engine if it has none.
 * @throws RAFTSTORE_LOG_MISMATCH, RAFTSTORE_STATE_RECORD
 */
export async function findLostLogs(store: OfflineStore): Promise<readonly LostLog[]> {
  const { engine, logEngine } = store
  await checkLogOwner(engine, logEngine)
  const found: LostLog[] = []
  for (const record of await loadRegionRecords(engine)) {
    // Skip destroyed replicas, and replicas that are applying a snapshot. `RaftStore.open` finishes applying the
    // snapshot and resets the log to the snapshot index.
    if (record.state === 'tombstone' || record.state === 'applying') continue
    try {
      await loadReplica(engine, logEngine, record)
    } catch (error) {
      if (!(error instanceof RaftstoreError && error.code === 'RAFTSTORE_LOG_LOST')) throw error
      const { id: regionId, peers } = record.region
      const { index: appliedIndex, term } = await appliedPosition(engine, record)
      const isOnlyReplica = peers.length === 1 && record.merge === undefined
      const isFullyApplied = term > 0 && (logEngine.lastIndex(regionId) ?? 0) <= appliedIndex
      found.push({ regionId, appliedIndex, canReset: isOnlyReplica && isFullyApplied })
    }
  }
  return found
}

/**
 * Resets a region's log so that the region can start without the lost entries. The log restarts after the last applied
 * entry, as it does after a snapshot. Writes that were only in the lost entries stay lost, even if they were
 * acknowledged.
 *
 * This is safe only if the region's only replica is on this store. If there were other replicas, they could still have
 * the lost entries, and new entries would reuse the same indexes. The reset also discards this replica's vote.
 *
 * If the process crashes during the call, the log is still reported as lost and the call can be repeated.
 */
export async function resetLostLog(store: OfflineStore, log: LostLog): Promise<void> {
  const { engine, logEngine } = store
  const { regionId, canReset } = log
  assert(canReset, 'cannot reset a lost log: the region has other peers, is merging, or may have unapplied entries')
  const record = (await loadRegionRecords(engine)).find(({ region }) => region.id === regionId)!
  const applied = await appliedPosition(engine, record)
  const { index } = applied
  const raftRecord = await logEngine.get(regionId, raftStateKey)
  const term = Math.max(applied.term, raftRecord === undefined ? 0 : decodeRaftState(raftRecord).hardState.term)
  const value = encodeRaftState({ hardState: { term, vote: 0, commit: index }, lastIndex: index })
  await logEngine.write(
    [
      { type: 'compact', regionId, index: index + 1 },
      { type: 'put', regionId, key: raftStateKey, value },
    ],
    { sync: true },
  )
  const state = encodeApplyState({ applied, truncated: applied })
  await engine.write([{ type: 'put', cf: 'raft', key: applyStateKey(regionId), value: state }], { sync: true })
}

/**
 * Returns the position of the last applied entry. The returned term is 0 if the apply state does not record that
 * entry's term, which can then be found only in the Raft log.
 */
async function appliedPosition(engine: KvEngine, { region }: RegionRecord): Promise<LogPosition> {
  const key = applyStateKey(region.id)
  const state = await engine.get('raft', key)
  return state === undefined ? initialPosition : decodeApplyState(key, state).applied
}
