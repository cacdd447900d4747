import type { Region, RegionId } from '@stratakv/core'
import { rangesMeet } from '../key-range.ts'
import type { SnapshotName } from './snapshot-spool.ts'

interface TakenSnapshot extends SnapshotName {
  readonly region: Region
  isBegun: boolean
}

/**
 * The received snapshots that Raft has accepted. Their files are needed until they are applied. A region can have two: one that is being
 * applied, and a newer one that waits.
 */
export class TakenSnapshots {
  #all: TakenSnapshot[] = []

  get count(): number {
    return this.#all.length
  }

  has(name: SnapshotName): boolean {
    return this.#all.some((taken) => isSame(taken, name))
  }

  /**
   * Adds a snapshot that Raft has accepted. Returns the region's older snapshots that were still waiting, whose files
   * are no longer needed.
   */
  add(name: SnapshotName, region: Region): readonly SnapshotName[] {
    if (this.has(name)) return []
    const given = this.forget(name.regionId)
    this.#all.push({ ...name, region, isBegun: false })
    return given
  }

  /** Marks the snapshot as being applied. */
  begin(name: SnapshotName): void {
    for (const taken of this.#all) if (isSame(taken, name)) taken.isBegun = true
  }

  /** Must be called when the snapshot has been applied. */
  end(name: SnapshotName): void {
    this.#all = this.#all.filter((taken) => !isSame(taken, name))
  }

  /**
   * Drops and returns the region's waiting snapshots. One that is being applied keeps its range reserved until it
   * finishes.
   */
  forget(regionId: RegionId): readonly SnapshotName[] {
    const dropped = this.#all.filter((taken) => taken.regionId === regionId && !taken.isBegun)
    this.#all = this.#all.filter((taken) => !dropped.includes(taken))
    return dropped
  }

  /** True when a snapshot of another region covers keys of `region`. */
  meets(region: Region): boolean {
    return this.#all.some((taken) => taken.regionId !== region.id && rangesMeet(region, taken.region))
  }
}

function isSame(left: SnapshotName, right: SnapshotName): boolean {
  return left.regionId === right.regionId && left.index === right.index && left.term === right.term
}
