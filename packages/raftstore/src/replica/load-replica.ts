import {
  emptyBytes,
  isPromise,
  type KvEngine,
  type LogIndex,
  type Peer,
  type RaftLogEngine,
  type Region,
  type RegionEpoch,
  type RegionId,
  type StoreId,
} from '@stratakv/core'
import type { Entry, HardState } from '@stratakv/raft'
import { decodeEntry, eraftConfChangeCodec } from '@stratakv/raft/wire'
import { commandOf } from '../apply/apply-entry.ts'
import { raftLogLostError, stateRecordError } from '../errors.ts'
import { applyStateKey, regionStateKey, snapshotEpochKey } from '../keys.ts'
import type { ApplyState, LogPosition, MergeState } from '../region-state.ts'
import {
  decodeApplyState,
  decodeEpoch,
  decodeRaftState,
  initialPosition,
  type RegionRecord,
  raftStateKey,
} from '../state-records.ts'

/** The state of a replica when it is opened. */
export interface LoadedReplica {
  readonly region: Region
  readonly progress: ApplyState
  readonly merging?: MergeState | undefined
  /** See `Replica.snapshotEpoch`. */
  readonly snapshotEpoch?: RegionEpoch | undefined
  /** True if the snapshot at `progress.applied` was corrupt. The replica has no data and needs a new snapshot. */
  readonly needsSnapshot?: boolean
  readonly hardState: HardState
  /** All entries of the log. */
  readonly entries: readonly Entry[]
}

const noTerm = 0

/**
 * Loads a replica from disk at startup.
 *
 * After a crash the KV engine may lag behind the Raft log, because most engine writes are not synced. Nothing is lost,
 * because the entries after `progress.applied` are applied again. The engine is never ahead of the log, unless the log
 * itself was lost.
 * @throws RAFTSTORE_STATE_RECORD, RAFTSTORE_LOG_LOST
 */
export async function loadReplica(
  engine: KvEngine,
  logEngine: RaftLogEngine,
  { region, merge: merging, state }: RegionRecord,
): Promise<LoadedReplica> {
  const record = await engine.get('raft', applyStateKey(region.id))
  const initialState = { applied: initialPosition, truncated: initialPosition, commit: initialPosition }
  const { applied, truncated, commit } =
    record === undefined ? initialState : decodeApplyState(applyStateKey(region.id), record)

  const raftRecord = await logEngine.get(region.id, raftStateKey)
  const stored = raftRecord && decodeRaftState(raftRecord)
  // A region created by bootstrap or by a split has no last index in the log engine until its first entry is written.
  // It has either no Raft state record, or a record with only the hard state that its peer persisted while
  // uninitialized.
  const { hardState, lastIndex } =
    stored !== undefined && stored.lastIndex > 0
      ? stored
      : { hardState: hardStateAt(truncated, stored?.hardState), lastIndex: truncated.index }

  const entries = await readLog(logEngine, region.id, truncated, lastIndex)
  const termOf = (index: LogIndex) =>
    index === truncated.index ? truncated.term : (entries[index - truncated.index - 1]?.term ?? noTerm)
  if (lastIndex < commit.index || termOf(commit.index) !== commit.term || hardState.term < commit.term) {
    throw raftLogLostError(region.id, commit.index, lastIndex)
  }

  return {
    region,
    merging,
    needsSnapshot: state === 'applying',
    snapshotEpoch: await loadSnapshotEpoch(engine, region.id),
    progress: { applied: { index: applied.index, term: termOf(applied.index) }, truncated },
    hardState: { ...hardState, commit: Math.max(hardState.commit, commit.index) },
    entries,
  }
}

/** See `Replica.snapshotEpoch`. @throws RAFTSTORE_STATE_RECORD */
export async function loadSnapshotEpoch(engine: KvEngine, regionId: RegionId): Promise<RegionEpoch | undefined> {
  const record = await engine.get('raft', snapshotEpochKey(regionId))
  return record && decodeEpoch(snapshotEpochKey(regionId), record)
}

async function readLog(
  logEngine: RaftLogEngine,
  regionId: RegionId,
  truncated: LogPosition,
  lastIndex: LogIndex,
): Promise<readonly Entry[]> {
  if (lastIndex <= truncated.index) return []
  const first = logEngine.firstIndex(regionId)
  const last = logEngine.lastIndex(regionId)
  if (first !== undefined && first > truncated.index + 1)
    throw raftLogLostError(regionId, truncated.index + 1, lastIndex, first)
  if (last === undefined || last < lastIndex) {
    throw raftLogLostError(regionId, lastIndex, last ?? truncated.index)
  }
  const read = logEngine.entries(regionId, truncated.index + 1, lastIndex + 1)
  return (isPromise(read) ? await read : read).map(decodeEntry)
}

/** The state of an uninitialized replica. `hardState` is kept, because the replica may have voted before a restart. */
export function createUninitializedState(id: RegionId, hardState: HardState): LoadedReplica {
  const region = { id, startKey: emptyBytes, endKey: emptyBytes, epoch: { confVer: 0, version: 0 }, peers: [] }
  const zero = { index: 0, term: 0 }
  return {
    region,
    progress: { applied: zero, truncated: zero },
    hardState: { ...hardState, commit: 0 },
    entries: [],
  }
}

/**
 * The state of a replica created by a split. `previousHardState` comes from the uninitialized replica that it replaces,
 * which may have voted.
 */
export function replicaFromSplit(region: Region, previousHardState: HardState | undefined): LoadedReplica {
  const hardState = hardStateAt(initialPosition, previousHardState)
  return { region, progress: { applied: initialPosition, truncated: initialPosition }, hardState, entries: [] }
}

/**
 * Decodes the hard state from a Raft state record. Returns a zero state if there is no record. @throws RAFTSTORE_STATE_RECORD
 */
export function hardStateOf(record: Uint8Array | undefined): HardState {
  return record === undefined ? { term: 0, vote: 0, commit: 0 } : decodeRaftState(record).hardState
}

/**
 * Returns the hard state for an empty log that begins after the given position. Keeps the term and vote of
 * `previousHardState`, unless its term is lower than the position's.
 */
function hardStateAt({ index: commit, term }: LogPosition, previousHardState: HardState | undefined): HardState {
  return previousHardState !== undefined && previousHardState.term >= term
    ? { ...previousHardState, commit }
    : { term, vote: 0, commit }
}

/**
 * Finds this store's peer in the conf change entry that removed it from the region. This is needed if the store stopped
 * after the replica had applied its own removal but before it wrote the tombstone.
 * @throws RAFTSTORE_STATE_RECORD if the log contains no removal of this store's peer
 */
export function findRemovedPeer({ region, entries }: LoadedReplica, storeId: StoreId): Peer {
  for (const entry of entries.toReversed()) {
    const body = commandOf(entry, eraftConfChangeCodec)?.body
    if (body?.type !== 'change-peers') continue
    const removal = body.changes.find(({ type, peer }) => type === 'remove-node' && peer.storeId === storeId)
    if (removal !== undefined) return removal.peer
  }
  throw stateRecordError(
    regionStateKey(region.id),
    `the region has no peer on store ${storeId}, and its Raft log has no entry that removed one`,
  )
}
