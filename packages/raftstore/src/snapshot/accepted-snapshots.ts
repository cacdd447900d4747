import type { Region, RegionId } from '@stratakv/core'
import { rangesOverlap } from '../key-range.ts'
import type { SnapshotName } from './snapshot-spool.ts'

interface AcceptedSnapshot extends SnapshotName {
  readonly region: Region
  isApplying: boolean
}

/**
 * The received snapshots that Raft has accepted. Their files are needed until they are applied. A region can have two:
 * one that is being applied, and a newer one that is pending.
 */
export class AcceptedSnapshots {
  #all: AcceptedSnapshot[] = []

  get count(): number {
    return this.#all.length
  }

  has(name: SnapshotName): boolean {
    return this.#all.some((accepted) => isSame(accepted, name))
  }

  /**
   * Adds a snapshot that Raft has accepted. Returns the region's older snapshots that were still waiting, whose files
   * are no longer needed.
   */
  add(name: SnapshotName, region: Region): readonly SnapshotName[] {
    if (this.has(name)) return []
    const superseded = this.forget(name.regionId)
    this.#all.push({ ...name, region, isApplying: false })
    return superseded
  }

  /** Marks the snapshot as being applied. */
  begin(name: SnapshotName): void {
    for (const accepted of this.#all) if (isSame(accepted, name)) accepted.isApplying = true
  }

  /** Must be called when the snapshot has been applied. */
  end(name: SnapshotName): void {
    this.#all = this.#all.filter((accepted) => !isSame(accepted, name))
  }

  /**
   * Drops and returns the region's pending snapshots. A snapshot that is being applied keeps its range reserved until
   * it finishes.
   */
  forget(regionId: RegionId): readonly SnapshotName[] {
    const dropped = this.#all.filter((accepted) => accepted.regionId === regionId && !accepted.isApplying)
    this.#all = this.#all.filter((accepted) => !dropped.includes(accepted))
    return dropped
  }

  /** True when a snapshot of another region covers keys of `region`. */
  overlaps(region: Region): boolean {
    return this.#all.some((accepted) => accepted.regionId !== region.id && rangesOverlap(region, accepted.region))
  }
}

function isSame(left: SnapshotName, right: SnapshotName): boolean {
  return left.regionId === right.regionId && left.index === right.index && left.term === right.term
}
