import {
  type ApiVersionName,
  type ColumnFamily,
  emptyBytes,
  type KvEngine,
  keyInRange,
  type RaftLogEngine,
} from '@stratakv/core'
import { ApiVersionSwitchError } from './errors.ts'
import { dataEndKey, dataKey, originKey } from './keys.ts'
import { loadRegionRecords } from './region-records.ts'
import { loadReplica } from './replica/load-replica.ts'
import { decodeCommand } from './wire/command-codec.ts'

const dataColumnFamilies: readonly ColumnFamily[] = ['default', 'lock', 'write']

/**
 * The key ranges outside TiDB's data. TiDB's keys begin with `m` or `t` and are encoded identically in V1 and V2. An
 * empty end key means unbounded.
 */
const nonTidbRanges: readonly (readonly [Uint8Array, Uint8Array])[] = [
  [emptyBytes, Uint8Array.of(0x6d)],
  [Uint8Array.of(0x6e), Uint8Array.of(0x74)],
  [Uint8Array.of(0x75), emptyBytes],
]
const allKeys: typeof nonTidbRanges = [[emptyBytes, emptyBytes]]

/**
 * Checks that a store can switch to another API version without misreading any data. By TiKV's rule
 * (`src/server/node.rs`), only TiDB data is encoded identically in V1 and V2. V1 with TTL shares no encoding with the
 * other versions.
 *
 * If `logEngine` is given, the unapplied writes in the Raft log are checked too, because the engine may lack them after
 * a crash.
 *
 * @throws ApiVersionSwitchError with the first incompatible key
 */
export async function checkApiVersionSwitch(
  engine: KvEngine,
  from: ApiVersionName,
  to: ApiVersionName,
  logEngine?: RaftLogEngine,
): Promise<void> {
  if (from === to) return
  const ranges = from === 'V1ttl' || to === 'V1ttl' ? allKeys : nonTidbRanges
  if (logEngine !== undefined) {
    for (const key of await unappliedKeys(engine, logEngine)) {
      if (ranges.some(([start, end]) => keyInRange(key, start, end))) throw new ApiVersionSwitchError(from, to, key)
    }
  }
  for (const cf of dataColumnFamilies) {
    for (const [start, end] of ranges) {
      const cursor = engine.iterate(cf, {
        lowerBound: dataKey(start),
        upperBound: dataEndKey(end),
        keysOnly: true,
        expectedCount: 1,
      })
      try {
        if (await cursor.seekToFirst()) throw new ApiVersionSwitchError(from, to, originKey(cursor.key))
      } finally {
        cursor.close()
      }
    }
  }
}

/** The keys of all writes that are in the Raft log and not yet in the engine. */
async function unappliedKeys(engine: KvEngine, logEngine: RaftLogEngine): Promise<Uint8Array[]> {
  const keys: Uint8Array[] = []
  for (const record of await loadRegionRecords(engine)) {
    // Skip destroyed replicas. Also skip replicas that are applying a snapshot: it replaces their data, and their log
    // starts after it.
    if (record.state === 'tombstone' || record.state === 'applying') continue
    const { entries, progress } = await loadReplica(engine, logEngine, record)
    for (const { index, type, data } of entries) {
      if (index <= progress.applied.index || type !== 'normal' || data.length === 0) continue
      const { body } = decodeCommand(data)
      if (body.type !== 'write') continue
      for (const change of body.changes) if (change.type === 'put') keys.push(change.key)
    }
  }
  return keys
}
