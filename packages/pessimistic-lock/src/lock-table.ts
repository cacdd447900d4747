import {
  keyInRange,
  type MemoryLockEntry,
  type MemoryLocks,
  type MemoryLockTable,
  type Modify,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  type Telemetry,
  type Term,
  type WriteBeforeHandover,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { encodeLock, lockFromMemory } from '@stratakv/mvcc'
import { LockMap, LockMemoryTracker } from './lock-map.ts'
import { type AcquireLocks, LeaderRegion, staleLocks } from './region-locks.ts'

// In-memory locks must move with their region, but are not in its Raft log. The list below covers the possible races.
// "Handover" means a leader transfer or a merge, before which the locks are persisted through Raft. TiKV's
// components/raftstore/src/store/txn_ext.rs solves the same problem across threads. Here, a removal starts in the same
// synchronous step that proposes its write.
//
// - A removal is proposed, then the region is handed over. The removal precedes the locks that the handover writes to
//   the log, so it would not remove them. Therefore the handover skips a lock while its removal is in flight. If the
//   removal is then rejected, the next leader lacks the lock. Losing a lock is safe: see MemoryLocks.
// - The region is handed over, then a removal is proposed. The removal follows the lock in the log and deletes it on
//   disk.
// - A lock is acquired during a handover, too late to be included. The table rejects it, so the command that
//   acquires it writes it through Raft instead.
// - A handover is aborted. The locks are then both in memory and on disk. Readers check memory first, which has the
//   newer locks. This is harmless because every removal also deletes the lock on disk.
// - A removal is proposed, then the region splits. The removal succeeds or is rejected, depending on which is first in
//   the log. It may finish after the lock has moved to a new region, so it references the lock rather than the region.
// - A region splits during a handover. The new regions are not being handed over, and accept locks as soon as this
//   store leads them.
// - Another store becomes a new region's first leader. The locks moved to that region are then stale. They are dropped
//   at the next event for that region, or when the memory is needed.
// - The store loses and regains leadership. Meanwhile another leader may have removed locks or granted them to other
//   transactions, so all locks are dropped when leadership ends. A removal that finishes later is a no-op.
// - A command with an older snapshot looks up a lock after one of these changes. A "no lock" result might be wrong,
//   so the command gets a region error.

/** The components that a lock table uses. */
export interface LockTableDeps {
  readonly telemetry: Telemetry
}

/**
 * Sizes are counted as in TiKV: the encoded key, the primary key, and 48 bytes for each lock. The actual memory usage
 * of a lock in Node.js is several times higher: see this package's README.
 */
export interface LockTableOptions {
  /**
   * Maximum size of the locks in one region. Locks that would exceed the limit are rejected, and the caller writes them
   * to disk instead. Default: 512 KiB.
   */
  readonly maxRegionBytes?: number
  /** Maximum size of the locks in all regions together. Default: 100 MiB. */
  readonly maxTotalBytes?: number
  /**
   * Maximum size (keys and values) of one write that persists locks before a handover. Keep it well below the store's
   * limit for a Raft entry. Default: 512 KiB.
   */
  readonly maxWriteBytes?: number
}

const defaultMaxRegionBytes = 512 * 1024

const lockTableDepsCheck = is.object<LockTableDeps>({ telemetry: is.telemetry })
const lockTableOptionsCheck = is.options<LockTableOptions>({
  maxRegionBytes: is.nonNegative,
  maxTotalBytes: is.nonNegative,
  maxWriteBytes: is.nonNegative,
})

/**
 * Creates the in-memory pessimistic lock table of one store. Its `observer` must be registered with the store before
 * the first snapshot. The table only stores locks, and checks no conflicts. To take locks, use {@link KeyLocks}.
 *
 * @example
 * ```ts
 * import { emptyBytes, noTelemetry } from '@stratakv/core'
 * import { createLockTable } from '@stratakv/pessimistic-lock'
 *
 * const table = createLockTable({ telemetry: noTelemetry() })
 * const epoch = { confVer: 1, version: 1 }
 * const region = { id: 1, startKey: emptyBytes, endKey: emptyBytes, epoch, peers: [] }
 * const term = 6
 * table.observer.onBecomeLeader?.(region, term, true)
 *
 * const key = new TextEncoder().encode('seat 12')
 * const lock = { primary: key, ttlMs: 500, startTs: 1n, forUpdateTs: 1n, minCommitTs: 2n }
 * const locks = table.forRegion(region, term)
 * if (locks.get(key) === undefined) console.log(locks.acquire([{ key, lock }]))
 * ```
 */
export function createLockTable(deps: LockTableDeps, options: LockTableOptions = {}): MemoryLockTable {
  checkArgument('deps', deps, lockTableDepsCheck)
  checkArgument('options', options, lockTableOptionsCheck)
  const { telemetry } = deps
  const {
    maxRegionBytes = defaultMaxRegionBytes,
    maxTotalBytes = 100 * 1024 * 1024,
    maxWriteBytes = 512 * 1024,
  } = options
  const acquireCounter = telemetry.counter({
    name: 'tikv_in_memory_pessimistic_locking',
    help: 'In-memory pessimistic lock requests by result: success, or full if the memory limit was reached.',
    labels: ['result'],
  })
  const memory = new LockMemoryTracker(
    telemetry.gauge({
      name: 'tikv_pessimistic_lock_memory_size',
      help: 'Size of the pessimistic locks in memory, in bytes.',
    }),
  )
  const leaderRegions = new Map<RegionId, LeaderRegion>()
  /**
   * Locks that a split has moved to new regions. They are kept here until this store becomes the leader of those
   * regions.
   */
  const unclaimed = new Map<RegionId, LockMap>()

  const acquire: AcquireLocks = (entries, locks) => {
    const growthBytes = entries.growthBytes(locks)
    if (memory.usedBytes + growthBytes > maxTotalBytes) for (const regionId of unclaimed.keys()) dropUnclaimed(regionId)
    if (entries.bytes + growthBytes > maxRegionBytes || memory.usedBytes + growthBytes > maxTotalBytes) {
      acquireCounter.add(1, 'full')
      return 'rejected'
    }
    for (const entry of locks) entries.put(entry)
    acquireCounter.add(1, 'success')
    return 'acquired'
  }

  function dropUnclaimed(regionId: RegionId): void {
    unclaimed.get(regionId)?.clear()
    unclaimed.delete(regionId)
  }

  function onLeadershipLost({ id }: Region): void {
    const state = leaderRegions.get(id)
    if (state === undefined) return
    state.leadership = 'deposed'
    state.entries.clear()
    leaderRegions.delete(id)
  }

  function moveToSplitRegions({ region, entries }: LeaderRegion, created: readonly Region[]): void {
    for (const entry of [...entries.all()]) {
      const { key } = entry
      if (keyInRange(key, region.startKey, region.endKey)) continue
      const target = created.find(({ startKey, endKey }) => keyInRange(key, startKey, endKey))
      if (target === undefined) {
        entries.delete(entry)
        continue
      }
      const targetLocks = unclaimed.get(target.id) ?? new LockMap(memory)
      unclaimed.set(target.id, targetLocks)
      entries.moveTo(targetLocks, entry)
    }
  }

  const observer: RegionObserver = {
    onBecomeLeader(region: Region, term: Term, isFirstLeader: boolean) {
      onLeadershipLost(region)
      if (!isFirstLeader) dropUnclaimed(region.id)
      const entries = unclaimed.get(region.id) ?? new LockMap(memory)
      unclaimed.delete(region.id)
      leaderRegions.set(region.id, new LeaderRegion(region, term, entries, acquire))
    },

    onLoseLeadership: onLeadershipLost,

    onRegionChange(change: RegionChange) {
      const { region } = change
      // A region can change only while it has a leader. If its locks are still unclaimed, that leader was another
      // store, so the locks are stale.
      dropUnclaimed(region.id)
      if (change.type === 'merge') dropUnclaimed(change.source.id)
      const leaderRegion = leaderRegions.get(region.id)
      if (leaderRegion === undefined) return
      leaderRegion.region = region
      if (change.type === 'split') moveToSplitRegions(leaderRegion, change.created)
    },

    beforeHandover({ id }: Region, write: WriteBeforeHandover) {
      const state = leaderRegions.get(id)
      if (state === undefined) return
      state.leadership = 'handing-over'
      // All writes are proposed synchronously, so they are in the log of this term. A removal that starts later
      // follows them in the log.
      const writes = buildLockWrites(state.entries, maxWriteBytes).map(write)
      return writes.length === 0 ? undefined : Promise.all(writes).then(() => {})
    },

    onHandoverAborted({ id }: Region) {
      const state = leaderRegions.get(id)
      if (state !== undefined) state.leadership = 'leading'
    },
  }

  const allLockMaps = () => [...[...leaderRegions.values()].map((region) => region.entries), ...unclaimed.values()]

  return {
    observer,

    forRegion(region: Region, term: Term): MemoryLocks {
      const leaderRegion = leaderRegions.get(region.id)
      return leaderRegion?.term === term ? leaderRegion.locksFor(region) : staleLocks
    },

    removeRange(start: Uint8Array, end: Uint8Array): void {
      for (const entries of allLockMaps()) {
        for (const entry of [...entries.all()]) if (keyInRange(entry.key, start, end)) entries.delete(entry)
      }
    },

    memoryUsage() {
      const bytes = allLockMaps().reduce((sum, entries) => sum + entries.memoryBytes, 0)
      return [{ owner: 'locks-pessimistic', space: 'js', bytes }]
    },

    locks: () =>
      [...leaderRegions].flatMap(([regionId, { entries }]) =>
        [...entries.all()].map(({ key, lock }: MemoryLockEntry) => ({ regionId, key, lock })),
      ),
  }
}

/**
 * Encodes the locks for the lock column family, in batches of bounded size. Locks whose removal is in flight are
 * skipped.
 */
function buildLockWrites(entries: LockMap, maxWriteBytes: number): readonly (readonly Modify[])[] {
  const writes: Modify[][] = []
  let writeBytes = Number.POSITIVE_INFINITY
  for (const { key, lock, removalCount } of entries.all()) {
    if (removalCount > 0) continue
    const value = encodeLock(lockFromMemory(lock))
    writeBytes += key.length + value.length
    if (writeBytes > maxWriteBytes) {
      writes.push([])
      writeBytes = key.length + value.length
    }
    writes.at(-1)!.push({ type: 'put', cf: 'lock', key, value })
  }
  return writes
}
