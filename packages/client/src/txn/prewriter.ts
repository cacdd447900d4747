import type { Region, Timestamp } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import type { CallScope } from '../call-scope.ts'
import { RequestRejectedError, WriteTooLargeError } from '../errors.ts'
import { txnCommands } from './commands.ts'
import { type CommitPlan, lockTtlMs, splitBatches } from './commit-plan.ts'
import type { CommittingTxn } from './committing-txn.ts'
import { KeyRejectedError, SnapshotTooOldError, UndeterminedCommitError, WriteConflictError } from './errors.ts'
import { extractKeyError } from './key-error.ts'
import type { Mutation } from './mem-buffer.ts'
import { inParallel } from './parallel.ts'
import type { TxnEnv } from './txn-env.ts'
import { UndeterminedTracker } from './undetermined-tracker.ts'

/** Whether to attempt async commit and 1PC, which both avoid waiting for the second phase. */
export interface FastCommitOptions {
  readonly asyncCommit: boolean
  readonly onePhase: boolean
  /** The commit timestamp must not be lower than this. */
  readonly minCommitTs: Timestamp
}

export type PrewriteResult =
  /**
   * All keys are locked. `mayHaveOnePhaseCommitted` is true if an earlier 1PC request got no response and may have
   * committed the transaction.
   */
  | { readonly type: 'locked'; readonly mayHaveOnePhaseCommitted: boolean }
  /** The transaction is committed, although its locks are still in place. */
  | { readonly type: 'async-committed'; readonly commitTs: Timestamp }
  | { readonly type: 'one-phase-committed'; readonly commitTs: Timestamp }

const maxRequestsInFlight = 16

interface Batch {
  readonly region: Region
  /** Positions in the plan's mutations. */
  readonly indexes: readonly number[]
  /** Number of the transaction's keys in this region, in all its batches. */
  readonly regionKeyCount: number
}

/**
 * The first phase of a commit, which locks all keys. The mutations are batched by region and size, and the requests are
 * sent in parallel.
 */
export class Prewriter {
  readonly #env: TxnEnv
  readonly #txn: CommittingTxn
  readonly #plan: CommitPlan
  /** Whether the next request asks for async commit. It can only change to false. */
  #asyncCommit: boolean
  /** Whether the next request asks for 1PC, in which case it has all keys. It can only change to false. */
  #onePhase: boolean
  /** Never decreases. With async commit, its final value is the commit timestamp. */
  #minCommitTs: Timestamp
  /** 0 unless a store has confirmed a one-phase commit. */
  #onePhaseCommitTs: Timestamp = 0n
  /**
   * True if a 1PC request got no response and its retry found the cached region stale. The first request may have
   * committed the transaction.
   */
  #mayHaveOnePhaseCommitted = false
  /** The number of mutations whose prewrite a store has confirmed. None of them is in `#undetermined`. */
  #lockedCount = 0
  /** Positions of mutations that may be locked: they were sent, but no response has confirmed the outcome. */
  readonly #undetermined = new Set<number>()
  /** True once a batch has failed. The other batches then stop at their next attempt. */
  #hasFailed = false

  constructor(env: TxnEnv, txn: CommittingTxn, plan: CommitPlan, fastCommit: FastCommitOptions) {
    this.#env = env
    this.#txn = txn
    this.#plan = plan
    this.#asyncCommit = fastCommit.asyncCommit
    this.#onePhase = fastCommit.onePhase
    const latestReadTs = txn.forUpdateTs ?? txn.startTs
    // min_commit_ts must exceed every timestamp the transaction has read at. It must not be 0, because readers cannot
    // push a min_commit_ts of 0.
    this.#minCommitTs = fastCommit.minCommitTs > latestReadTs ? fastCommit.minCommitTs : latestReadTs + 1n
  }

