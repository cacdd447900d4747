/** Weight of one scan in the moving average, which therefore reflects about the last ten scans. */
const weight = 0.1
/** Scans of fewer keys are not representative and are ignored. */
const minKeyCount = 8
/** Version counts vary between keys, and reading slightly too much costs less than a second read. */
const margin = 1.1
/** At this many versions per key, fetching only the newest values separately is cheaper than reading all values. */
const versionsPerKeyHigh = 3

/**
 * Moving average of versions per raw key in recent scans. Engine readahead counts entries, which are versions; sized by
 * the number of keys, it would read too few at first and then far too many.
 */
export class VersionDensity {
  #versionsPerKey = 1

  /** Entries that an engine has to read for this many keys. */
  entriesFor(keyCount: number): number {
    return Math.ceil(keyCount * (1 + (this.#versionsPerKey - 1) * margin))
  }

  /** True when most entries are older versions, whose values are not needed. */
  get isHigh(): boolean {
    return this.#versionsPerKey >= versionsPerKeyHigh
  }

  scanned(versionCount: number, keyCount: number): void {
    if (keyCount >= minKeyCount) this.#versionsPerKey += (versionCount / keyCount - this.#versionsPerKey) * weight
  }
}
