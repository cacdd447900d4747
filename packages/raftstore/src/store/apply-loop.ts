import { assert, type KeyChange, type KvEngine, type Region, type RegionId } from '@stratakv/core'
import type { ConfChangeCodec, Entry } from '@stratakv/raft'
import {
  type AppliedEntry,
  type ApplyContext,
  type ApplyDelegate,
  type ApplyEffect,
  applyEntry,
  type EngineMutation,
  isDataOnlyWrite,
} from '../apply/apply-entry.ts'
import type { MergeSource } from '../apply/merge-source.ts'
import { applyStateKey } from '../keys.ts'
import { encodeApplyState } from '../state-records.ts'

interface ApplyTask {
  readonly target: ApplyDelegate
  readonly entries: readonly Entry[]
}

interface SequencedTask extends ApplyTask {
  /** Sequence number. Tasks are completed in this order. */
  readonly sequence: number
}

/** A task whose entries have been executed and staged for the engine. */
interface StagedTask {
  readonly target: ApplyDelegate
  readonly sequence: number
  /** At least one entry. */
  readonly staged: readonly AppliedEntry[]
}

/**
 * True if a batch must end with this entry. That is the case for ComputeHash, which hashes the engine's data and must
 * not see the changes of later entries.
 */
function isLastOfBatch({ effect }: AppliedEntry): boolean {
  return effect?.type === 'compute-hash'
}

/**
 * Returns how many keys the mutation deletes, as an estimate of reclaimable space; Infinity for a range delete. The
 * `lock` and `raft` CFs are ignored. Locks are small, and every commit deletes some.
 */
function deletedKeyCount(mutation: EngineMutation): number {
  if (mutation.type === 'put' || mutation.cf === 'lock' || mutation.cf === 'raft') return 0
  return mutation.type === 'delete' ? 1 : Number.POSITIVE_INFINITY
}

/**
 * Effects that do not require their batch to be synced. If a crash loses the batch, either the entry is applied again
 * or losing its effect is harmless.
 */
const unsyncedEffects: ReadonlySet<ApplyEffect['type']> = new Set(['compact-log', 'compute-hash', 'verify-hash'])

/** A replica that may be the source of a merge. */
export interface MergeCandidate {
  /** The source replica's own apply state. It is not the target region of the merge. */
  readonly target: ApplyDelegate
  readonly entries: MergeSource['entries']
}

export interface ApplyLoopDeps {
  readonly engine: KvEngine
  readonly confChangeCodec: ConfChangeCodec
  readonly onFailed: (error: Error) => void
  readonly reserveSplit: ApplyContext['reserveSplit']
  readonly getMergeCandidate: (regionId: RegionId) => MergeCandidate | undefined
  /** Called when keys of a region are deleted from the engine. `keyCount` is Infinity for a range. */
  readonly onDeleted: (region: Region, keyCount: number) => void
  /**
   * True if writes may be acknowledged as soon as they are staged. Otherwise they are acknowledged once they are in the
   * engine.
   */
  readonly shouldAckEarly: () => boolean
}

export interface ApplyLoopOptions {
  /** Approximate size limit of one batch written to the engine. */
  readonly maxBatchBytes: number
}

/**
 * Applies the committed entries of all regions, in two steps:
 *
 * 1. An entry is executed as soon as it arrives, and its changes are staged in the write batch. A normal (non-admin)
 *    write can already be acknowledged at this point.
 * 2. When `flush` is called, the staged changes are written to the engine, one batch at a time. Each batch includes the
 *    apply state of its regions.
 *
 * Most batches are not synced. After a crash the engine may lack them, and their entries are applied again: the Raft
 * log keeps an entry until its changes are durable in the engine. A batch is synced if it changes region metadata, as
 * splits and merges do.
 */
