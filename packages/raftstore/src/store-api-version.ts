import type { ApiVersionName, KvEngine, RaftLogEngine } from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import { decodeEntry } from '@stratakv/raft/wire'
import { apiVersionSwitchError } from './errors.ts'
import { dataMaxKey, dataMinKey, originKey } from './keys.ts'
import { loadRegionRecords } from './region-records.ts'
import { loadReplica } from './replica/load-replica.ts'
import { decodeCommand } from './wire/command-codec.ts'

/**
 * Checks that a store that switches to another API version has no data. TiKV (`src/server/node.rs`) allows a switch
 * between V1 and V2 if all keys start with `m` or `t`, which it takes for TiDB's. An application's keys can start with
 * these letters too, and its clients would no longer find them.
 *
 * If `logEngine` is given, the unapplied writes in the Raft log are checked too, because the engine may lack them after
 * a crash.
 *
 * @throws RAFTSTORE_API_VERSION_SWITCH with one of the store's keys
 */
export async function checkApiVersionSwitch(
  engine: KvEngine,
  from: ApiVersionName,
  to: ApiVersionName,
  logEngine?: RaftLogEngine,
): Promise<void> {
  if (from === to) return
  const key = (await firstStoredKey(engine)) ?? (logEngine && (await firstUnappliedKey(engine, logEngine)))
  if (key !== undefined) throw apiVersionSwitchError(from, to, key)
}

/** The first data key of the first column family that has one. */
export async function firstStoredKey(engine: KvEngine): Promise<Uint8Array | undefined> {
  for (const cf of ['default', 'lock', 'write'] as const) {
    const bounds = { lowerBound: dataMinKey, upperBound: dataMaxKey }
    const cursor = engine.iterate(cf, { ...bounds, keysOnly: true, expectedCount: 1 })
    try {
      if (await cursor.seekToFirst()) return new Uint8Array(originKey(cursor.key))
    } finally {
      cursor.close()
    }
  }
  return undefined
}

/** The key of a write that is in the Raft log and not yet in the engine. */
async function firstUnappliedKey(engine: KvEngine, logEngine: RaftLogEngine): Promise<Uint8Array | undefined> {
  const records = new Map((await loadRegionRecords(engine)).map((record) => [record.region.id, record]))
  for (const regionId of logEngine.regions()) {
    const record = records.get(regionId)
    const [first, last] = [logEngine.firstIndex(regionId), logEngine.lastIndex(regionId)]
    // Skip destroyed replicas. Also skip replicas that are applying a snapshot: it replaces their data, and their log
    // starts after it.
    if (first === undefined || record?.state === 'tombstone' || record?.state === 'applying') continue
    // A region has no record if the engine has also lost the split that created it.
    const replica = record && (await loadReplica(engine, logEngine, record))
    const entries: readonly Entry[] =
      replica?.entries ?? (await logEngine.entries(regionId, first, last! + 1)).map(decodeEntry)
    for (const { index, type, data } of entries) {
      if (index <= (replica?.progress.applied.index ?? 0) || type !== 'normal' || data.length === 0) continue
      const { body } = decodeCommand(data)
      if (body.type !== 'write') continue
      for (const change of body.changes) if (change.type === 'put') return change.key
    }
  }
  return undefined
}
