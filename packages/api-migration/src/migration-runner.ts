import { type MigrationPhase, type MigrationState, migrationStateName, parseMigrationState } from '@stratakv/api-v2'
import {
  type Clock,
  type ClusterRecord,
  type ClusterRecords,
  type Instant,
  type KeyRange,
  type PlacementDriver,
  type StoreId,
  sleep,
  type Timer,
  toHex,
} from '@stratakv/core'
import { KeyRangeSet } from './key-range-set.ts'
import {
  initialMigrationState,
  migrationRecordPrefix,
  type StoreReport,
  storeIdOfReport,
  storeReportName,
} from './migration-records.ts'
import { enterPhase, laggingStores, type MigrationView, nextState } from './migration-steps.ts'

/** The store-side operations of a migration. */
export interface MigratingStore {
  /**
   * Applies a new state. Resolves when all requests that started under earlier states have finished. Called again if it
   * rejects.
   */
  enter(state: MigrationState): Promise<void>
  /**
   * Does one batch of the phase's work in the regions that the store leads. Resolves to `'idle'` if there was nothing
   * to do. Calls do not overlap, and start only after all stores have applied the state.
   */
  runBatch(phase: MigrationPhase): Promise<'worked' | 'idle'>
  /** Returns the ranges in which the phase's work is complete. */
  completedRanges(phase: MigrationPhase): readonly KeyRange[]
  report(): Omit<StoreReport, 'step' | 'done'>
}

export interface MigrationRunnerDeps {
  readonly clock: Clock
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
  readonly storeId: StoreId
  readonly store: MigratingStore
  /** Called when the state changes. */
  readonly onState: (state: MigrationState) => void
  /** Called when an operation fails. The operation is retried. */
  readonly onError: (error: unknown) => void
}

export interface MigrationRunnerOptions {
  /** Poll interval while no migration is in progress. */
  readonly idlePollIntervalMs: number
  /** Poll interval during a migration. */
  readonly activePollIntervalMs: number
  /** Poll interval while raw requests are blocked for the commit. */
  readonly commitPollIntervalMs: number
  /**
   * Timeout after which the migration's commit is aborted. Must be less than the time for which `RawRequestRouter`
   * blocks a raw request before failing it.
   */
  readonly commitTimeoutMs: number
  /** Delay before retrying after a failure. */
  readonly retryDelayMs: number
}

export const defaultMigrationRunnerOptions: MigrationRunnerOptions = {
  idlePollIntervalMs: 2000,
  activePollIntervalMs: 200,
  commitPollIntervalMs: 30,
  commitTimeoutMs: 4000,
  retryDelayMs: 200,
}

/** Pause after each batch, as a multiple of the batch's duration. This leaves two thirds of the time to clients. */
const pauseFactor = 2

/** Maximum time that `close` waits for the running batch. */
const maxCloseWaitMs = 500

/** Minimum interval between reports to PD. It does not apply after a step change or while requests are blocked. */
const reportIntervalMs = 1000

/**
 * Polls the migration state in PD and applies it to the store. Every store also checks whether the current step is
 * complete and, if so, writes the next state with a compare-and-swap. The migration thus has no coordinator, and no
 * single point of failure.
 */
export class MigrationRunner {
  readonly #deps: MigrationRunnerDeps
  readonly #options: MigrationRunnerOptions
  #state: MigrationState = initialMigrationState
  #enteredAt: Instant = 0
  /** The last step that the store has fully applied. */
  #appliedStep = initialMigrationState.step
  /** True once all stores have reported applying the current step. */
  #isAppliedByAll = false
  #completedRanges = new KeyRangeSet()
  #reportedAt: Instant | undefined
  #reportedStep = -1
  #batchLoop: Promise<void> | undefined
  #timer: Timer | undefined
  #cancelPause: () => void = () => {}
  #isClosed = false

  constructor(deps: MigrationRunnerDeps, options: MigrationRunnerOptions = defaultMigrationRunnerOptions) {
    this.#deps = deps
    this.#options = options
  }

  get state(): MigrationState {
    return this.#state
  }

  /**
   * Reads and applies the state, then starts polling. The store must not serve raw requests before this resolves.
   * @throws MigrationRecordError, or an error of the PD client
   */
  async start(): Promise<void> {
    const { state } = await this.#read()
    if (state.step > 0) await this.#enter(state)
    this.#schedulePoll()
  }

