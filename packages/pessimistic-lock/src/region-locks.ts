import {
  compareBytes,
  EpochNotMatchError,
  keyInRange,
  type LockRemoval,
  type MemoryLock,
  type MemoryLockEntry,
  type MemoryLocks,
  type Region,
  StaleCommandError,
  type Term,
} from '@stratakv/core'
import type { LockEntry, LockMap } from './lock-map.ts'

/** Puts all locks into a region's map, or none if they would exceed a memory limit. */
export type AcquireLocks = (entries: LockMap, locks: readonly MemoryLockEntry[]) => 'acquired' | 'rejected'

/** Transitions: `leading` <-> `handing-over`, and either -> `deposed`. A new term gets a new `LeaderRegion`. */
type Leadership =
  /** Locks can be read and acquired. */
  | 'leading'
  /** The locks have been proposed through Raft. They can be read, but a new one would be lost, so it is rejected. */
  | 'handing-over'
  /** The locks are dropped, and the region has left the lock table. Reads throw `StaleCommandError`. */
  | 'deposed'

/** The lock state of a region that this store leads, for one term. */
export class LeaderRegion {
  readonly term: Term
  readonly entries: LockMap
  readonly acquire: AcquireLocks
  leadership: Leadership = 'leading'
  #region: Region
  /** Invariant: it has the epoch version of `#region`. */
  #locks: MemoryLocks

  constructor(region: Region, term: Term, entries: LockMap, acquire: AcquireLocks) {
    this.#region = region
    this.term = term
    this.entries = entries
    this.acquire = acquire
    this.#locks = new RegionLocks(this, region)
  }

  get region(): Region {
    return this.#region
  }

  set region(region: Region) {
    const isNewVersion = region.epoch.version !== this.#region.epoch.version
    this.#region = region
    if (isNewVersion) this.#locks = new RegionLocks(this, region)
  }

  /**
   * The locks as seen by a caller whose copy of the region is `callerRegion`. Allocates nothing if its epoch version is
   * current.
   */
  locksFor(callerRegion: Region): MemoryLocks {
    return callerRegion.epoch.version === this.#region.epoch.version ? this.#locks : new RegionLocks(this, callerRegion)
  }
}

class RegionLocks implements MemoryLocks {
  readonly supports = { holds: true }
  readonly #leaderRegion: LeaderRegion
  readonly #callerRegion: Region

  constructor(leaderRegion: LeaderRegion, callerRegion: Region) {
    this.#leaderRegion = leaderRegion
    this.#callerRegion = callerRegion
  }

  get(key: Uint8Array): MemoryLock | undefined {
    return this.#entries().get(key)?.lock
  }

  scan(start: Uint8Array, end: Uint8Array, limit: number): readonly MemoryLockEntry[] {
    const found: { readonly key: Uint8Array; readonly entry: LockEntry }[] = []
    for (const entry of this.#entries().all()) {
      const { key } = entry
      if (keyInRange(key, start, end)) found.push({ key, entry })
    }
    // Scans are rare, and a region has at most a few thousand locks. A sorted map would make every insert more
    // expensive.
    found.sort((left, right) => compareBytes(left.key, right.key))
    return found.slice(0, limit).map(({ key, entry }) => ({ key, lock: entry.lock }))
  }

  acquire(locks: readonly MemoryLockEntry[]): 'acquired' | 'rejected' {
    const { leadership, entries } = this.#leaderRegion
    return leadership === 'leading' && this.#isCurrent ? this.#leaderRegion.acquire(entries, locks) : 'rejected'
  }

  beginRemoval(keys: readonly Uint8Array[]): LockRemoval | undefined {
    // The epoch version is not checked here. If it has changed, the write will be rejected, and the removal undone.
    let removing: LockEntry[] | undefined
    for (const key of keys) {
      const entry = this.#leaderRegion.entries.get(key)
      if (entry === undefined) continue
      entry.removalCount++
      removing ??= []
      removing.push(entry)
    }
    return removing && createRemoval(removing)
  }

  get #isCurrent(): boolean {
    return this.#callerRegion.epoch.version === this.#leaderRegion.region.epoch.version
  }

  #entries(): LockMap {
    if (this.#leaderRegion.leadership === 'deposed') throw new StaleCommandError()
    if (!this.#isCurrent)
      throw new EpochNotMatchError(this.#callerRegion.id, this.#callerRegion.epoch, [this.#leaderRegion.region])
    return this.#leaderRegion.entries
  }
}

function createRemoval(entries: readonly LockEntry[]): LockRemoval {
  return {
    finish() {
      for (const entry of entries) entry.owner?.delete(entry)
    },
    undo() {
      for (const entry of entries) entry.removalCount--
    },
  }
}

const throwStale = (): never => {
  throw new StaleCommandError()
}

/** The locks given to a caller with a stale term: reads throw StaleCommandError, and `acquire` is rejected. */
export const staleLocks: MemoryLocks = {
  supports: { holds: true },
  get: throwStale,
  scan: throwStale,
  acquire: () => 'rejected',
  // There is nothing to remove: the calling command holds the latches of these keys, so no other command can have
  // locked them in the new term.
  beginRemoval: () => undefined,
}
