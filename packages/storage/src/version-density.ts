/** How much one scan changes the average. About ten scans then replace what was known before. */
const weight = 0.1
/** Few keys say little about the others. */
const minKeyCount = 8
/** Keys differ in their number of versions. A little too much costs less than a second read. */
const margin = 1.1
/** From so many versions on, it is cheaper to read the values of the newest ones by themselves than to read all values. */
const versionsPerKeyHigh = 3

/**
 * How many versions a raw key has on average, as the last scans have found. An engine reads entries ahead, and entries are versions: with the
 * number of keys as its measure it would read too few at first, and then far too many.
 */
export class VersionDensity {
  #versionsPerKey = 1

  /** Entries that an engine has to read for so many keys. */
  entriesFor(keyCount: number): number {
    return Math.ceil(keyCount * (1 + (this.#versionsPerKey - 1) * margin))
  }

  /** True when most entries are older versions, whose values nobody needs. */
  get isHigh(): boolean {
    return this.#versionsPerKey >= versionsPerKeyHigh
  }

  scanned(versionCount: number, keyCount: number): void {
    if (keyCount >= minKeyCount) this.#versionsPerKey += (versionCount / keyCount - this.#versionsPerKey) * weight
  }
}
