import {
  assert,
  ClosedError,
  checkArgument,
  type Instant,
  is,
  isPromise,
  type KvContext,
  type KvSnapshot,
  type LockRemoval,
  type LockWaits,
  type MaybePromise,
  type MemoryLocks,
  MiB,
  type Modify,
  noLockWaits,
  RaftEntryTooLargeError,
  RegionError,
  ServerIsBusyError,
  type Timer,
  WriteOutcomeUnknownError,
  type WriteStage,
} from '@stratakv/core'
import type { CommandEnv, WriteCommand, WriteResult } from './command.ts'
import { CommandAdmission, changesBytes } from './command-admission.ts'
import {
  type CommandSchedulerDeps,
  type CommandSchedulerOptions,
  commandSchedulerDepsCheck,
  commandSchedulerOptionsCheck,
  type ExecuteOptions,
  type PlainWriteOptions,
} from './command-scheduler-options.ts'
import type { KeyGuard } from './concurrency-manager.ts'
import { CommandCancelledError } from './errors.ts'
import { createLatches, type Latches, type LatchTicket } from './latches.ts'
import { beginLockRemoval, tellWaiting } from './lock-release.ts'
import { type WriteTimer, writeTimers } from './raft-times.ts'
import { type SchedulerMetrics, type SchedulerStage, schedulerMetrics } from './scheduler-metrics.ts'
import type { WriteWaits } from './slow-writes.ts'

/** A command is rejected before it runs if its estimated size exceeds a Raft entry by more than this. */
const estimateMarginBytes = MiB(64)
/** Heap that a running command needs for each key, however short. Measured with rollbacks. */
const heapBytesPerKey = 1024
/** Heap for all running commands, whatever their priority: about 500,000 keys. Small commands are limited by their number instead. */
const maxHeapBytes = MiB(512)
const maxSmallHeapBytes = 64 * heapBytesPerKey

const defaultDeadlineMs = 24 * 60 * 60 * 1000

/** A command, or changes that were given to {@link CommandScheduler.write}. */
type Work<R> = Omit<WriteCommand<R>, 'process'> &
  (Pick<WriteCommand<R>, 'process'> | { readonly decided: WriteResult<R> })

/** A command's wait for its latches. */
interface Wait {
  readonly since: Instant
  readonly timer: Timer | undefined
  readonly onAbort: (() => void) | undefined
  /** Ends the whole task with an error. */
  readonly fail: (error: unknown) => void
}

/** One command in flight. `#finish` ends it, exactly once. */
interface Task<R> {
  /** Counts up in the order of submission. */
  readonly sequence: number
  readonly work: Work<R>
  readonly options: ExecuteOptions
  readonly heapBytes: number
  readonly startedAt: Instant
  /** Where the command has waited so far. */
  readonly waits: { -readonly [Part in keyof WriteWaits]: number }
  readonly resolve: (response: R) => void
  readonly reject: (error: unknown) => void
  /** The region to write to. After the snapshot, this includes its epoch and term, so that the write is refused if they have changed. */
  target: KvContext
  latchKeys: readonly Uint8Array[]
  ticket: LatchTicket | undefined
  wait: Wait | undefined
  /** Bytes that were charged, and that `#finish` refunds. 0 when the Kv has the write, unless it was certainly not applied. */
  refundableBytes: number
  guards: readonly KeyGuard[]
  /** The region's locks in memory, as of the last snapshot. `undefined` before it. */
  locks: MemoryLocks | undefined
  /** The locks in memory that the running write removes. */
  removal: LockRemoval | undefined
  /** True when a write of this command was handed to the Kv. */
  hasWritten: boolean
  /** True when the caller has its answer, but the Kv has not answered yet. Mostly the caller was told that the outcome is unknown. */
  isAnswered: boolean
  done: boolean
}

function unknownOutcome<R>({ work }: Task<R>, error: unknown): WriteOutcomeUnknownError {
  if (error instanceof WriteOutcomeUnknownError) return error
  return new WriteOutcomeUnknownError(work.kv.regionId, 'failure', { cause: error })
}

