import type { KvEngine, RaftLogEngine, Region } from '@stratakv/core'
import { stateRecordError } from '../errors.ts'
import { applyStateKey, regionStateKey } from '../keys.ts'
import { type ApplySnapshotDeps, deleteData, deleteStaleData, finishSnapshot } from '../snapshot/apply-snapshot.ts'
import {
  decodeApplyState,
  decodeRaftState,
  encodeRegionState,
  type RegionRecord,
  raftStateKey,
} from '../state-records.ts'

export interface DestroyReplicaDeps {
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
}

/**
 * Removes the state, the log and the data of a replica, and leaves a tombstone. The tombstone is written first, so that
 * startup can finish the removal after a crash. `region` must include the replica's own peer. `hasData` is false for an
 * uninitialized replica.
 */
export async function destroyReplica(
  { engine, logEngine }: DestroyReplicaDeps,
  region: Region,
  hasData: boolean,
): Promise<void> {
  await engine.write(
    [
      { type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region, 'tombstone') },
      { type: 'delete', cf: 'raft', key: applyStateKey(region.id) },
    ],
    { sync: true },
  )
  await logEngine.write([{ type: 'clean', regionId: region.id }], { sync: true })
  if (hasData) await deleteData(engine, region)
}

/** Finishes the snapshot applications and replica removals that a crash interrupted. */
export async function recoverInterruptedOperations(
  deps: ApplySnapshotDeps,
  records: readonly RegionRecord[],
): Promise<void> {
  const { engine, logEngine } = deps
  for (const { state, region } of records) {
    const { id } = region
    if (state === 'tombstone') {
      // Other regions may own the tombstone's range by now, so its data is left to `deleteStaleData`. The log engine
      // is cleaned only if the region has a log there: a hard state without a log may hold the vote of a newer,
      // uninitialized peer.
      const raftRecord = await logEngine.get(id, raftStateKey)
      if (
        logEngine.lastIndex(id) !== undefined ||
        (raftRecord !== undefined && decodeRaftState(raftRecord).lastIndex > 0)
      ) {
        await logEngine.write([{ type: 'clean', regionId: id }], { sync: true })
      }
      continue
    }

    if (state !== 'applying') continue
    const record = await engine.get('raft', applyStateKey(id))
    if (record === undefined)
      throw stateRecordError(applyStateKey(id), 'the region is applying a snapshot but has no apply state')
    const { applied } = decodeApplyState(applyStateKey(id), record)
    const raftRecord = await logEngine.get(id, raftStateKey)
    const { term, vote } = raftRecord === undefined ? { term: 0, vote: 0 } : decodeRaftState(raftRecord).hardState
    const hardState =
      term >= applied.term
        ? { term, vote, commit: applied.index }
        : { term: applied.term, vote: 0, commit: applied.index }
    await finishSnapshot(deps, { region, position: applied, hardState })
  }

  await deleteStaleData(
    engine,
    records.filter(({ state }) => state !== 'tombstone').map(({ region }) => region),
  )
  // The leader resends any snapshot that Raft had not accepted yet.
  await deps.snapshotFiles.removeAll()
}
