import {
  type ColumnFamily,
  compareBytes,
  emptyBytes,
  type KeyChange,
  type KvEngine,
  type RaftLogEngine,
  type Region,
  type RegionId,
} from '@stratakv/core'
import type { HardState } from '@stratakv/raft'
import { applyStateKey, dataEndKey, dataKey, regionStateKey, snapshotEpochKey } from '../keys.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import type { LogPosition } from '../region-state.ts'
import { encodeApplyState, encodeEpoch, encodeRaftState, encodeRegionState, raftStateKey } from '../state-records.ts'
import type { SnapshotFileStore, SnapshotKey } from './snapshot-file-store.ts'
import { pairBytes, snapshotColumnFamilies } from './snapshot-format.ts'

/** Writes the data of snapshots to the engine, as fast as flow control allows. */
export interface SnapshotWriter {
  /** A lower size limit than usual for the next batch, or `Infinity`. */
  readonly snapshotBatchBytes: number
  /** Not synced. Calls must not overlap. */
  writeSnapshotBatch(batch: readonly KeyChange[], bytes: number): Promise<void>
}

export interface ApplySnapshotDeps {
  /** Default: no flow control, as during startup. */
  readonly snapshotWriter?: SnapshotWriter
  readonly engine: KvEngine
  readonly logEngine: RaftLogEngine
  readonly snapshotFiles: SnapshotFileStore
  readonly onSnapshotCorrupted?: (regionId: RegionId, error: Error) => void
}

/** A Raft snapshot that a replica has accepted. */
export interface IncomingSnapshot {
  readonly region: Region
  readonly position: LogPosition
  readonly hardState: HardState
}

/**
 * A region that is removed from this store because a snapshot covers its range. On other stores, it has been
 * merged into `mergedInto`.
 */
export interface ReplacedRegion {
  readonly region: Region
  readonly mergedInto: Region
}

/** Approximate size limit of one batch written to the engine. */
const maxBatchBytes = 1024 * 1024

const directWriter = (engine: KvEngine): SnapshotWriter => ({
  snapshotBatchBytes: Number.POSITIVE_INFINITY,
  writeSnapshotBatch: (batch) => engine.write(batch, { sync: false }),
})

/**
 * Replaces a replica's data and log with a Raft snapshot. `oldRegion` is this store's previous metadata for the region,
 * if any. `replaced` lists the local regions that the snapshot replaces because they were merged on other stores.
 *
 * 1. Synced engine write: marks the region as `applying` at the snapshot's position, and writes tombstones for
 *    `replaced`.
 * 2. Synced log engine write: resets the region's log to start after that position.
 * 3. Engine writes: delete the data in the old and new ranges, and write the snapshot's data. A final synced write
 *    marks the region as `normal`.
 *
 * After a crash between these steps, startup calls {@link finishSnapshot}. That needs the snapshot file, so the file is
 * kept until the last step is done.
 *
 * Resolves to false if the file is corrupt or missing. The region then stays `applying`, without data but with its
 * range, term and vote, until another snapshot is applied. No committed entry is lost, because the snapshot was never
 * acknowledged and a quorum has the entries that it covers.
 */
export async function applySnapshot(
  deps: ApplySnapshotDeps,
  incoming: IncomingSnapshot,
  oldRegion: Region | undefined,
  replaced: readonly ReplacedRegion[],
): Promise<boolean> {
  const { region, position } = incoming
  const { engine } = deps
  await engine.write(
    [
      { type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region, 'applying') },
      {
        type: 'put',
        cf: 'raft',
        key: applyStateKey(region.id),
        value: encodeApplyState({ applied: position, truncated: position }),
      },
      ...replaced.flatMap(tombstoneChanges),
    ],
    { sync: true },
  )

  if (oldRegion !== undefined && oldRegion.peers.length > 0) await deleteData(engine, oldRegion)
  for (const source of replaced) await deleteData(engine, source.region)
  const cleanChanges = replaced.map((source) => ({ type: 'clean', regionId: source.region.id }) as const)
  if (cleanChanges.length > 0) await deps.logEngine.write(cleanChanges, { sync: true })

  return finishSnapshot(deps, incoming)
}