export const commandSchedulerCheck = is.implementing('CommandScheduler', 'execute', 'write')

/**
 * Runs write commands. Commands that share a key run one after the other, all others side by side (TiKV `src/storage/txn/scheduler.rs`).
 */
export class CommandScheduler {
  // A step of a command runs at once if its input is there, or else when the promise for it resolves. Before each step, `#refused` checks
  // again whether the deadline has passed, the client has gone or the scheduler is closed.

  readonly #deps: CommandSchedulerDeps
  readonly #options: CommandSchedulerOptions
  readonly #env: CommandEnv
  readonly #latches: Latches
  readonly #metrics: SchedulerMetrics
  readonly #timeWrite: () => WriteTimer
  readonly #admission: CommandAdmission
  readonly #lockWaits: LockWaits
  readonly #waits = new Set<Wait>()
  /**
   * Tasks whose next round can start. Without this queue, a thousand commands that wake one another would
   * nest their calls a thousand levels deep.
   */
  readonly #ready: (() => void)[] = []
  #draining = false
  /** Number of commands in flight whose callers already have their answer: see `Task.isAnswered`. */
  #answeredCount = 0
  #writtenBytes = 0
  #submittedCount = 0
  /** Callers of `awaitInFlight`. Each is called with the sequence number of every task that ends. */
  readonly #barriers = new Set<(sequence: number) => void>()
  #closed = false
  /** Estimated heap of the commands in flight. */
  #heapBytes = 0
  readonly #onIdle: (() => void)[] = []

  constructor(deps: CommandSchedulerDeps, options: CommandSchedulerOptions) {
    checkArgument('deps', deps, commandSchedulerDepsCheck)
    checkArgument('options', options, commandSchedulerOptionsCheck)
    this.#deps = deps
    this.#options = options
    this.#lockWaits = deps.lockWaits ?? noLockWaits()
    const { clock, concurrency, checkSafePoint } = deps
    this.#env = { clock, concurrency, checkSafePoint, lockWaits: this.#lockWaits, maxKeyBytes: options.maxKeyBytes }
    this.#latches = createLatches(options.latchSlotCount)
    this.#metrics = schedulerMetrics(deps.telemetry)
    this.#timeWrite = writeTimers(deps)
    this.#admission = new CommandAdmission(deps, options, this.#metrics)
  }

  /**
   * Runs a command, and resolves with its response when its changes are applied, or earlier if `WriteResult.respondAt` says so. If there
   * is nothing to wait for, `Kv.write` is called before `execute` returns.
   *
   * Rejects with WriteOutcomeUnknownError if the changes may be applied, now or later. After any other error they
   * are not applied and never will be: ServerIsBusyError or another RegionError, CommandCancelledError,
   * ClosedError, or what the command threw. If the command has several rounds, the changes of earlier rounds stay.
   */
  execute<R>(command: WriteCommand<R>, options: ExecuteOptions = {}): Promise<R> {
    return this.#submit(command, options)
  }

