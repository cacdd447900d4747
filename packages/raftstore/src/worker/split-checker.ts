import { type ColumnFamily, compareBytes, type EngineReader, type KvEngine, type Region } from '@stratakv/core'
import { dataEndKey, dataKey, originKey } from '../keys.ts'
import { snapshotColumnFamilies } from '../snapshot/snapshot-format.ts'
import type { MeasuredSize } from './region-stats.ts'

export interface SplitCheckOptions {
  /** `coprocessor.region-split-size`: target size of the regions that a split produces. */
  readonly splitBytes: number
  /**
   * `coprocessor.region-max-size`: size at which a region is split. The last region of a split may also be this large.
   */
  readonly maxBytes: number
  /**
   * `coprocessor.region-split-keys` and `region-max-keys`: the equivalents of `splitBytes` and `maxBytes`, as numbers
   * of entries in the write column family.
   */
  readonly splitKeys: number
  readonly maxKeys: number
  /** `coprocessor.batch-split-limit`: maximum number of split keys in one split. */
  readonly maxSplitKeyCount: number
}

export interface SplitCheckResult extends MeasuredSize {
  /** Split keys in ascending order; empty if the region is within the limits. */
  readonly splitKeys: readonly Uint8Array[]
  /** Sizes between the split keys, assuming that the other column families are distributed like the one that determined them. */
  readonly parts: readonly MeasuredSize[]
}

/** A candidate split key, with the size of one column family's data from the region's start up to `key`. */
interface SplitPoint extends MeasuredSize {
  readonly key: Uint8Array
}

interface ColumnFamilyScan extends MeasuredSize {
  readonly points: readonly SplitPoint[]
}

/** The scan yields after this many entries, so that a large region does not block the event loop. */
const entriesPerYield = 2_000

/**
 * Scans a region and picks its split keys. All column families count towards the region's size, and the largest
 * determines where a region that is too large is split. Only the write column family counts towards its keys, and
 * determines where a region with too many keys is split. `yieldToEventLoop` is awaited periodically. (TiKV
 * components/raftstore/src/coprocessor/split_check/size.rs, keys.rs.)
 */
export async function scanForSplit(
  engine: EngineReader,
  region: Region,
  options: SplitCheckOptions,
  yieldToEventLoop: () => Promise<void>,
): Promise<SplitCheckResult> {
  const scans: ColumnFamilyScan[] = []
  for (const cf of snapshotColumnFamilies)
    scans.push(await scanColumnFamily(engine, cf, region, options, yieldToEventLoop))
  const sum = (field: keyof MeasuredSize) => scans.reduce((total, scan) => total + scan[field], 0)
  const total = { sizeBytes: sum('sizeBytes'), entryCount: sum('entryCount'), keyCount: sum('keyCount') }

  const largest = scans.reduce((found, scan) => (scan.sizeBytes > found.sizeBytes ? scan : found))
  const isSplitBySize = total.sizeBytes >= options.maxBytes && largest.points.length > 0
  const guide = isSplitBySize ? largest : scans.find(({ keyCount }) => keyCount >= options.maxKeys)
  if (guide === undefined) return { ...total, splitKeys: [], parts: [total] }

  const points = chooseSplitPoints(guide, region.startKey, options)
  const parts = [...points, guide].map((end, index) => {
    const shareOf = (field: keyof MeasuredSize) => (end[field] - (points[index - 1]?.[field] ?? 0)) / guide[field]
    return {
      sizeBytes: Math.round(total.sizeBytes * shareOf('sizeBytes')),
      entryCount: Math.round(total.entryCount * shareOf('entryCount')),
      keyCount: Math.round(total.keyCount * shareOf('entryCount')),
    }
  })
  return { ...total, splitKeys: points.map(({ key }) => key), parts }
}

async function scanColumnFamily(
  engine: EngineReader,
  cf: ColumnFamily,
  { startKey, endKey }: Region,
  { splitBytes, splitKeys }: SplitCheckOptions,
  yieldToEventLoop: () => Promise<void>,
): Promise<ColumnFamilyScan> {
  const cursor = engine.iterate(cf, { lowerBound: dataKey(startKey), upperBound: dataEndKey(endKey) })
  const points: SplitPoint[] = []
  let sizeBytes = 0
  let entryCount = 0
  let keyCount = 0
  try {
    for (let found = cursor.seekToFirst(); found === true || (await found); found = cursor.next()) {
      const last = points.at(-1)
      if (sizeBytes - (last?.sizeBytes ?? 0) >= splitBytes || keyCount - (last?.keyCount ?? 0) >= splitKeys)
        points.push({ key: truncateTimestamp(originKey(cursor.key)), sizeBytes, entryCount, keyCount })
      sizeBytes += cursor.key.length + cursor.value.length
      if (cf === 'write') keyCount++
      if (++entryCount % entriesPerYield === 0) await yieldToEventLoop()
    }
  } finally {
    cursor.close()
  }
  return { points, sizeBytes, entryCount, keyCount }
}

