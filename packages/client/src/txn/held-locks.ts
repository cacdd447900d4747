import { emptyBytes, maxTimestamp, type Timestamp } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import { txnCommands } from './commands.ts'
import { managedLockTtlMs, minLockTtlMs } from './commit-plan.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { extractKeyError, isRetryableTxnError } from './key-error.ts'
import { keyToString } from './key-to-string.ts'
import { LockAcquisition } from './lock-acquisition.ts'
import { LockHeartbeat } from './lock-heartbeat.ts'
import type { MemBuffer, Mutation } from './mem-buffer.ts'
import { inParallel } from './parallel.ts'
import type { TxnEnv } from './txn-env.ts'

const maxRequestsInFlight = 16
/**
 * How long a finishing transaction waits for its locks to be released, in milliseconds. After that, the release
 * continues in the background.
 */
const maxReleaseWaitMs = 1000

/**
 * The pessimistic locks of one transaction, until it commits or rolls back. The first locked key is the primary: its
 * lock is kept alive by heartbeats, and other clients check it for the transaction's status. Calls are serialized.
 */
export class HeldLocks {
  readonly #env: TxnEnv
  readonly #txn: CommittingTxn
  readonly #buffer: MemBuffer
  readonly #held = new Map<string, Uint8Array>()
  /** The for_update_ts of the held locks that were acquired with fair locking. */
  readonly #fairLocks = new Map<string, Timestamp>()
  /** Between calls, it is one of `#held`, or `undefined` if no lock is held. */
  #primary: Uint8Array | undefined
  /** Never decreases, and is never below `#readTs`. */
  #forUpdateTs: Timestamp
  /** A written key must not have changed after this timestamp. */
  #readTs: Timestamp
  /** Set and cleared together with `#primary`. */
  #heartbeat: LockHeartbeat | undefined
  #pendingCallCount = 0
  /**
   * Set once the transaction can no longer commit, because it deadlocked or lost a lock. All later calls fail with this
   * error.
   */
  #fatalError: unknown
  /** Settles once all calls so far have finished. Never rejects. */
  #lastCall: Promise<unknown> = Promise.resolve()
  /** Resolves once the pending pessimistic rollbacks have completed. Rejects if some locks may remain. */
  #pendingRollbacks: Promise<void> | undefined

  constructor(env: TxnEnv, txn: CommittingTxn, buffer: MemBuffer) {
    this.#env = env
    this.#txn = txn
    this.#buffer = buffer
    this.#forUpdateTs = this.#readTs = txn.startTs
  }

  /** True if the transaction holds no locks and no running call could acquire any. */
  get isIdle(): boolean {
    return this.#held.size === 0 && this.#pendingCallCount === 0
  }

