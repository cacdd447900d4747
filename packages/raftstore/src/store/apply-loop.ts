import type { Clock, Instant, KeyChange, KvEngine, RegionId, Timer } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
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
import { applyStateKey, dataEndKey, dataKey } from '../keys.ts'
import { encodeApplyState } from '../state-records.ts'
import { type DeletedKeys, estimateDeletion } from './space-reclaimer.ts'

interface ApplyTask {
  readonly target: ApplyDelegate
  readonly entries: readonly Entry[]
  /** True for a follower's entries, which have not passed this store's admission. They wait for the {@link ApplyPacer}. */
  isPaced: boolean
}

/** Keeps the entries of followers from stalling the engine. */
export interface ApplyPacer {
  /** 0 if paced entries may be staged now. Otherwise, the time after which to ask again. */
  readonly waitMs: number
  /** Called when paced entries are staged. */
  charge(bytes: number): void
  /** Called when any entries have reached the engine. */
  onApplied(bytes: number): void
}

/** The fraction of a batch that a region may stage in one turn. */
const quantumFraction = 1 / 16

interface SequencedTask extends ApplyTask {
  /** Sequence number. The tasks of one replica are completed in this order. */
  readonly sequence: number
  readonly addedAt: Instant
  /** True if the ranges that the first entry deletes have been deleted already. */
  readonly isDeleted?: boolean
}

/** A task whose entries have been executed and staged for the engine. */
interface StagedTask {
  readonly target: ApplyDelegate
  readonly sequence: number
  readonly addedAt: Instant
  /** At least one entry, unless the task only starts `deletion`. */
  readonly staged: readonly AppliedEntry[]
  readonly bytes: number
  readonly deletion?: BackgroundDeletion
}

type RangeDeletion = Extract<EngineMutation, { readonly type: 'delete-range' }>

/** The range deletions of one entry, which run while other replicas keep applying. */
interface BackgroundDeletion {
  readonly type: 'background'
  readonly target: ApplyDelegate
  readonly ranges: readonly RangeDeletion[]
  /** The replica's tasks that wait for the deletion. The first one starts with the deleting entry. */
  readonly tasks: SequencedTask[]
  /** Set once the deletion has started. Resolves when the tasks are back in the queue, or the loop has failed. */
  done?: Promise<void>
}

const isRangeDeletion = (mutation: EngineMutation): mutation is RangeDeletion => mutation.type === 'delete-range'

/**
 * True if a batch must end with this entry. That is the case for ComputeHash, which hashes the engine's data and must
 * not see the changes of later entries.
 */