function chooseSplitPoints(
  { points, sizeBytes, keyCount }: ColumnFamilyScan,
  startKey: Uint8Array,
  { maxBytes, splitBytes, maxKeys, splitKeys, maxSplitKeyCount }: SplitCheckOptions,
): SplitPoint[] {
  const candidates = points.slice(0, maxSplitKeyCount)
  const last = candidates.at(-1)
  // Drop the last split key if it would leave a small final region.
  const isSmallTail = (tail: number, size: number, max: number): boolean => tail + size < max
  if (
    candidates.length > 1 &&
    last !== undefined &&
    isSmallTail(sizeBytes - last.sizeBytes, splitBytes, maxBytes) &&
    isSmallTail(keyCount - last.keyCount, splitKeys, maxKeys)
  ) {
    candidates.pop()
  }

  const chosen: SplitPoint[] = []
  // Skip split keys that are not greater than the previous boundary. This can happen because a region boundary can be
  // any byte string, so a region may start between two MVCC versions of a key. With its timestamp stripped, that key
  // sorts before the region's start key.
  for (const point of candidates) if (compareBytes(point.key, chosen.at(-1)?.key ?? startKey) > 0) chosen.push(point)
  return chosen
}

/** The engine's estimate of a region's size on disk, after any compression. Reads no data. */
export async function estimateSizeBytes(engine: KvEngine, { startKey, endKey }: Region): Promise<number> {
  const [start, end] = [dataKey(startKey), dataEndKey(endKey)]
  const sizes = await Promise.all(snapshotColumnFamilies.map((cf) => engine.approximateSizeBytes(cf, start, end)))
  return sizes.reduce((sum, bytes) => sum + bytes, 0)
}

/** The key in the middle of a region, by size; `undefined` when no key can split the region. */
export async function findMiddleKey(
  engine: EngineReader,
  region: Region,
  yieldToEventLoop: () => Promise<void>,
): Promise<Uint8Array | undefined> {
  const noLimit = Number.POSITIVE_INFINITY
  const unlimited = {
    splitBytes: noLimit,
    maxBytes: noLimit,
    splitKeys: noLimit,
    maxKeys: noLimit,
    maxSplitKeyCount: 0,
  }
  const { sizeBytes } = await scanForSplit(engine, region, unlimited, yieldToEventLoop)
  const halfSplitOptions = {
    ...unlimited,
    splitBytes: Math.max(1, Math.ceil(sizeBytes / 2)),
    maxBytes: 0,
    maxSplitKeyCount: 1,
  }
  return (await scanForSplit(engine, region, halfSplitOptions, yieldToEventLoop)).splitKeys[0]
}

/**
 * The first stored key from `position` on that can split the region. A key from a request cannot be used as it is:
 * clients decode region boundaries, and all versions of a key must stay in one region.
 */
export async function findSplitKeyFrom(
  engine: EngineReader,
  { startKey, endKey }: Region,
  position: Uint8Array,
): Promise<Uint8Array | undefined> {
  const keys: Uint8Array[] = []
  for (const cf of snapshotColumnFamilies) {
    const cursor = engine.iterate(cf, {
      lowerBound: dataKey(position),
      upperBound: dataEndKey(endKey),
      keysOnly: true,
      expectedCount: 1,
    })
    try {
      if (await cursor.seekToFirst()) keys.push(new Uint8Array(truncateTimestamp(originKey(cursor.key))))
    } finally {
      cursor.close()
    }
  }
  return keys.filter((key) => compareBytes(key, startKey) > 0).sort(compareBytes)[0]
}

const memcomparableGroupBytes = 8
const timestampBytes = 8

/**
 * Strips the timestamp from a transactional key, so that all its versions stay in one region. Other keys are returned
 * unchanged.
 */
function truncateTimestamp(key: Uint8Array): Uint8Array {
  for (let end = memcomparableGroupBytes + 1; end <= key.length; end += memcomparableGroupBytes + 1) {
    const marker = key[end - 1]!
    if (marker === 0xff) continue
    const padding = 0xff - marker
    if (padding > memcomparableGroupBytes || key.length - end !== timestampBytes) return key
    return key.subarray(end - 1 - padding, end - 1).every((byte) => byte === 0) ? key.subarray(0, end) : key
  }
  return key
}
