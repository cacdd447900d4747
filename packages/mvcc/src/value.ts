import { chain, type EngineReader, type MaybePromise, type Timestamp } from '@stratakv/core'
import { DefaultNotFoundError } from './errors.ts'
import { appendTs, decodeKey } from './key.ts'

/** The fields of a write record or a lock that locate its value. */
export interface ValueLocator {
  readonly startTs: Timestamp
  readonly shortValue: Uint8Array | undefined
}

/**
 * Loads the value of a put record or a put lock: from the record itself if it is a short value, otherwise from the
 * default column family.
 * @param key the encoded key
 * @throws DefaultNotFoundError
 */
export function loadValue(source: EngineReader, key: Uint8Array, record: ValueLocator): MaybePromise<Uint8Array> {
  if (record.shortValue !== undefined) return record.shortValue
  return chain(source.get('default', appendTs(key, record.startTs)), (value) => {
    if (value === undefined) throw new DefaultNotFoundError(decodeKey(key), record.startTs)
    return value
  })
}
