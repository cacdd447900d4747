import { v1, v1Ttl, v2 } from '@stratakv/api-v2'
import { type ApiVersion, type ApiVersionName, concatBytes, type Timestamp } from '@stratakv/core'
import type { RawPair } from '../src/raw-request.ts'
import type { RequestContext } from '../src/request.ts'
import type { StorageDeps, StorageOptions } from '../src/storage.ts'
import { bytes, text, wholeRegion } from './memory-kv.ts'
import { lead, type StorageFixture, storageOn } from './storage-fixture.ts'

/** One combination of `storage.api-version` and `storage.enable-ttl`, and how a compatible client encodes its keys. */
export interface RawMode {
  readonly name: ApiVersionName
  readonly apiVersion: () => ApiVersion
  readonly context: RequestContext
  /** The prefix of each client key. */
  readonly prefix: Uint8Array
}

export const rawModes: readonly RawMode[] = [
  { name: 'V1', apiVersion: v1, context: { kv: { regionId: 1 } }, prefix: bytes('') },
  { name: 'V1ttl', apiVersion: v1Ttl, context: { kv: { regionId: 1 } }, prefix: bytes('') },
  { name: 'V2', apiVersion: v2, context: { kv: { regionId: 1 }, apiVersion: 2 }, prefix: bytes('r\0\0\x07') },
]

export interface RawFixture extends StorageFixture {
  readonly context: RequestContext
  /** A key as the client sends it. */
  key(name: string): Uint8Array
  at(name: string): { readonly context: RequestContext; readonly key: Uint8Array }
  /** Ends of a range; an empty name is the end of the client's keys. */
  range(start: string, end: string): { readonly startKey: Uint8Array; readonly endKey: Uint8Array }
  format(pairs: readonly RawPair[]): string[]
}

/** Timestamps from 1 on, without PD. */
export function countedTimestamps(): StorageDeps['placementDriver'] {
  let last: Timestamp = 0n
  return {
    async timestamps(count) {
      last += BigInt(count)
      return last
    },
  }
}

/** A storage of this mode that leads its region. */
export async function rawFixture(
  { apiVersion, context, prefix }: RawMode,
  options: Partial<StorageOptions> = {},
  deps: Partial<StorageDeps> = {},
): Promise<RawFixture> {
  const placementDriver = countedTimestamps()
  const fixture = storageOn([wholeRegion], options, { apiVersion: apiVersion(), placementDriver, ...deps })
  await lead(fixture.storage, wholeRegion.id)
  const key = (name: string) => concatBytes(prefix, bytes(name))
  const end = prefix.length === 0 ? prefix : concatBytes(prefix.subarray(0, -1), Uint8Array.of(prefix.at(-1)! + 1))
  return {
    ...fixture,
    context,
    key,
    at: (name) => ({ context, key: key(name) }),
    range: (first, last) => ({ startKey: key(first), endKey: last === '' ? end : key(last) }),
    format: (pairs) => pairs.map((pair) => `${text(pair.key.subarray(prefix.length))}=${text(pair.value)}`),
  }
}
