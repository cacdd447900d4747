import type { Clock, Instant } from '@stratakv/core'
import type { RegionState } from '../region-state.ts'
import type { RegionDirectory } from '../reported-regions.ts'

/** Regions of one round. A million take about eight minutes. Every report also has its region checked. */
const roundCount = 1024
/** Shortest time from the start of one pass to that of the next. A small cluster would otherwise be checked twice a second for nothing. */
const minPassMs = 5000

const firstKey = new Uint8Array(0)

/** Goes through all regions again and again, and names those that are to be checked in each round. */
export class RegionPatrol {
  readonly #clock: Clock
  #from: Uint8Array = firstKey
  #nextPassAt: Instant
  #isWorkLeft = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.#nextPassAt = clock.now()
  }

  /** The regions of this round; none while a new pass is not due. */
  next(regions: RegionDirectory): RegionState[] {
    const now = this.#clock.now()
    if (this.#from.length === 0) {
      if (now < this.#nextPassAt && !this.#isWorkLeft) return []
      this.#nextPassAt = now + minPassMs
      this.#isWorkLeft = false
    }
    const states = regions.scan(this.#from, firstKey, roundCount)
    this.#from = states.length < roundCount ? firstKey : states.at(-1)!.region.endKey
    return states
  }

  /** Lets the next pass begin at once: a region needs something for which there may have been no room. */
  workFound(): void {
    this.#isWorkLeft = true
  }

  /** Goes on from this key, for example because other rules apply there now. */
  goTo(key: Uint8Array): void {
    this.#from = key
    this.#isWorkLeft = true
  }
}
