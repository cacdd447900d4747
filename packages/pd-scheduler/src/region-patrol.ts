import type { Clock, Instant } from '@stratakv/core'
import type { RegionState } from './regions/region-state.ts'
import type { RegionLookup } from './regions/regions-info.ts'

/**
 * Number of regions checked per round. At two rounds a second, a pass (one scan of all regions) over a million regions
 * takes about eight minutes. Regions are also checked on each heartbeat.
 */
const regionsPerRound = 1024
/**
 * Minimum interval between the starts of two passes. Otherwise a small cluster would be scanned needlessly twice a
 * second.
 */
const minPassIntervalMs = 5000

const emptyKey = new Uint8Array(0)

/** Cycles through all regions and returns a batch to check in each round. */
export class RegionPatrol {
  readonly #clock: Clock
  #cursor: Uint8Array = emptyKey
  #nextPassAt: Instant
  #needsRescan = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.#nextPassAt = clock.now()
  }

  /** Returns the batch of regions for this round. It is empty between passes. */
  next(regions: RegionLookup): RegionState[] {
    const now = this.#clock.now()
    if (this.#cursor.length === 0) {
      if (now < this.#nextPassAt && !this.#needsRescan) return []
      this.#nextPassAt = now + minPassIntervalMs
      this.#needsRescan = false
    }
    const states = regions.scan(this.#cursor, emptyKey, regionsPerRound)
    this.#cursor = states.length < regionsPerRound ? emptyKey : states.at(-1)!.region.endKey
    return states
  }

  /**
   * Lets the next pass start without waiting for `minPassIntervalMs`. Called when a checked region needs an operator: a
   * schedule limit or store limit may have blocked that operator, so the region should be checked again soon.
   */
  onOperatorNeeded(): void {
    this.#needsRescan = true
  }

  /** Moves the scan cursor to `key`, for example because the placement rules for that key have changed. */
  seek(key: Uint8Array): void {
    this.#cursor = key
    this.#needsRescan = true
  }
}
