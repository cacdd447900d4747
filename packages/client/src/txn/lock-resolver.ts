import {
  assert,
  type Counter,
  maxTimestamp,
  type PlacementDriver,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import type { RegionRequests } from '../region-requests.ts'
import { txnCommands } from './commands.ts'
import { freshTimestamp } from './fresh-timestamp.ts'
import { failureOf } from './key-error.ts'
import { LockRemoval } from './lock-removal.ts'
import { inParallel } from './parallel.ts'
import { type AsyncVerdict, SecondaryLocks } from './secondary-locks.ts'
import { type Ending, readPrimaryWord, type TxnFate, ttlLeftMs } from './txn-fate.ts'

export interface LockResolverDeps {
  readonly regions: RegionRequests
  readonly placementDriver: PlacementDriver
  readonly telemetry: Telemetry
}

export interface LockResolverOptions {
  /**
   * Number of finished transactions whose status is cached. The oldest are evicted first, and looked up again when one
   * of their locks is encountered. Default: 2048.
   */
  readonly maxEndingCount: number
}

/** The limit is client-go's ResolvedCacheSize. */
export const defaultLockResolverOptions: LockResolverOptions = { maxEndingCount: 2048 }

/** Maximum number of concurrent requests per lookup. */
const maxRequestsInFlight = 16

/** How a reader may proceed past the locks it encountered. */
export interface ReaderOutcome {
  /** Start timestamps of transactions whose writes the reader must not see. */
  readonly passable: readonly Timestamp[]
  /** Start timestamps of transactions whose writes the reader must see, although the keys are still locked. */
  readonly readable: readonly Timestamp[]
  /** Locks of finished transactions, which should be resolved. */
  readonly removable: ReadonlyMap<kvrpcpb.LockInfo, Ending>
  /** A lock that the reader has to wait for, if there is one. */
  readonly blocking: kvrpcpb.LockInfo | undefined
}

/**
 * Determines the status of transactions that left locks behind, and resolves those locks. A transaction whose TTL has
 * expired is rolled back. Final statuses never change, so they are cached.
 */
export class LockResolver {
  readonly #deps: LockResolverDeps
  readonly #options: LockResolverOptions
  readonly #endings = new Map<Timestamp, Ending>()
  readonly #removal: LockRemoval
  readonly #actions: Counter

  constructor(deps: LockResolverDeps, options: LockResolverOptions = defaultLockResolverOptions) {
    this.#deps = deps
    this.#options = options
    this.#removal = new LockRemoval(deps.regions)
    this.#actions = deps.telemetry.counter({
      name: 'tikv_client_lock_resolver_actions_total',
      help: 'Lock resolver actions, by type.',
      labels: ['type'],
    })
  }

  /**
   * Determines how a read at `readTs` may proceed past `locks`. It removes none of them, because the reader can bypass
   * them immediately.
   */
  async lookForReader(scope: CallScope, readTs: Timestamp, locks: readonly kvrpcpb.LockInfo[]): Promise<ReaderOutcome> {
    const passable: Timestamp[] = []
    const readable: Timestamp[] = []
    const removable = new Map<kvrpcpb.LockInfo, Ending>()
    let blocking: kvrpcpb.LockInfo | undefined
    for (const ofOne of byTransaction(locks)) {
      const lock = ofOne[0]!
      const fate = await this.fate(scope, lock, readTs)
      if (fate.type === 'committed' || fate.type === 'rolled-back') {
        const isVisible = fate.type === 'committed' && fate.commitTs <= readTs
        if (isVisible) readable.push(lock.lockVersion)
        else passable.push(lock.lockVersion)
        for (const ended of ofOne) removable.set(ended, fate)
      } else if (fate.type === 'alive' && fate.isBeyondReader) passable.push(lock.lockVersion)
      else blocking = lock
    }
    return { passable, readable, removable, blocking }
  }

  /**
   * Resolves the locks that block a writer, where possible. Returns a lock that the writer must wait for, or
   * `undefined`.
   */
  async clearForWriter(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): Promise<kvrpcpb.LockInfo | undefined> {
    const { removed, alive } = await this.clear(scope, locks)
    this.#actions.add(removed, 'removed')
    return alive[0]
  }

  /** Resolves the locks of transactions that have finished or whose TTL has expired. */
  async clear(
    scope: CallScope,
    locks: readonly kvrpcpb.LockInfo[],
  ): Promise<{ readonly removed: number; readonly alive: readonly kvrpcpb.LockInfo[] }> {
    const alive: kvrpcpb.LockInfo[] = []
    const ended = new Map<kvrpcpb.LockInfo, Ending>()
    for (const ofOne of byTransaction(locks)) {
      let shared: TxnFate | undefined
      for (const lock of ofOne) {
        const isPessimistic = lock.lockType === kvrpcpb.Op.PessimisticLock
        // All prewrite locks of a transaction share its status. A pessimistic lock may be stale while the transaction
        // is still running.
        const fate: TxnFate = (isPessimistic ? undefined : shared) ?? (await this.fate(scope, lock, 0n))
        if (!isPessimistic) shared = fate
        if (fate.type === 'alive') alive.push(lock)
        else if (isPessimistic) await this.#removal.dropPessimistic(scope, lock)
        else {
          assert(fate.type !== 'stale-lock', 'only a pessimistic lock can be stale')
          ended.set(lock, fate)
        }
      }
    }
    await this.remove(scope, ended)
    return { removed: locks.length - alive.length, alive }
  }

  /** Commits or rolls back the locked keys, depending on the status of their transactions. */
  remove(scope: CallScope, ended: ReadonlyMap<kvrpcpb.LockInfo, Ending>): Promise<void> {
    return this.#removal.remove(scope, ended)
  }

  /**
   * Checks the status of the lock's transaction at its primary key. A reader passes its timestamp as `callerStartTs`,
   * which pushes the transaction's min_commit_ts past it. A writer passes 0.
   */
  async fate(scope: CallScope, lock: kvrpcpb.LockInfo, callerStartTs: Timestamp): Promise<TxnFate> {
    const known = this.#endings.get(lock.lockVersion)
    if (known !== undefined) return known
    this.#actions.add(1, 'query_txn_status')
    const resolvingPessimisticLock = lock.lockType === kvrpcpb.Op.PessimisticLock
    let forceSyncCommit = false
    let rollbackIfNotExist = false
    // Each round returns, or sets one of the two flags. They are never reset.
    for (;;) {
      // A store reports a TTL of 0 if the lock blocks a pessimistic transaction that must not wait for it. The maximum
      // timestamp makes the lock count as expired.
      const currentTs = lock.lockTtl === 0 ? maxTimestamp : await freshTimestamp(this.#deps, scope)
      const response = await this.#deps.regions.callKey(
        scope,
        txnCommands.checkTxnStatus,
        encodeBytes(lock.primaryLock),
        kvrpcpb.CheckTxnStatusRequest.create({
          primaryKey: lock.primaryLock,
          lockTs: lock.lockVersion,
          callerStartTs,
          currentTs,
          rollbackIfNotExist,
          forceSyncCommit,
          resolvingPessimisticLock,
          verifyIsPrimary: true,
        }),
      )
      // A failed lock request has left this lock behind, and the transaction has picked another primary since.
      if (response.error?.primaryMismatch !== undefined && resolvingPessimisticLock) return { type: 'stale-lock' }
      if (response.error?.txnNotFound !== undefined) {
        // Keys are prewritten in any order, so the primary lock may still arrive until this lock expires.
        const leftMs = ttlLeftMs(lock.lockVersion, lock.lockTtl, currentTs)
        if (leftMs >= 0) return { type: 'alive', ttlLeftMs: leftMs, isBeyondReader: false }
        rollbackIfNotExist = true
        continue
      }
      if (response.error !== undefined) throw failureOf(response.error, lock.lockVersion)
      const word = readPrimaryWord(response, lock.lockVersion, currentTs, { forceSyncCommit })
      if (word.type !== 'async-commit') return this.#keep(lock.lockVersion, word)
      const verdict = await this.#askSecondaries(scope, word.primaryLock)
      if (verdict.type !== 'not-async') {
        await this.#finishAsyncCommit(scope, word.primaryLock, verdict)
        return this.#keep(lock.lockVersion, verdict)
      }
      forceSyncCommit = true
    }
  }

  /** Caches a final status that another part of this client has determined. */
  learn(startTs: Timestamp, ending: Ending): void {
    this.#keep(startTs, ending)
  }

  async #askSecondaries(scope: CallScope, primaryLock: kvrpcpb.LockInfo): Promise<AsyncVerdict> {
    this.#actions.add(1, 'query_secondaries')
    const found = new SecondaryLocks(primaryLock)
    await this.#askKeys(scope, primaryLock, primaryLock.secondaries, found)
    return found.verdict()
  }

  async #askKeys(
    scope: CallScope,
    primaryLock: kvrpcpb.LockInfo,
    keys: readonly Uint8Array[],
    found: SecondaryLocks,
  ): Promise<void> {
    if (keys.length === 0) return
    const { regions } = this.#deps
    const groups = await regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const asked = indexes.map((index) => keys[index]!)
      const part = scope.fork()
      const response = await regions.callRegion(
        part,
        txnCommands.checkSecondaryLocks,
        region,
        kvrpcpb.CheckSecondaryLocksRequest.create({ keys: asked, startVersion: primaryLock.lockVersion }),
      )
      if (response === 'moved') return this.#askKeys(part, primaryLock, asked, found)
      if (response.error !== undefined) throw failureOf(response.error, primaryLock.lockVersion)
      found.add(asked.length, response)
    })
  }

  /** Resolves the locks of all keys together. Otherwise each would need its own lookup when it is encountered. */
  #finishAsyncCommit(scope: CallScope, primaryLock: kvrpcpb.LockInfo, ending: Ending): Promise<void> {
    const keys = [primaryLock.primaryLock, ...primaryLock.secondaries]
    return this.#removal.resolveKeys(scope, primaryLock.lockVersion, keys, ending)
  }

  #keep<F extends TxnFate>(startTs: Timestamp, fate: F): F {
    if (fate.type !== 'committed' && fate.type !== 'rolled-back') return fate
    if (this.#endings.size >= this.#options.maxEndingCount && !this.#endings.has(startTs)) {
      const [oldest] = this.#endings.keys()
      this.#endings.delete(oldest!)
    }
    this.#endings.set(startTs, fate)
    return fate
  }
}

function byTransaction(locks: readonly kvrpcpb.LockInfo[]): Iterable<readonly kvrpcpb.LockInfo[]> {
  const found = new Map<Timestamp, kvrpcpb.LockInfo[]>()
  for (const lock of locks) {
    const ofOne = found.get(lock.lockVersion)
    if (ofOne === undefined) found.set(lock.lockVersion, [lock])
    else ofOne.push(lock)
  }
  return found.values()
}