  /**
   * Waits briefly for the running batch. It does not wait for a poll, because a call to PD can take many seconds to
   * fail. Idempotent.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#cancelPause()
    if (this.#batchLoop === undefined) return
    await Promise.race([this.#batchLoop, this.#pause(maxCloseWaitMs)])
    this.#cancelPause()
  }

  #schedulePoll(): void {
    if (this.#isClosed) return
    const { idlePollIntervalMs, activePollIntervalMs, commitPollIntervalMs } = this.#options
    const { phase } = this.#state
    const isIdle = (phase === 'none' || phase === 'finished') && this.#reportedStep === this.#state.step
    const waitMs = isIdle ? idlePollIntervalMs : phase === 'stopping' ? commitPollIntervalMs : activePollIntervalMs
    this.#timer = this.#deps.clock.after(waitMs, () => {
      void this.#poll()
        .catch((error) => {
          if (!this.#isClosed) this.#deps.onError(error)
        })
        .then(() => this.#schedulePoll())
    })
  }

  async #poll(): Promise<void> {
    const { clock, records, placementDriver, storeId, store } = this.#deps
    const { state, reports, recordOf } = await this.#read()
    if (this.#isClosed) return
    if (state.step > this.#state.step) void this.#enter(state).catch(this.#deps.onError)
    if (state.step < this.#state.step || state.phase === 'none') {
      this.#reportedStep = state.step
      return
    }
    // Except in the `copying` phase, completed ranges stay complete, because no raw request can change them.
    if (this.#isAppliedByAll && state.phase !== 'copying')
      for (const range of store.completedRanges(state.phase)) this.#completedRanges.add(range)
    const isDue = this.#reportedAt === undefined || clock.now() - this.#reportedAt >= reportIntervalMs
    if (isDue || this.#reportedStep !== this.#appliedStep || state.phase === 'stopping') {
      const report = this.#report()
      reports.set(storeId, report)
      const text = JSON.stringify(report)
      const previousRecord = recordOf(storeReportName(storeId))
      if (previousRecord?.text !== text)
        await records.replace(storeReportName(storeId), previousRecord?.revision ?? 0, text)
      this.#reportedAt = clock.now()
      this.#reportedStep = report.step
    }
    if (state.phase === 'finished') return
    // The store list is read after the state, so a store that joins too late to be listed will see this state or a
    // newer one.
    const storeIds = (await placementDriver.stores({ includeTombstones: false })).map(({ id }) => id)
    const view: MigrationView = { state, storeIds, reports }
    if (laggingStores(view).length === 0 && state.step === this.#state.step) this.#onAppliedByAll()
    const next = nextState(view) ?? this.#abortCommitIfTimedOut(view)
    if (next !== undefined) {
      await records.replace(migrationStateName, recordOf(migrationStateName)?.revision ?? 0, JSON.stringify(next))
    }
  }

  async #read(): Promise<{
    readonly state: MigrationState
    readonly reports: Map<StoreId, StoreReport>
    readonly recordOf: (name: string) => ClusterRecord | undefined
  }> {
    const found = new Map((await this.#deps.records.read(migrationRecordPrefix)).map((record) => [record.name, record]))
    const text = found.get(migrationStateName)?.text
    const reports = new Map<StoreId, StoreReport>()
    for (const record of found.values()) {
      const id = storeIdOfReport(record.name)
      if (id !== undefined) reports.set(id, JSON.parse(record.text))
    }
    return {
      state: text === undefined ? initialMigrationState : parseMigrationState(text),
      reports,
      recordOf: (name) => found.get(name),
    }
  }

  /**
   * Applies a new state. The running batch finishes first, because other stores assume that a store which reports the
   * new step runs no more work of the old step.
   */
  async #enter(state: MigrationState): Promise<void> {
    const { clock, store, onState } = this.#deps
    this.#state = state
    this.#enteredAt = clock.now()
    this.#isAppliedByAll = false
    this.#completedRanges = new KeyRangeSet()
    onState(state)
    this.#cancelPause()
    await this.#batchLoop
    for (;;) {
      try {
        // A newer state may have arrived in the meantime.
        if (this.#state !== state || this.#isClosed) return
        await store.enter(state)
        break
      } catch (error) {
        if (this.#isClosed || this.#state !== state) return
        this.#deps.onError(error)
        await sleep(clock, this.#options.retryDelayMs)
      }
    }
    if (this.#state === state) this.#appliedStep = state.step
  }

  #onAppliedByAll(): void {
    if (this.#isAppliedByAll) return
    this.#isAppliedByAll = true
    this.#batchLoop = this.#runBatchLoop(this.#state)
  }

  async #runBatchLoop(state: MigrationState): Promise<void> {
    const { clock, store, onError } = this.#deps
    const isCurrent = () => this.#state === state && !this.#isClosed
    while (isCurrent()) {
      const startedAt = clock.now()
      let pauseMs: number
      try {
        const outcome = await store.runBatch(state.phase)
        // The pause is proportional to the batch's duration, so a busy store, whose batches take longer, pauses
        // longer.
        pauseMs = outcome === 'idle' ? this.#options.activePollIntervalMs : (clock.now() - startedAt) * pauseFactor
      } catch (error) {
        if (!isCurrent()) return
        onError(error)
        pauseMs = this.#options.retryDelayMs
      }
      if (state.phase === 'stopping') pauseMs = Math.min(pauseMs, this.#options.commitPollIntervalMs)
      if (isCurrent()) await this.#pause(pauseMs)
    }
  }

  /** Resolves after `pauseMs`, or as soon as the state changes. */
  #pause(pauseMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(pauseMs, resolve)
      this.#cancelPause = () => {
        timer.cancel()
        resolve()
      }
    })
  }

  #report(): StoreReport {
    const { store } = this.#deps
    const { phase, step } = this.#state
    const isApplied = this.#appliedStep === step
    const done = !isApplied ? [] : phase === 'copying' ? store.completedRanges(phase) : this.#completedRanges.ranges
    return {
      step: this.#appliedStep,
      done: done.map(({ start, end }) => [toHex(start), toHex(end)]),
      ...store.report(),
    }
  }

  /**
   * Returns a `copying` state if the commit has timed out, because raw requests must not stay blocked for long. The
   * commit can then be retried.
   */
  #abortCommitIfTimedOut(view: MigrationView): MigrationState | undefined {
    const { state } = view
    if (state.phase !== 'stopping' || state.step !== this.#state.step) return undefined
    if (this.#deps.clock.now() - this.#enteredAt < this.#options.commitTimeoutMs) return undefined
    const laggingStoreIds = laggingStores(view)
    const reason =
      laggingStoreIds.length > 0
        ? `no response from store ${laggingStoreIds.join(', ')}`
        : 'timed out copying the latest writes'
    return enterPhase(state, 'copying', `the last commit was aborted: ${reason}`)
  }
}
