import {
  type ColumnFamily,
  compareBytes,
  type KeyRange,
  type KvEngine,
  type Region,
  type RegionId,
} from '@stratakv/core'
import { dataEndKey, dataKey } from '../keys.ts'
import type { ReplicaTable } from './replica-table.ts'
import { type DeletedKeys, estimateDeletion, type SpaceReclaimer } from './space-reclaimer.ts'

export interface DeletionsDeps {
  readonly engine: KvEngine
  readonly replicas: ReplicaTable
  readonly spaceReclaimer: SpaceReclaimer
}

/** Accounts for deleted keys, so that their ranges are compacted and their regions are measured again. */
export class Deletions {
  readonly #deps: DeletionsDeps

  constructor(deps: DeletionsDeps) {
    this.#deps = deps
  }

  record(regionId: RegionId, deleted: DeletedKeys): void {
    this.#deps.spaceReclaimer.recordDeletes(regionId, deleted)
    this.#deps.replicas.get(regionId)?.traffic.recordDeletes(deleted.keyCount)
  }

  /** For a region whose data is deleted, because its replica was removed or a snapshot has replaced it. */
  recordCleared(region: Region): void {
    const { engine, spaceReclaimer } = this.#deps
    for (const cf of ['default', 'write'] as const)
      spaceReclaimer.recordDeletes(region.id, estimateDeletion(engine, cf, dataRangeOf(region)))
  }

  /** For writes on a nearly full disk, which may be deletion markers: see `SpaceReclaimer.recordWrites`. */
  recordWrites(region: Region): void {
    this.#deps.spaceReclaimer.recordWrites(region.id, dataRangeOf(region))
  }

  /** See `RaftStore.destroyRange`. Acknowledged writes must be in the engine. */
  async destroyRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    const { engine, replicas } = this.#deps
    // Delete one region at a time: the range can be arbitrarily large, and an engine may block other writes during
    // each call.
    const regions = [...replicas.values()]
      .filter(({ isInitialized }) => isInitialized)
      .map(({ region }) => region)
      .filter(({ startKey }) => end.length === 0 || compareBytes(startKey, end) < 0)
      .sort((left, right) => compareBytes(left.startKey, right.startKey))

    let from = start
    const deleteUpTo = async (to: Uint8Array, regionId: RegionId, sync: boolean) => {
      const deleted = estimateDeletion(engine, cf, { start: dataKey(from), end: dataEndKey(to) })
      await engine.deleteRange(cf, deleted.start, deleted.end, { sync })
      this.record(regionId, deleted)
      from = to
    }
    for (const [index, { startKey }] of regions.entries())
      if (compareBytes(from, startKey) < 0) await deleteUpTo(startKey, regions[index - 1]?.id ?? 0, false)
    await deleteUpTo(end, regions.at(-1)?.id ?? 0, true)
  }
}

function dataRangeOf({ startKey, endKey }: Region): KeyRange {
  return { start: dataKey(startKey), end: dataEndKey(endKey) }
}