export class ApplyLoop {
  readonly #engine: KvEngine
  readonly #context: ApplyContext
  readonly #getMergeCandidate: (regionId: RegionId) => MergeCandidate | undefined
  readonly #shouldAckEarly: () => boolean
  readonly #onDeleted: ApplyLoopDeps['onDeleted']
  readonly #maxBatchBytes: number
  readonly #onFailed: (error: Error) => void
  #queue: SequencedTask[] = []
  #staged: StagedTask[] = []
  /** The tasks of the batch that is being written to the engine. */
  #inFlight: readonly StagedTask[] = []
  #addedCount = 0
  #stagedBytes = 0
  #isFailed = false
  /** Cumulative numbers of tasks that have been staged, submitted by `flush`, and written to the engine. */
  #stagedCount = 0
  #submittedCount = 0
  #appliedCount = 0
  /** True if a caller is waiting for a staged entry to reach the engine. */
  #isUrgent = false
  #isRunning = false
  #currentBatch: Promise<void> = Promise.resolve()

  constructor(deps: ApplyLoopDeps, { maxBatchBytes }: ApplyLoopOptions) {
    const { engine, confChangeCodec, onFailed, onDeleted, getMergeCandidate, shouldAckEarly } = deps
    this.#engine = engine
    this.#shouldAckEarly = shouldAckEarly
    this.#onDeleted = onDeleted
    this.#getMergeCandidate = getMergeCandidate
    const getMergeSource = (regionId: RegionId) => {
      const source = getMergeCandidate(regionId)
      return source && { state: source.target.state, entries: source.entries }
    }
    this.#context = { confChangeCodec, getMergeSource, reserveSplit: deps.reserveSplit }
    this.#onFailed = onFailed
    this.#maxBatchBytes = maxBatchBytes
  }

