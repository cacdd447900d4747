import type { ColumnFamily } from './column-family.ts'
import type { EngineEntry, EngineReader } from './kv-engine.ts'
import { chain, type MaybePromise, withFinally } from './maybe-promise.ts'

const suffixBytes = 8

/** Calls `EngineReader.getNewestVersion`, or else {@link seekNewestVersion}. */
export function getNewestVersion(
  reader: EngineReader,
  cf: ColumnFamily,
  key: Uint8Array,
): MaybePromise<EngineEntry | undefined> {
  return reader.getNewestVersion === undefined ? seekNewestVersion(reader, cf, key) : reader.getNewestVersion(cf, key)
}

/** Implements `EngineReader.getNewestVersion` with an iterator, whose bounds keep the engine from reading further. */
export function seekNewestVersion(
  reader: EngineReader,
  cf: ColumnFamily,
  key: Uint8Array,
): MaybePromise<EngineEntry | undefined> {
  const upperBound = new Uint8Array(key.length + 1)
  upperBound.set(key)
  for (let at = key.length - suffixBytes; at < key.length; at++) upperBound[at] = 0xff
  const cursor = reader.iterate(cf, {
    lowerBound: key,
    upperBound,
    expectedCount: 1,
    prefixSeekSuffixBytes: suffixBytes,
  })
  const read = (isValid: boolean) =>
    isValid && cursor.key.length === key.length ? { key: cursor.key, value: cursor.value } : undefined
  return withFinally(
    () => chain(cursor.seek(key), read),
    () => cursor.close(),
  )
}
