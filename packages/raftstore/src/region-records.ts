import type { KvEngine, Region } from '@stratakv/core'
import { isRegionStateKey, regionStatesEnd, regionStatesStart } from './keys.ts'
import { decodeRegionRecord, type RegionRecord } from './state-records.ts'

/**
 * Loads the regions with a replica on this store, by ascending id. Omits regions with a partly applied Raft snapshot;
 * the store finishes applying those when it next starts. @throws RAFTSTORE_STATE_RECORD
 */
export async function loadRegions(engine: KvEngine): Promise<Region[]> {
  const records = await loadRegionRecords(engine)
  return records.filter(({ state }) => state === 'normal' || state === 'merging').map(({ region }) => region)
}

/** The records of all regions, including tombstones, by ascending id. @throws RAFTSTORE_STATE_RECORD */
export async function loadRegionRecords(engine: KvEngine): Promise<RegionRecord[]> {
  const records: RegionRecord[] = []
  const cursor = engine.iterate('raft', { lowerBound: regionStatesStart, upperBound: regionStatesEnd })
  try {
    for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
      if (isRegionStateKey(cursor.key)) records.push(decodeRegionRecord(cursor.key, cursor.value))
    }
  } finally {
    cursor.close()
  }
  return records
}
