import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  concatBytes,
  type EngineReader,
  isPromise,
  type MaybePromise,
} from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import { getNewestVersion, newestVersionKey, versionsEnd } from '@stratakv/mvcc'

/** Looks up raw keys as encoded by `ApiVersion.encodeRawKey`. Tombstones and expired values are returned too. */
export type RawReader = Pick<EngineReader, 'get' | 'getMany'>

/**
 * If raw keys are versioned, the reader returns the newest version of each.
 * @param fillCache false keeps what is read out of the caches, and is slower
 */
export function createRawReader(apiVersion: ApiVersion, source: EngineReader, fillCache = true): RawReader {
  const isVersioned = apiVersion.rawVersions !== undefined
  if (!fillCache) return new UncachedReader(source, isVersioned)
  return isVersioned ? new NewestVersionReader(source) : source
}

abstract class KeyByKeyReader implements RawReader {
  abstract get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined>

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    const values = keys.map((key) => this.get(cf, key))
    return values.some(isPromise) ? Promise.all(values) : (values as (Uint8Array | undefined)[])
  }
}

class NewestVersionReader extends KeyByKeyReader {
  readonly #source: EngineReader

  constructor(source: EngineReader) {
    super()
    this.#source = source
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return chain(getNewestVersion(this.#source, cf, newestVersionKey(key)), (newest) => newest?.value)
  }
}

/** An engine's point reads always fill its caches, so this one reads with an iterator. */
class UncachedReader extends KeyByKeyReader {
  readonly #source: EngineReader
  readonly #isVersioned: boolean

  constructor(source: EngineReader, isVersioned: boolean) {
    super()
    this.#source = source
    this.#isVersioned = isVersioned
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    const upperBound = this.#isVersioned ? versionsEnd(key) : concatBytes(key, Uint8Array.of(0))
    const cursor = this.#source.iterate(cf, { lowerBound: key, upperBound, expectedCount: 1, fillCache: false })
    return withFinally(
      () => chain(cursor.seekToFirst(), (isValid) => (isValid ? cursor.value : undefined)),
      () => cursor.close(),
    )
  }
}
