import {
  chain,
  type EngineIterator,
  type EngineReader,
  type MaybePromise,
  maxTimestamp,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import { visitVersions } from './batch-lookup.ts'
import type { CachingReader } from './caching-reader.ts'
import { DefaultNotFoundError, MvccError, MvccWriteConflictError } from './errors.ts'
import { checkLockConflict, type ReadView } from './isolation.ts'
import { appendTs, decodeKey, newestVersionKey, timestampBytes, tsOf, versionsEnd } from './key.ts'
import { decodeLock } from './lock-record.ts'
import { loadValue, type ValueLocator } from './value.ts'
import { findVisiblePut, peekUnfencedPut, seekVersion, versionAt } from './version-cursor.ts'
import { decodeWrite, isFenced, type Write } from './write-record.ts'

/**
 * Reads the value of one key at `view.readTs`; `undefined` when there is none.
 * @param key encoded
 * @throws KeyIsLockedError, MvccWriteConflictError, DefaultNotFoundError, MvccCorruptionError
 */
export function pointGet(source: EngineReader, key: Uint8Array, view: ReadView): MaybePromise<Uint8Array | undefined> {
  if (view.isolation === 'rc') return readNewest(source, key, view)
  return chain(source.get('lock', key), (record) =>
    record === undefined ? readNewest(source, key, view) : runSteps(readLocked(source, key, record, view)),
  )
}

function* readLocked(
  source: EngineReader,
  key: Uint8Array,
  record: Uint8Array,
  view: ReadView,
): Steps<Uint8Array | undefined> {
  const lock = decodeLock(record)
  const conflict = checkLockConflict(key, lock, view)
  if (conflict === 'ignore') return yield* wait(readNewest(source, key, view))
  if (conflict !== 'read-through') throw conflict
  return lock.kind === 'delete' ? undefined : yield* wait(loadValue(source, key, lock))
}

function readNewest(source: CachingReader, key: Uint8Array, view: ReadView): MaybePromise<Uint8Array | undefined> {
  const load = (write: Write | undefined) => write && loadValue(source, key, write)
  if (source.getNewestVersion === undefined) return chain(findPutOf(source, key, view), load)
  // The newest record decides most reads, and a cache can return it without a cursor.
  return chain(source.getNewestVersion('write', newestVersionKey(key)), (newest) => {
    if (newest === undefined) return undefined
    const write = tsOf(newest.key) <= view.readTs ? decodeWrite(newest.value) : undefined
    if (write?.kind === 'delete') return undefined
    if (write === undefined || write.gcFence !== undefined) return chain(findPutOf(source, key, view), load)
    if (write.kind === 'put') return load(write)
    const { lastChangeTs } = write
    return chain(
      lastChangeTs === undefined ? findPutOf(source, key, view) : putAt(source, key, lastChangeTs, view),
      load,
    )
  })
}

/** The visible put, given the timestamp of the key's last change. An exact lookup is much cheaper than a cursor. */
function putAt(
  source: EngineReader,
  key: Uint8Array,
  commitTs: Timestamp,
  view: ReadView,
): MaybePromise<Write | undefined> {
  return chain(source.get('write', appendTs(key, commitTs)), (record) => {
    const write = record && decodeWrite(record)
    return write?.kind === 'put' && !isFenced(write, view.readTs) ? write : undefined
  })
}

/** Finds the visible put of one key, regardless of locks. The cursor is bounded to the key's versions, which limits readahead. */
export function findPutOf(source: EngineReader, key: Uint8Array, view: ReadView): MaybePromise<Write | undefined> {
  const cursor = source.iterate('write', {
    lowerBound: key,
    upperBound: versionsEnd(key),
    expectedCount: 1,
    prefixSeekSuffixBytes: timestampBytes,
  })
  return withFinally(
    () => chain(seekVersion(cursor, key, seekTimestamp(view)), () => findPut(cursor, key, view)),
    () => cursor.close(),
  )
}

/** The timestamp to seek to: the read timestamp, except for `rc-check-ts`, which must also see newer versions. */
function seekTimestamp(view: ReadView): bigint {
  return view.isolation === 'rc-check-ts' ? maxTimestamp : view.readTs
}

/** Finds the visible put. The cursor must be where a seek to {@link seekTimestamp} leaves it. */
function findPut(cursor: EngineIterator, key: Uint8Array, view: ReadView): MaybePromise<Write | undefined> {
  if (view.isolation === 'rc-check-ts') checkNoNewerVersion(cursor, key, view)
  return peekUnfencedPut(cursor, key) ?? runSteps(findVisiblePut(cursor, key, view.readTs))
}

/**
 * The conflict check for isolation level `rc-check-ts`: the newest record of the key, of any kind, must not be newer
 * than the read timestamp. The cursor must be at that record.
 * @throws MvccWriteConflictError
 */
function checkNoNewerVersion(cursor: EngineIterator, key: Uint8Array, view: ReadView): void {
  const newest = versionAt(cursor, key)
  if (newest === undefined || newest.commitTs <= view.readTs) return
  throw new MvccWriteConflictError(
    view.readTs,
    newest.write.startTs,
    newest.commitTs,
    decodeKey(key),
    new Uint8Array(0),
  )
}

/** Result of {@link batchGet} for one key: its value, `undefined` when there is none, or the error that concerns this key only. */
export type ReadOutcome = Uint8Array | undefined | MvccError

/**
 * Reads many keys at one timestamp. This is cheaper than single reads: one lookup finds all locks, another all long
 * values, and adjacent keys share a seek. The outcomes are in the order of `keys`, which may hold duplicates.
 * @param keys encoded
 * @throws MvccCorruptionError, and errors of the engine. An MvccError is not thrown, but returned as the outcome of the
 * affected key
 */
export function batchGet(
  source: EngineReader,
  keys: readonly Uint8Array[],
  view: ReadView,
): MaybePromise<readonly ReadOutcome[]> {
  if (keys.length === 0) return []
  return runSteps(batchGetSteps(source, keys, view))
}

function* batchGetSteps(
  source: EngineReader,
  keys: readonly Uint8Array[],
  view: ReadView,
): Steps<readonly ReadOutcome[]> {
  const locks = view.isolation === 'rc' ? [] : yield* wait(source.getMany('lock', keys))
  const outcomes = new Array<ReadOutcome>(keys.length).fill(undefined)
  const longValues: { readonly index: number; readonly startTs: Timestamp }[] = []
  const addPut = (index: number, put: ValueLocator | undefined) => {
    if (put?.shortValue !== undefined) outcomes[index] = put.shortValue
    else if (put !== undefined) longValues.push({ index, startTs: put.startTs })
  }

  yield* visitVersions(source, keys, seekTimestamp(view), (cursor, index) => {
    const [key, record] = [keys[index]!, locks[index]]
    try {
      const lock = record === undefined ? undefined : decodeLock(record)
      const conflict = lock === undefined ? 'ignore' : checkLockConflict(key, lock, view)
      if (conflict === 'ignore') return chain(findPut(cursor, key, view), (put) => addPut(index, put))
      if (conflict !== 'read-through') outcomes[index] = conflict
      else if (lock?.kind === 'put') addPut(index, lock)
    } catch (error) {
      if (!(error instanceof MvccError)) throw error
      outcomes[index] = error
    }
  })
  if (longValues.length === 0) return outcomes

  const valueKeys = longValues.map(({ index, startTs }) => appendTs(keys[index]!, startTs))
  const values = yield* wait(source.getMany('default', valueKeys))
  for (const [at, { index, startTs }] of longValues.entries())
    outcomes[index] = values[at] ?? new DefaultNotFoundError(decodeKey(keys[index]!), startTs)
  return outcomes
}
