/** Weight of one scan in the moving average, which therefore reflects about the last ten scans. */
const smoothingFactor = 0.1
/** Minimum number of keys for a scan to be sampled. Shorter scans are not representative. */
const minKeyCount = 8
/**
 * Safety factor for readahead. Version counts vary between keys, and reading slightly too much is cheaper than a second
 * read.
 */
const readaheadMargin = 1.1
/**
 * With at least this many versions per key, a key-only scan plus a separate get for each newest version is cheaper than
 * reading the values of all versions.
 */
const highDensityThreshold = 3

/**
 * Moving average of the number of versions per raw key in recent scans, used to size engine readahead. Readahead is
 * measured in versions. If it were sized by the key count alone, the first read would be too small, and the engine
 * would then grow the readahead far beyond what the scan needs.
 */
export class VersionDensity {
  #versionsPerKey = 1

  /** Estimated number of engine entries (versions) that must be read to get `keyCount` keys. */
  estimateEntryCount(keyCount: number): number {
    return Math.ceil(keyCount * (1 + (this.#versionsPerKey - 1) * readaheadMargin))
  }

  /** True when most entries are older versions, whose values are not needed. */
  get isHigh(): boolean {
    return this.#versionsPerKey >= highDensityThreshold
  }

  recordScan(versionCount: number, keyCount: number): void {
    if (keyCount >= minKeyCount)
      this.#versionsPerKey += (versionCount / keyCount - this.#versionsPerKey) * smoothingFactor
  }
}
