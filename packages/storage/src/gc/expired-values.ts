import {
  type ApiVersion,
  type Clock,
  type ColumnFamily,
  type EngineReader,
  isPromise,
  type KeyChange,
} from '@stratakv/core'
import { type GarbagePage, runSteps, type Steps, settle, wait } from '@stratakv/mvcc'
import type { WriteResult } from '../command.ts'
import { done } from '../commands/txn-command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import { unixSeconds } from '../unix-seconds.ts'
import type { GarbageKind, GarbageRange, GarbageRemoval, GarbageRemovalResponse } from './garbage-kind.ts'

/**
 * Finds and deletes expired raw values, for API versions without raw MVCC. Deletion holds the keys' latches, so puts
 * must acquire these latches too. Otherwise a new value could be written between the expiry check and the deletion.
 */
export function expiredValues(apiVersion: ApiVersion, clock: Clock, cf: Exclude<ColumnFamily, 'raft'>): GarbageKind {
  const isExpired = (value: Uint8Array) => apiVersion.decodeRawValue(value, unixSeconds(clock)) === undefined
  const values: Values = { cf, clock, isExpired }
  return {
    name: cf,
    find: (source, range) => runSteps(findExpired(source, range, values)),
    remove: (removal) => ({
      name: 'raw_ttl',
      kv: { regionId: removal.regionId },
      latchKeys: removal.keys,
      writeBytes: removal.maxWriteBytes,
      purpose: 'normal',
      isHighPriority: false,
      process(snapshot) {
        for (const key of removal.keys) checkKeyInRegion(key, snapshot.region)
        return runSteps(deleteExpired(snapshot, removal, values))
      },
    }),
  }
}

interface Values {
  readonly cf: ColumnFamily
  readonly clock: Clock
  isExpired(value: Uint8Array): boolean
}

function* findExpired(
  source: EngineReader,
  { start, end, maxKeyCount }: GarbageRange,
  { cf, isExpired }: Values,
): Steps<GarbagePage> {
  const keys: Uint8Array[] = []
  const cursor = source.iterate(cf, { lowerBound: start, upperBound: end, expectedCount: maxKeyCount })
  try {
    yield* wait(cursor.seekToFirst())
    for (let keyCount = 0; cursor.valid; keyCount++) {
      if (keyCount === maxKeyCount) return { keys, next: cursor.key }
      if (isExpired(cursor.value)) keys.push(cursor.key)
      const moved = cursor.next()
      if (isPromise(moved)) yield* settle(moved)
    }
    return { keys, next: undefined }
  } finally {
    cursor.close()
  }
}

function* deleteExpired(
  source: EngineReader,
  { keys, maxWriteBytes, sliceMs }: GarbageRemoval,
  { cf, clock, isExpired }: Values,
): Steps<WriteResult<GarbageRemovalResponse>> {
  const endsAt = clock.now() + sliceMs
  const changes: KeyChange[] = []
  let writeBytes = 0
  let completedCount = 0
  for (const key of keys) {
    const value = yield* wait(source.get(cf, key))
    if (value !== undefined && isExpired(value)) {
      changes.push({ type: 'delete', cf, key })
      writeBytes += key.length
    }
    completedCount++
    if (writeBytes >= maxWriteBytes || clock.now() >= endsAt) break
  }
  return done(changes, { completedCount, foundCount: completedCount, deletedCount: changes.length })
}
