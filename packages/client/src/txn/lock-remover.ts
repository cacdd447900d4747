import { maxTimestamp, type Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type { RegionRequests } from '../region-requests.ts'
import { txnCommands } from './commands.ts'
import { extractKeyError } from './key-error.ts'
import { inParallel } from './parallel.ts'
import { type FinalTxnStatus, groupByTransaction } from './txn-status.ts'

/**
 * If a transaction has at least this many keys in a region, one request resolves all its locks there (client-go's
 * bigTxnThreshold).
 */
const bigTxnThreshold = 16n
const maxRequestsInFlight = 16

/** Resolves the locks of finished transactions, by committing or rolling back their keys. Idempotent. */
export class LockRemover {
  readonly #regions: RegionRequests

  constructor(regions: RegionRequests) {
    this.#regions = regions
  }

  async resolveFinished(scope: CallScope, finished: ReadonlyMap<kvrpcpb.LockInfo, FinalTxnStatus>): Promise<void> {
    await inParallel(groupByTransaction(finished.keys()), maxRequestsInFlight, (locks) => {
      const [startTs, status] = [locks[0]!.lockVersion, finished.get(locks[0]!)!]
      // `txnSize` is the number of the transaction's keys in one region. The locks of a large transaction are resolved
      // together, because readers would otherwise encounter them one by one.
      const isLarge = locks.some(({ txnSize }) => txnSize >= bigTxnThreshold)
      const keys = locks.map(({ key }) => key)
      return isLarge
        ? this.#resolveRegions(scope.fork(), startTs, keys, status)
        : this.resolveKeys(scope.fork(), startTs, keys, status)
    })
  }

  /** Resolves the locks of these keys and no others. */
  async resolveKeys(
    scope: CallScope,
    startTs: Timestamp,
    keys: readonly Uint8Array[],
    status: FinalTxnStatus,
  ): Promise<void> {
    const groups = await this.#regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const childScope = scope.fork()
      const regionKeys = indexes.map((index) => keys[index]!)
      const request = kvrpcpb.ResolveLockRequest.create({
        startVersion: startTs,
        commitVersion: commitVersionOf(status),
        keys: regionKeys,
      })
      const response = await this.#regions.callRegion(childScope, txnCommands.resolveLock, region, request)
      if (response === 'stale-route') return this.resolveKeys(childScope, startTs, regionKeys, status)
      if (response.error !== undefined) throw extractKeyError(response.error, startTs)
    })
  }

  /** Resolves all locks of the transaction in the regions that hold `keys`. */
  async #resolveRegions(
    scope: CallScope,
    startTs: Timestamp,
    keys: readonly Uint8Array[],
    status: FinalTxnStatus,
  ): Promise<void> {
    const groups = await this.#regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const childScope = scope.fork()
      const request = kvrpcpb.ResolveLockRequest.create({
        startVersion: startTs,
        commitVersion: commitVersionOf(status),
      })
      const response = await this.#regions.callRegion(childScope, txnCommands.resolveLock, region, request)
      if (response === 'stale-route') {
        const regionKeys = indexes.map((index) => keys[index]!)
        return this.#resolveRegions(childScope, startTs, regionKeys, status)
      }
      if (response.error !== undefined) throw extractKeyError(response.error, startTs)
    })
  }

  /**
   * Rolls back a stale pessimistic lock, whose transaction may still be running. Locks with a later for_update_ts are
   * kept.
   */
  async rollbackPessimisticLock(scope: CallScope, lock: kvrpcpb.LockInfo): Promise<void> {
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
    if (response.errors.length > 0) throw extractKeyError(response.errors[0]!, lock.lockVersion)
  }
}

function commitVersionOf(status: FinalTxnStatus): Timestamp {
  return status.type === 'committed' ? status.commitTs : 0n
}