function tombstoneChanges({ region, mergedInto: target }: ReplacedRegion): KeyChange[] {
  const value = encodeRegionState(region, 'tombstone', { minIndex: 0, commit: 0, target })
  return [
    { type: 'put', cf: 'raft', key: regionStateKey(region.id), value },
    { type: 'delete', cf: 'raft', key: applyStateKey(region.id) },
  ]
}

/** Steps 2 and 3 of {@link applySnapshot}, with the same return value. Idempotent. */
export async function finishSnapshot(
  deps: ApplySnapshotDeps,
  { region, position, hardState }: IncomingSnapshot,
): Promise<boolean> {
  const { engine, logEngine, snapshotFiles } = deps
  const { index } = position
  const value = encodeRaftState({ hardState: { ...hardState, commit: index }, lastIndex: index })
  await logEngine.write(
    [
      { type: 'compact', regionId: region.id, index: index + 1 },
      { type: 'put', regionId: region.id, key: raftStateKey, value },
    ],
    { sync: true },
  )

  await deleteData(engine, region)
  const snapshotKey = { regionId: region.id, ...position }
  const records: KeyChange[] = [
    { type: 'put', cf: 'raft', key: snapshotEpochKey(region.id), value: encodeEpoch(region.epoch) },
  ]
  let isApplied = false
  try {
    await writeData(deps, snapshotKey, region)
    records.push({ type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region) })
    isApplied = true
  } catch (error) {
    if (!(error instanceof RaftstoreError && error.code === 'RAFTSTORE_SNAPSHOT_CORRUPTION')) throw error
    deps.onSnapshotCorrupted?.(region.id, error)
    await deleteData(engine, region)
  }

  // Syncing this write also makes all earlier ones durable.
  await engine.write(records, { sync: true })
  await snapshotFiles.remove(snapshotKey)
  return isApplied
}

/** Copies a snapshot's file into the engine. Not synced. @throws RAFTSTORE_SNAPSHOT_CORRUPTION */
async function writeData(
  { engine, snapshotFiles, snapshotWriter = directWriter(engine) }: ApplySnapshotDeps,
  snapshotKey: SnapshotKey,
  region: Region,
): Promise<void> {
  let batch: KeyChange[] = []
  let bytes = 0
  for await (const { cf, pairs } of snapshotFiles.read(snapshotKey, region)) {
    for (const pair of pairs) {
      batch.push({ type: 'put', cf, key: dataKey(pair.key), value: pair.value })
      bytes += pairBytes(pair)
      if (bytes < Math.min(maxBatchBytes, snapshotWriter.snapshotBatchBytes)) continue
      await snapshotWriter.writeSnapshotBatch(batch, bytes)
      batch = []
      bytes = 0
    }
  }
  if (batch.length > 0) await snapshotWriter.writeSnapshotBatch(batch, bytes)
}

/** Deletes all data in the range. Not synced. */
export async function deleteData(
  engine: KvEngine,
  { startKey, endKey }: Pick<Region, 'startKey' | 'endKey'>,
): Promise<void> {
  for (const cf of snapshotColumnFamilies as readonly ColumnFamily[]) {
    await engine.deleteRange(cf, dataKey(startKey), dataEndKey(endKey), { sync: false })
  }
}

/**
 * Deletes data that belongs to none of `regions`. A crash may leave such data behind. The next synced write makes the
 * deletion durable.
 */
export async function deleteStaleData(engine: KvEngine, regions: readonly Region[]): Promise<void> {
  const ordered = [...regions].sort((left, right) => compareBytes(left.startKey, right.startKey))
  let startKey = emptyBytes
  for (const region of ordered) {
    if (compareBytes(startKey, region.startKey) < 0) await deleteData(engine, { startKey, endKey: region.startKey })
    if (region.endKey.length === 0) return
    startKey = region.endKey
  }
  await deleteData(engine, { startKey, endKey: emptyBytes })
}