  /** Continues after a one-phase commit of all keys whose outcome is unknown. Call it before `run`. */
  afterUndeterminedOnePhase(): void {
    this.#onePhase = this.#asyncCommit = false
    this.#mayHaveOnePhaseCommitted = true
    for (const index of this.#plan.mutations.keys()) this.#undetermined.add(index)
  }

  /** False if `run` has failed and every request was rejected, so that there is nothing to roll back. */
  mayHaveLocked(scope: CallScope): boolean {
    return this.#lockedCount > 0 || this.#mayHaveOnePhaseCommitted || scope.undeterminedCount > 0
  }

  /**
   * @throws WriteConflictError, KeyExistsError, TransactionRolledBackError, KeyRejectedError, UndeterminedCommitError,
   * and the errors of RegionRequests. Any error except UndeterminedCommitError means that the transaction has not
   * committed and never will.
   */
  async run(scope: CallScope): Promise<PrewriteResult> {
    const { mutations } = this.#plan
    try {
      await this.#prewrite(scope, [...mutations.keys()], { isFirstAttempt: true })
    } catch (error) {
      const prewriteCanCommit = this.#asyncCommit || this.#onePhase || this.#mayHaveOnePhaseCommitted
      const undeterminedCount = this.#undetermined.size
      // With async commit or 1PC, the prewrite alone can commit the transaction, but only if it succeeded for every
      // key. So the outcome is undetermined only if each key is either locked or possibly locked.
      if (prewriteCanCommit && undeterminedCount > 0 && this.#lockedCount + undeterminedCount === mutations.length) {
        throw new UndeterminedCommitError(this.#txn.startTs, error)
      }
      throw error
    }

    if (checksInvariants) {
      assert(this.#lockedCount === mutations.length, 'a successful prewrite has covered each key once')
      assert(this.#undetermined.size === 0, 'a successful prewrite leaves no key undetermined')
    }

    if (this.#onePhaseCommitTs !== 0n) return { type: 'one-phase-committed', commitTs: this.#onePhaseCommitTs }
    if (this.#asyncCommit) return { type: 'async-committed', commitTs: this.#minCommitTs }
    return { type: 'locked', mayHaveOnePhaseCommitted: this.#mayHaveOnePhaseCommitted }
  }

  async #prewrite(
    scope: CallScope,
    indexes: readonly number[],
    { isFirstAttempt }: { isFirstAttempt: boolean },
  ): Promise<void> {
    if (!isFirstAttempt) this.#onePhase = false
    const batches = await this.#splitIntoBatches(scope, indexes)
    await inParallel(batches, maxRequestsInFlight, (batch) => this.#prewriteBatch(scope.fork(), batch))
  }

  async #splitIntoBatches(scope: CallScope, indexes: readonly number[]): Promise<Batch[]> {
    const { mutations } = this.#plan
    const groups = await this.#env.regions.groupByRegion(
      scope,
      indexes.map((index) => encodeBytes(mutations[index]!.key)),
    )
    // A one-phase commit must be a single request.
    this.#onePhase &&= groups.length === 1
    return groups.flatMap(({ region, indexes: positions }) => {
      const regionIndexes = positions.map((position) => indexes[position]!)
      return (this.#onePhase ? [regionIndexes] : splitBatches(mutations, regionIndexes)).map((batch) => ({
        region,
        indexes: batch,
        regionKeyCount: regionIndexes.length,
      }))
    })
  }

  async #prewriteBatch(scope: CallScope, batch: Batch): Promise<void> {
    const outcome = await this.#sendBatch(scope, batch)
    // Retry outside `#sendBatch`, because the new requests track their own outcomes.
    if (outcome === 'split-again') await this.#prewrite(scope, batch.indexes, { isFirstAttempt: false })
  }

  async #sendBatch(scope: CallScope, batch: Batch): Promise<'split-again' | 'done'> {
    const { regions, safePoints } = this.#env
    const tracker = new UndeterminedTracker(scope)
    try {
      while (!this.#hasFailed) {
        // TiKV accepts a prewrite below the safe point, where GC may have removed the conflicting versions.
        const checked = safePoints.check(scope, this.#txn.startTs)
        if (checked !== undefined) await checked

        const isOnePhase = this.#onePhase
        const response = await regions.callRegion(scope, txnCommands.prewrite, batch.region, this.#buildRequest(batch))
        if (response === 'stale-route') {
          if (tracker.isUndetermined) this.#markUndetermined(batch)
          if (tracker.isUndetermined && isOnePhase) this.#mayHaveOnePhaseCommitted = true
          return 'split-again'
        }

        const failure = response.errors[0]?.abort ? extractKeyError(response.errors[0], this.#txn.startTs) : undefined
        // The store rejected the request without reading its keys, so this response does not settle the outcome of an
        // earlier attempt.
        if (
          failure instanceof KeyRejectedError ||
          failure instanceof RequestRejectedError ||
          failure instanceof SnapshotTooOldError
        )
          throw failure
        // Nor does a conflict, if GC may have removed that attempt's commit record.
        if (response.errors.length > 0 && (tracker.isUndetermined || this.#undetermined.size > 0))
          await safePoints.check(scope, this.#txn.startTs)

        tracker.onResponse()
        for (const index of batch.indexes) this.#undetermined.delete(index)
        if (response.errors.length === 0) {
          this.#onLocked(batch, response)
          return 'done'
        }
        await this.#resolveKeyErrors(scope, response.errors)
      }
      return 'done'
    } catch (error) {
      if (tracker.isUndetermined) this.#markUndetermined(batch)
      // `raft-entry-max-size` may be below the limit of one-phase commit.
      else if (this.#onePhase && error instanceof WriteTooLargeError) return 'split-again'
      this.#hasFailed = true
      throw error
    }
  }

  #markUndetermined({ indexes }: Batch): void {
    for (const index of indexes) this.#undetermined.add(index)
  }

  #onLocked(batch: Batch, { minCommitTs, onePcCommitTs }: kvrpcpb.PrewriteResponse): void {
    this.#lockedCount += batch.indexes.length
    if (this.#onePhase) {
      this.#onePhase = false
      this.#onePhaseCommitTs = onePcCommitTs
      if (onePcCommitTs !== 0n) return
    }
    if (!this.#asyncCommit) return
    if (minCommitTs === 0n) this.#asyncCommit = false
    else if (minCommitTs > this.#minCommitTs) this.#minCommitTs = minCommitTs
  }

  async #resolveKeyErrors(scope: CallScope, errors: readonly kvrpcpb.KeyError[]): Promise<void> {
    const { startTs } = this.#txn
    const locks = errors.map((error) => {
      if (error.locked === undefined) throw extractKeyError(error, startTs)
      return error.locked
    })
    // Waiting for a younger transaction could deadlock, so this transaction aborts instead and can be retried with a
    // newer start timestamp.
    const younger = locks.find(({ lockVersion }) => lockVersion > startTs)
    if (younger !== undefined) throw new WriteConflictError(startTs, younger.key, younger.lockVersion, 0n)
    const blocking = await this.#env.lockResolver.resolveForWrite(scope, locks)
    if (blocking === undefined) return
    this.#txn.onLockWait?.()
    const kind = this.#txn.retriesPromptly ? 'txn-lock-fast' : 'txn-lock'
    await this.#env.lockBackoff.wait(scope, kind, blocking)
  }

  #buildRequest({ indexes, regionKeyCount }: Batch): kvrpcpb.PrewriteRequest {
    const { mutations, primary, secondaries, bytes } = this.#plan
    const { startTs, beganAt, forUpdateTs } = this.#txn
    const batchMutations = indexes.map((index) => mutations[index]!)
    return kvrpcpb.PrewriteRequest.create({
      mutations: batchMutations.map(mutationToMessage),
      primaryLock: primary,
      startVersion: startTs,
      lockTtl: lockTtlMs(bytes, this.#env.clock.now() - beganAt),
      ...(forUpdateTs !== undefined && {
        forUpdateTs,
        pessimisticActions: batchMutations.map(() => doPessimisticCheck),
        forUpdateTsConstraints: batchMutations.flatMap(({ expectedForUpdateTs }, index) =>
          expectedForUpdateTs === undefined ? [] : [{ index, expectedForUpdateTs }],
        ),
      }),
      txnSize: BigInt(regionKeyCount),
      minCommitTs: this.#minCommitTs,
      useAsyncCommit: this.#asyncCommit,
      // Only the primary's lock lists the secondaries, so the other requests omit them.
      secondaries: this.#asyncCommit && batchMutations.some(({ key }) => key === primary) ? [...secondaries] : [],
      tryOnePc: this.#onePhase,
    })
  }
}

const doPessimisticCheck = kvrpcpb.PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK

const ops: Record<Mutation['kind'], kvrpcpb.Op> = {
  put: kvrpcpb.Op.Put,
  insert: kvrpcpb.Op.Insert,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  'check-not-exists': kvrpcpb.Op.CheckNotExists,
}

function mutationToMessage({ kind, key, value }: Mutation): kvrpcpb.Mutation {
  return kvrpcpb.Mutation.create({ op: ops[kind], key, value })
}
