import {
  type Clock,
  compareBytes,
  isPromise,
  KeyNotInRegionError,
  type Kv,
  type KvSnapshot,
  keyInRange,
  type MaybePromise,
  type Region,
  type ReplicaRead,
  ServerIsBusyError,
} from '@stratakv/core'
import { withFinally } from '@stratakv/core/internal'
import type { RequestContext } from './request.ts'

/**
 * Runs `read` with a snapshot and releases it afterwards, even if `read` fails. `replicaRead` describes a transactional
 * read that a follower may serve.
 * @throws ServerIsBusyError if the request times out before the snapshot is ready
 */
export function readSnapshot<T>(
  { kv, clock }: { readonly kv: Kv; readonly clock: Clock },
  { kv: context, maxExecutionDurationMs: limitMs = 0 }: RequestContext,
  read: (snapshot: KvSnapshot) => MaybePromise<T>,
  replicaRead?: ReplicaRead,
): MaybePromise<T> {
  const snapshot = kv.snapshot(context, replicaRead)
  if (!isPromise(snapshot)) return readAndRelease(snapshot, read)
  const pending = limitMs > 0 ? withTimeout(snapshot, clock, limitMs) : snapshot
  return pending.then((resolved) => readAndRelease(resolved, read))
}

function readAndRelease<T>(snapshot: KvSnapshot, read: (snapshot: KvSnapshot) => MaybePromise<T>): MaybePromise<T> {
  return withFinally(
    () => read(snapshot),
    () => snapshot.release(),
  )
}

function withTimeout(snapshot: Promise<KvSnapshot>, clock: Clock, timeoutMs: number): Promise<KvSnapshot> {
  return new Promise((resolve, reject) => {
    let hasTimedOut = false
    const timer = clock.after(timeoutMs, () => {
      hasTimedOut = true
      reject(new ServerIsBusyError('deadline is exceeded'))
    })
    snapshot
      .finally(() => timer.cancel())
      .then((resolvedSnapshot) => (hasTimedOut ? resolvedSnapshot.release() : resolve(resolvedSnapshot)))
      .catch(reject)
  })
}

/** Visits the items sequentially. */
export function forEachSequential<T>(items: readonly T[], visit: (item: T) => MaybePromise<void>): MaybePromise<void> {
  for (const [index, item] of items.entries()) {
    const done = visit(item)
    if (isPromise(done)) return done.then(() => forEachSequential(items.slice(index + 1), visit))
  }
}

/** @throws KeyNotInRegionError */
export function checkKeyInRegion(key: Uint8Array, region: Region): void {
  if (!keyInRange(key, region.startKey, region.endKey)) throw new KeyNotInRegionError(key, region)
}

/** Like `checkKeyInRegion`, but for a range bound, which may also equal the region's end key. */
export function checkBoundInRegion(bound: Uint8Array, region: Region): void {
  const { endKey } = region
  if (endKey.length !== 0 && compareBytes(bound, endKey) === 0) return
  checkKeyInRegion(bound, region)
}
