import {
  checkArgument,
  is,
  keyInRange,
  type LockedInMemory,
  type MemoryLocks,
  type MemoryLockTable,
  type Modify,
  type Region,
  type RegionChange,
  type RegionId,
  type RegionObserver,
  type Telemetry,
  type Term,
  type WriteBeforeHandOver,
} from '@stratakv/core'
import { encodeLock, lockFromMemory } from '@stratakv/mvcc'
import { LockMap, LockMemory } from './lock-map.ts'
import { type AcquireLocks, LedRegion, outdatedLocks } from './region-locks.ts'

// Locks in memory have to follow their region, but are not in its log. These are the moments at which that could go wrong. TiKV's
// components/raftstore/src/store/txn_ext.rs has to solve the same for several threads. Here, a removal begins in the same synchronous step
// that proposes its write, so nothing happens between the two.
//
// - A lock's removal is proposed, and then the region is handed over. The removal stands in the log before the locks that the hand-over
//   writes, so it would not remove them. That is why a lock is not written while its removal is under way. If the removal is refused in the
//   end, the next leader does not know the lock. A lost lock is safe: see MemoryLocks.
// - The region is handed over, and then a removal is proposed. It stands behind the written lock and deletes it on disk.
// - A lock is taken during a hand-over. It would come too late to be written. So it is refused, and its command writes it to the region.
// - A hand-over comes to nothing. The locks are in memory and on disk then. Readers ask the memory first, which has the newer ones. This does
//   no harm, because every removal also deletes the lock on disk.
// - A removal is proposed, and then the region is split. The removal succeeds or is refused, depending on which of the two is first in the log.
//   The removal may end after the lock has moved to a new region. So a removal remembers the locks themselves and not their region.
// - A region is split while it is handed over. The new regions are not handed over, and take locks as soon as they are led here.
// - A new region is led by another store before this one. The locks that have moved there are useless. They are forgotten when something
//   is told of the region, or when the room is needed.
// - The store loses a region and leads it again. Meanwhile, another leader may have removed locks, or given them to other transactions. So
//   all locks are forgotten when the leadership ends. A removal that ends later finds nothing to do.
// - A command looks for a lock after one of these changes, but its snapshot is older. "No lock" might be wrong then, so it gets a region error.

export interface LockTableDeps {
  readonly telemetry: Telemetry
}

/**
 * Sizes are counted as in TiKV: the encoded key, the primary, and 48 bytes for each lock. In Node's memory a lock takes several times as much:
 * see the README.
 */
export interface LockTableOptions {
  /** Greatest size of the locks in one region. Locks beyond it are refused, so that they are written to disk. Default: 512 KiB. */
  readonly maxRegionBytes?: number
  /** The same for all regions together. Default: 100 MiB. */
  readonly maxTotalBytes?: number
}

/** A lock in memory, and the region that it is in. */
export interface RegionLock extends LockedInMemory {
  readonly regionId: RegionId
}

export interface LockTable extends MemoryLockTable {
  /** All locks in any order, for reports. */
  locks(): readonly RegionLock[]
}

/** Size limit of one write before a hand-over, in keys and values. Half of the smallest `raftstore.raft-entry-max-size` that is in use. */
const maxHandOverWriteBytes = 512 * 1024
const regionBytesMaxDefault = 512 * 1024

const lockTableDepsCheck = is.object<LockTableDeps>({ telemetry: is.telemetry })
const lockTableOptionsCheck = is.options<LockTableOptions>({
  maxRegionBytes: is.nonNegative,
  maxTotalBytes: is.nonNegative,
})

