import {
  type Counter,
  equalBytes,
  maxTimestamp,
  type PlacementDriver,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type { RegionRequests } from '../region-requests.ts'
import { txnCommands } from './commands.ts'
import { KeyRejectedError, ProtocolViolationError, TransactionRolledBackError } from './errors.ts'
import { fetchTimestamp } from './fetch-timestamp.ts'
import { extractKeyError } from './key-error.ts'
import { LockRemover } from './lock-remover.ts'
import { inParallel } from './parallel.ts'
import { PrimaryChain } from './primary-chain.ts'
import { type AsyncCommitStatus, SecondaryLocks } from './secondary-locks.ts'
import { type FinalTxnStatus, groupByTransaction, parsePrimaryStatus, type TxnStatus, ttlLeftMs } from './txn-status.ts'

// A client that meets a lock finishes the work of its owner, who may have crashed. It sends CheckTxnStatus to the
// primary key that the lock names, and finds one of these:
//
// - A commit or rollback record. The lock is committed or rolled back likewise.
// - A live lock. A writer waits. A reader waits too, unless it could push the lock's `min_commit_ts` past its own
//   timestamp, in which case it ignores the transaction.
// - An expired lock. The same request rolls it back, so the owner can no longer commit.
// - An expired async-commit lock. The transaction may be committed already, so its other keys decide: see
//   `SecondaryLocks`.
// - Nothing. The primary's prewrite may still be in flight. Once the lock that was met has expired, a second request
//   writes a rollback record, on which that prewrite will fail.
// - A lock that names yet another primary, which only a faulty client writes. Once the lock that was met has expired,
//   the resolver follows the chain, and the key at its end decides. A cycle has no end, so its smallest key decides.
//
// A prewrite lock is resolved only after the stores have made the outcome irreversible. So the owner and any number of
// resolvers agree, and a TTL affects only who wins. A pessimistic lock has no data, and is only ever removed.

export interface LockResolverDeps {
  readonly regions: RegionRequests
  readonly placementDriver: PlacementDriver
  readonly telemetry: Telemetry
}

/** How many outcomes of other transactions a client caches when it resolves their locks. */
export interface LockResolverOptions {
  /**
   * Number of finished transactions whose status is cached. The oldest entry is evicted first. The status of an evicted
   * transaction is looked up again when one of its locks is encountered. Default: 2048.
   */
  readonly resolvedCacheSize: number
}

/** The cache size is client-go's ResolvedCacheSize. */
export const defaultLockResolverOptions: LockResolverOptions = { resolvedCacheSize: 2048 }

/** Maximum number of concurrent requests per transaction status lookup. */
const maxRequestsInFlight = 16

/** How a reader may proceed past the locks it encountered. */
export interface ResolveForReadResult {
  /** Start timestamps of transactions whose writes the reader must not see. */
  readonly ignorable: readonly Timestamp[]
  /** Start timestamps of transactions whose writes the reader must see, although the keys are still locked. */
  readonly accessible: readonly Timestamp[]
  /** Locks of finished transactions, which should be resolved. */
  readonly resolvable: ReadonlyMap<kvrpcpb.LockInfo, FinalTxnStatus>
  /** A lock that the reader has to wait for, if there is one. */
  readonly blocking: kvrpcpb.LockInfo | undefined
}

/**
 * Determines the status of transactions that left locks behind, and resolves those locks. A transaction whose TTL has
 * expired is rolled back. Final statuses never change, so they are cached.
 *
 * A transaction is identified by its start timestamp and its primary key. A client chooses its own start timestamp, so one
 * tenant could otherwise make a resolver that serves several keyspaces commit or roll back the locks of another.
 */
export class LockResolver {
  readonly #deps: LockResolverDeps
  readonly #options: LockResolverOptions
  readonly #resolvedCache = new Map<Timestamp, { readonly primary: Uint8Array; readonly status: FinalTxnStatus }>()
  readonly #remover: LockRemover
  readonly #actionCounter: Counter

  constructor(deps: LockResolverDeps, options: LockResolverOptions = defaultLockResolverOptions) {
    this.#deps = deps
    this.#options = options
    this.#remover = new LockRemover(deps.regions)
    this.#actionCounter = deps.telemetry.counter({
      name: 'tikv_client_lock_resolver_actions_total',
      help: 'Lock resolver actions, by type.',
      labels: ['type'],
    })
  }

  /**
   * Determines how a read at `readTs` may proceed past `locks`. Returns the locks of finished transactions instead of
   * resolving them, because the reader can bypass them.
   */
  async resolveForRead(
    scope: CallScope,
    readTs: Timestamp,
    locks: readonly kvrpcpb.LockInfo[],
  ): Promise<ResolveForReadResult> {
    const ignorable: Timestamp[] = []
    const accessible: Timestamp[] = []
    const resolvable = new Map<kvrpcpb.LockInfo, FinalTxnStatus>()
    let blocking: kvrpcpb.LockInfo | undefined
    for (const txnLocks of groupByTransaction(locks)) {
      const lock = txnLocks[0]!
      const status = await this.getTxnStatusFromLock(scope, lock, readTs)
      if (status.type === 'committed' || status.type === 'rolled-back') {
        const isVisible = status.type === 'committed' && status.commitTs <= readTs
        if (isVisible) accessible.push(lock.lockVersion)
        else ignorable.push(lock.lockVersion)
        for (const txnLock of txnLocks) resolvable.set(txnLock, status)
      } else if (status.type === 'alive' && status.isMinCommitTsPushed) ignorable.push(lock.lockVersion)
      else blocking = lock
    }
    return { ignorable, accessible, resolvable, blocking }
  }

  /**
   * Resolves the locks that block a writer, where possible. Returns a lock that the writer must wait for, or
   * `undefined`.
   */
  async resolveForWrite(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): Promise<kvrpcpb.LockInfo | undefined> {
    const { resolved, alive } = await this.resolve(scope, locks)
    this.#actionCounter.add(resolved, 'removed')
    return alive[0]
  }

  /** Resolves the locks of transactions that have finished or whose TTL has expired. */
  async resolve(
    scope: CallScope,
    locks: readonly kvrpcpb.LockInfo[],
  ): Promise<{ readonly resolved: number; readonly alive: readonly kvrpcpb.LockInfo[] }> {
    const alive: kvrpcpb.LockInfo[] = []
    const finished = new Map<kvrpcpb.LockInfo, FinalTxnStatus>()
    for (const txnLocks of groupByTransaction(locks)) {
      let prewriteStatus: TxnStatus | undefined
      for (const lock of txnLocks) {
        const isPessimistic = lock.lockType === kvrpcpb.Op.PessimisticLock
        // All prewrite locks of a transaction have the same status, so it is looked up once. Each pessimistic lock is
        // checked separately, because it may be stale while the transaction is still running.
        const status: TxnStatus =
          (isPessimistic ? undefined : prewriteStatus) ?? (await this.getTxnStatusFromLock(scope, lock, 0n))
        if (!isPessimistic) prewriteStatus = status
        if (status.type === 'alive') alive.push(lock)
        else if (isPessimistic) await this.#remover.rollbackPessimisticLock(scope, lock)
        else {
          assert(status.type !== 'stale-lock', 'only a pessimistic lock can be stale')
          finished.set(lock, status)
        }
      }
    }

    await this.resolveFinished(scope, finished)
    return { resolved: locks.length - alive.length, alive }
  }

  /** Like {@link resolve}, as if every TTL had expired. A lock that still remains is removed on its own. */
  async resolveByForce(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): ReturnType<LockResolver['resolve']> {
    await inParallel(locks, maxRequestsInFlight, async (lock) => {
      const { key, lockVersion: startTs, minCommitTs } = lock
      const child = scope.fork()
      const resolveAs = (status: FinalTxnStatus) => this.#remover.resolveKeys(child, startTs, [key], status)
      const resolving = this.resolve(child, [{ ...lock, lockTtl: 0 }])
      if (await unlessViolation(resolving.then(({ resolved }) => resolved > 0))) return
      if (await unlessViolation(resolveAs({ type: 'rolled-back' }).then(() => true))) return
      // The key has a commit record of the same transaction.
      let commitTs = await fetchTimestamp(this.#deps, child)
      if (commitTs < minCommitTs) commitTs = minCommitTs
      await resolveAs({ type: 'committed', commitTs })
    })
    return { resolved: locks.length, alive: [] }
  }

  /**
   * Decides the transaction of a prewritten lock as if its TTL had expired. Resolves to its commit timestamp, or to 0 if it
   * is rolled back.
   */
  async decide(scope: CallScope, lock: kvrpcpb.LockInfo): Promise<Timestamp> {
    const status = await this.getTxnStatusFromLock(scope, { ...lock, lockTtl: 0 }, 0n)
    if (status.type === 'committed') return status.commitTs
    if (status.type === 'rolled-back') return 0n
    throw new ProtocolViolationError(`the primary lock of transaction ${lock.lockVersion} never expires`)
  }

  /** Commits or rolls back the locked keys, depending on the status of their transactions. */
  resolveFinished(scope: CallScope, finished: ReadonlyMap<kvrpcpb.LockInfo, FinalTxnStatus>): Promise<void> {
    return this.#remover.resolveFinished(scope, finished)
  }

  /**
   * Checks the status of the lock's transaction at its primary key. A reader passes its timestamp as `callerStartTs`,
   * which pushes the transaction's min_commit_ts past that timestamp. A writer passes 0.
   */
  async getTxnStatusFromLock(scope: CallScope, lock: kvrpcpb.LockInfo, callerStartTs: Timestamp): Promise<TxnStatus> {
    const cached = this.#resolvedCache.get(lock.lockVersion)
    if (cached !== undefined && equalBytes(cached.primary, lock.primaryLock)) return cached.status

    this.#actionCounter.add(1, 'query_txn_status')
    const resolvingPessimisticLock = lock.lockType === kvrpcpb.Op.PessimisticLock
    const chain = new PrimaryChain(lock)
    let forceSyncCommit = false
    let rollbackIfNotExist = false

    // Each iteration returns, sets one of the two flags, which are never reset, or advances along a finite chain.
    for (;;) {
      // A store reports a TTL of 0 to make a pessimistic transaction resolve the lock without waiting. Passing the
      // maximum timestamp as `currentTs` makes the lock count as expired.
      const currentTs = lock.lockTtl === 0 ? maxTimestamp : await fetchTimestamp(this.#deps, scope)
      const response = await this.#deps.regions.callKey(
        scope,
        txnCommands.checkTxnStatus,
        encodeBytes(chain.primary),
        kvrpcpb.CheckTxnStatusRequest.create({
          primaryKey: chain.primary,
          lockTs: lock.lockVersion,
          callerStartTs,
          currentTs,
          rollbackIfNotExist,
          forceSyncCommit,
          resolvingPessimisticLock,
          verifyIsPrimary: !chain.isCycle,
        }),
      )

      // A failed lock request has left this lock behind, and the transaction has picked another primary since.
      if (response.error?.primaryMismatch !== undefined && resolvingPessimisticLock) return { type: 'stale-lock' }
      const secondary = response.error?.primaryMismatch?.lockInfo
      if (secondary !== undefined) chain.follow(secondary)
      if (secondary !== undefined || response.error?.txnNotFound !== undefined) {
        // Keys are prewritten in any order, so the prewrite of the primary may still be in flight. Treat the
        // transaction as alive until the locks that lead to it expire.
        const remainingMs = ttlLeftMs(lock.lockVersion, chain.ttlMs, currentTs)
        if (remainingMs >= 0) return { type: 'alive', ttlLeftMs: remainingMs, isMinCommitTsPushed: false }
        if (secondary === undefined) rollbackIfNotExist = true
        // No lock of a cycle lists the secondaries, so it cannot have been committed asynchronously.
        if (chain.isCycle) forceSyncCommit = true
        continue
      }

      if (response.error !== undefined) throw extractKeyError(response.error, lock.lockVersion)
      const primaryStatus = parsePrimaryStatus(response, lock.lockVersion, currentTs, { forceSyncCommit })
      if (primaryStatus.type !== 'async-commit')
        return this.#cacheIfFinal(lock.lockVersion, Uint8Array.from(lock.primaryLock), primaryStatus)

      const outcome = await this.#checkSecondaries(scope, primaryStatus.primaryLock)
      if (outcome.type !== 'not-async') {
        await this.#finishAsyncCommit(scope, primaryStatus.primaryLock, outcome)
        return this.#cacheIfFinal(lock.lockVersion, Uint8Array.from(lock.primaryLock), outcome)
      }
      forceSyncCommit = true
    }
  }

  /** Caches a final status that the caller already knows, e.g. because it committed the transaction. */
  cacheStatus(startTs: Timestamp, primary: Uint8Array, status: FinalTxnStatus): void {
    this.#cacheIfFinal(startTs, primary, status)
  }

  async #checkSecondaries(scope: CallScope, primaryLock: kvrpcpb.LockInfo): Promise<AsyncCommitStatus> {
    this.#actionCounter.add(1, 'query_secondaries')
    const secondaryLocks = new SecondaryLocks(primaryLock)
    await this.#checkSecondaryKeys(scope, primaryLock, primaryLock.secondaries, secondaryLocks)
    return secondaryLocks.outcome()
  }

  async #checkSecondaryKeys(
    scope: CallScope,
    primaryLock: kvrpcpb.LockInfo,
    keys: readonly Uint8Array[],
    secondaryLocks: SecondaryLocks,
  ): Promise<void> {
    if (keys.length === 0) return
    const { regions } = this.#deps
    const groups = await regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const regionKeys = indexes.map((index) => keys[index]!)
      const childScope = scope.fork()
      const response = await regions.callRegion(
        childScope,
        txnCommands.checkSecondaryLocks,
        region,
        kvrpcpb.CheckSecondaryLocksRequest.create({ keys: regionKeys, startVersion: primaryLock.lockVersion }),
      )
      if (response === 'stale-route')
        return this.#checkSecondaryKeys(childScope, primaryLock, regionKeys, secondaryLocks)
      if (response.error !== undefined) throw extractKeyError(response.error, primaryLock.lockVersion)
      secondaryLocks.add(regionKeys.length, response)
    })
  }

  /**
   * Resolves the locks of all keys of an async commit transaction at once. Otherwise each lock would need its own
   * status lookup when it is encountered.
   */
  #finishAsyncCommit(scope: CallScope, primaryLock: kvrpcpb.LockInfo, status: FinalTxnStatus): Promise<void> {
    const keys = [primaryLock.primaryLock, ...primaryLock.secondaries]
    return this.#remover.resolveKeys(scope, primaryLock.lockVersion, keys, status)
  }

  #cacheIfFinal<F extends TxnStatus>(startTs: Timestamp, primary: Uint8Array, status: F): F {
    if (status.type !== 'committed' && status.type !== 'rolled-back') return status
    if (this.#resolvedCache.size >= this.#options.resolvedCacheSize && !this.#resolvedCache.has(startTs)) {
      const [oldest] = this.#resolvedCache.keys()
      this.#resolvedCache.delete(oldest!)
    }
    this.#resolvedCache.set(startTs, { primary, status })
    return status
  }
}

/** Resolves to false if the stores' responses contradict each other. An unavailable store is still an error. */
function unlessViolation(attempt: Promise<boolean>): Promise<boolean> {
  return attempt.catch((error) => {
    const violations = [KeyRejectedError, ProtocolViolationError, TransactionRolledBackError]
    if (violations.some((type) => error instanceof type)) return false
    throw error
  })
}