  get keys(): Uint8Array[] {
    return [...this.#held.values()]
  }

  /** Call it if the transaction reads at a later timestamp than its start. */
  checkWritesFrom(readTs: Timestamp): void {
    assert(readTs >= this.#forUpdateTs, 'a snapshot must include every commit that the transaction has locked over')
    this.#readTs = this.#forUpdateTs = readTs
  }

  /** Like `lock`, but neither reads the keys nor adds them to the buffer, which the caller must do before the commit. */
  lockUnread(scope: CallScope, keys: readonly Uint8Array[], waitMs: number): Promise<void> {
    const mutations = keys.map((key): Mutation => ({ kind: 'lock', key, value: emptyBytes }))
    return this.#serialize(scope, () => this.#acquire(scope, mutations, waitMs, false))
  }

  /**
   * Locks keys and stores their current values in the buffer. On failure, releases the locks that this call acquired.
   * @throws the errors of LockAcquisition; KeyExistsError, TransactionTooLargeError from the buffer
   */
  lock(scope: CallScope, keys: readonly Uint8Array[], waitMs: number): Promise<void> {
    return this.#serialize(scope, () => {
      const mutations = keys.map(
        (key): Mutation => ({ kind: this.#buffer.kindOf(key) ?? 'lock', key, value: emptyBytes }),
      )
      return this.#acquire(scope, mutations, waitMs)
    })
  }

  /**
   * Locks the keys that were written without a lock. Does nothing if the transaction holds no locks at all: it then
   * commits optimistically, and the prewrite checks these keys for write conflicts.
   * @throws the errors of LockAcquisition
   */
  lockWrittenKeys(scope: CallScope, waitMs: number): Promise<void> {
    return this.#serialize(scope, async () => {
      if (this.#held.size === 0) return
      // A key that an optimistic `lock` has added must be unchanged too.
      const written = this.#buffer
        .mutations()
        .map(({ kind, key }): Mutation => ({ kind: kind === 'lock' ? 'put' : kind, key, value: emptyBytes }))
      await this.#acquire(scope, written, waitMs)
    })
  }

  /**
   * Transfers ownership of the locks to the committer, which takes over the heartbeats and releases the locks. Returns
   * `undefined` if no locks are held. If any lock is held, all buffered keys must have been locked before this call.
   */
  transferToCommit(): { readonly txn: CommittingTxn; readonly mutations: readonly Mutation[] } | undefined {
    if (this.#held.size === 0) return undefined
    this.#heartbeat?.stop()
    const primary = keyToString(this.#primary!)
    const mutations = this.#buffer.mutations().map((mutation): Mutation => {
      const expectedForUpdateTs = this.#fairLocks.get(keyToString(mutation.key))
      return { ...withoutExistenceCheck(mutation), expectedForUpdateTs }
    })
    const primaryIndex = mutations.findIndex(({ key }) => keyToString(key) === primary)
    assert(primaryIndex >= 0, 'every locked key must be in the buffer')
    const [primaryMutation] = mutations.splice(primaryIndex, 1)
    return { txn: { ...this.#txn, forUpdateTs: this.#forUpdateTs }, mutations: [primaryMutation!, ...mutations] }
  }

  /**
   * Releases all locks once the running calls have finished. Resolves when the locks are released, or after
   * {@link maxReleaseWaitMs}. Never rejects.
   */
  async release(): Promise<void> {
    await this.#lastCall
    const keys = [...this.#held.values()]
    this.#held.clear()
    if (keys.length > 0) this.#rollBack(keys)
    const pendingRollbacks = this.#pendingRollbacks
    if (pendingRollbacks === undefined) return
    await new Promise<void>((resolve) => {
      const timer = this.#env.clock.after(maxReleaseWaitMs, resolve)
      const done = () => {
        timer.cancel()
        resolve()
      }
      pendingRollbacks.then(done, done)
    })
  }

  async #serialize(scope: CallScope, work: () => Promise<void>): Promise<void> {
    this.#pendingCallCount++
    const previousCall = this.#lastCall
    const call = (async () => {
      await previousCall
      if (this.#fatalError !== undefined) throw this.#fatalError
      scope.throwIfAborted()
      // Wait for pending rollbacks, because a late rollback could remove a lock that this call reacquires.
      if (this.#pendingRollbacks !== undefined) await scope.withinBudget(this.#pendingRollbacks)
      this.#pendingRollbacks = undefined

      if (checksInvariants) this.#assertPrimaryIsHeld()
      try {
        await work()
      } catch (error) {
        if (isRetryableTxnError(error, this.#txn.startTs)) this.#fatalError = error
        throw error
      }
    })()
    this.#lastCall = call.catch(() => {})
    try {
      await call
    } finally {
      this.#pendingCallCount--
    }
  }

  async #acquire(scope: CallScope, mutations: readonly Mutation[], waitMs: number, readsValues = true): Promise<void> {
    const missing = new Map<string, Mutation>()
    for (const mutation of mutations) {
      const mapKey = keyToString(mutation.key)
      if (!this.#held.has(mapKey)) missing.set(mapKey, mutation)
    }
    if (missing.size === 0) return

    // Lock in key order, so that if two transactions want the same keys, one of them waits at the first key without
    // holding any of the others.
    const keys = [...missing].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, mutation]) => mutation)
    this.#primary ??= keys[0]!.key
    const { lockTtlMs = managedLockTtlMs } = this.#txn
    const renewedTtlMs = Math.max(lockTtlMs, minLockTtlMs)
    this.#heartbeat ??= new LockHeartbeat(this.#env, this.#txn, this.#primary, lockTtlMs, renewedTtlMs)

    const acquisition = new LockAcquisition(this.#env, this.#txn, {
      primary: this.#primary,
      holdsNoLocks: this.#held.size === 0,
      forUpdateTs: this.#forUpdateTs,
      readTs: this.#readTs,
      readsValues,
      deadline: this.#env.clock.now() + waitMs,
    })
    try {
      await acquisition.run(scope, keys).finally(() => this.#raiseForUpdateTs(acquisition.forUpdateTs))
      if (readsValues) this.#buffer.addLocked(acquisition.values)
      for (const { key } of keys) this.#held.set(keyToString(key), key)
      for (const [key, forUpdateTs] of acquisition.fairLocks) this.#fairLocks.set(keyToString(key), forUpdateTs)
    } catch (error) {
      this.#rollBack(
        keys.map(({ key }) => key),
        acquisition.hasUnansweredRequest ? maxTimestamp : this.#forUpdateTs,
      )
      throw error
    }
  }

  #assertPrimaryIsHeld(): void {
    if (this.#primary === undefined) assert(this.#held.size === 0, 'held locks must have a primary')
    else assert(this.#held.has(keyToString(this.#primary)), 'the primary must be locked')
  }

  #raiseForUpdateTs(forUpdateTs: Timestamp): void {
    if (forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = forUpdateTs
  }

  /** Rolls back the pessimistic locks on `keys` in the background. */
  #rollBack(keys: readonly Uint8Array[], forUpdateTs = this.#forUpdateTs): void {
    if (this.#held.size === 0) {
      this.#heartbeat?.stop()
      this.#heartbeat = undefined
      this.#primary = undefined
    }
    const { background } = this.#env
    let rollback: Promise<void> | undefined
    const startRollback = (signal: AbortSignal | undefined) => {
      rollback = this.#removeLocks(this.#env.openScope(signal), keys, forUpdateTs)
      return rollback
    }
    if (!background.start(startRollback)) startRollback(undefined)
    const pendingRollbacks = Promise.all([this.#pendingRollbacks, rollback]).then(() => {})
    // The promise is awaited later. Until then, a failure must not count as an unhandled rejection.
    pendingRollbacks.catch(() => {})
    this.#pendingRollbacks = pendingRollbacks
  }

  async #removeLocks(scope: CallScope, keys: readonly Uint8Array[], forUpdateTs: Timestamp): Promise<void> {
    const { regions } = this.#env
    const groups = await regions.groupByRegion(scope, keys.map(encodeBytes))
    await inParallel(groups, maxRequestsInFlight, async ({ region, indexes }) => {
      const childScope = scope.fork()
      const regionKeys = indexes.map((index) => keys[index]!)
      const request = kvrpcpb.PessimisticRollbackRequest.create({
        startVersion: this.#txn.startTs,
        forUpdateTs,
        keys: regionKeys,
      })
      const response = await regions.callRegion(childScope, txnCommands.pessimisticRollback, region, request)
      if (response === 'stale-route') return this.#removeLocks(childScope, regionKeys, forUpdateTs)
      if (response.errors.length > 0) throw extractKeyError(response.errors[0]!, this.#txn.startTs)
    })
  }
}

/** Drops the existence check from a mutation, because the check was already performed when the key was locked. */
function withoutExistenceCheck({ kind, key, value }: Mutation): Mutation {
  if (kind === 'insert') return { kind: 'put', key, value }
  return { kind: kind === 'check-not-exists' ? 'lock' : kind, key, value }
}
