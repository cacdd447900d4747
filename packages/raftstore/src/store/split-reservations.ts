import type { Region, RegionId, StoreId } from '@stratakv/core'
import type { ReplicaTable } from './replica-table.ts'

/** The new regions whose split is being written to the engine, and whose replicas that split is going to create. */
export class SplitReservations {
  readonly #storeId: StoreId
  readonly #replicas: ReplicaTable
  /** `mustDestroy` is set if the peer was removed in the meantime. */
  readonly #reserved = new Map<RegionId, { readonly mustDestroy: boolean }>()

  constructor(storeId: StoreId, replicas: ReplicaTable) {
    this.#storeId = storeId
    this.#replicas = replicas
  }

  /**
   * Decides whether a split that is being applied creates this store's replica of the new region. Messages for the new
   * region may have arrived before the split, so the peer may already be destroyed, replaced by a newer one, or
   * initialized by a snapshot. The split must not overwrite that state. The split-off data then belongs to no region,
   * and is deleted by the next snapshot of the range or at the next startup.
   */
  reserve({ id, peers }: Region): boolean {
    const replicas = this.#replicas
    const meta = peers.find(({ storeId }) => storeId === this.#storeId)
    if (meta === undefined || replicas.isRemoved(id, meta)) return false
    const existing = replicas.getIncludingInactive(id)
    if (
      existing !== undefined &&
      (replicas.isInTransition(id) || existing.meta.id !== meta.id || existing.node.lastIndex > 0)
    )
      return false
    this.#reserved.set(id, { mustDestroy: false })
    return true
  }

  /** True from `reserve` until `take`. A snapshot must not initialize the replica meanwhile. */
  has(regionId: RegionId): boolean {
    return this.#reserved.has(regionId)
  }

  /** Postpones the removal of the region's replica until the split has created it. Returns false if it is not reserved. */
  deferRemoval(regionId: RegionId): boolean {
    if (!this.has(regionId)) return false
    this.#reserved.set(regionId, { mustDestroy: true })
    return true
  }

  /** Ends the reservation. Returns `undefined` if there is none. */
  take(regionId: RegionId): { readonly mustDestroy: boolean } | undefined {
    const reservation = this.#reserved.get(regionId)
    this.#reserved.delete(regionId)
    return reservation
  }
}
