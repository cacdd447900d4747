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
   * Number of ended transactions that are remembered. The oldest are forgotten first, and looked up again when one of their locks is met.
   */
  readonly maxEndingCount: number
}

/** The limit is client-go's ResolvedCacheSize. */
export const defaultLockResolverOptions: LockResolverOptions = { maxEndingCount: 2048 }

/** Requests of one lookup that run at the same time. */
const maxRequestsInFlight = 16

/** What a reader may do about the locks it met. */
export interface ReaderOutcome {
  /** Start timestamps of transactions whose writes the reader must not see. */
  readonly passable: readonly Timestamp[]
  /** Start timestamps of transactions whose writes the reader must see, although the keys are still locked. */
  readonly readable: readonly Timestamp[]
  /** Locks of transactions that have ended. They should be removed. */
  readonly removable: ReadonlyMap<kvrpcpb.LockInfo, Ending>
  /** A lock that the reader has to wait for, if there is one. */
  readonly blocking: kvrpcpb.LockInfo | undefined
}

/**
 * Finds out how transactions that left locks have ended, and removes the locks. A transaction whose time to live is over is rolled back.
 * How a transaction ended never changes, so it is remembered.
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
      help: 'What the lock resolver was asked for and found, by kind.',
      labels: ['type'],
    })
  }

  /** Finds out what a read at `readTs` may do about `locks`. It removes none of them: the reader can step over the locks at once. */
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

  /** Removes the locks that are in a writer's way, if possible. Resolves to a lock that the writer has to wait for, or to `undefined`. */
  async clearForWriter(scope: CallScope, locks: readonly kvrpcpb.LockInfo[]): Promise<kvrpcpb.LockInfo | undefined> {
    const { removed, alive } = await this.clear(scope, locks)
    this.#actions.add(removed, 'removed')
    return alive[0]
  }

  /** Removes the locks of transactions that have ended or whose time to live is over. */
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
        // All ordinary locks of a transaction share its fate. A pessimistic lock may be invalid while the transaction goes on.
        const fate: TxnFate = (isPessimistic ? undefined : shared) ?? (await this.fate(scope, lock, 0n))
        if (!isPessimistic) shared = fate
        if (fate.type === 'alive') alive.push(lock)
        else if (isPessimistic) await this.#removal.dropPessimistic(scope, lock)
        else {
          assert(fate.type !== 'lock-void', 'only pessimistic locks are asked about as such')
          ended.set(lock, fate)
        }
      }
    }
    await this.remove(scope, ended)
    return { removed: locks.length - alive.length, alive }
  }

  /** Commits or rolls back the locked keys, depending on how their transactions ended. */
  remove(scope: CallScope, ended: ReadonlyMap<kvrpcpb.LockInfo, Ending>): Promise<void> {
    return this.#removal.remove(scope, ended)
  }

  /**
   * Asks the primary what has become of the lock's transaction. A reader passes its timestamp as `callerStartTs`, so that the
   * transaction can only commit after it. A writer passes 0.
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
      // A store reports a time to live of 0 when the lock is in the way of a pessimistic transaction that must not wait for it. The
      // greatest timestamp makes the lock count as expired.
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
      if (response.error?.primaryMismatch !== undefined && resolvingPessimisticLock) return { type: 'lock-void' }
      if (response.error?.txnNotFound !== undefined) {
        // Keys are prewritten in any order. As long as this lock lives, the primary's lock may still come.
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

  /** Remembers how a transaction ended when another part of this client knows. */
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

  /** Removes the locks of all keys at once. Otherwise each would have to be looked up again when it is met. */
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
