import type { Region, RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { rangesOverlap } from '../key-range.ts'
import type { Replica } from '../replica/replica.ts'
import type { SnapshotKey } from './snapshot-file-store.ts'

interface AcceptedSnapshot extends SnapshotKey {
  readonly region: Region
  /** The replicas of merged regions that are removed when the snapshot is applied. */
  readonly replaced: readonly Replica[]
  isApplying: boolean
}

/**
 * The received snapshots that Raft has accepted. Their files are needed until they are applied. A region can have two:
 * one that is being applied, and a newer one that is pending.
 */
export class AcceptedSnapshots {
  #snapshots: AcceptedSnapshot[] = []

  get count(): number {
    return this.#snapshots.length
  }

  has(key: SnapshotKey): boolean {
    return this.#snapshots.some((accepted) => isSameKey(accepted, key))
  }

  /**
   * Adds a snapshot that Raft has accepted. Returns the region's older snapshots that were still pending, whose files
   * are no longer needed.
   */
  add(key: SnapshotKey, region: Region, replaced: readonly Replica[] = []): readonly SnapshotKey[] {
    if (this.has(key)) return []
    const superseded = this.dropPending(key.regionId)
    this.#snapshots.push({ ...key, region, replaced, isApplying: false })
    return superseded
  }

  replacedBy(key: SnapshotKey): readonly Replica[] {
    const accepted = this.#snapshots.find((each) => isSameKey(each, key))
    assert(accepted !== undefined, 'Raft has only snapshots that were accepted')
    return accepted.replaced
  }

  willReplace(replica: Replica): boolean {
    return this.#snapshots.some(({ replaced }) => replaced.includes(replica))
  }

  markApplying(key: SnapshotKey): void {
    for (const accepted of this.#snapshots) if (isSameKey(accepted, key)) accepted.isApplying = true
  }

  /** Must be called when the snapshot has been applied. */
  markApplied(key: SnapshotKey): void {
    this.#snapshots = this.#snapshots.filter((accepted) => !isSameKey(accepted, key))
  }

  /**
   * Drops and returns the region's pending snapshots. A snapshot that is being applied keeps its range reserved until
   * it finishes.
   */
  dropPending(regionId: RegionId): readonly SnapshotKey[] {
    const dropped = this.#snapshots.filter((accepted) => accepted.regionId === regionId && !accepted.isApplying)
    this.#snapshots = this.#snapshots.filter((accepted) => !dropped.includes(accepted))
    return dropped
  }

  /** True if an accepted snapshot of another region overlaps the key range of `region`. */
  overlaps(region: Region): boolean {
    return this.#snapshots.some((accepted) => accepted.regionId !== region.id && rangesOverlap(region, accepted.region))
  }
}

function isSameKey(left: SnapshotKey, right: SnapshotKey): boolean {
  return left.regionId === right.regionId && left.index === right.index && left.term === right.term
}
