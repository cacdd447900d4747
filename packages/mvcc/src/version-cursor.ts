import { type EngineIterator, isPromise, type MaybePromise, type Steps, type Timestamp } from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { appendTs, isAtOrBelow, isVersionOf, timestampBytes, tsOf } from './key.ts'
import { decodeWrite, isFenced, type VersionedWrite, type Write } from './write-record.ts'

/**
 * Number of `next` calls a cursor tries before it seeks. A `next` costs a fraction of a seek, and most keys have few
 * versions. (TiKV's `SEEK_BOUND` is also 8.)
 */
export const stepsBeforeSeek = 8

/** Encodes `timestamp` as the last eight bytes of a versioned key, for {@link isAtOrBelow}. */
export function timestampSuffix(timestamp: Timestamp): Uint8Array {
  return appendTs(new Uint8Array(0), timestamp)
}

/**
 * Advances the cursor over the versions of `key` until it reaches a timestamp at or below the one in `suffix`, or
 * another key.
 */
export function* skipNewerVersions(cursor: EngineIterator, key: Uint8Array, suffix: Uint8Array): Steps<void> {
  for (let step = 0; step < stepsBeforeSeek; step++) {
    if (!cursor.valid || !isVersionOf(cursor.key, key) || isAtOrBelow(cursor.key, suffix)) return
    const moved = cursor.next()
    if (isPromise(moved)) yield* awaitPromise(moved)
  }
  const target = new Uint8Array(key.length + timestampBytes)
  target.set(key)
  target.set(suffix, key.length)
  const found = cursor.seek(target)
  if (isPromise(found)) yield* awaitPromise(found)
}

/**
 * Finds the put or delete that a read at `readTs` sees; `undefined` when there is none. The cursor must be at the
 * newest version of `key` at or below `readTs`, and moves on to older ones. The search also returns `undefined` at a
 * record whose GC fence hides it from this read: see {@link isFenced}.
 */
export function* findDataWrite(
  cursor: EngineIterator,
  key: Uint8Array,
  readTs: Timestamp,
): Steps<VersionedWrite | undefined> {
  while (cursor.valid && isVersionOf(cursor.key, key)) {
    const write = decodeWrite(cursor.value)
    if (isFenced(write, readTs)) return undefined
    if (write.kind === 'put' || write.kind === 'delete') return { commitTs: tsOf(cursor.key), write }
    const moved = moveToOlderData(cursor, key, write)
    if (isPromise(moved)) yield* awaitPromise(moved)
  }
  return undefined
}

/** Moves the cursor from `write`, which changes no data, to the next record that may. */
function moveToOlderData(cursor: EngineIterator, key: Uint8Array, { lastChangeTs }: Write): MaybePromise<boolean> {
  // A damaged timestamp must not send the cursor back.
  const canSeek = lastChangeTs !== undefined && lastChangeTs < tsOf(cursor.key)
  return canSeek ? seekVersion(cursor, key, lastChangeTs) : cursor.next()
}

/**
 * Fast path for {@link findVisiblePut}: returns the record at the cursor if it is a put of `key` without a GC fence.
 * Most reads find such a record, and so avoid creating a generator.
 */
export function peekUnfencedPut(cursor: EngineIterator, key: Uint8Array): Write | undefined {
  if (!cursor.valid || !isVersionOf(cursor.key, key)) return undefined
  const write = decodeWrite(cursor.value)
  return write.kind === 'put' && write.gcFence === undefined ? write : undefined
}

/** Same as {@link findDataWrite}, but a delete also returns `undefined`. */
export function* findVisiblePut(cursor: EngineIterator, key: Uint8Array, readTs: Timestamp): Steps<Write | undefined> {
  while (cursor.valid && isVersionOf(cursor.key, key)) {
    const write = decodeWrite(cursor.value)
    if (write.kind === 'delete' || isFenced(write, readTs)) return undefined
    if (write.kind === 'put') return write
    const moved = moveToOlderData(cursor, key, write)
    if (isPromise(moved)) yield* awaitPromise(moved)
  }
  return undefined
}

/** The record at the cursor if it is a version of `key`. */
export function versionAt(cursor: EngineIterator, key: Uint8Array): VersionedWrite | undefined {
  if (!cursor.valid) return undefined
  const versionedKey = cursor.key
  return isVersionOf(versionedKey, key) ? { commitTs: tsOf(versionedKey), write: decodeWrite(cursor.value) } : undefined
}

/** Moves the cursor to the newest version of `key` at or below `timestamp`, or past the key when there is none. */
export function seekVersion(cursor: EngineIterator, key: Uint8Array, timestamp: Timestamp): MaybePromise<boolean> {
  return cursor.seek(appendTs(key, timestamp))
}