  /** Writes changes that need no snapshot. Admission and all limits apply as for a command. */
  write(name: string, kv: KvContext, changes: readonly Modify[], options: PlainWriteOptions = {}): Promise<void> {
    const { latchKeys = [], writer } = options
    const writeBytes = changesBytes(changes)
    const decided: WriteResult<void> = { changes, response: undefined, ...(writer && { writer }) }
    return this.#submit({ name, kv, latchKeys, writeBytes, purpose: 'normal', isHighPriority: false, decided }, options)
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

  /** Bytes that were written since the start, or may have been. When no command is in flight, the admission was charged as much. */
  writtenBytes(): number {
    return this.#writtenBytes
  }

  pendingCommandCount(): number {
    return this.#admission.pendingCount
  }

  /**
   * Refuses new commands, ends those that were not handed to the Kv with ClosedError, and resolves when every
   * caller has its answer. Then close the Kv, which may still have writes whose deadline has passed. Idempotent.
   */
  close(): Promise<void> {
    this.#closed = true
    // Loop over the set itself, not a copy: when a waiting command ends, the next may get its latches, end as well and leave the set.
    for (const wait of this.#waits) wait.fail(new ClosedError('scheduler'))
    if (this.#isIdle) return Promise.resolve()
    return new Promise((resolve) => this.#onIdle.push(resolve))
  }

  /** True when every caller has its answer. */
  get #isIdle(): boolean {
    return this.#admission.pendingCount === this.#answeredCount
  }

  #tellIfIdle(): void {
    if (this.#closed && this.#isIdle) for (const tell of this.#onIdle.splice(0)) tell()
  }

  #submit<R>(work: Work<R>, options: ExecuteOptions): Promise<R> {
    this.#count(work, 'new')
    const priority = work.isHighPriority || options.isHighPriority ? 'high' : 'normal'
    this.#metrics.priorities.add(1, priority)
    if (this.#closed) return Promise.reject(new ClosedError('scheduler'))
    if (options.signal?.aborted) return Promise.reject(new CommandCancelledError(work.name))
    // Every lock repeats the primary key, so a small request can describe gigabytes. `writeBytes` is only an estimate: the exact check follows
    // when the changes are built.
    const { raftEntryMaxBytes } = this.#options
    if (work.writeBytes > raftEntryMaxBytes + estimateMarginBytes) {
      return Promise.reject(new RaftEntryTooLargeError(work.kv.regionId, work.writeBytes, raftEntryMaxBytes))
    }
    const heapBytes = work.writeBytes + work.latchKeys.length * heapBytesPerKey
    if (heapBytes > maxSmallHeapBytes && this.#heapBytes + heapBytes > maxHeapBytes) {
      return Promise.reject(
        heapBytes > maxHeapBytes
          ? new RaftEntryTooLargeError(work.kv.regionId, heapBytes, maxHeapBytes)
          : new ServerIsBusyError('scheduler is busy'),
      )
    }
    const refusal = this.#admission.enter(work, priority)
    if (refusal !== undefined) return Promise.reject(refusal)
    this.#heapBytes += heapBytes
    return new Promise<R>((resolve, reject) => {
      const startedAt = this.#deps.clock.now()
      const task: Task<R> = {
        sequence: this.#submittedCount++,
        work,
        options,
        startedAt,
        waits: { latchesMs: 0, snapshotMs: 0, readMs: 0, flowControlMs: 0, logMs: 0 },
        resolve,
        reject,
        target: work.kv,
        latchKeys: work.latchKeys,
        ticket: undefined,
        wait: undefined,
        heapBytes,
        refundableBytes: 0,
        guards: [],
        locks: undefined,
        removal: undefined,
        hasWritten: false,
        isAnswered: false,
        done: false,
      }
      this.#guard(task, () => this.#latch(task))
    })
  }

  #latch<R>(task: Task<R>): void {
    task.latchKeys = task.work.latchKeys
    task.ticket = this.#latches.acquire(task.latchKeys, () => this.#guard(task, () => this.#wake(task)))
    if (task.ticket.held) {
      this.#metrics.latchWaitSeconds.observe(0, task.work.name)
      this.#schedule(task)
      return
    }
    const since = this.#deps.clock.now()
    const { deadline, signal } = task.options
    const fail = (error: unknown) => this.#guard(task, () => this.#fail(task, error))
    const onAbort = signal && (() => fail(new CommandCancelledError(task.work.name)))
    if (onAbort) signal.addEventListener('abort', onAbort, { once: true })
    // Without this timer, a command that waits for a stuck one would learn of its own deadline only when the other ends.
    const timer =
      deadline === undefined
        ? undefined
        : this.#deps.clock.after(Math.max(0, deadline - since), () =>
            fail(new ServerIsBusyError('deadline is exceeded')),
          )
    task.wait = { since, timer, onAbort, fail }
    this.#waits.add(task.wait)
    // A region whose max_ts is synced is led by this store, so waiting commands of a leader pay nothing for the check.
    if (!this.#deps.concurrency.isMaxTsSynced(task.work.kv.regionId)) void this.#checkLeader(task.work.kv, task.wait)
  }

  /**
   * Fails a command that waits for latches if this store cannot serve its region. On a partitioned store, the write that holds the latches
   * stays in flight until the partition heals, and clients must be sent to the new leader meanwhile (tikv#13254).
   */
  async #checkLeader(context: KvContext, wait: Wait): Promise<void> {
    try {
      const snapshot = await this.#deps.kv.snapshot(context)
      snapshot.release()
    } catch (error) {
      if (this.#waits.has(wait)) wait.fail(error)
    }
  }

  #wake<R>(task: Task<R>): void {
    const { wait } = task
    assert(wait !== undefined, 'a command that does not wait is woken')
    const waitedMs = this.#deps.clock.now() - wait.since
    task.waits.latchesMs += waitedMs
    this.#metrics.latchWaitSeconds.observe(waitedMs / 1000, task.work.name)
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

  /** Starts the task's next round: now, or after the rounds that are already running, but still before anything else on the event loop. */
  #schedule<R>(task: Task<R>): void {
    this.#ready.push(() => this.#guard(task, () => this.#run(task)))
    if (this.#draining) return
    this.#draining = true
    for (let at = 0; at < this.#ready.length; at++) this.#ready[at]!()
    this.#ready.length = 0
    this.#draining = false
  }

  #run<R>(task: Task<R>): void {
    const { work } = task
    if (this.#refused(task)) return
    if ('decided' in work) {
      this.#decided(task, work.decided)
      return
    }
    this.#step(
      task,
      'snapshotMs',
      () => this.#deps.kv.snapshot(work.kv),
      (snapshot) => {
        this.#count(work, 'snapshot_ok')
        this.#process(task, snapshot, () => work.process(snapshot, this.#env))
      },
      (error) => {
        this.#count(work, 'snapshot_err')
        this.#fail(task, error)
      },
    )
  }

  #process<R>(task: Task<R>, snapshot: KvSnapshot, process: () => MaybePromise<WriteResult<R>>): void {
    if (this.#refused(task)) {
      snapshot.release()
      return
    }
    this.#count(task.work, 'process')
    // Leadership may go to another store and come back while this command reads. The snapshot does not have what was written meanwhile,
    // so the write must be refused if the term has changed (TiKV src/storage/txn/scheduler.rs sets the term in the same way). The epoch
    // guards commands whose clients sent none. A Kv that never splits its region may leave the region out of its snapshots.
    task.target = { ...task.work.kv, epoch: snapshot.region?.epoch, term: snapshot.term }
    task.locks = snapshot.locks
    this.#step(
      task,
      'readMs',
      process,
      (result) => {
        // Store the guards first, so that any failure from here on releases them.
        task.guards = result.keyGuards ?? []
        if (result.addsData) task.target = { ...task.target, addsData: true }
        snapshot.release()
        this.#decided(task, result)
      },
      (error) => {
        snapshot.release()
        this.#fail(task, error)
      },
    )
  }

