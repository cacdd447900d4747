import type { RegionId } from '@stratakv/core'
import { AcceptedSnapshots } from './accepted-snapshots.ts'

/** The number of Raft snapshots in each stage on a store. */
export interface SnapshotCounts {
  readonly sending: number
  readonly receiving: number
  /** Received, and waiting to be applied or being applied. */
  readonly applying: number
}

/** The Raft snapshots that a store is sending, receiving or has yet to apply. `SnapshotManager` keeps it current. */
export class SnapshotsInFlight {
  readonly accepted = new AcceptedSnapshots()
  readonly #receiving = new Set<RegionId>()
  #sendingCount = 0

  get counts(): SnapshotCounts {
    return { sending: this.#sendingCount, receiving: this.#receiving.size, applying: this.accepted.count }
  }

  /** True while the store receives or applies a snapshot. */
  get hasIncoming(): boolean {
    return this.#receiving.size + this.accepted.count > 0
  }

  onSendStarted(): void {
    this.#sendingCount++
  }

  onSendEnded(): void {
    this.#sendingCount--
  }

  /** Returns false if another snapshot of the region is being received. Otherwise `endReceiving` must follow. */
  startReceiving(regionId: RegionId): boolean {
    if (this.#receiving.has(regionId)) return false
    this.#receiving.add(regionId)
    return true
  }

  endReceiving(regionId: RegionId): void {
    this.#receiving.delete(regionId)
  }
}