function isLastOfBatch({ effect }: AppliedEntry): boolean {
  return effect?.type === 'compute-hash'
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
  readonly clock: Clock
  readonly engine: KvEngine
  readonly pacer: ApplyPacer
  readonly confChangeCodec: ConfChangeCodec
  readonly onFailed: (error: Error) => void
  readonly reserveSplit: ApplyContext['reserveSplit']
  readonly getMergeCandidate: (regionId: RegionId) => MergeCandidate | undefined
  /** Called after keys of a region have been deleted from the `default` or `write` column family, or a range from any. */
  readonly onDeleted: (regionId: RegionId, deleted: DeletedKeys) => void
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

/** Transitions: `idle` <-> `writing`, and either -> `failed`. */
type LoopState =
  /** No batch is in flight. Staged entries wait for `flush`. */
  | 'idle'
  /** Batches are being written, until all submitted tasks are in the engine. */
  | 'writing'
  /** The waiting tasks are dropped, and new ones are ignored. A batch in flight may still complete. */
  | 'failed'

/**
 * Applies the committed entries of all regions, in two steps:
 *
 * 1. An entry is executed as soon as it arrives, and its changes are staged in the write batch. A normal (non-admin)
 *    write can already be acknowledged at this point.
 * 2. When `flush` is called, the staged changes are written to the engine, one batch at a time. Each batch includes the
 *    apply state of its regions.
 *
 * Regions whose entries do not fit into the next batch take turns. A region with little to apply joins even a full
 * batch, so it waits for two batches at most, whatever backlog the others have.
 *
 * Most batches are not synced. After a crash the engine may lack them, and their entries are applied again: the Raft
 * log keeps an entry until its changes are durable in the engine. A batch is synced if it changes region metadata, as
 * splits and merges do.
 *
 * Deleting a range can take seconds. Its replica is paused meanwhile, and the entry counts as applied only afterwards,
 * so that a crash repeats the deletion.
 */
export class ApplyLoop {
  readonly #clock: Clock
  readonly #engine: KvEngine
  readonly #context: ApplyContext
  readonly #getMergeCandidate: (regionId: RegionId) => MergeCandidate | undefined
  readonly #shouldAckEarly: () => boolean
  readonly #onDeleted: ApplyLoopDeps['onDeleted']
  readonly #maxBatchBytes: number
  readonly #onFailed: (error: Error) => void
  readonly #pacer: ApplyPacer
  readonly #quantumBytes: number
  /** The tasks that are not staged yet, by replica, in the order of their next turns. No list is empty. */
  readonly #queues = new Map<ApplyDelegate, SequencedTask[]>()
  /** What each replica has staged since the next batch became full. */
  readonly #excessBytes = new Map<ApplyDelegate, number>()
  #pacingTimer: Timer | undefined
  #staged: StagedTask[] = []
  /** The tasks of the batch that is being written to the engine. */
  #inFlight: readonly StagedTask[] = []
  #inFlightSince: Instant = 0
  /** The paused replicas. Invariant: none of them is in `#queues`, so no entry overtakes a deletion. */
  readonly #deletions = new Map<ApplyDelegate, BackgroundDeletion>()
  /** Staged entries whose mutations have already run in the background. */
  readonly #completedDeletions = new WeakSet<AppliedEntry>()
  #addedCount = 0
  #stagedBytes = 0
  #state: LoopState = 'idle'
  /**
   * Cumulative numbers of tasks that have been staged, submitted by `flush`, and written to the engine. Invariant: until
   * the loop fails, each task that was staged is in `#staged`, in `#inFlight`, or written. A batch also takes tasks
   * that were not submitted, so `#appliedCount` may exceed `#submittedCount`.
   */
  #stagedCount = 0
  #submittedCount = 0
  #appliedCount = 0
  /** True if a caller is waiting for a staged entry to reach the engine. */
  #isUrgent = false
  #currentBatch: Promise<void> = Promise.resolve()

  constructor(deps: ApplyLoopDeps, { maxBatchBytes }: ApplyLoopOptions) {
    const { engine, confChangeCodec, onFailed, onDeleted, getMergeCandidate, shouldAckEarly } = deps
    this.#clock = deps.clock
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
    this.#quantumBytes = maxBatchBytes * quantumFraction
    this.#pacer = deps.pacer
  }

  /**
   * Adds committed entries. They are staged before this method returns, unless a full batch is already waiting or they
   * are paced. They are written to the engine after the next `flush`.
   */
  add({ target, entries, isPaced }: ApplyTask): void {
    if (this.#state === 'failed') return
    const task = { target, entries, isPaced, sequence: ++this.#addedCount, addedAt: this.#clock.now() }
    const waiting = this.#queues.get(target) ?? this.#deletions.get(target)?.tasks
    if (waiting !== undefined) {
      waiting.push(task)
      return
    }

    try {
      const hasRoom = this.#stagedBytes < this.#maxBatchBytes
      const mayStage = !this.#mustWait(task) && (hasRoom ? this.#queues.size === 0 || !isPaced : this.#takeExcess(task))
      if (mayStage)
        this.#takeTurn(target, [task], hasRoom ? this.#maxBatchBytes - this.#stagedBytes : this.#quantumBytes)
      else this.#queues.set(target, [task])
    } catch (error) {
      this.#fail(error as Error)
    }
    // While the timer is set, the other queues have been found to wait. Checking all for each task would be quadratic.
    if (this.#pacingTimer === undefined || (this.#queues.has(target) && !this.#mustWait(task))) this.#stage()
  }

  /**
   * How long the oldest entry, of `target` or else of all replicas, has been waiting to reach the engine. Entries behind a
   * range deletion do not count.
   */
  delayMs(target?: ApplyDelegate): number {
    const now = this.#clock.now()
    let oldestAt = now
    for (const task of [...this.#inFlight, ...this.#staged])
      if (task.target === (target ?? task.target)) oldestAt = Math.min(oldestAt, task.addedAt)
    for (const tasks of target === undefined ? this.#queues.values() : [this.#queues.get(target)])
      oldestAt = Math.min(oldestAt, tasks?.[0]?.addedAt ?? now)
    return now - oldestAt
  }

  /** How long the engine has been writing the current batch; 0 if there is none. */
  get batchAgeMs(): number {
    return this.#inFlight.length === 0 ? 0 : this.#clock.now() - this.#inFlightSince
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
    if (this.#state !== 'idle') return
    this.#state = 'writing'
    void this.#run()
  }

  /** Continues from the state of a snapshot that has replaced the replica's data. */
  resumeFrom(target: ApplyDelegate, state: ApplyDelegate['state']): void {
    target.state = state
  }

  /**
   * Resolves when all entries added before this call, for `target` or else for all replicas, are in the engine, or when
   * the loop has failed. It does not wait for later entries, because under load that could take forever.
   */
  async drained(target?: ApplyDelegate): Promise<void> {
    const lastSequence = this.#addedCount
    const isAwaited = (task: SequencedTask | StagedTask) =>
      task.sequence <= lastSequence && (target === undefined || task.target === target)
    const waiting = [...this.#queues.values(), ...[...this.#deletions.values()].map(({ tasks }) => tasks)]
    for (const task of waiting.flat()) if (isAwaited(task)) task.isPaced = false
    this.#stage()

    while (this.#state !== 'failed') {
      if ([this.#inFlight, this.#staged, ...this.#queues.values()].some((tasks) => tasks.some(isAwaited))) {
        this.flush()
        await this.#waitForCurrentBatch()
        continue
      }
      const deletion = [...this.#deletions.values()].find(({ tasks }) => tasks.some(isAwaited))
      if (deletion === undefined) return
      assert(deletion.done !== undefined, 'a deletion must have started once its task has been written')
      await deletion.done
    }
  }

  /** Resolves when everything staged so far is in the engine, or when the loop has failed. */
  async waitApplied(): Promise<void> {
    // Read the count first, because `flush` can stage additional tasks without submitting them. No batch would be
    // started for those tasks, so waiting for them would busy-loop.
    const count = this.#stagedCount
    this.flush()
    while (this.#appliedCount < count && this.#state !== 'failed') await this.#waitForCurrentBatch()
  }

  /**
   * Waits for the batch in flight. Asserts that a batch is in flight: otherwise this would resolve immediately, and the
   * caller's `while` loop would spin and starve the event loop.
   */
  #waitForCurrentBatch(): Promise<void> {
    assert(this.#state !== 'idle', 'a batch must be in flight while a caller waits for the apply loop')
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
      if (this.#state === 'writing') this.#state = 'idle'
    }
  }

  #fail(error: Error): void {
    if (this.#state === 'failed') return
    this.#state = 'failed'
    this.#queues.clear()
    this.#pacingTimer?.cancel()
    this.#staged = []
    this.#onFailed(error)
  }

  #mustWait({ isPaced }: SequencedTask): boolean {
    return isPaced && this.#pacer.waitMs > 0
  }

  /** True if the task may join the full batch. That lets it grow to twice its size. */
  #takeExcess({ target, entries }: SequencedTask): boolean {
    const bytes = entries.reduce((sum, { data }) => sum + data.length, this.#excessBytes.get(target) ?? 0)
    if (bytes > this.#quantumBytes || this.#stagedBytes >= 2 * this.#maxBatchBytes) return false
    this.#excessBytes.set(target, bytes)
    return true
  }

  /** Stages queued tasks until the next batch is full. */
  #stage(): void {
    if (this.#queues.size === 0) return
    try {
      // A replica with tasks left is added again, so the loop returns to it after the others.
      for (const [target, tasks] of this.#queues) {
        if (this.#stagedBytes >= this.#maxBatchBytes) return
        if (this.#mustWait(tasks[0]!)) continue
        this.#queues.delete(target)
        this.#takeTurn(target, tasks, this.#quantumBytes)
      }
    } catch (error) {
      this.#fail(error as Error)
    }

    this.#pacingTimer?.cancel()
    this.#pacingTimer = undefined
    if (this.#queues.size === 0) return
    this.#pacingTimer = this.#clock.after(this.#pacer.waitMs, () => {
      this.#pacingTimer = undefined
      this.#stage()
      this.flush()
    })
  }

  /** Stages at least one entry, and further ones up to `maxBytes`. Queues the rest. */
  #takeTurn(target: ApplyDelegate, tasks: SequencedTask[], maxBytes: number): void {
    const endBytes = this.#stagedBytes + maxBytes
    do this.#stageNext(tasks, endBytes)
    while (tasks.length > 0 && this.#stagedBytes < endBytes)
    if (tasks.length > 0) this.#queues.set(target, tasks)
  }

  /** Stages entries of the first task until the batch has `endBytes`, and removes them from `tasks`. */
  #stageNext(tasks: SequencedTask[], endBytes: number): void {
    const { target, entries, isPaced, sequence, addedAt, isDeleted = false } = tasks[0]!
    const ackEarly = this.#shouldAckEarly()
    const startBytes = this.#stagedBytes
    const staged: AppliedEntry[] = []
    for (const entry of target.isMerged ? [] : entries) {
      const result = applyEntry(target.state, entry, this.#context, target.getProposedCommand(entry))
      const { mutations } = result
      if (mutations.length > 0 && mutations.every(isRangeDeletion)) {
        if (staged.length > 0) break
        if (!isDeleted) {
          this.#pause(tasks.shift()!, tasks.splice(0), mutations)
          return
        }
        this.#completedDeletions.add(result)
      }
      target.state = result.stateAfter
      this.#markSourceMerged(result.effect)
      this.#stagedBytes += entry.data.length
      this.#isUrgent ||= !ackEarly || !isDataOnlyWrite(result)
      staged.push(result)
      if (isLastOfBatch(result) || this.#stagedBytes >= endBytes) break
    }

    if (target.isMerged || staged.length === entries.length) tasks.shift()
    else tasks[0] = { target, entries: entries.slice(staged.length), isPaced, sequence, addedAt }
    if (staged.length === 0) return

    const bytes = this.#stagedBytes - startBytes
    if (isPaced) this.#pacer.charge(bytes)
    this.#staged.push({ target, sequence, addedAt, staged, bytes })
    this.#stagedCount++
    if (ackEarly) target.onStaged(staged)
  }

  /** The deletion starts as part of the next batch, so that the engine orders it after the changes staged so far. */
  #pause(task: SequencedTask, later: readonly SequencedTask[], ranges: readonly RangeDeletion[]): void {
    const { target, sequence, addedAt } = task
    const tasks = [{ ...task, isDeleted: true }, ...later]
    const deletion: BackgroundDeletion = { type: 'background', target, ranges, tasks }
    this.#deletions.set(target, deletion)
    this.#staged.push({ target, sequence, addedAt, staged: [], bytes: 0, deletion })
    this.#stagedCount++
    this.#isUrgent = true
  }

  async #runDeletion({ target, ranges, tasks }: BackgroundDeletion): Promise<void> {
    try {
      await Promise.all(ranges.map((range) => this.#deleteRange(target, range)))
      if (this.#state === 'failed') return
      this.#deletions.delete(target)
      const addedAt = this.#clock.now()
      this.#queues.set(
        target,
        tasks.map((task) => ({ ...task, addedAt })),
      )
      this.#stage()
      this.flush()
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  async #deleteRange(target: ApplyDelegate | undefined, range: RangeDeletion): Promise<void> {
    const deleted = estimateDeletion(this.#engine, range.cf, range)
    await this.#engine.deleteRange(range.cf, range.start, range.end, { sync: false })
    if (target !== undefined) this.#onDeleted(target.state.region.id, deleted)
  }

  #takeBatch(): StagedTask[] {
    const boundaryIndex = this.#staged.findIndex(({ staged }) => staged.length > 0 && isLastOfBatch(staged.at(-1)!))
    const batch = this.#staged.splice(0, boundaryIndex < 0 ? this.#staged.length : boundaryIndex + 1)
    if (this.#staged.length > 0) return batch
    this.#stagedBytes = 0
    if (this.#excessBytes.size > 0) this.#excessBytes.clear()
    this.#isUrgent = false
    return batch
  }

  async #runBatch(): Promise<void> {
    const batch = this.#takeBatch()
    this.#inFlight = batch
    this.#inFlightSince = this.#clock.now()
    if (checksInvariants) this.#assertInvariants()

    const applied = batch.filter(({ deletion }) => deletion === undefined)
    const lastTaskByTarget = new Map(applied.map((task) => [task.target, task]))
    const mutations: (EngineMutation | BackgroundDeletion)[] = []
    let mustSync = false
    for (const task of batch) {
      const { target, staged, deletion } = task
      if (deletion !== undefined) mutations.push(deletion)
      for (const entry of staged) {
        if (!this.#completedDeletions.has(entry)) for (const mutation of entry.mutations) mutations.push(mutation)
        mustSync ||= entry.effect !== undefined && !unsyncedEffects.has(entry.effect.type)
      }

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
    for (const { target, staged, bytes } of applied) {
      this.#pacer.onApplied(bytes)
      this.#reportDeletes(staged)
      target.onApplied(staged)
    }
  }

  #assertInvariants(): void {
    const unwrittenCount = this.#staged.length + this.#inFlight.length
    assert(this.#appliedCount + unwrittenCount === this.#stagedCount, 'each staged task must be written exactly once')
    for (const [target, tasks] of this.#queues) {
      assert(tasks.length > 0, 'a queued replica must have a task')
      assert(!this.#deletions.has(target), 'a replica must not be queued during its range deletion')
    }
  }

  #reportDeletes(entries: readonly AppliedEntry[]): void {
    const counts = { default: 0, write: 0, lock: 0, raft: 0 }
    for (const { mutations } of entries) for (const { type, cf } of mutations) if (type === 'delete') counts[cf]++
    if (counts.default + counts.write === 0) return
    const { id, startKey, endKey } = entries[0]!.stateAfter.region
    for (const cf of ['default', 'write'] as const)
      if (counts[cf] > 0)
        this.#onDeleted(id, { cf, start: dataKey(startKey), end: dataEndKey(endKey), keyCount: counts[cf] })
  }

  #markSourceMerged(effect: ApplyEffect | undefined): void {
    if (effect?.type !== 'commit-merge') return
    const { target } = this.#getMergeCandidate(effect.source.id)!
    target.isMerged = true
    for (const { effect: earlier } of effect.catchUpEntries) this.#markSourceMerged(earlier)
  }

  /** Writes puts and deletes in batches. A range deletion is a separate engine call, issued in order between them. */
  async #write(mutations: readonly (EngineMutation | BackgroundDeletion)[], sync: boolean): Promise<void> {
    let batch: KeyChange[] = []
    for (const mutation of mutations) {
      if (mutation.type === 'put' || mutation.type === 'delete') {
        batch.push(mutation)
        continue
      }
      if (batch.length > 0) await this.#engine.write(batch, { sync: false })
      batch = []
      if (mutation.type === 'background') mutation.done = this.#runDeletion(mutation)
      // Later writes could overtake the deletion, and one of them records that it has been applied.
      else await this.#deleteRange(undefined, mutation)
    }
    if (batch.length > 0 || sync) await this.#engine.write(batch, { sync })
  }
}
