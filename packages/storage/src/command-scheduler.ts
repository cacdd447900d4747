import {
  ClosedError,
  type Instant,
  isPromise,
  type KvContext,
  type KvSnapshot,
  type LockRemoval,
  type MaybePromise,
  type MemoryLocks,
  MiB,
  type Modify,
  noopWaiterManager,
  RaftEntryTooLargeError,
  RegionError,
  ServerIsBusyError,
  type Timer,
  type WaiterManager,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { CommandEnv, WriteCommand, WriteResult } from './command.ts'
import { CommandAdmission, writeSizeBytes } from './command-admission.ts'
import type {
  CommandSchedulerDeps,
  CommandSchedulerOptions,
  ExecuteOptions,
  PlainWriteOptions,
} from './command-scheduler-options.ts'
import type { KeyGuard } from './concurrency-manager.ts'
import { Deadlines } from './deadlines.ts'
import { commandCancelledError, PdUnreachableError, retryLaterError } from './errors.ts'
import { createLatches, type Latches, type LatchTicket } from './latches.ts'
import { beginLockRemoval, wakeUpWaiters } from './lock-release.ts'
import { createWriteTimerFactory, type WriteTimer } from './raft-metrics.ts'
import { type DeletionPeriod, RangeDeletionFence } from './range-deletion-fence.ts'
import { type SchedulerMetrics, type SchedulerStage, schedulerMetrics } from './scheduler-metrics.ts'
import type { WriteWaitTimes } from './slow-writes.ts'

// A write command reads, decides and writes, and must appear to do so atomically. Its steps are:
//
// 1. Admission: reject the command if the scheduler is overloaded.
// 2. Acquire the latches of its keys. All commands take them in the same order, so they cannot deadlock.
// 3. Take a snapshot, and let the command compute its changes from it.
// 4. Charge the changes to flow control, which may delay or reject them.
// 5. Write them to the Kv, on condition that the region still has the term and epoch of the snapshot.
// 6. Respond, and release the memory locks and then the latches. A command with more work starts another round instead.
//
// Invariants:
// - The latches are held from before the snapshot until the Kv has completed the write, even if the caller has had an
//   early response or a timeout. So the next command on a key sees this one's changes.
// - Latches exclude only the commands of this store. The condition of step 5 excludes those of another leader.
// - A round that fails before step 5 has written nothing. From then on, only a RegionError proves that, and any other
//   failure is reported as an unknown outcome.

/**
 * Tolerance for size estimates: a command is rejected up front only if its estimate exceeds the Raft entry size limit
 * by more than this.
 */
const estimateMarginBytes = MiB(64)
/** Heap usage of a running command per key, regardless of key length. Measured with rollbacks. */
const heapBytesPerKey = 1024
/**
 * Heap budget for all running commands of any priority: about 500,000 keys. Commands up to `smallCommandHeapBytes` are
 * never rejected by this budget; `maxPendingCommandCount` limits them instead.
 */
const maxHeapBytes = MiB(512)
const smallCommandHeapBytes = 64 * heapBytesPerKey

const noGuards: readonly KeyGuard[] = []

const defaultDeadlineMs = 24 * 60 * 60 * 1000

/** A command, or changes passed to {@link CommandScheduler.write}. */
type Job<R> = Omit<WriteCommand<R>, 'process'> &
  (Pick<WriteCommand<R>, 'process'> | { readonly precomputed: WriteResult<R> })

/** The state of a command that is waiting for its latches. */
interface LatchWait {
  readonly startedAt: Instant
  readonly timer: Timer | undefined
  readonly onAbort: (() => void) | undefined
  /** Fails the command. */
  readonly fail: (error: unknown) => void
}

/** A class, because V8 would migrate every instance of a literal from integer to floating-point fields. */
class WaitTimes implements WriteWaitTimes {
  latchesMs = 0
  snapshotMs = 0
  readMs = 0
  flowControlMs = 0
  raftMs = 0
}

/** A command in flight. `#finish` completes it exactly once. */
interface Task<R> {
  /** Increases in submission order. */
  readonly sequence: number
  readonly job: Job<R>
  readonly options: ExecuteOptions
  readonly heapBytes: number
  readonly startedAt: Instant
  /** Time spent waiting so far, by stage. */
  readonly waits: WaitTimes
  readonly resolve: (response: R) => void
  readonly reject: (error: unknown) => void
  /**
   * The region to write to. Once a snapshot is taken, this includes the snapshot's epoch and term, so that the write is
   * rejected if they have changed.
   */
  target: KvContext
  latchKeys: readonly Uint8Array[]
  ticket: LatchTicket | undefined
  wait: LatchWait | undefined
  /**
   * Flow control quota that `#finish` refunds. Reset to 0 when the write is submitted to the Kv, and restored if the
   * write definitely was not applied.
   */
  refundableBytes: number
  /** Set while the command reads. */
  snapshot: KvSnapshot | undefined
  /** When the last snapshot was requested; `undefined` for a write that reads nothing. */
  readPeriod: DeletionPeriod | undefined
  guards: readonly KeyGuard[]
  prewrite: WriteResult<R>['prewrite']
  /** The region's in-memory pessimistic locks as of the last snapshot; `undefined` before the first snapshot. */
  locks: MemoryLocks | undefined
  /** The pending removal of the in-memory pessimistic locks that the in-flight write replaces or deletes. */
  lockRemoval: LockRemoval | undefined
  /** True once a write of this command has been submitted to the Kv. */
  hasSubmittedWrite: boolean
  /** True if the caller already has a response (usually "outcome unknown") while the Kv write is still in flight. */
  hasResponded: boolean
  /** True if the caller was told at its deadline that nothing more is written. */
  isExpired: boolean
  done: boolean
}

function toOutcomeUnknownError<R>({ job }: Task<R>, error: unknown): WriteOutcomeUnknownError {
  if (error instanceof WriteOutcomeUnknownError) return error
  return new WriteOutcomeUnknownError(job.kv.regionId, 'failure', { cause: error })
}

/**
 * Runs write commands. Commands that share a key are serialized; all others run concurrently (TiKV
 * `src/storage/txn/scheduler.rs`).
 */
export class CommandScheduler {
  // Each step of a command runs synchronously if its input is available, otherwise when the promise for it resolves.
  // Before each step, `#failIfCancelled` checks the deadline, the abort signal and whether the scheduler is closed.

  readonly #deps: CommandSchedulerDeps
  readonly #options: CommandSchedulerOptions
  readonly #env: CommandEnv
  readonly #latches: Latches
  readonly #deadlines: Deadlines
  readonly #metrics: SchedulerMetrics
  readonly #startWriteTimer: () => WriteTimer
  readonly #admission: CommandAdmission
  readonly #waiterManager: WaiterManager
  readonly #deletionFence = new RangeDeletionFence()
  readonly #waits = new Set<LatchWait>()
  /**
   * Tasks whose next round (see `WriteResult.continue`) can start. Without this queue, a long chain of commands waking
   * each other would overflow the stack.
   */
  #ready: Task<unknown>[] = []
  #draining = false
  /** Number of commands in flight whose callers already have a response: see `Task.hasResponded`. */
  #respondedCount = 0
  #writtenBytes = 0
  #submittedCount = 0
  /**
   * One callback per pending `awaitInFlight` call. Each is called with the sequence number of every task that finishes.
   */
  readonly #barriers = new Set<(sequence: number) => void>()
  #closed = false
  /** Estimated heap usage of the commands in flight. */
  #heapBytes = 0
  readonly #onIdle: (() => void)[] = []

  constructor(deps: CommandSchedulerDeps, options: CommandSchedulerOptions) {
    this.#deps = deps
    this.#options = options
    this.#waiterManager = deps.waiterManager ?? noopWaiterManager()
    const { clock, concurrency, checkSafePoint, rawKeys } = deps
    this.#env = {
      clock,
      concurrency,
      checkSafePoint,
      rawKeys,
      waiterManager: this.#waiterManager,
      maxKeyBytes: options.maxKeyBytes,
    }
    this.#latches = createLatches(options.latchSlotCount)
    this.#deadlines = new Deadlines(clock)
    this.#metrics = schedulerMetrics(deps.telemetry)
    this.#startWriteTimer = createWriteTimerFactory(deps)
    this.#admission = new CommandAdmission(deps, options, this.#metrics)
  }

  /**
   * Runs a command and resolves with its response once its changes are applied, or earlier if `WriteResult.respondAt`
   * is set. If there is nothing to wait for, `Kv.write` is called before `execute` returns.
   *
   * Rejects with WriteOutcomeUnknownError if the changes may be applied, now or later. After any other error they are
   * not applied and never will be: ServerIsBusyError or another RegionError, STORAGE_COMMAND_CANCELLED, ClosedError, or an
   * error thrown by the command. The changes of earlier rounds of a multi-round command remain.
   */
  execute<R>(command: WriteCommand<R>, options: ExecuteOptions = {}): Promise<R> {
    return this.#submit(command, options)
  }

  /** Writes changes that need no snapshot. Admission and all limits apply as for a command. */
  write(name: string, kv: KvContext, changes: readonly Modify[], options: PlainWriteOptions = {}): Promise<void> {
    const { latchKeys = [], firstKey, writer } = options
    const writeBytes = writeSizeBytes(changes)
    const precomputed: WriteResult<void> = { changes, response: undefined, ...(writer && { writer }) }
    return this.#submit(
      { name, kv, latchKeys, firstKey, writeBytes, purpose: 'normal', isHighPriority: false, precomputed },
      options,
    )
  }

  /** Resolves when all commands that are in flight now have ended, including writes whose callers have timed out. */
  async awaitInFlight(): Promise<void> {
    const end = this.#submittedCount
    let remainingCount = this.#admission.pendingCount
    if (remainingCount === 0) return
    await new Promise<void>((resolve) => {
      const barrier = (sequence: number) => {
        if (sequence >= end || --remainingCount > 0) return
        this.#barriers.delete(barrier)
        resolve()
      }
      this.#barriers.add(barrier)
    })
  }

  /** Sum of `writeBytes` of the commands in flight. */
  pendingBytes(): number {
    return this.#admission.pendingBytes
  }

  /**
   * Total bytes written, or possibly written, since startup. When no command is in flight, this equals the amount
   * charged to flow control.
   */
  writtenBytes(): number {
    return this.#writtenBytes
  }

  pendingCommandCount(): number {
    return this.#admission.pendingCount
  }

  /**
   * Rejects new commands, fails those not yet submitted to the Kv with ClosedError, and resolves when every caller has
   * a response. Close the Kv afterwards; it may still have writes whose deadline has passed. Idempotent.
   */
  close(): Promise<void> {
    this.#closed = true
    // Iterate over the set itself, not a copy: when a waiting command fails, the next one may acquire its latches,
    // fail as well and be removed from the set. A copy would fail it a second time.
    for (const wait of this.#waits) wait.fail(new ClosedError('scheduler'))
    if (this.#isIdle) return Promise.resolve()
    return new Promise((resolve) => this.#onIdle.push(resolve))
  }

  /** True when every caller has a response. */
  get #isIdle(): boolean {
    return this.#admission.pendingCount === this.#respondedCount
  }

  #notifyIfIdle(): void {
    if (this.#closed && this.#isIdle) for (const notify of this.#onIdle.splice(0)) notify()
  }

  #submit<R>(job: Job<R>, options: ExecuteOptions): Promise<R> {
    this.#countStage(job, 'new')
    const priority = job.isHighPriority || options.isHighPriority ? 'high' : 'normal'
    this.#metrics.priorities.add(1, priority)
    if (this.#closed) return Promise.reject(new ClosedError('scheduler'))
    if (options.signal?.aborted) return Promise.reject(commandCancelledError(job.name))

    // Every lock contains a copy of the primary key, so a small request can expand to gigabytes of writes.
    // `writeBytes` is only an estimate: the exact size is checked after the changes are built.
    const { raftEntryMaxBytes } = this.#options
    if (job.writeBytes > raftEntryMaxBytes + estimateMarginBytes) {
      return Promise.reject(new RaftEntryTooLargeError(job.kv.regionId, job.writeBytes, raftEntryMaxBytes))
    }

    const heapBytes = job.writeBytes + job.latchKeys.length * heapBytesPerKey
    if (heapBytes > smallCommandHeapBytes && this.#heapBytes + heapBytes > maxHeapBytes) {
      return Promise.reject(
        heapBytes > maxHeapBytes
          ? new RaftEntryTooLargeError(job.kv.regionId, heapBytes, maxHeapBytes, 'the memory limit of one command')
          : new ServerIsBusyError('scheduler is busy'),
      )
    }

    const rejection = this.#admission.enter(job, priority === 'high', options.requestSource ?? '')
    if (rejection !== undefined) return Promise.reject(rejection)
    this.#heapBytes += heapBytes

    return new Promise<R>((resolve, reject) => {
      const startedAt = this.#deps.clock.now()
      const task: Task<R> = {
        sequence: this.#submittedCount++,
        job,
        options,
        startedAt,
        waits: new WaitTimes(),
        resolve,
        reject,
        target: job.kv,
        latchKeys: job.latchKeys,
        ticket: undefined,
        wait: undefined,
        heapBytes,
        refundableBytes: 0,
        snapshot: undefined,
        readPeriod: undefined,
        guards: noGuards,
        prewrite: undefined,
        locks: undefined,
        lockRemoval: undefined,
        hasSubmittedWrite: false,
        hasResponded: false,
        isExpired: false,
        done: false,
      }
      this.#runStep(task, () => this.#acquireLatches(task))
    })
  }

  #acquireLatches<R>(task: Task<R>): void {
    task.latchKeys = task.job.latchKeys
    task.ticket = this.#latches.acquire(task.latchKeys, () => this.#runStep(task, () => this.#wake(task)))
    if (task.ticket.held) {
      this.#metrics.latchWaitSeconds.observe(0, task.job.name)
      this.#schedule(task)
      return
    }

    const startedAt = this.#deps.clock.now()
    const { deadline, signal } = task.options
    const fail = (error: unknown) => this.#runStep(task, () => this.#fail(task, error))
    const onAbort = signal && (() => fail(commandCancelledError(task.job.name)))
    if (onAbort) signal.addEventListener('abort', onAbort, { once: true })
    // Without this timer, a command queued behind a stuck one would not time out until the other finishes.
    const timer =
      deadline === undefined
        ? undefined
        : this.#deps.clock.after(Math.max(0, deadline - startedAt), () =>
            fail(new ServerIsBusyError('deadline is exceeded')),
          )
    task.wait = { startedAt, timer, onAbort, fail }
    this.#waits.add(task.wait)

    // If max_ts is synced, this store is the region's leader, so the check can be skipped.
    if (!this.#deps.concurrency.isMaxTsSynced(task.job.kv.regionId)) void this.#checkLeader(task.job.kv, task.wait)
  }

  /**
   * Fails a command that waits for latches if this store cannot serve its region. On a partitioned store, the write
   * that holds the latches stays in flight until the partition heals, and clients must be redirected to the new leader
   * meanwhile (tikv#13254).
   */
  async #checkLeader(context: KvContext, wait: LatchWait): Promise<void> {
    try {
      const snapshot = await this.#deps.kv.snapshot(context)
      snapshot.release()
    } catch (error) {
      if (this.#waits.has(wait)) wait.fail(error)
    }
  }

  #wake<R>(task: Task<R>): void {
    const { wait } = task
    assert(wait !== undefined, 'woke a command that is not waiting')
    const waitedMs = this.#deps.clock.now() - wait.startedAt
    task.waits.latchesMs += waitedMs
    this.#metrics.latchWaitSeconds.observe(waitedMs / 1000, task.job.name)
    this.#endWait(task)
    this.#schedule(task)
  }

  #endWait<R>(task: Task<R>): void {
    const { wait } = task
    if (wait === undefined) return
    wait.timer?.cancel()
    if (wait.onAbort) task.options.signal?.removeEventListener('abort', wait.onAbort)
    this.#waits.delete(wait)
    task.wait = undefined
  }

  /**
   * Starts the task's next round: immediately, or after the rounds already running, but before yielding to the event
   * loop.
   */
  #schedule<R>(task: Task<R>): void {
    if (this.#draining) {
      this.#ready.push(task as Task<unknown>)
      return
    }
    this.#draining = true
    this.#runRound(task)
    if (this.#ready.length > 0) {
      for (const next of this.#ready) this.#runRound(next)
      this.#ready = []
    }
    this.#draining = false
  }

  #runRound<R>(task: Task<R>): void {
    try {
      this.#run(task)
    } catch (error) {
      this.#onInternalError(task, error)
    }
  }

  #run<R>(task: Task<R>): void {
    const { job } = task
    if (this.#failIfCancelled(task)) return
    if ('precomputed' in job) {
      this.#handleResult(task, job.precomputed)
      return
    }
    task.readPeriod = this.#deletionFence.current
    let snapshot: MaybePromise<KvSnapshot>
    try {
      snapshot = this.#deps.kv.snapshot(job.kv)
    } catch (error) {
      this.#onSnapshotError(task, error)
      return
    }
    if (isPromise(snapshot)) this.#awaitStep(task, 'snapshotMs', snapshot, this.#process, this.#onSnapshotError)
    else this.#process(task, snapshot)
  }

  #onSnapshotError<R>(task: Task<R>, error: unknown): void {
    this.#countStage(task.job, 'snapshot_err')
    this.#fail(task, error)
  }

  #process<R>(task: Task<R>, snapshot: KvSnapshot): void {
    this.#countStage(task.job, 'snapshot_ok')
    if (this.#failIfCancelled(task)) {
      snapshot.release()
      return
    }
    this.#countStage(task.job, 'process')

    // Leadership may move to another store and back while this command reads. The snapshot lacks the writes made in
    // between, so the write must be rejected if the term has changed (TiKV src/storage/txn/scheduler.rs sets the term
    // in the same way). The snapshot's epoch is set too, so that the write gets an epoch check even if the client sent
    // no epoch. `snapshot.region` may be missing if the Kv never splits its region.
    const { regionId, peer, addsData } = task.job.kv
    task.target = { regionId, peer, addsData, epoch: snapshot.region?.epoch, term: snapshot.term }
    task.locks = snapshot.locks
    task.snapshot = snapshot

    let result: MaybePromise<WriteResult<R>>
    try {
      result = (task.job as WriteCommand<R>).process(snapshot, this.#env)
    } catch (error) {
      this.#fail(task, error)
      return
    }
    if (isPromise(result)) this.#awaitStep(task, 'readMs', result, this.#onProcessed, this.#fail)
    else this.#onProcessed(task, result)
  }

  #onProcessed<R>(task: Task<R>, result: WriteResult<R>): void {
    // Store the guards first, so that any failure from here on releases them.
    task.guards = result.keyGuards ?? noGuards
    task.prewrite = result.prewrite
    if (result.addsData !== undefined) task.target = { ...task.target, addsData: result.addsData }
    this.#releaseSnapshot(task)
    this.#handleResult(task, result)
  }

  #releaseSnapshot<R>(task: Task<R>): void {
    const { snapshot } = task
    task.snapshot = undefined
    snapshot?.release()
  }

  #handleResult<R>(task: Task<R>, result: WriteResult<R>): void {
    if (result.changes.length === 0) {
      this.#completeRound(task, result)
      return
    }
    if (this.#failIfCancelled(task)) return

    const writeBytes = writeSizeBytes(result.changes)
    const { raftEntryMaxBytes } = this.#options
    if (writeBytes > raftEntryMaxBytes) {
      this.#fail(task, new RaftEntryTooLargeError(task.job.kv.regionId, writeBytes, raftEntryMaxBytes))
      return
    }

    const deadline = task.options.deadline ?? task.startedAt + defaultDeadlineMs
    const onCharged = (_: Task<R>, rejection: Error | undefined) => {
      if (rejection !== undefined) {
        this.#fail(task, rejection)
        return
      }
      task.refundableBytes = writeBytes
      this.#write(task, result)
    }

    let charged: MaybePromise<Error | undefined>
    try {
      charged = this.#admission.charge(task.job, writeBytes, deadline)
    } catch (error) {
      this.#fail(task, error)
      return
    }
    if (isPromise(charged)) this.#awaitStep(task, 'flowControlMs', charged, onCharged, this.#fail)
    else onCharged(task, charged)
  }

  #write<R>(task: Task<R>, result: WriteResult<R>): void {
    if (this.#failIfCancelled(task)) return
    if (task.readPeriod !== undefined && this.#deletionFence.conflicts(task.readPeriod, task.latchKeys)) {
      this.#fail(task, retryLaterError(task.job.kv.regionId, 'a range that contains the key is being deleted'))
      return
    }

    // A range deletion has no other changes, and the same range in each column family.
    const [first] = result.changes
    const deletion = first?.type === 'delete-range' ? first : undefined
    this.#countStage(task.job, 'write')
    this.#metrics.keysWritten.observe(result.changes.length, task.job.name)
    if (result.released !== undefined) wakeUpWaiters(this.#waiterManager, result.released)

    task.hasSubmittedWrite = true
    const chargedBytes = task.refundableBytes
    task.refundableBytes = 0

    const deadlineTimer = this.#respondAtDeadline(task)
    const timer = this.#startWriteTimer()
    const onStage = (stage: WriteStage) => {
      timer.recordStage(stage)
      if (stage !== result.respondAt) return
      deadlineTimer?.cancel()
      task.resolve(result.response)
      this.#markResponded(task)
    }

    const onWritten = () => {
      if (deletion !== undefined) this.#deletionFence.end(deletion)
      task.waits.raftMs += timer.end()
      deadlineTimer?.cancel()
      this.#endRemoval(task, 'finish')
      this.#countStage(task.job, 'write_finish')
      this.#writtenBytes += chargedBytes
      if (task.hasResponded) task.options.onLateOutcome?.()
      this.#completeRound(task, result)
    }

    const onError = (thrown: unknown) => {
      if (deletion !== undefined) this.#deletionFence.end(deletion)
      task.waits.raftMs += timer.end(thrown)
      deadlineTimer?.cancel()
      const error = thrown instanceof RegionError ? thrown : toOutcomeUnknownError(task, thrown)
      // If the outcome is unknown, the engine may still store the write, so its flow control quota is not refunded.
      // TiKV does refund it.
      if (error instanceof RegionError) task.refundableBytes = chargedBytes
      else this.#writtenBytes += chargedBytes
      this.#endRemoval(task, error instanceof RegionError ? 'undo' : 'finish')
      // After a store failure, the write may be committed but invisible to reads, so its memory locks must stay.
      if (error instanceof WriteOutcomeUnknownError && error.reason === 'failure') this.#keepGuards(task)
      if (task.hasResponded) task.options.onLateOutcome?.(error)
      this.#fail(task, error)
    }

    let written: MaybePromise<void>
    try {
      if (deletion !== undefined) this.#deletionFence.begin(deletion)
      task.lockRemoval = beginLockRemoval(task.locks, result.changes)
      written = (result.writer ?? this.#deps.kv).write(task.target, result.changes, onStage)
    } catch (error) {
      onError(error)
      return
    }
    if (!isPromise(written)) onWritten()
    else
      written.then(
        () => this.#runStep(task, onWritten),
        (error) => this.#runStep(task, () => onError(error)),
      )
  }

  /**
   * Reports an unknown outcome to the client at its deadline. The task keeps running, and holds its latches, until the
   * Kv responds. Otherwise another command could act on a snapshot without this write, which may still be applied.
   */
  #respondAtDeadline<R>(task: Task<R>): Timer | undefined {
    const { deadline } = task.options
    if (deadline === undefined) return undefined
    return this.#deadlines.at(deadline, () => {
      task.reject(new WriteOutcomeUnknownError(task.job.kv.regionId, 'deadline'))
      this.#markResponded(task)
    })
  }

  /** Records that the caller received its response before the Kv write completed. */
  #markResponded<R>(task: Task<R>): void {
    if (task.hasResponded) return
    task.hasResponded = true
    this.#respondedCount++
    this.#notifyIfIdle()
  }

  #endRemoval<R>(task: Task<R>, action: keyof LockRemoval): void {
    const { lockRemoval } = task
    task.lockRemoval = undefined
    lockRemoval?.[action]()
  }

  /** Completes a round whose changes are applied. */
  #completeRound<R>(task: Task<R>, result: WriteResult<R>): void {
    this.#releaseGuards(task)
    if (!result.continue) {
      task.resolve(result.response)
      this.#finish(task)
      return
    }
    if (task.job.latchKeys === task.latchKeys) {
      this.#schedule(task)
      return
    }
    task.ticket?.release()
    this.#acquireLatches(task)
  }

  #fail<R>(task: Task<R>, error: unknown): void {
    this.#countStage(task.job, 'error')
    if (error instanceof PdUnreachableError) this.#deps.onPdUnreachable?.(task.job.kv.regionId)
    task.reject(error)
    this.#finish(task)
  }

  /**
   * Releases everything the task holds. Key guards are released before latches, so that the next command does not see
   * this one's memory locks.
   */
  #finish<R>(task: Task<R>): void {
    assert(!task.done, 'command finished twice')
    task.done = true
    if (this.#barriers.size > 0) for (const barrier of this.#barriers) barrier(task.sequence)
    this.#admission.leave(task.job)
    this.#heapBytes -= task.heapBytes
    if (task.hasResponded) this.#respondedCount--
    try {
      this.#endWait(task)
      this.#releaseSnapshot(task)
      // A lock removal is still pending here only after a bug, in which case the outcome of the write is unknown.
      this.#endRemoval(task, 'finish')
      this.#releaseGuards(task)
      if (task.refundableBytes > 0) this.#deps.admission.refund(task.refundableBytes)
      this.#admission.updatePendingMetrics()
      const durationMs = this.#deps.clock.now() - task.startedAt
      this.#metrics.commandSeconds.observe(durationMs / 1000, task.job.name)
      this.#reportIfSlow(task, durationMs)
    } finally {
      // Release even after an error, because other commands may be waiting for these latches.
      task.ticket?.release()
      this.#notifyIfIdle()
    }
  }

  #reportIfSlow<R>({ job, startedAt, waits, hasResponded }: Task<R>, durationMs: number): void {
    const { slowWrites } = this.#deps
    // If the caller already has its response, it did not experience this latency.
    if (slowWrites === undefined || hasResponded || durationMs < slowWrites.thresholdMs) return
    slowWrites.add({ name: job.name, regionId: job.kv.regionId, startedAt, durationMs, waits: { ...waits } })
  }

  /**
   * Runs one step of a task. An exception is a bug in the scheduler or its dependencies. It fails only this task, not
   * other commands or the process.
   */
  #runStep<R>(task: Task<R>, step: () => void): void {
    try {
      step()
    } catch (error) {
      this.#onInternalError(task, error)
    }
  }

  #onInternalError<R>(task: Task<R>, error: unknown): void {
    // No-op if the client already has a response.
    task.reject(task.hasSubmittedWrite ? toOutcomeUnknownError(task, error) : error)
    if (task.done) return
    try {
      this.#finish(task)
    } catch {
      // `#finish` has released the latches regardless, and the client has received the first error.
    }
  }

  /** Keeps the memory locks, because the outcome of the write is unknown. */
  #keepGuards<R>(task: Task<R>): void {
    this.#deps.concurrency.keepLocked(task.guards)
    task.guards = noGuards
  }

  #releaseGuards<R>(task: Task<R>): void {
    task.prewrite?.release()
    for (const guard of task.guards) guard.release()
    task.guards = noGuards
  }

  /**
   * Fails the task if its deadline has passed, its client has cancelled or the scheduler is closed. Returns true if it
   * did.
   */
  #failIfCancelled<R>(task: Task<R>): boolean {
    const { deadline, signal } = task.options
    if (this.#closed) this.#fail(task, new ClosedError('scheduler'))
    else if (signal?.aborted) this.#fail(task, commandCancelledError(task.job.name))
    else if (task.isExpired || (deadline !== undefined && this.#deps.clock.now() >= deadline)) {
      this.#fail(task, new ServerIsBusyError('deadline is exceeded'))
    } else return false
    return true
  }

  /**
   * Continues with one of two methods when `pending` settles, and adds the time until then to `task.waits[stage]`. If the
   * deadline passes first, the caller gets its error then, and the task fails before it can write.
   */
  #awaitStep<R, T>(
    task: Task<R>,
    stage: keyof WriteWaitTimes,
    pending: Promise<T>,
    onSuccess: (task: Task<R>, value: T) => void,
    onError: (task: Task<R>, error: unknown) => void,
  ): void {
    const startedAt = this.#deps.clock.now()
    const { deadline } = task.options
    const expire = () => {
      task.isExpired = true
      task.reject(new ServerIsBusyError('deadline is exceeded'))
      this.#markResponded(task)
    }
    const timer = deadline === undefined ? undefined : this.#deadlines.at(deadline, expire)
    const resume = <V>(next: (task: Task<R>, value: V) => void, value: V) =>
      this.#runStep(task, () => {
        timer?.cancel()
        task.waits[stage] += this.#deps.clock.now() - startedAt
        next.call(this, task, value)
      })
    pending.then(
      (value) => resume(onSuccess, value),
      (error) => resume(onError, error),
    )
  }

  #countStage(job: Job<unknown>, stage: SchedulerStage): void {
    this.#metrics.stages.add(1, job.name, stage)
  }
}
