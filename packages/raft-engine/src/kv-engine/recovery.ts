import {
  type EngineIterator,
  type KvEngine,
  type LogIndex,
  RaftLogCorruptionError,
  type RaftLogValue,
  type RegionId,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import {
  decodeFirstIndex,
  decodeKey,
  entriesEnd,
  entryKey,
  firstIndexKey,
  type RaftKey,
  raftKeysEnd,
  raftKeysStart,
} from './raft-keys.ts'
import type { RegionLog } from './region-log.ts'

/**
 * Read-ahead hint for the iterator, in keys. A region with at most this many key-value pairs is recovered in three
 * seeks.
 */
const expectedValueCount = 4

/** The stored state of a region. */
interface RecoveredRegion {
  /**
   * The engine has the entries `[firstIndex, endIndex)`. Those below `firstValidIndex`, from the first-index record, are
   * compacted but not yet deleted.
   */
  readonly firstIndex: LogIndex
  readonly endIndex: LogIndex
  readonly firstValidIndex: LogIndex | undefined
  readonly values: ReadonlyMap<string, RaftLogValue>
}

/**
 * Loads all regions, with a few seeks each regardless of log length. Also completes interrupted log compactions.
 *
 * @throws RaftLogCorruptionError
 */
export async function recoverRegions(engine: KvEngine, name: string): Promise<Map<RegionId, RegionLog>> {
  const logs = new Map<RegionId, RegionLog>()
  const unfinishedCompactions: {
    readonly regionId: RegionId
    readonly from: LogIndex
    readonly firstValidIndex: LogIndex
  }[] = []

  const iterator = engine.iterate('raft', {
    lowerBound: raftKeysStart,
    upperBound: raftKeysEnd,
    expectedCount: expectedValueCount,
  })
  try {
    let found = await iterator.seekToFirst()
    while (found) {
      const key = decodeKey(iterator.key)
      if (key.kind === 'foreign') {
        found = await iterator.next()
        continue
      }

      const { firstIndex, endIndex, firstValidIndex, values } = await readRegion(iterator, key, name)
      if (firstValidIndex !== undefined)
        unfinishedCompactions.push({
          regionId: key.regionId,
          from: Math.min(firstIndex, firstValidIndex),
          firstValidIndex,
        })
      const start = Math.min(Math.max(firstIndex, firstValidIndex ?? 0), endIndex)
      if (start < endIndex || values.size > 0) logs.set(key.regionId, { firstIndex: start, endIndex, values })
      found = iterator.valid
    }
  } finally {
    iterator.close()
  }

  for (const { regionId, from, firstValidIndex } of unfinishedCompactions)
    await finishCompaction(engine, regionId, from, firstValidIndex)
  return logs
}

/** Completes a log compaction: deletes the entries below `firstValidIndex`, and then the first-index record. */
export async function finishCompaction(
  engine: KvEngine,
  regionId: RegionId,
  from: LogIndex,
  firstValidIndex: LogIndex,
): Promise<void> {
  // The deletion of the entries must be durable before the first-index record is deleted. Otherwise a crash could leave
  // compacted entries without a first-index record, and recovery would treat them as valid.
  await engine.deleteRange('raft', entryKey(regionId, from), entryKey(regionId, firstValidIndex), {
    sync: engine.supports.durable,
  })
  await engine.write([{ type: 'delete', cf: 'raft', key: firstIndexKey(regionId) }], { sync: false })
}

/** Reads one region. `iterator` must be positioned at its first key, and is left at the first key after it. */
async function readRegion(
  iterator: EngineIterator,
  first: Exclude<RaftKey, { kind: 'foreign' }>,
  name: string,
): Promise<RecoveredRegion> {
  const { regionId } = first
  let [firstIndex, endIndex] = [0, 0]
  if (first.kind === 'entry') {
    firstIndex = first.index
    const upperBound = entriesEnd(regionId)
    await iterator.seekForPrev(upperBound)
    // If the region has a Raft state, its key equals `upperBound`, so the seek lands on it. Step back to the last
    // entry.
    if (iterator.valid && decodeKey(iterator.key).kind !== 'entry') await iterator.prev()
    const last = iterator.valid ? decodeKey(iterator.key) : first
    if (last.kind !== 'entry' || last.regionId !== regionId) {
      throw new RaftLogCorruptionError(name, undefined, `region ${regionId}: unexpected key among its entries`)
    }
    endIndex = last.index + 1
    await iterator.seek(upperBound)
  }

  let firstValidIndex: LogIndex | undefined
  const values = new Map<string, RaftLogValue>()
  for (; iterator.valid; await iterator.next()) {
    const key = decodeKey(iterator.key)
    if (key.kind === 'foreign') continue
    if (key.regionId !== regionId) break
    if (key.kind === 'value') values.set(toHex(key.key), [key.key, new Uint8Array(iterator.value)])
    if (key.kind !== 'first-index') continue
    firstValidIndex = decodeFirstIndex(iterator.value)
    if (firstValidIndex === undefined) {
      throw new RaftLogCorruptionError(
        name,
        undefined,
        `region ${regionId}: invalid stored first index ${toHex(iterator.value)}`,
      )
    }
  }
  return { firstIndex, endIndex, firstValidIndex, values }
}
