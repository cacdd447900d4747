import type { Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import { txnCommands } from './commands.ts'
import { type CommitPlan, lockTtlMs, planCommit, splitBatches, writesLock } from './commit-plan.ts'
import type { CommittingTxn } from './committing-txn.ts'
import {
  ProtocolViolationError,
  SnapshotTooOldError,
  TransactionRolledBackError,
  UndeterminedCommitError,
} from './errors.ts'
import { fetchTimestamp } from './fetch-timestamp.ts'
import { extractKeyError } from './key-error.ts'
import type { LocalCommit } from './local-commit.ts'
import { LockHeartbeat } from './lock-heartbeat.ts'
import type { Mutation } from './mem-buffer.ts'
import { inParallel } from './parallel.ts'
import { type FastCommitOptions, Prewriter } from './prewriter.ts'
import type { TxnEnv } from './txn-env.ts'
import { UndeterminedTracker } from './undetermined-tracker.ts'

// The client coordinates a commit, but has no durable state: the records on the keys alone determine the outcome.
//
// 1. Prewrite all keys, in batches by region. Each lock names the primary key, whose TTL a heartbeat extends.
// 2. Fetch a commit timestamp from PD.
// 3. Commit the primary. If a reader has pushed its `min_commit_ts` past the timestamp, go back to step 2.
// 4. Commit the remaining keys in the background. If that fails, whoever meets their locks completes it.
//
// The commit point is step 3. With async commit it is the last prewrite, and steps 2 and 3 are skipped. With one-phase
// commit it is the only prewrite, and nothing follows. A store can make either fall back to all four steps.
//
// The keys are rolled back only if the commit point has certainly not been reached. If a request that may have reached
// it gets no response, the caller gets an UndeterminedCommitError, and the locks are left to the `LockResolver`.

/** The faster commit protocols that a transaction may use. */
export interface CommitOptions {
  /** Attempts async commit, which returns after one round of requests. Stores may fall back to 2PC. Default: true. */
  readonly asyncCommit?: boolean
  /**
   * Attempts one-phase commit (1PC), a single request, if all keys are in one region and there are at most 4,096 of them
   * with 1 MiB. Stores may fall back to 2PC. Default: true.
   */
  readonly onePhaseCommit?: boolean
}

const maxRequestsInFlight = 16

/** Commits one transaction with Percolator's two-phase commit, or with its async or one-phase variant. */
export class Committer {
  readonly #env: TxnEnv
  readonly #txn: CommittingTxn
  readonly #plan: CommitPlan
  readonly #options: CommitOptions
  /** The mutations that write locks, primary first. */
  readonly #lockingMutations: readonly Mutation[]

  /** `mutations` must not be empty. For a pessimistic transaction, the primary comes first. */
  constructor(env: TxnEnv, txn: CommittingTxn, mutations: readonly Mutation[], options: CommitOptions) {
    this.#env = env
    this.#txn = txn
    this.#plan = planCommit(mutations)
    this.#options = options
    this.#lockingMutations = mutations.filter(writesLock)
  }

  /**
   * Commits the transaction. Resolves to the commit timestamp, or `undefined` if there were only existence checks.
   *
   * @throws WriteConflictError, TransactionRolledBackError, KeyExistsError, KeyRejectedError, BackoffExhaustedError,
   * CallAbortedError if the transaction had no effect
   * @throws UndeterminedCommitError if it may or may not have been committed
   */
  commit(scope: CallScope): Promise<Timestamp | undefined> {
    const { localCommit } = this.#env
    // Only a request can be aborted.
    const isLocal = localCommit !== undefined && this.#txn.forUpdateTs === undefined && scope.signal === undefined
    return isLocal ? this.#commitLocally(scope, localCommit) : this.#commit(scope)
  }

  async #commitLocally(scope: CallScope, localCommit: LocalCommit): Promise<Timestamp | undefined> {
    const { startTs, beganAt } = this.#txn
    const fastCommit = await this.#getFastCommitOptions(scope)
    if (!fastCommit.onePhase) return this.#commit(scope, fastCommit)
    const { minCommitTs } = fastCommit
    const ttlMs = lockTtlMs(this.#plan.bytes, this.#env.clock.now() - beganAt)
    const outcome = await localCommit(this.#plan, { startTs, minCommitTs, lockTtlMs: ttlMs })
    if (typeof outcome !== 'bigint') return this.#commit(scope, fastCommit, outcome === 'unknown')
    assert(outcome > startTs, 'a local commit must be later than the start of its transaction')
    assert(outcome >= minCommitTs, 'a local commit must respect the minimum commit timestamp')
    return outcome
  }

  async #commit(scope: CallScope, fastCommit?: FastCommitOptions, isRetry = false): Promise<Timestamp | undefined> {
    const heartbeat = new LockHeartbeat(this.#env, this.#txn, this.#plan.primary)
    let prewriter: Prewriter | undefined
    try {
      prewriter = new Prewriter(
        this.#env,
        this.#txn,
        this.#plan,
        fastCommit ?? (await this.#getFastCommitOptions(scope)),
      )
      if (isRetry) prewriter.afterUndeterminedOnePhase()
      const prewritten = await prewriter.run(scope)

      if (this.#lockingMutations.length === 0) return undefined
      if (prewritten.type === 'one-phase-committed') return this.#cacheCommitTs(prewritten.commitTs)
      if (prewritten.type === 'async-committed') {
        await this.#commitInBackground(scope, prewritten.commitTs, this.#lockingMutations)
        return this.#cacheCommitTs(prewritten.commitTs)
      }

      const { commitTs, rest } = await this.#commitPrimary(scope).catch((error) => {
        // A prewrite succeeds on committed keys too, so only a rollback shows that the one-phase commit had no effect.
        const isFinal = error instanceof TransactionRolledBackError || error instanceof UndeterminedCommitError
        throw prewritten.mayHaveOnePhaseCommitted && !isFinal
          ? new UndeterminedCommitError(this.#txn.startTs, error)
          : error
      })
      this.#cacheCommitTs(commitTs)
      await this.#commitInBackground(scope, commitTs, rest)

      if (!prewritten.mayHaveOnePhaseCommitted) return commitTs
      return await this.#fetchCommitTs(scope).catch((error) => {
        // The transaction is committed, but its commit timestamp is unknown. Throw UndeterminedCommitError, because
        // any other error would tell the caller that the transaction had no effect.
        throw new UndeterminedCommitError(this.#txn.startTs, error)
      })
    } catch (error) {
      const hasLocks = prewriter?.mayHaveLocked(scope) || this.#txn.forUpdateTs !== undefined
      if (hasLocks && !(error instanceof UndeterminedCommitError)) await this.#rollBackInBackground()
      throw error
    } finally {
      heartbeat.stop()
    }
  }

  async #getFastCommitOptions(scope: CallScope): Promise<FastCommitOptions> {
    const { asyncCommit = true, onePhaseCommit = true } = this.#options
    const fastCommit = {
      asyncCommit: asyncCommit && this.#plan.fitsAsyncCommit,
      onePhase: onePhaseCommit && this.#plan.fitsOnePhase,
    }
    if (!fastCommit.asyncCommit && !fastCommit.onePhase) return { ...fastCommit, minCommitTs: 0n }
    // For linearizability, the commit timestamp must exceed that of everything committed so far, on any store.
    return { ...fastCommit, minCommitTs: (await fetchTimestamp(this.#env, scope)) + 1n }
  }

  /**
   * Commits the primary key, which commits the transaction. Other keys in the same region are added to the request, up
   * to the batch size limit.
   */
  async #commitPrimary(scope: CallScope): Promise<{ commitTs: Timestamp; rest: readonly Mutation[] }> {
    const keys = this.#lockingMutations.map(({ key }) => encodeBytes(key))
    const tracker = new UndeterminedTracker(scope)
    // GC may have removed conflicting versions while a prewrite was delayed.
    await this.#env.safePoints.check(scope, this.#txn.startTs)
    let commitTs = await fetchTimestamp(this.#env, scope)

    try {
      for (;;) {
        const groups = await this.#env.regions.groupByRegion(scope, keys)
        // The primary is the first key, and the groups are in order of first occurrence, so the first batch of the
        // first group contains the primary.
        const [{ region, indexes }] = groups as [(typeof groups)[0]]
        const [positions] = splitBatches(this.#lockingMutations, indexes) as [number[]]
        const batch = positions.map((position) => this.#lockingMutations[position]!)

        const request = this.#commitRequest(commitTs, batch)
        const response = await this.#env.regions.callRegion(scope, txnCommands.commit, region, request)
        if (response === 'stale-route') continue

        const failure = response.error?.abort ? extractKeyError(response.error, this.#txn.startTs) : undefined
        // If the start timestamp is below the GC safe point, the store can no longer tell whether an earlier attempt
        // committed.
        if (failure instanceof SnapshotTooOldError) throw failure
        if (response.error !== undefined && tracker.isUndetermined)
          await this.#env.safePoints.check(scope, this.#txn.startTs)
        tracker.onResponse()

        if (response.error === undefined) {
          const sent = new Set(positions)
          return { commitTs, rest: this.#lockingMutations.filter((_, position) => !sent.has(position)) }
        }

        // `commitTsExpired` means that a reader has pushed min_commit_ts past our timestamp, so get a new one.
        if (response.error.commitTsExpired === undefined) throw extractKeyError(response.error, this.#txn.startTs)
        commitTs = await fetchTimestamp(this.#env, scope)
      }
    } catch (error) {
      if (tracker.isUndetermined) throw new UndeterminedCommitError(this.#txn.startTs, error)
      throw error
    }
  }

  /** Commits the secondary keys in the background, or inline if the background task limit is reached. */
  async #commitInBackground(scope: CallScope, commitTs: Timestamp, mutations: readonly Mutation[]): Promise<void> {
    if (mutations.length === 0) return
    const work = (taskScope: CallScope) => this.#commitSecondaries(taskScope, commitTs, mutations)
    if (this.#env.background.start((signal) => work(this.#env.openScope(signal)))) return
    // Errors are ignored: the transaction is committed in any case.
    await work(scope).catch(() => {})
  }

  async #commitSecondaries(scope: CallScope, commitTs: Timestamp, mutations: readonly Mutation[]): Promise<void> {
    await this.#forEachBatch(scope, mutations, async (childScope, region, batch) => {
      const request = this.#commitRequest(commitTs, batch)
      const response = await this.#env.regions.callRegion(childScope, txnCommands.commit, region, request)
      if (response === 'stale-route') return this.#commitSecondaries(childScope, commitTs, batch)
      if (response.error !== undefined) this.#env.onLostSecondary(extractKeyError(response.error, this.#txn.startTs))
    })
  }

  async #rollBackInBackground(): Promise<void> {
    const work = (scope: CallScope) => this.#rollBack(scope, this.#lockingMutations)
    if (this.#env.background.start((signal) => work(this.#env.openScope(signal)))) return
    await work(this.#env.openScope(undefined)).catch(() => {})
  }

  async #rollBack(scope: CallScope, mutations: readonly Mutation[]): Promise<void> {
    await this.#forEachBatch(scope, mutations, async (childScope, region, batch) => {
      const request = kvrpcpb.BatchRollbackRequest.create({
        startVersion: this.#txn.startTs,
        keys: batch.map(({ key }) => key),
      })
      const response = await this.#env.regions.callRegion(childScope, txnCommands.batchRollback, region, request)
      if (response === 'stale-route') return this.#rollBack(childScope, batch)
    })
  }

  async #forEachBatch(
    scope: CallScope,
    mutations: readonly Mutation[],
    send: (
      childScope: CallScope,
      region: Parameters<TxnEnv['regions']['callRegion']>[2],
      batch: Mutation[],
    ) => Promise<void>,
  ): Promise<void> {
    if (mutations.length === 0) return
    const groups = await this.#env.regions.groupByRegion(
      scope,
      mutations.map(({ key }) => encodeBytes(key)),
    )
    const batches = groups.flatMap(({ region, indexes }) =>
      splitBatches(mutations, indexes).map((batch) => ({ region, batch: batch.map((index) => mutations[index]!) })),
    )
    await inParallel(batches, maxRequestsInFlight, ({ region, batch }) => send(scope.fork(), region, batch))
  }

  #commitRequest(commitTs: Timestamp, batch: readonly Mutation[]): kvrpcpb.CommitRequest {
    return kvrpcpb.CommitRequest.create({
      startVersion: this.#txn.startTs,
      commitVersion: commitTs,
      keys: batch.map(({ key }) => key),
      primaryKey: this.#plan.primary,
    })
  }

  /**
   * Reads the actual commit timestamp from the primary. This is needed after a 1PC request that got no response: that
   * request may have committed the transaction at a different timestamp, which makes the second phase a no-op.
   */
  async #fetchCommitTs(scope: CallScope): Promise<Timestamp> {
    const response = await this.#env.regions.callKey(
      scope,
      txnCommands.checkTxnStatus,
      encodeBytes(this.#plan.primary),
      kvrpcpb.CheckTxnStatusRequest.create({ primaryKey: this.#plan.primary, lockTs: this.#txn.startTs }),
    )
    if (response.commitVersion === 0n) {
      throw new ProtocolViolationError(
        `transaction ${this.#txn.startTs} was committed, but its primary has no commit record`,
      )
    }
    return this.#cacheCommitTs(response.commitVersion)
  }

  #cacheCommitTs(commitTs: Timestamp): Timestamp {
    this.#env.lockResolver.cacheStatus(this.#txn.startTs, this.#plan.primary, { type: 'committed', commitTs })
    return commitTs
  }
}
