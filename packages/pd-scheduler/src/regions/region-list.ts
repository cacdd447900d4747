import type { RegionId } from '@stratakv/core'

/** An unordered list of regions with constant-time access by index, for random sampling. */
export interface RegionList {
  readonly count: number
  /** Returns the region at `index`, from 0 to `count - 1`. Indexes are not stable across changes to the list. */
  at(index: number): RegionId
}

/** A set with constant-time add, delete and access by index. */
export class RegionSet implements RegionList {
  readonly #ids: RegionId[] = []
  readonly #positions = new Map<RegionId, number>()

  get count(): number {
    return this.#ids.length
  }

  at(index: number): RegionId {
    return this.#ids[index]!
  }

  add(id: RegionId): void {
    if (this.#positions.has(id)) return
    this.#positions.set(id, this.#ids.length)
    this.#ids.push(id)
  }

  delete(id: RegionId): void {
    const position = this.#positions.get(id)
    if (position === undefined) return
    this.#positions.delete(id)
    const last = this.#ids.pop()!
    // Swap-remove: move the last region into the vacated position.
    if (last === id) return
    this.#ids[position] = last
    this.#positions.set(last, position)
  }
}
