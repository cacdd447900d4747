import { assert, isPromise, type MaybePromise, type Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type { ReadFrom } from '../follower-reads.ts'
import { smallerRequests } from '../page-size.ts'
import { txnCommands } from './commands.ts'
import { KeyLockedError } from './errors.ts'
import { failureOf } from './key-error.ts'
import { keyName } from './key-name.ts'
import { inParallel } from './parallel.ts'
import { PassedLocks } from './passed-locks.ts'
import type { TxnEnv } from './txn-env.ts'

export interface SnapshotOptions {
  /**
   * `si` (default): all keys as they were at the timestamp. `rc`: locks are ignored, so that a transaction that is being
   * committed may show on one key and not yet on another.
   */
  readonly isolation?: 'si' | 'rc' | undefined
  /** Default: `leader`. */
  readonly readFrom?: ReadFrom | undefined
}

export interface SnapshotReadsOptions extends SnapshotOptions {
  /** True: the timestamp lies so far back that followers can serve the reads alone. */
  readonly isStale?: boolean
}

/** Most keys in one KvBatchGet (client-go's batchGetSize). */
const maxBatchGetKeyCount = 5120
const maxRequestsInFlight = 16

/** Makes the requests of one snapshot, and remembers what became of the locks that they met. */
export class SnapshotReads {
  readonly timestamp: Timestamp
  readonly #env: TxnEnv
  readonly #isolation: kvrpcpb.IsolationLevel
  readonly #replicaRead: boolean
  readonly #staleRead: boolean
  readonly #passed = new PassedLocks()

  constructor(
    env: TxnEnv,
    timestamp: Timestamp,
    { isolation = 'si', readFrom, isStale = false }: SnapshotReadsOptions,
  ) {
    this.#env = env
    this.timestamp = timestamp
    this.#staleRead = isStale && readFrom !== 'leader'
    this.#replicaRead = readFrom === 'follower' && !isStale
    this.#isolation = isolation === 'rc' ? kvrpcpb.IsolationLevel.RC : kvrpcpb.IsolationLevel.SI
  }

  async get(scope: CallScope, key: Uint8Array): Promise<Uint8Array | undefined> {
    for (;;) {
      const request = kvrpcpb.GetRequest.create({ context: this.context(), key, version: this.timestamp })
      const answer = this.#env.regions.callKey(scope, txnCommands.get, encodeBytes(key), request)
      const response = isPromise(answer) ? await answer : answer
      if (response.error === undefined) return response.notFound ? undefined : response.value
      await this.passLocks(scope, [this.lockOf(response.error)])
    }
  }

  /** Values by the `keyName` of their keys. Missing keys are left out. */
  async batchGet(scope: CallScope, keys: readonly Uint8Array[]): Promise<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>()
    await this.#readInto(scope, keys, found)
    return found
  }

  /** The context of a read: its isolation, and the transactions whose locks it need not wait for. `undefined`: the defaults. */
  context(): kvrpcpb.Context | undefined {
    const [isolationLevel, replicaRead, staleRead] = [this.#isolation, this.#replicaRead, this.#staleRead]
    const isPlain = isolationLevel === kvrpcpb.IsolationLevel.SI && !replicaRead && !staleRead
    if (this.#passed.isEmpty && isPlain) return undefined
    const { resolvedLocks, committedLocks } = this.#passed.lists()
    return kvrpcpb.Context.create({ isolationLevel, replicaRead, staleRead, resolvedLocks, committedLocks })
  }

  /** The lock that a key error is about. @throws the matching error when it is not about a lock */
  lockOf(error: kvrpcpb.KeyError): kvrpcpb.LockInfo {
    if (error.locked === undefined) throw failureOf(error, this.timestamp)
    return error.locked
  }

  /**
   * Deals with locks that a read has met. The next attempt can step over them or read through them, or their transactions have had time to
   * end.
   */
  async passLocks(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): Promise<void> {
    const { locks: resolver, background } = this.#env
    const outcome = await resolver.lookForReader(scope, this.timestamp, locks)
    const isNew = this.#passed.add(outcome.passable, outcome.readable)
    if (outcome.removable.size > 0) {
      // The store steps over the locks that a request names. If a lock was named and still was in the way, the store does not know
      // that field, and the lock has to be removed first.
      const remove = (signal: AbortSignal) => resolver.remove(this.#env.openScope(signal), outcome.removable)
      if (!isNew || !background.start(remove)) await resolver.remove(scope, outcome.removable)
    }
    if (outcome.blocking !== undefined) {
      const { key, lockVersion } = outcome.blocking
      await scope.backoff('txn-lock-fast', new KeyLockedError(key, lockVersion))
    } else if (!isNew && outcome.removable.size === 0) {
      // The lock may be stepped over, and was still in the way. Asking again at once would change nothing.
      await scope.backoff('txn-lock-fast', new KeyLockedError(locks[0]!.key, locks[0]!.lockVersion))
    }
  }

  /** To be called after a read. @throws SnapshotTooOldError */
  checkSafePoint(scope: CallScope): MaybePromise<void> {
    return this.#env.safePoints.check(scope, this.timestamp)
  }

  async #readInto(scope: CallScope, keys: readonly Uint8Array[], found: Map<string, Uint8Array>): Promise<void> {
    if (keys.length === 0) return
    const groups = await this.#env.regions.groupByRegion(scope, keys.map(encodeBytes))
    const requests = groups.flatMap(({ region, indexes }) =>
      slices(indexes, maxBatchGetKeyCount).map((part) => ({ region, keys: part.map((index) => keys[index]!) })),
    )
    await inParallel(requests, maxRequestsInFlight, async ({ region, keys: own }) => {
      const part = requests.length === 1 ? scope : scope.fork()
      const request = kvrpcpb.BatchGetRequest.create({ context: this.context(), keys: own, version: this.timestamp })
      let response: kvrpcpb.BatchGetResponse | 'moved'
      let lock: kvrpcpb.LockInfo | undefined
      try {
        response = await this.#env.regions.callRegion(part, txnCommands.batchGet, region, request)
        if (response !== 'moved' && response.error !== undefined) lock = this.lockOf(response.error)
      } catch (error) {
        const smaller = smallerRequests(error, own)
        if (smaller === undefined) throw error
        for (const few of smaller) await this.#readInto(part, few, found)
        return
      }
      if (lock !== undefined) await this.passLocks(part, [lock])
      if (response === 'moved' || lock !== undefined) return this.#readInto(part, own, found)
      const locks: kvrpcpb.LockInfo[] = []
      for (const { error, key, value } of response.pairs) {
        if (error === undefined) found.set(keyName(key), value)
        else locks.push(this.lockOf(error))
      }
      if (locks.length === 0) return
      await this.passLocks(part, locks)
      return this.#readInto(
        part,
        locks.map(({ key }) => key),
        found,
      )
    })
  }
}

function slices<T>(items: readonly T[], maxCount: number): (readonly T[])[] {
  assert(maxCount > 0, 'slices hold something')
  if (items.length <= maxCount) return [items]
  const found: T[][] = []
  for (let at = 0; at < items.length; at += maxCount) found.push(items.slice(at, at + maxCount))
  return found
}