  #decided<R>(task: Task<R>, result: WriteResult<R>): void {
    if (result.changes.length === 0) {
      this.#settled(task, result)
      return
    }
    if (this.#refused(task)) return
    const writeBytes = changesBytes(result.changes)
    const { raftEntryMaxBytes } = this.#options
    if (writeBytes > raftEntryMaxBytes) {
      this.#fail(task, new RaftEntryTooLargeError(task.work.kv.regionId, writeBytes, raftEntryMaxBytes))
      return
    }
    const deadline = task.options.deadline ?? task.startedAt + defaultDeadlineMs
    this.#step(
      task,
      'flowControlMs',
      () => this.#admission.charge(task.work, writeBytes, deadline),
      (refusal) => {
        if (refusal !== undefined) {
          this.#fail(task, refusal)
          return
        }
        task.refundableBytes = writeBytes
        this.#write(task, result)
      },
      (error) => this.#fail(task, error),
    )
  }

  #write<R>(task: Task<R>, result: WriteResult<R>): void {
    if (this.#refused(task)) return
    this.#count(task.work, 'write')
    this.#metrics.keysWritten.observe(result.changes.length, task.work.name)
    if (result.released !== undefined) tellWaiting(this.#lockWaits, result.released)
    task.hasWritten = true
    const chargedBytes = task.refundableBytes
    task.refundableBytes = 0
    const overdue = this.#answerWhenOverdue(task)
    const timer = this.#timeWrite()
    const onStage = (stage: WriteStage) => {
      timer.reached(stage)
      if (stage !== result.respondAt) return
      overdue?.cancel()
      task.resolve(result.response)
      this.#answered(task)
    }
    this.#step(
      task,
      // Measured by `timer`.
      undefined,
      () => {
        task.removal = beginLockRemoval(task.locks, result.changes)
        return (result.writer ?? this.#deps.kv).write(task.target, result.changes, onStage)
      },
      () => {
        task.waits.logMs += timer.end()
        overdue?.cancel()
        this.#endRemoval(task, 'finish')
        this.#count(task.work, 'write_finish')
        this.#writtenBytes += chargedBytes
        this.#settled(task, result)
      },
      (thrown) => {
        task.waits.logMs += timer.end(thrown)
        overdue?.cancel()
        const error = thrown instanceof RegionError ? thrown : unknownOutcome(task, thrown)
        // With an unknown outcome, the engine may still have to store the write, so it stays charged. TiKV refunds it.
        if (error instanceof RegionError) task.refundableBytes = chargedBytes
        else this.#writtenBytes += chargedBytes
        this.#endRemoval(task, error instanceof RegionError ? 'undo' : 'finish')
        // After this kind of error, the store may go on to serve reads without the write, although the write was committed.
        if (error instanceof WriteOutcomeUnknownError && error.reason === 'failure') this.#keepGuards(task)
        this.#fail(task, error)
      },
    )
  }

  /**
   * Tells the client at its deadline that the outcome is unknown. The task goes on, and keeps its latches, until the Kv answers.
   * Otherwise another command could read the keys without this write and base its decision on them, while the write may still be applied.
   */
  #answerWhenOverdue<R>(task: Task<R>): Timer | undefined {
    const { clock } = this.#deps
    const { deadline } = task.options
    if (deadline === undefined) return undefined
    return clock.after(deadline - clock.now(), () => {
      task.reject(new WriteOutcomeUnknownError(task.work.kv.regionId, 'deadline'))
      this.#answered(task)
    })
  }

  /** Called when the caller has its answer before the Kv has answered. */
  #answered<R>(task: Task<R>): void {
    if (task.isAnswered) return
    task.isAnswered = true
    this.#answeredCount++
    this.#tellIfIdle()
  }

  #endRemoval<R>(task: Task<R>, end: keyof LockRemoval): void {
    const { removal } = task
    task.removal = undefined
    removal?.[end]()
  }

  /** Ends a round whose changes are applied. */
  #settled<R>(task: Task<R>, result: WriteResult<R>): void {
    this.#releaseGuards(task)
    if (!result.continue) {
      task.resolve(result.response)
      this.#finish(task)
      return
    }
    if (task.work.latchKeys === task.latchKeys) {
      this.#schedule(task)
      return
    }
    task.ticket?.release()
    this.#latch(task)
  }

  #fail<R>(task: Task<R>, error: unknown): void {
    this.#count(task.work, 'error')
    task.reject(error)
    this.#finish(task)
  }

  /**
   * Releases everything that the task holds. Guards go before latches, so that the next command does not find this one's locks in memory.
   */
  #finish<R>(task: Task<R>): void {
    assert(!task.done, 'a command finishes twice')
    task.done = true
    if (this.#barriers.size > 0) for (const barrier of this.#barriers) barrier(task.sequence)
    this.#admission.leave(task.work)
    this.#heapBytes -= task.heapBytes
    if (task.isAnswered) this.#answeredCount--
    try {
      this.#endWait(task)
      // Only after a bug is there still a removal here. The outcome of the write is unknown then.
      this.#endRemoval(task, 'finish')
      this.#releaseGuards(task)
      if (task.refundableBytes > 0) this.#deps.admission.refund(task.refundableBytes)
      this.#admission.showPending()
      const durationMs = this.#deps.clock.now() - task.startedAt
      this.#metrics.commandSeconds.observe(durationMs / 1000, task.work.name)
      this.#tellIfSlow(task, durationMs)
    } finally {
      // Also after an error, because other commands may wait for these latches.
      task.ticket?.release()
      this.#tellIfIdle()
    }
  }

  #tellIfSlow<R>({ work, startedAt, waits, isAnswered }: Task<R>, durationMs: number): void {
    const { slowWrites } = this.#deps
    // Whoever has the answer already does not wait for the rest.
    if (slowWrites === undefined || isAnswered || durationMs < slowWrites.thresholdMs) return
    slowWrites.add({ name: work.name, regionId: work.kv.regionId, startedAt, durationMs, waits })
  }

  /**
   * Runs a part of a task. An error in it is a bug, either here or in what the scheduler was given. It ends
   * this task only: other commands and the process must go on.
   */
  #guard<R>(task: Task<R>, part: () => void): void {
    try {
      part()
    } catch (error) {
      this.#broken(task, error)
    }
  }

  #broken<R>(task: Task<R>, error: unknown): void {
    // This has no effect if the client already has its answer.
    task.reject(task.hasWritten ? unknownOutcome(task, error) : error)
    if (task.done) return
    try {
      this.#finish(task)
    } catch {
      // `#finish` has let the latches go even so, and the client has the first error.
    }
  }

  /** Leaves the locks in memory, because the outcome of the write is unknown. */
  #keepGuards<R>(task: Task<R>): void {
    this.#deps.concurrency.keepLocked(task.guards)
    task.guards = []
  }

  #releaseGuards<R>(task: Task<R>): void {
    for (const guard of task.guards) guard.release()
    task.guards = []
  }

  /** Ends the task if its deadline has passed, its client has gone or the scheduler is closed. Returns whether it did. */
  #refused<R>(task: Task<R>): boolean {
    const { deadline, signal } = task.options
    if (this.#closed) this.#fail(task, new ClosedError('scheduler'))
    else if (signal?.aborted) this.#fail(task, new CommandCancelledError(task.work.name))
    else if (deadline !== undefined && this.#deps.clock.now() >= deadline) {
      this.#fail(task, new ServerIsBusyError('deadline is exceeded'))
    } else return false
    return true
  }

  /**
   * Calls `attempt`, and then `next` with its value: at once, or when the promise for it resolves. If
   * `attempt` throws or rejects, calls `failed`. The time until the promise resolves counts as `part` of the waits, if one is given.
   */
  #step<R, T>(
    task: Task<R>,
    part: keyof WriteWaits | undefined,
    attempt: () => MaybePromise<T>,
    next: (value: T) => void,
    failed: (error: unknown) => void,
  ): void {
    let value: MaybePromise<T>
    try {
      value = attempt()
    } catch (error) {
      failed(error)
      return
    }
    if (!isPromise(value)) {
      next(value)
      return
    }
    const since = this.#deps.clock.now()
    const endWait = () => {
      if (part !== undefined) task.waits[part] += this.#deps.clock.now() - since
    }
    value
      .then(
        (awaited) => {
          endWait()
          next(awaited)
        },
        (error) => {
          endWait()
          failed(error)
        },
      )
      .catch((error) => this.#broken(task, error))
  }

  #count(work: Work<unknown>, stage: SchedulerStage): void {
    this.#metrics.stages.add(1, work.name, stage)
  }
}
