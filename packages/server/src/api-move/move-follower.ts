import {
  enter,
  KeyRangeSet,
  lateStores,
  type MovePhase,
  type MoveState,
  type MoveView,
  moveRecordPrefix,
  moveStateName,
  nextState,
  noMove,
  readMoveState,
  reportingStore,
  type StoreReport,
  storeReportName,
} from '@stratakv/api-v2'
import {
  type Clock,
  type ClusterRecord,
  type ClusterRecords,
  type Instant,
  type PlacementDriver,
  type RequestRange,
  type StoreId,
  sleep,
  type Timer,
  toHex,
} from '@stratakv/core'

/** The store-side operations of a migration. */
export interface MovingStore {
  /**
   * Applies a new state. Resolves when all requests that started under earlier states have finished. Called again if it
   * rejects.
   */
  enter(state: MoveState): Promise<void>
  /**
   * Does one batch of the phase's work in the regions that the store leads. Resolves to `idle` if there was nothing to
   * do. Calls do not overlap, and start only after all stores have applied the state.
   */
  work(phase: MovePhase): Promise<'worked' | 'idle'>
  /** The ranges in which the work is done. */
  done(phase: MovePhase): readonly RequestRange[]
  report(): Omit<StoreReport, 'step' | 'done'>
}

export interface MoveFollowerDeps {
  readonly clock: Clock
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
  readonly storeId: StoreId
  readonly store: MovingStore
  /** Called when the state changes. */
  readonly onState: (state: MoveState) => void
  /** Called when an operation fails. The operation is retried. */
  readonly onError: (error: unknown) => void
}

export interface MoveFollowerOptions {
  /** Poll interval while no migration is in progress. */
  readonly idleMs: number
  /** Poll interval during a migration. */
  readonly activeMs: number
  /** Poll interval while raw requests are blocked for the commit. */
  readonly hurriedMs: number
  /** A commit that takes longer is aborted. Must be less than the time for which raw requests can be blocked. */
  readonly maxCommitMs: number
  /** Delay before retrying after a failure. */
  readonly retryMs: number
}

export const defaultMoveFollowerOptions: MoveFollowerOptions = {
  idleMs: 2000,
  activeMs: 200,
  hurriedMs: 30,
  maxCommitMs: 4000,
  retryMs: 200,
}

/** Pause after each batch, as a multiple of the batch's duration. This leaves two thirds of the time to clients. */
const restShare = 2

const maxCloseWaitMs = 500

/** A report is written at most this often, unless the step has changed or requests are blocked. */
const reportMs = 1000

/**
 * Polls the migration state in PD and applies it to the store. Every store also checks whether the current step is
 * complete and, if so, writes the next state with a compare-and-swap. There is therefore no coordinator to fail.
 */
export class MoveFollower {
  readonly #deps: MoveFollowerDeps
  readonly #options: MoveFollowerOptions
  #state: MoveState = noMove
  #enteredAt: Instant = 0
  /** The last step that the store has fully applied. */
  #obeyed = noMove.step
  /** True once all stores have reported applying the current step. */
  #isAgreed = false
  #done = new KeyRangeSet()
  #reportedAt: Instant | undefined
  #reportedStep = -1
  #working: Promise<void> | undefined
  #timer: Timer | undefined
  #endRest: () => void = () => {}
  #isClosed = false

  constructor(deps: MoveFollowerDeps, options: MoveFollowerOptions = defaultMoveFollowerOptions) {
    this.#deps = deps
    this.#options = options
  }

  get state(): MoveState {
    return this.#state
  }

  /**
   * Reads and applies the state, then starts polling. The store must not serve raw requests before this resolves.
   * @throws MoveRecordError, or an error of the PD client
   */
  async start(): Promise<void> {
    const { state } = await this.#read()
    if (state.step > 0) await this.#enter(state)
    this.#arm()
  }

