import { splitKeyspaceKey } from '@stratakv/api-v2'
import { chain, type MaybePromise, type Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { splitOversizedRequest } from '../adaptive-page-size.ts'
import type { CallScope } from '../call-scope.ts'
import type { ReadFrom } from '../follower-reader.ts'
import { BypassedLocks } from './bypassed-locks.ts'
import { txnCommands } from './commands.ts'
import { KeyLockedError } from './errors.ts'
import { extractKeyError } from './key-error.ts'
import { keyToString } from './key-to-string.ts'
import { inParallel } from './parallel.ts'
import type { TxnEnv } from './txn-env.ts'

/** The isolation level of a snapshot, and the replica that serves its reads. */
export interface SnapshotOptions {
  /**
   * The isolation level. `si` (snapshot isolation, the default) reads all keys as of the timestamp. `rc` (read
   * committed) ignores locks, so a committing transaction may be visible on one key but not yet on another.
   */
  readonly isolation?: 'si' | 'rc' | undefined
  /** Default: `leader`. */
  readonly readFrom?: ReadFrom | undefined
}

export interface SnapshotReadsOptions extends SnapshotOptions {
  /** True for stale reads, which followers can serve without contacting the leader. */
  readonly isStale?: boolean
}

/** Maximum number of keys per KvBatchGet (client-go's batchGetSize). */
const maxBatchGetKeyCount = 5120
const maxRequestsInFlight = 16

/** Sends the read requests of one snapshot, and caches the status of the locks they encounter. */
export class SnapshotReads {
  readonly timestamp: Timestamp
  readonly #env: TxnEnv
  readonly #isolation: kvrpcpb.IsolationLevel
  readonly #replicaRead: boolean
  readonly #staleRead: boolean
  /** By keyspace, because a store knows these transactions only by their start timestamps, which a tenant can forge. */
  #bypassed: Map<number | undefined, BypassedLocks> | undefined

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

  /** Returns no promise if the store responds synchronously, as an embedded one does from its caches. */
  get(scope: CallScope, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return chain(this.#sendGet(scope, key), (response) =>
      response.error === undefined ? valueIn(response) : this.#retryGet(scope, key, response.error),
    )
  }

  #sendGet(scope: CallScope, key: Uint8Array): MaybePromise<kvrpcpb.GetResponse> {
    const request = kvrpcpb.GetRequest.create({ context: this.context(key), key, version: this.timestamp })
    return this.#env.regions.callKey(scope, txnCommands.get, encodeBytes(key), request)
  }

  async #retryGet(scope: CallScope, key: Uint8Array, firstError: kvrpcpb.KeyError): Promise<Uint8Array | undefined> {
    for (let error = firstError; ;) {
      await this.resolveReadLocks(scope, [this.extractLock(error)])
      const response = await this.#sendGet(scope, key)
      if (response.error === undefined) return valueIn(response)
      error = response.error
    }
  }

  /** Returns the values, keyed by `keyToString(key)`. Missing keys are omitted. */
  async batchGet(scope: CallScope, keys: readonly Uint8Array[]): Promise<Map<string, Uint8Array>> {
    const values = new Map<string, Uint8Array>()
    await this.#readInto(scope, keys, values)
    return values
  }

  /**
   * Builds the context of a read: its isolation level and the transactions whose locks it can bypass. Returns
   * `undefined` for the defaults. @param key a key that the request reads, or the lower bound of its range
   */
  context(key: Uint8Array): kvrpcpb.Context | undefined {
    const [isolationLevel, replicaRead, staleRead] = [this.#isolation, this.#replicaRead, this.#staleRead]
    const isDefault = isolationLevel === kvrpcpb.IsolationLevel.SI && !replicaRead && !staleRead
    const bypassed = this.#bypassed?.get(this.#keyspaceOf(key))
    if ((bypassed?.isEmpty ?? true) && isDefault) return undefined
    return kvrpcpb.Context.create({ isolationLevel, replicaRead, staleRead, ...bypassed?.toContextFields() })
  }

  #keyspaceOf(key: Uint8Array): number | undefined {
    return this.#env.spansKeyspaces ? splitKeyspaceKey(key)?.keyspaceId : undefined
  }

  /** Extracts the lock from a key error. @throws the corresponding client error if the key error is not a lock */
  extractLock(error: kvrpcpb.KeyError): kvrpcpb.LockInfo {
    if (error.locked === undefined) throw extractKeyError(error, this.timestamp)
    return error.locked
  }

  /**
   * Prepares the retry of a read that encountered locks: records the locks that the retry can bypass, and backs off if
   * a lock still blocks the read.
   */
  async resolveReadLocks(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): Promise<void> {
    const { lockResolver: resolver, background } = this.#env
    const outcome = await resolver.resolveForRead(scope, this.timestamp, locks)

    // The locks are from one region, and tenants do not share regions.
    const keyspace = this.#keyspaceOf(locks[0]!.key)
    this.#bypassed ??= new Map()
    const bypassed = this.#bypassed.get(keyspace) ?? new BypassedLocks()
    this.#bypassed.set(keyspace, bypassed)
    const hasNewBypassedLocks = bypassed.add(outcome.ignorable, outcome.accessible)

    if (outcome.resolvable.size > 0) {
      // The store should bypass the locks listed in a request's `resolved_locks` and `committed_locks`. If a lock that
      // was already listed still blocked the read, the store ignores those fields, so the lock must be resolved
      // before the retry rather than in the background.
      const resolveInBackground = (signal: AbortSignal) =>
        resolver.resolveFinished(this.#env.openScope(signal), outcome.resolvable)
      if (!hasNewBypassedLocks || !background.start(resolveInBackground))
        await resolver.resolveFinished(scope, outcome.resolvable)
    }

    if (outcome.blocking !== undefined) {
      const { key, lockVersion } = outcome.blocking
      await scope.backoff('txn-lock-fast', new KeyLockedError(key, lockVersion))
    } else if (!hasNewBypassedLocks && outcome.resolvable.size === 0) {
      // The lock should have been bypassed but still blocked the read. An immediate retry would change nothing.
      await scope.backoff('txn-lock-fast', new KeyLockedError(locks[0]!.key, locks[0]!.lockVersion))
    }
  }

  /** Call this after a read. @throws SnapshotTooOldError */
  checkSafePoint(scope: CallScope): MaybePromise<void> {
    return this.#env.safePoints.check(scope, this.timestamp)
  }

  async #readInto(scope: CallScope, keys: readonly Uint8Array[], values: Map<string, Uint8Array>): Promise<void> {
    if (keys.length === 0) return
    const groups = await this.#env.regions.groupByRegion(scope, keys.map(encodeBytes))
    const requests = groups.flatMap(({ region, indexes }) =>
      splitIntoChunks(indexes, maxBatchGetKeyCount).map((chunk) => ({
        region,
        keys: chunk.map((index) => keys[index]!),
      })),
    )

    await inParallel(requests, maxRequestsInFlight, async ({ region, keys: regionKeys }) => {
      const childScope = requests.length === 1 ? scope : scope.fork()
      const request = kvrpcpb.BatchGetRequest.create({
        context: this.context(regionKeys[0]!),
        keys: regionKeys,
        version: this.timestamp,
      })

      let response: kvrpcpb.BatchGetResponse | 'stale-route'
      let lock: kvrpcpb.LockInfo | undefined
      try {
        response = await this.#env.regions.callRegion(childScope, txnCommands.batchGet, region, request)
        if (response !== 'stale-route' && response.error !== undefined) lock = this.extractLock(response.error)
      } catch (error) {
        const subsets = splitOversizedRequest(error, regionKeys)
        if (subsets === undefined) throw error
        for (const subset of subsets) await this.#readInto(childScope, subset, values)
        return
      }

      if (lock !== undefined) await this.resolveReadLocks(childScope, [lock])
      if (response === 'stale-route' || lock !== undefined) return this.#readInto(childScope, regionKeys, values)

      const locks: kvrpcpb.LockInfo[] = []
      for (const { error, key, value } of response.pairs) {
        if (error === undefined) values.set(keyToString(key), value)
        else locks.push(this.extractLock(error))
      }
      if (locks.length === 0) return

      await this.resolveReadLocks(childScope, locks)
      return this.#readInto(
        childScope,
        locks.map(({ key }) => key),
        values,
      )
    })
  }
}

function valueIn({ notFound, value }: kvrpcpb.GetResponse): Uint8Array | undefined {
  return notFound ? undefined : value
}

function splitIntoChunks<T>(items: readonly T[], maxCount: number): (readonly T[])[] {
  assert(maxCount > 0, 'maxCount must be positive')
  if (items.length <= maxCount) return [items]
  const chunks: T[][] = []
  for (let offset = 0; offset < items.length; offset += maxCount) chunks.push(items.slice(offset, offset + maxCount))
  return chunks
}
