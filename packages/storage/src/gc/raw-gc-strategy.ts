import {
  type ApiVersion,
  type Clock,
  isPromise,
  type KeyChange,
  type KvSnapshot,
  runSteps,
  type Steps,
  type Timestamp,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { appendTs, isVersionOf, scanGarbage, versionsEnd } from '@stratakv/mvcc'
import type { WriteResult } from '../command.ts'
import { finalResult } from '../commands/txn-command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import { unixSeconds } from '../unix-seconds.ts'
import type { GcDeleteRequest, GcDeleteResponse, GcStrategy } from './gc-strategy.ts'

/**
 * Finds and deletes the versions of raw keys that no reader at or above the safe point needs. Of the versions up to the
 * safe point, only the newest is kept. If that version is a tombstone or has expired, it is deleted too. It is deleted
 * last, because otherwise the older versions would become visible again. (TiKV's compaction filter also drops versions
 * that a read at the safe point would see.)
 */
export function rawGcStrategy(apiVersion: ApiVersion, clock: Clock, safePoint: Timestamp): GcStrategy {
  const isLive = (record: Uint8Array) => apiVersion.decodeRawValue(record, unixSeconds(clock)) !== undefined
  return {
    name: 'default',
    find: (source, range) => scanGarbage(source, { ...range, safePoint, versions: { cf: 'default', isLive } }),
    remove: (request) => ({
      name: 'raw_gc',
      kv: { regionId: request.regionId },
      // Raw writes without `forCas` acquire no latches. That is safe: they add versions above the safe point, and this
      // command does not touch such versions.
      latchKeys: request.keys,
      writeBytes: request.maxWriteBytes,
      purpose: 'normal',
      isHighPriority: false,
      process(snapshot) {
        for (const key of request.keys) checkKeyInRegion(key, snapshot.region)
        return runSteps(removeVersions(snapshot, { ...request, safePoint, isLive, clock }))
      },
    }),
  }
}

interface RawGcRequest extends GcDeleteRequest {
  readonly safePoint: Timestamp
  readonly clock: Clock
  isLive(record: Uint8Array): boolean
}

function* removeVersions(
  snapshot: KvSnapshot,
  { keys, safePoint, maxWriteBytes, sliceMs, clock, isLive }: RawGcRequest,
): Steps<WriteResult<GcDeleteResponse>> {
  const deadline = clock.now() + sliceMs
  const changes: KeyChange[] = []
  let writeBytes = 0
  let completedCount = 0
  let foundCount = 0
  const remove = (versionKey: Uint8Array) => {
    changes.push({ type: 'delete', cf: 'default', key: versionKey })
    writeBytes += versionKey.length
  }
  const result = () => finalResult(changes, { completedCount, foundCount, deletedCount: changes.length })

  const cursor = snapshot.iterate('default', { lowerBound: keys[0]!, upperBound: versionsEnd(keys.at(-1)!) })
  try {
    for (const key of keys) {
      const seekResult = cursor.seek(appendTs(key, safePoint))
      if (isPromise(seekResult)) yield* awaitPromise(seekResult)

      let obsoleteNewestKey: Uint8Array | undefined
      for (let isNewest = true; cursor.valid && isVersionOf(cursor.key, key); isNewest = false) {
        // The next command resumes at this key. The newest version has not been deleted yet, so that command will
        // again treat the remaining versions as older ones and delete them.
        if (writeBytes >= maxWriteBytes) return result()
        foundCount++
        if (!isNewest) remove(cursor.key)
        else if (!isLive(cursor.value)) obsoleteNewestKey = cursor.key
        const moved = cursor.next()
        if (isPromise(moved)) yield* awaitPromise(moved)
      }
      if (obsoleteNewestKey !== undefined) remove(obsoleteNewestKey)

      completedCount++
      if (writeBytes >= maxWriteBytes || clock.now() >= deadline) break
    }
    return result()
  } finally {
    cursor.close()
  }
}