  /** Waits briefly for the running work, and not for a poll: a call to PD can take many seconds to fail. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#endRest()
    if (this.#working === undefined) return
    await Promise.race([this.#working, this.#rest(maxCloseWaitMs)])
    this.#endRest()
  }

  #arm(): void {
    if (this.#isClosed) return
    const { idleMs, activeMs, hurriedMs } = this.#options
    const { phase } = this.#state
    const isIdle = (phase === 'none' || phase === 'finished') && this.#reportedStep === this.#state.step
    const waitMs = isIdle ? idleMs : phase === 'stopping' ? hurriedMs : activeMs
    this.#timer = this.#deps.clock.after(waitMs, () => {
      void this.#poll()
        .catch((error) => {
          if (!this.#isClosed) this.#deps.onError(error)
        })
        .then(() => this.#arm())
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
    // Completed ranges stay complete in this phase, because no raw request can change them.
    if (this.#isAgreed && state.phase !== 'copying') for (const range of store.done(state.phase)) this.#done.add(range)
    const isDue = this.#reportedAt === undefined || clock.now() - this.#reportedAt >= reportMs
    if (isDue || this.#reportedStep !== this.#obeyed || state.phase === 'stopping') {
      const report = this.#report()
      reports.set(storeId, report)
      const text = JSON.stringify(report)
      const known = recordOf(storeReportName(storeId))
      if (known?.text !== text) await records.replace(storeReportName(storeId), known?.revision ?? 0, text)
      this.#reportedAt = clock.now()
      this.#reportedStep = report.step
    }
    if (state.phase === 'finished') return
    // Read after the state, so a store that joins later sees this state or a newer one.
    const storeIds = (await placementDriver.stores({ includeTombstones: false })).map(({ id }) => id)
    const view: MoveView = { state, storeIds, reports }
    if (lateStores(view).length === 0 && state.step === this.#state.step) this.#agreed()
    const next = nextState(view) ?? this.#givenUp(view)
    if (next !== undefined) {
      await records.replace(moveStateName, recordOf(moveStateName)?.revision ?? 0, JSON.stringify(next))
    }
  }

  async #read(): Promise<{
    readonly state: MoveState
    readonly reports: Map<StoreId, StoreReport>
    readonly recordOf: (name: string) => ClusterRecord | undefined
  }> {
    const found = new Map((await this.#deps.records.read(moveRecordPrefix)).map((record) => [record.name, record]))
    const text = found.get(moveStateName)?.text
    const reports = new Map<StoreId, StoreReport>()
    for (const record of found.values()) {
      const id = reportingStore(record.name)
      if (id !== undefined) reports.set(id, JSON.parse(record.text))
    }
    return { state: text === undefined ? noMove : readMoveState(text), reports, recordOf: (name) => found.get(name) }
  }

  /**
   * Applies a new state. Work under the old state finishes first, because reporting the new step asserts that none is
   * running.
   */
  async #enter(state: MoveState): Promise<void> {
    const { clock, store, onState } = this.#deps
    this.#state = state
    this.#enteredAt = clock.now()
    this.#isAgreed = false
    this.#done = new KeyRangeSet()
    onState(state)
    this.#endRest()
    await this.#working
    for (;;) {
      try {
        // A newer state may have arrived in the meantime.
        if (this.#state !== state || this.#isClosed) return
        await store.enter(state)
        break
      } catch (error) {
        if (this.#isClosed || this.#state !== state) return
        this.#deps.onError(error)
        await sleep(clock, this.#options.retryMs)
      }
    }
    if (this.#state === state) this.#obeyed = state.step
  }

  #agreed(): void {
    if (this.#isAgreed) return
    this.#isAgreed = true
    this.#working = this.#work(this.#state)
  }

  async #work(state: MoveState): Promise<void> {
    const { clock, store, onError } = this.#deps
    const isPresent = () => this.#state === state && !this.#isClosed
    while (isPresent()) {
      const startedAt = clock.now()
      let restMs: number
      try {
        const outcome = await store.work(state.phase)
        // Batches take longer on a busy store, so it also pauses longer.
        restMs = outcome === 'idle' ? this.#options.activeMs : (clock.now() - startedAt) * restShare
      } catch (error) {
        if (!isPresent()) return
        onError(error)
        restMs = this.#options.retryMs
      }
      if (state.phase === 'stopping') restMs = Math.min(restMs, this.#options.hurriedMs)
      if (isPresent()) await this.#rest(restMs)
    }
  }

  /** Resolves after this time, or as soon as the state changes. */
  #rest(restMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(restMs, resolve)
      this.#endRest = () => {
        timer.cancel()
        resolve()
      }
    })
  }

  #report(): StoreReport {
    const { store } = this.#deps
    const { phase, step } = this.#state
    const isObeyed = this.#obeyed === step
    const done = !isObeyed ? [] : phase === 'copying' ? store.done(phase) : this.#done.ranges
    return { step: this.#obeyed, done: done.map(({ start, end }) => [toHex(start), toHex(end)]), ...store.report() }
  }

  /**
   * Raw requests can be blocked only briefly. After the timeout the cluster returns to `copying`, and the commit can be
   * retried.
   */
  #givenUp(view: MoveView): MoveState | undefined {
    const { state } = view
    if (state.phase !== 'stopping' || state.step !== this.#state.step) return undefined
    if (this.#deps.clock.now() - this.#enteredAt < this.#options.maxCommitMs) return undefined
    const late = lateStores(view)
    const reason = late.length > 0 ? `no response from store ${late.join(', ')}` : 'the last changes could not be copied'
    return enter(state, 'copying', `the last commit was aborted: ${reason}`)
  }
}
