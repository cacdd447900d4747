import {
  type ApiVersion,
  type ColumnFamily,
  chain,
  type EngineReader,
  isPromise,
  type MaybePromise,
} from '@stratakv/core'
import { getNewestVersion } from '@stratakv/core/internal'
import { newestVersionKey } from '@stratakv/mvcc'

/** Looks up raw keys as encoded by `ApiVersion.encodeRawKey`. Tombstones and expired values are returned too. */
export type RawReader = Pick<EngineReader, 'get' | 'getMany'>

/** If raw keys are versioned, the reader returns the newest version of each. */
export function createRawReader(apiVersion: ApiVersion, source: EngineReader): RawReader {
  return apiVersion.rawVersions === undefined ? source : new NewestVersionReader(source)
}

class NewestVersionReader implements RawReader {
  readonly #source: EngineReader

  constructor(source: EngineReader) {
    this.#source = source
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return chain(getNewestVersion(this.#source, cf, newestVersionKey(key)), (newest) => newest?.value)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    const values = keys.map((key) => this.get(cf, key))
    return values.some(isPromise) ? Promise.all(values) : (values as (Uint8Array | undefined)[])
  }
}
