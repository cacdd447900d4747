import {
  assert,
  checkArgument,
  is,
  type KvEngine,
  type LogIndex,
  type RaftLogEngine,
  type RegionId,
} from '@stratakv/core'
import { RaftLogLostError } from './errors.ts'
import { applyStateKey } from './keys.ts'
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
import { claimLog } from './store/log-owner.ts'

/** The two engines of a store that is not running. */
export interface ClosedStore {
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
}

/** A region whose Raft log lacks entries that its data has. A store with such a region does not start. */
export interface LostLog {
  readonly regionId: RegionId
  /** The last entry that the data has. */
  readonly appliedIndex: LogIndex
  /** True when {@link leaveLostLog} can help: no other store has the region, and the log has no entry that the data lacks. */
  readonly canBeLeft: boolean
}

const closedStoreCheck = is.having<ClosedStore>({ engine: is.kvEngine, logEngine: is.raftLogEngine })
const lostLogCheck = is.having<LostLog>({ regionId: is.unsigned, appliedIndex: is.anyNumber, canBeLeft: is.boolean })

/**
 * Finds the regions for which `RaftStore.open` would throw a RaftLogLostError. A log engine without an owner is given the store's identity.
 * @throws ForeignRaftLogError, StateRecordError
 */
export async function findLostLogs(store: ClosedStore): Promise<readonly LostLog[]> {
  checkArgument('store', store, closedStoreCheck)
  const { engine, logEngine } = store
  await claimLog(engine, logEngine)
  const found: LostLog[] = []
  for (const record of await loadRegionRecords(engine)) {
    // `RaftStore.open` finishes a snapshot that is being applied, and begins the log anew behind it.
    if (record.state === 'tombstone' || record.state === 'applying') continue
    try {
      await loadReplica(engine, logEngine, record)
    } catch (error) {
      if (!(error instanceof RaftLogLostError)) throw error
      const { id: regionId, peers } = record.region
      const { index: appliedIndex, term } = await appliedPosition(engine, record)
      const isOnlyReplica = peers.length === 1 && record.merge === undefined
      const hasAll = term > 0 && (logEngine.lastIndex(regionId) ?? 0) <= appliedIndex
      found.push({ regionId, appliedIndex, canBeLeft: isOnlyReplica && hasAll })
    }
  }
  return found
}

/**
 * Lets a region go on without the entries that its log has lost. The log begins anew behind the last entry that the data has, as after a
 * snapshot. Writes that only the lost entries had stay lost, even if they were answered.
 *
 * Only for a region whose single replica is here. Other replicas could have other entries at the same indexes, and this replica forgets any
 * vote that it gave.
 *
 * After a crash within this function the log still counts as lost, and the function can be called again.
 */
export async function leaveLostLog(store: ClosedStore, log: LostLog): Promise<void> {
  checkArgument('store', store, closedStoreCheck)
  checkArgument('log', log, lostLogCheck)
  const { engine, logEngine } = store
  const { regionId, canBeLeft } = log
  assert(canBeLeft, 'a log is left only where nothing is lost by it')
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

/** Position of the last entry that the data has. The term is 0 when only the log had it. */
async function appliedPosition(engine: KvEngine, { region }: RegionRecord): Promise<LogPosition> {
  const key = applyStateKey(region.id)
  const state = await engine.get('raft', key)
  return state === undefined ? initialPosition : decodeApplyState(key, state).applied
}
