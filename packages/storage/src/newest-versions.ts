import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  type EngineIterator,
  type EngineReader,
  emptyBytes,
  type IterateOptions,
  isPromise,
  type MaybePromise,
} from '@stratakv/core'
import { assert, getNewestVersion } from '@stratakv/core/internal'
import { isVersionOf, keyOf, newestVersionKey, PackedVersions, timestampBytes, versionsEnd } from '@stratakv/mvcc'
import type { VersionDensity } from './version-density.ts'

/**
 * A reader of raw keys as encoded by `ApiVersion.encodeRawKey`. It returns one value per key, whether or not keys are
 * versioned.
 */
export function createRawReader(apiVersion: ApiVersion, source: EngineReader, density: VersionDensity): EngineReader {
  return apiVersion.rawVersions === undefined ? source : new NewestVersionReader(source, density)
}

/**
 * A view of an engine with versioned raw keys (`ApiVersion.rawVersions`) that exposes only the newest version of each
 * key, without its timestamp. Tombstones and expired values are included, because only the caller knows the current
 * time.
 */
class NewestVersionReader implements EngineReader {
  readonly #source: EngineReader
  readonly #density: VersionDensity

  constructor(source: EngineReader, density: VersionDensity) {
    this.#source = source
    this.#density = density
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return chain(getNewestVersion(this.#source, cf, newestVersionKey(key)), (newest) => newest?.value)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    const values = keys.map((key) => this.get(cf, key))
    return values.some(isPromise) ? Promise.all(values) : (values as (Uint8Array | undefined)[])
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    const { expectedCount, keysOnly = false } = options
    const readaheadOptions =
      expectedCount === undefined ? {} : { expectedCount: this.#density.estimateEntryCount(expectedCount) }
    const fetchesValuesSeparately = !keysOnly && this.#density.isHigh
    const cursor = this.#source.iterate(cf, {
      ...options,
      ...readaheadOptions,
      keysOnly: keysOnly || fetchesValuesSeparately,
      newestOnlySuffixBytes: timestampBytes,
    })
    const readValue = (versionKey: Uint8Array) => this.#source.get(cf, versionKey)
    return new NewestVersionsCursor(cursor, this.#density, fetchesValuesSeparately ? readValue : undefined)
  }
}

/**
 * Maximum number of older versions that a cursor steps over before it seeks instead (like TiKV's `SEEK_BOUND`).
 * Stepping to an entry that the engine has already read is nearly free, while a seek may require another read.
 */
const stepsBeforeSeek = 32

/** Reads the value of one version. */
type ValueReader = (versionKey: Uint8Array) => MaybePromise<Uint8Array | undefined>

/**
 * Visits only the newest version of each key. The bounds are those of the inner cursor. A bound must not fall between
 * two versions of the same key.
 *
 * Iterating forward, the inner cursor is on the newest version of the current key. Iterating backward, it must pass all
 * versions of a key to find the newest, so the inner cursor ends up on the previous key and this cursor caches the
 * current entry.
 */
class NewestVersionsCursor implements EngineIterator {
  readonly #inner: EngineIterator
  readonly #density: VersionDensity
  /** Set if the inner cursor is key-only. Values are then read separately, and only for the newest versions. */
  readonly #readValue: ValueReader | undefined
  /** Number of versions and keys visited so far. */
  #versionCount = 0
  #keyCount = 0
  /** The current key, without its timestamp. */
  #key: Uint8Array | undefined
  #value: Uint8Array = emptyBytes
  /** True if the inner cursor is before the current key, or invalid because there is no earlier key. */
  #isBeforeCurrent = false

  constructor(inner: EngineIterator, density: VersionDensity, readValue?: ValueReader) {
    this.#inner = inner
    this.#density = density
    this.#readValue = readValue
  }

  get valid(): boolean {
    return this.#key !== undefined
  }

  get key(): Uint8Array {
    assert(this.#key !== undefined, 'cannot read the key of an invalid iterator')
    return this.#key
  }

  get value(): Uint8Array {
    assert(this.#key !== undefined, 'cannot read the value of an invalid iterator')
    return this.#value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    return this.#loadForward(this.#inner.seek(key))
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    return this.#loadBackward(this.#inner.seekForPrev(versionsEnd(key)))
  }

  seekToFirst(): MaybePromise<boolean> {
    return this.#loadForward(this.#inner.seekToFirst())
  }

  seekToLast(): MaybePromise<boolean> {
    return this.#loadBackward(this.#inner.seekToLast())
  }

  next(): MaybePromise<boolean> {
    const { key } = this
    if (this.#isBeforeCurrent) return this.#loadForward(this.#inner.seek(versionsEnd(key)))
    this.#keyCount++
    for (let step = 0; step < stepsBeforeSeek; step++) {
      this.#versionCount++
      const moved = this.#inner.next()
      if (isPromise(moved)) return moved.then(() => this.#skipVersions(key))
      if (!moved || !isVersionOf(this.#inner.key, key)) return this.#loadForward(moved)
      const skippedCount = (PackedVersions.at(this.#inner)?.endOfKey(0) ?? 1) - 1
      if (skippedCount > 0) this.#inner.skip!(skippedCount)
      this.#versionCount += skippedCount
      step += skippedCount
    }
    return this.#loadForward(this.#inner.seek(versionsEnd(key)))
  }

  prev(): MaybePromise<boolean> {
    if (this.#isBeforeCurrent) return this.#loadBackward(this.#inner.valid)
    // The newest version of a key is its first entry, so the entry before belongs to another key.
    return this.#loadBackward(this.#inner.prev())
  }

  close(): void {
    this.#key = undefined
    if (this.#inner.hasSkippedVersions !== true) this.#density.recordScan(this.#versionCount, this.#keyCount)
    this.#inner.close()
  }

  /** Skips forward past the versions of `key`, if the inner cursor is still on one. */
  #skipVersions(key: Uint8Array): MaybePromise<boolean> {
    const { valid } = this.#inner
    return this.#loadForward(valid && isVersionOf(this.#inner.key, key) ? this.#inner.seek(versionsEnd(key)) : valid)
  }

  /** Loads the entry that the inner cursor reached moving forward: the newest version of its key. */
  #loadForward(moved: MaybePromise<boolean>): MaybePromise<boolean> {
    if (isPromise(moved)) return moved.then((found) => this.#loadForward(found))
    this.#isBeforeCurrent = false
    this.#key = undefined
    return moved && this.#setCurrent(this.#inner.key, this.#inner.value)
  }

  /** Makes this version the current entry. */
  #setCurrent(versionKey: Uint8Array, value: Uint8Array): MaybePromise<boolean> {
    return chain(this.#readValue === undefined ? value : this.#readValue(versionKey), (found) => {
      assert(found !== undefined, 'the snapshot has no value for a key that its iterator returned')
      this.#key = keyOf(versionKey)
      this.#value = found
      return true
    })
  }

  /**
   * Called when the inner cursor, moving backward, has reached the oldest version of a key. Loads the newest version of
   * that key and leaves the inner cursor on the previous key.
   */
  #loadBackward(moved: MaybePromise<boolean>): MaybePromise<boolean> {
    if (isPromise(moved)) return moved.then((found) => this.#loadBackward(found))
    this.#isBeforeCurrent = true
    this.#key = undefined
    if (!moved) return false
    this.#keyCount++
    return this.#findNewest(keyOf(this.#inner.key), 0)
  }

  #findNewest(key: Uint8Array, stepCount: number): MaybePromise<boolean> {
    for (let step = stepCount; step < stepsBeforeSeek; step++) {
      const { key: versionKey, value } = this.#inner
      this.#versionCount++
      const moved = this.#inner.prev()
      if (isPromise(moved)) {
        return moved.then((found) =>
          found && isVersionOf(this.#inner.key, key)
            ? this.#findNewest(key, step + 1)
            : this.#setCurrent(versionKey, value),
        )
      }
      if (!moved || !isVersionOf(this.#inner.key, key)) return this.#setCurrent(versionKey, value)
    }
    return chain(this.#inner.seek(key), () => {
      const { key: versionKey, value } = this.#inner
      return chain(this.#inner.prev(), () => this.#setCurrent(versionKey, value))
    })
  }
}