  /**
   * Adds committed entries. They are staged before this method returns, unless a full batch is already waiting. They
   * are written to the engine after the next `flush`.
   */
  add({ target, entries }: ApplyTask): void {
    if (this.#isFailed) return
    this.#queue.push({ target, entries, sequence: ++this.#addedCount })
    this.#stage()
  }

  /** True if entries have been staged since the last `flush`. */
  get hasUnflushedEntries(): boolean {
    return this.#submittedCount < this.#stagedCount && this.#staged.length > 0
  }

  /** True if the next batch should be written now: it is full, or a caller is waiting for one of its entries. */
  get isUrgent(): boolean {
    return this.#isUrgent || this.#stagedBytes >= this.#maxBatchBytes
  }

  /** Starts writing everything staged so far to the engine. */
  flush(): void {
    if (!this.hasUnflushedEntries) return
    this.#submittedCount = this.#stagedCount
    if (this.#isRunning) return
    this.#isRunning = true
    void this.#run()
  }

  /**
   * Resolves when all entries added before this call, for `target` or else for all replicas, are in the engine, or when
   * the loop has failed. It does not wait for later entries, because under load that could take forever.
   */
  async drained(target?: ApplyDelegate): Promise<void> {
    const pending = [...this.#inFlight, ...this.#staged, ...this.#queue]
    const last = pending.findLast((task) => target === undefined || task.target === target)
    if (last === undefined) return
    while (!this.#isFailed && this.#oldestPendingSequence <= last.sequence) {
      this.flush()
      await this.#waitForCurrentBatch()
    }
  }

  /** Sequence number of the oldest task that is not yet in the engine. */
  get #oldestPendingSequence(): number {
    return (this.#inFlight[0] ?? this.#staged[0] ?? this.#queue[0])?.sequence ?? Number.POSITIVE_INFINITY
  }

  /** Resolves when everything staged so far is in the engine, or when the loop has failed. */
  async waitApplied(): Promise<void> {
    // Read the count first, because `flush` can stage additional tasks without submitting them. No batch would be
    // started for those tasks, so waiting for them would busy-loop.
    const count = this.#stagedCount
    this.flush()
    while (this.#appliedCount < count && !this.#isFailed) await this.#waitForCurrentBatch()
  }

  /**
   * Waits for the batch in flight. Asserts that a batch is in flight: otherwise this would resolve immediately, and the
   * caller's `while` loop would spin and starve the event loop.
   */
  #waitForCurrentBatch(): Promise<void> {
    assert(this.#isRunning, 'a batch must be in flight while a caller waits for the apply loop')
    return this.#currentBatch.catch(() => {})
  }

  async #run(): Promise<void> {
    try {
      while (this.#appliedCount < this.#submittedCount && this.#staged.length > 0) {
        this.#currentBatch = this.#runBatch()
        await this.#currentBatch
      }
    } catch (error) {
      this.#fail(error as Error)
    } finally {
      this.#isRunning = false
    }
  }

  #fail(error: Error): void {
    if (this.#isFailed) return
    this.#isFailed = true
    this.#queue = []
    this.#staged = []
    this.#onFailed(error)
  }

  /** Stages tasks until the next batch is full. */
  #stage(): void {
    try {
      while (this.#queue.length > 0 && this.#stagedBytes < this.#maxBatchBytes) this.#stageNext()
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #stageNext(): void {
    const { target, entries, sequence } = this.#queue[0]!
    const ackEarly = this.#shouldAckEarly()
    const staged: AppliedEntry[] = []
    for (const entry of target.isMerged ? [] : entries) {
      const result = applyEntry(target.state, entry, this.#context, target.getProposedCommand(entry))
      target.state = result.stateAfter
      this.#markSourceMerged(result.effect)
      this.#stagedBytes += entry.data.length
      this.#isUrgent ||= !ackEarly || !isDataOnlyWrite(result)
      staged.push(result)
      if (isLastOfBatch(result) || this.#stagedBytes >= this.#maxBatchBytes) break
    }
    if (target.isMerged || staged.length === entries.length) this.#queue.shift()
    else this.#queue[0] = { target, sequence, entries: entries.slice(staged.length) }
    if (staged.length === 0) return
    this.#staged.push({ target, sequence, staged })
    this.#stagedCount++
    if (ackEarly) target.onStaged(staged)
  }

  #takeBatch(): StagedTask[] {
    const boundaryIndex = this.#staged.findIndex(({ staged }) => isLastOfBatch(staged.at(-1)!))
    const batch = this.#staged.splice(0, boundaryIndex < 0 ? this.#staged.length : boundaryIndex + 1)
    if (this.#staged.length > 0) return batch
    this.#stagedBytes = 0
    this.#isUrgent = false
    return batch
  }

  async #runBatch(): Promise<void> {
    const batch = this.#takeBatch()
    this.#inFlight = batch
    const lastTaskByTarget = new Map(batch.map((task) => [task.target, task]))
    const mutations: EngineMutation[] = []
    let mustSync = false
    for (const task of batch) {
      const { target, staged } = task
      let deletedCount = 0
      for (const { mutations: entryMutations, effect } of staged) {
        for (const mutation of entryMutations) {
          mutations.push(mutation)
          deletedCount += deletedKeyCount(mutation)
        }
        mustSync ||= effect !== undefined && !unsyncedEffects.has(effect.type)
      }
      if (deletedCount > 0) this.#onDeleted(target.state.region, deletedCount)
      // Write the apply state right after the replica's last entry. If it were written at the end of the batch, it
      // could recreate a record that a merge in the same batch has deleted.
      if (lastTaskByTarget.get(target) !== task) continue
      const { region, progress } = staged.at(-1)!.stateAfter
      mutations.push({ type: 'put', cf: 'raft', key: applyStateKey(region.id), value: encodeApplyState(progress) })
    }
    const written = this.#write(mutations, mustSync)
    // Stage the next batch while this one is being written.
    this.#stage()
    await written
    this.#inFlight = []
    this.#appliedCount += batch.length
    for (const { target, staged } of batch) target.onApplied(staged)
  }

  #markSourceMerged(effect: ApplyEffect | undefined): void {
    if (effect?.type !== 'commit-merge') return
    const { target } = this.#getMergeCandidate(effect.source.id)!
    target.isMerged = true
    for (const { effect: earlier } of effect.catchUpEntries) this.#markSourceMerged(earlier)
  }

  /** Writes puts and deletes in batches. A range delete is a separate engine call, issued in order between them. */
  async #write(mutations: readonly EngineMutation[], sync: boolean): Promise<void> {
    const pending: Promise<void>[] = []
    let batch: KeyChange[] = []
    for (const mutation of mutations) {
      if (mutation.type !== 'delete-range') {
        batch.push(mutation)
        continue
      }
      if (batch.length > 0) pending.push(this.#engine.write(batch, { sync: false }))
      batch = []
      pending.push(this.#engine.deleteRange(mutation.cf, mutation.start, mutation.end, { sync: false }))
    }
    if (batch.length > 0) pending.push(this.#engine.write(batch, { sync }))
    // The engine applies the calls in order. Await all of them so that no error is missed.
    await Promise.all(pending)
  }
}
