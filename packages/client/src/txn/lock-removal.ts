import { maxTimestamp, type Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type { RegionRequests } from '../region-requests.ts'
import { txnCommands } from './commands.ts'
import { failureOf } from './key-error.ts'
import { inParallel } from './parallel.ts'
import type { Ending } from './txn-fate.ts'

/** If a transaction has this many keys in a region, one request removes all its locks there (client-go's bigTxnThreshold). */
export const minWholeRegionKeyCount = 16n
const maxRequestsInFlight = 16

/** Resolves the locks of finished transactions, by committing or rolling back their keys. Idempotent. */
export class LockRemoval {
  readonly #regions: RegionRequests

  constructor(regions: RegionRequests) {
    this.#regions = regions
  }

  async remove(scope: CallScope, ended: ReadonlyMap<kvrpcpb.LockInfo, Ending>): Promise<void> {
    const byStart = new Map<Timestamp, { ending: Ending; locks: kvrpcpb.LockInfo[] }>()
    for (const [lock, ending] of ended) {
      const found = byStart.get(lock.lockVersion)
      if (found === undefined) byStart.set(lock.lockVersion, { ending, locks: [lock] })
      else found.locks.push(lock)
    }
    await inParallel([...byStart], maxRequestsInFlight, ([startTs, { ending, locks }]) => {
      // `txnSize` is the number of the transaction's keys in one region. The locks of a large transaction are removed
      // together, because readers would otherwise encounter them one by one.
      const isLarge = locks.some(({ txnSize }) => txnSize >= minWholeRegionKeyCount)
      const keys = locks.map(({ key }) => key)
      return isLarge
        ? this.#resolveRegions(scope.fork(), startTs, keys, ending)
        : this.resolveKeys(scope.fork(), startTs, keys, ending)
    })
  }

  /** Removes the locks of these keys and no others. */
  async resolveKeys(scope: CallScope, startTs: Timestamp, keys: readonly Uint8Array[], ending: Ending): Promise<void> {
    const groups = await this.#regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const part = scope.fork()
      const own = indexes.map((index) => keys[index]!)
      const request = kvrpcpb.ResolveLockRequest.create({
        startVersion: startTs,
        commitVersion: commitVersionOf(ending),
        keys: own,
      })
      const response = await this.#regions.callRegion(part, txnCommands.resolveLock, region, request)
      if (response === 'moved') return this.resolveKeys(part, startTs, own, ending)
      if (response.error !== undefined) throw failureOf(response.error, startTs)
    })
  }

  /** Removes all locks of the transaction in the regions that hold `keys`. */
  async #resolveRegions(
    scope: CallScope,
    startTs: Timestamp,
    keys: readonly Uint8Array[],
    ending: Ending,
  ): Promise<void> {
    const groups = await this.#regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const part = scope.fork()
      const request = kvrpcpb.ResolveLockRequest.create({
        startVersion: startTs,
        commitVersion: commitVersionOf(ending),
      })
      const response = await this.#regions.callRegion(part, txnCommands.resolveLock, region, request)
      if (response === 'moved') {
        const own = indexes.map((index) => keys[index]!)
        return this.#resolveRegions(part, startTs, own, ending)
      }
      if (response.error !== undefined) throw failureOf(response.error, startTs)
    })
  }

  /**
   * Removes a stale pessimistic lock, whose transaction may still be running. Locks with a later for_update_ts are
   * kept.
   */
  async dropPessimistic(scope: CallScope, lock: kvrpcpb.LockInfo): Promise<void> {
    const response = await this.#regions.callKey(
      scope,
      txnCommands.pessimisticRollback,
      encodeBytes(lock.key),
      kvrpcpb.PessimisticRollbackRequest.create({
        startVersion: lock.lockVersion,
        forUpdateTs: lock.lockForUpdateTs === 0n ? maxTimestamp : lock.lockForUpdateTs,
        keys: [lock.key],
      }),
    )
    if (response.errors.length > 0) throw failureOf(response.errors[0]!, lock.lockVersion)
  }
}

function commitVersionOf(ending: Ending): Timestamp {
  return ending.type === 'committed' ? ending.commitTs : 0n
}
