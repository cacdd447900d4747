import {
  type ApiVersion,
  type Clock,
  type ColumnFamily,
  type EngineReader,
  isPromise,
  type KeyChange,
  runSteps,
  type Steps,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import type { GarbagePage } from '@stratakv/mvcc'
import type { WriteResult } from '../command.ts'
import { finalResult } from '../commands/txn-command.ts'
import { checkKeyInRegion } from '../region-snapshot.ts'
import { unixSeconds } from '../unix-seconds.ts'
import type { GcDeleteRequest, GcDeleteResponse, GcScanRange, GcStrategy } from './gc-strategy.ts'

/**
 * Finds and deletes expired raw values, for API versions without raw MVCC. Deletion holds the keys' latches, so puts
 * must acquire these latches too. Otherwise a new value could be written between the expiry check and the deletion.
 */
export function ttlGcStrategy(apiVersion: ApiVersion, clock: Clock, cf: Exclude<ColumnFamily, 'raft'>): GcStrategy {
  const isExpired = (value: Uint8Array) => apiVersion.decodeRawValue(value, unixSeconds(clock)) === undefined
  const context: TtlContext = { cf, clock, isExpired }
  return {
    name: cf,
    find: (source, range) => runSteps(findExpired(source, range, context)),
    remove: (request) => ({
      name: 'raw_ttl',
      kv: { regionId: request.regionId },
      latchKeys: request.keys,
      writeBytes: request.maxWriteBytes,
      purpose: 'normal',
      isHighPriority: false,
      process(snapshot) {
        for (const key of request.keys) checkKeyInRegion(key, snapshot.region)
        return runSteps(deleteExpired(snapshot, request, context))
      },
    }),
  }
}

interface TtlContext {
  readonly cf: ColumnFamily
  readonly clock: Clock
  isExpired(value: Uint8Array): boolean
}

function* findExpired(
  source: EngineReader,
  { start, end, maxKeyCount }: GcScanRange,
  { cf, isExpired }: TtlContext,
): Steps<GarbagePage> {
  const keys: Uint8Array[] = []
  const cursor = source.iterate(cf, { lowerBound: start, upperBound: end, expectedCount: maxKeyCount })
  try {
    yield* wait(cursor.seekToFirst())
    for (let keyCount = 0; cursor.valid; keyCount++) {
      if (keyCount === maxKeyCount) return { keys, next: cursor.key }
      if (isExpired(cursor.value)) keys.push(cursor.key)
      const moved = cursor.next()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
    return { keys, next: undefined }
  } finally {
    cursor.close()
  }
}

function* deleteExpired(
  source: EngineReader,
  { keys, maxWriteBytes, sliceMs }: GcDeleteRequest,
  { cf, clock, isExpired }: TtlContext,
): Steps<WriteResult<GcDeleteResponse>> {
  const deadline = clock.now() + sliceMs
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
    if (writeBytes >= maxWriteBytes || clock.now() >= deadline) break
  }
  return finalResult(changes, { completedCount, foundCount: completedCount, deletedCount: changes.length })
}