/** Creates the pessimistic locks in memory of one store. Its `observer` has to be registered with the store before the first snapshot. */
export function createLockTable(deps: LockTableDeps, options: LockTableOptions = {}): LockTable {
  checkArgument('deps', deps, lockTableDepsCheck)
  checkArgument('options', options, lockTableOptionsCheck)
  const { telemetry } = deps
  const { maxRegionBytes = regionBytesMaxDefault, maxTotalBytes = 100 * 1024 * 1024 } = options
  const acquired = telemetry.counter({
    name: 'tikv_in_memory_pessimistic_locking',
    help: 'Requests for pessimistic locks in memory: success, or full when there was no room.',
    labels: ['result'],
  })
  const memory = new LockMemory(
    telemetry.gauge({
      name: 'tikv_pessimistic_lock_memory_size',
      help: 'Size of the pessimistic locks in memory, in bytes.',
    }),
  )
  const led = new Map<RegionId, LedRegion>()
  /** Locks that a split has moved to new regions, until these are led here. */
  const unclaimed = new Map<RegionId, LockMap>()

  const acquire: AcquireLocks = (entries, locks) => {
    const growthBytes = entries.growthBytes(locks)
    if (memory.usedBytes + growthBytes > maxTotalBytes) for (const regionId of unclaimed.keys()) dropUnclaimed(regionId)
    if (entries.bytes + growthBytes > maxRegionBytes || memory.usedBytes + growthBytes > maxTotalBytes) {
      acquired.add(1, 'full')
      return 'refused'
    }
    for (const locked of locks) entries.put(locked)
    acquired.add(1, 'success')
    return 'acquired'
  }

  function dropUnclaimed(regionId: RegionId): void {
    unclaimed.get(regionId)?.clear()
    unclaimed.delete(regionId)
  }

  function endLeading({ id }: Region): void {
    const ended = led.get(id)
    if (ended === undefined) return
    ended.isLed = false
    ended.entries.clear()
    led.delete(id)
  }

  function moveToCreated({ region, entries }: LedRegion, created: readonly Region[]): void {
    for (const entry of [...entries.all()]) {
      const { key } = entry
      if (keyInRange(key, region.startKey, region.endKey)) continue
      const target = created.find(({ startKey, endKey }) => keyInRange(key, startKey, endKey))
      if (target === undefined) {
        entries.delete(entry)
        continue
      }
      const moved = unclaimed.get(target.id) ?? new LockMap(memory)
      unclaimed.set(target.id, moved)
      entries.moveTo(moved, entry)
    }
  }

  const observer: RegionObserver = {
    onBeginLeading(region: Region, term: Term, isFirst: boolean) {
      endLeading(region)
      if (!isFirst) dropUnclaimed(region.id)
      const entries = unclaimed.get(region.id) ?? new LockMap(memory)
      unclaimed.delete(region.id)
      led.set(region.id, new LedRegion(region, term, entries, acquire))
    },

    onEndLeading: endLeading,

    onRegionChange(change: RegionChange) {
      const { region } = change
      // A region that changes was led before. If its locks are still unclaimed, that was elsewhere.
      dropUnclaimed(region.id)
      if (change.type === 'merge') dropUnclaimed(change.source.id)
      const changed = led.get(region.id)
      if (changed === undefined) return
      changed.region = region
      if (change.type === 'split') moveToCreated(changed, change.created)
    },

    beforeHandOver({ id }: Region, write: WriteBeforeHandOver) {
      const leaving = led.get(id)
      if (leaving === undefined) return
      leaving.isHandingOver = true
      // All writes begin in this step, so they are in the log of this term. A removal that begins later stands behind them.
      const writes = lockRecords(leaving.entries).map(write)
      return writes.length === 0 ? undefined : Promise.all(writes).then(() => {})
    },

    onHandOverEnd({ id }: Region) {
      const kept = led.get(id)
      if (kept !== undefined) kept.isHandingOver = false
    },
  }

  return {
    observer,

    ofRegion(region: Region, term: Term): MemoryLocks {
      const known = led.get(region.id)
      return known?.term === term ? known.locksFor(region) : outdatedLocks
    },

    forgetRange(start: Uint8Array, end: Uint8Array): void {
      for (const entries of [...[...led.values()].map((region) => region.entries), ...unclaimed.values()]) {
        for (const entry of [...entries.all()]) if (keyInRange(entry.key, start, end)) entries.delete(entry)
      }
    },

    locks: () =>
      [...led].flatMap(([regionId, { entries }]) =>
        [...entries.all()].map(({ key, lock }: LockedInMemory) => ({ regionId, key, lock })),
      ),
  }
}

/** The locks as they are stored, in writes of bounded size. Locks whose removal is under way are left out. */
function lockRecords(entries: LockMap): readonly (readonly Modify[])[] {
  const writes: Modify[][] = []
  let writeBytes = Number.POSITIVE_INFINITY
  for (const { key, lock, removalCount } of entries.all()) {
    if (removalCount > 0) continue
    const value = encodeLock(lockFromMemory(lock))
    writeBytes += key.length + value.length
    if (writeBytes > maxHandOverWriteBytes) {
      writes.push([])
      writeBytes = key.length + value.length
    }
    writes.at(-1)!.push({ type: 'put', cf: 'lock', key, value })
  }
  return writes
}
