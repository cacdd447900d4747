import { type ApiVersion, type Clock, isPromise, type KeyChange, type KvSnapshot, type Timestamp } from '@stratakv/core'
import { appendTs, isVersionOf, runSteps, type Steps, scanGarbage, settle, versionsEnd } from '@stratakv/mvcc'
import type { WriteResult } from '../command.ts'
import { done } from '../commands/txn-command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import { unixSeconds } from '../unix-seconds.ts'
import type { GarbageKind, GarbageRemoval, GarbageRemovalResponse } from './garbage-kind.ts'

/**
 * Finds and deletes the versions of raw keys that no reader at or above the safe point needs. Of the versions up to the
 * safe point, only the newest is kept. If that is a tombstone or has expired, it is deleted too, but last, because it
 * hides the older versions. (TiKV's compaction filter also drops versions that a read at the safe point would see.)
 */
export function rawGarbage(apiVersion: ApiVersion, clock: Clock, safePoint: Timestamp): GarbageKind {
  const isLive = (record: Uint8Array) => apiVersion.decodeRawValue(record, unixSeconds(clock)) !== undefined
  return {
    name: 'default',
    find: (source, range) => scanGarbage(source, { ...range, safePoint, versions: { cf: 'default', isLive } }),
    remove: (removal) => ({
      name: 'raw_gc',
      kv: { regionId: removal.regionId },
      // Plain writes acquire no latches. They add versions above the safe point, which this command does not touch.
      latchKeys: removal.keys,
      writeBytes: removal.maxWriteBytes,
      purpose: 'normal',
      isHighPriority: false,
      process(snapshot) {
        for (const key of removal.keys) checkKeyInRegion(key, snapshot.region)
        return runSteps(removeVersions(snapshot, { ...removal, safePoint, isLive, clock }))
      },
    }),
  }
}

interface VersionRemoval extends GarbageRemoval {
  readonly safePoint: Timestamp
  readonly clock: Clock
  isLive(record: Uint8Array): boolean
}

function* removeVersions(
  snapshot: KvSnapshot,
  { keys, safePoint, maxWriteBytes, sliceMs, clock, isLive }: VersionRemoval,
): Steps<WriteResult<GarbageRemovalResponse>> {
  const endsAt = clock.now() + sliceMs
  const changes: KeyChange[] = []
  let writeBytes = 0
  let completedCount = 0
  let foundCount = 0
  const remove = (versionKey: Uint8Array) => {
    changes.push({ type: 'delete', cf: 'default', key: versionKey })
    writeBytes += versionKey.length
  }
  const result = () => done(changes, { completedCount, foundCount, deletedCount: changes.length })
  const cursor = snapshot.iterate('default', { lowerBound: keys[0]!, upperBound: versionsEnd(keys.at(-1)!) })
  try {
    for (const key of keys) {
      const sought = cursor.seek(appendTs(key, safePoint))
      if (isPromise(sought)) yield* settle(sought)
      let dead: Uint8Array | undefined
      for (let isNewest = true; cursor.valid && isVersionOf(cursor.key, key); isNewest = false) {
        // The next command resumes at this key. The newest version is still there, so it continues with the remaining
        // older versions.
        if (writeBytes >= maxWriteBytes) return result()
        foundCount++
        if (!isNewest) remove(cursor.key)
        else if (!isLive(cursor.value)) dead = cursor.key
        const moved = cursor.next()
        if (isPromise(moved)) yield* settle(moved)
      }
      if (dead !== undefined) remove(dead)
      completedCount++
      if (writeBytes >= maxWriteBytes || clock.now() >= endsAt) break
    }
    return result()
  } finally {
    cursor.close()
  }
}
