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

/** The part of a store that takes part in a move. */
export interface MovingStore {
  /**
   * Obeys a new state from now on. Resolves when all requests that began under earlier states have ended. After a rejection it is called
   * again.
   */
  enter(state: MoveState): Promise<void>
  /**
   * Does a small part of the work of a phase, in the regions that the store leads. Resolves to `idle` if there was nothing to do. Calls do not
   * overlap, and all stores obey the state when the first one is made.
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
  /** The state has changed. */
  readonly onState: (state: MoveState) => void
  /** Something has failed, and is tried again. */
  readonly onError: (error: unknown) => void
}

export interface MoveFollowerOptions {
  /** How often the state is read while no move is under way. */
  readonly idleMs: number
  /** How often it is read during a move. */
  readonly activeMs: number
  /** How often it is read while raw requests wait. */
  readonly hurriedMs: number
  /** A commit that takes longer is given up. Must be less than the time for which requests wait. */
  readonly maxCommitMs: number
  /** Pause after a failure. */
  readonly retryMs: number
}

export const defaultMoveFollowerOptions: MoveFollowerOptions = {
  idleMs: 2000,
  activeMs: 200,
  hurriedMs: 30,
  maxCommitMs: 4000,
  retryMs: 200,
}

/** Rest after work, as a multiple of the time that the work has taken. Two thirds of the time are left to clients. */
const restShare = 2

const maxCloseWaitMs = 500

/** A report is written at most this often, unless the step has changed or requests are waiting. */
const reportMs = 1000

/**
 * Follows the state of the move at the placement driver, and makes the store obey it. Each store also looks whether the present step is over,
 * and if so writes the next state; the placement driver takes the first one. So there is no coordinator that could be lost.
 */
export class MoveFollower {
  readonly #deps: MoveFollowerDeps
  readonly #options: MoveFollowerOptions
  #state: MoveState = noMove
  #enteredAt: Instant = 0
  /** The last step that the store obeys entirely. */
  #obeyed = noMove.step
  /** True once all stores were seen to obey the present step. */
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
   * Reads the state, obeys it, and follows it from now on. The store must not serve raw requests before this has resolved.
   * @throws what the placement driver's client throws, MoveRecordError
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
    // Everything that was done at this phase stays done, because no raw request changes it.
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
    // Read after the state: a store that joins later finds this state, or a later one.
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

  /** Obeys a new state. The work under the old one ends first, because a report says that nothing of it goes on. */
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
        // A newer state has come meanwhile.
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
        // A busy store works more slowly, and so it also rests for longer.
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

  /** Raw requests wait only for so long. Then the cluster goes back to copying, and the commit can be tried again. */
  #givenUp(view: MoveView): MoveState | undefined {
    const { state } = view
    if (state.phase !== 'stopping' || state.step !== this.#state.step) return undefined
    if (this.#deps.clock.now() - this.#enteredAt < this.#options.maxCommitMs) return undefined
    const late = lateStores(view)
    const reason = late.length > 0 ? `no answer from store ${late.join(', ')}` : 'the last changes could not be copied'
    return enter(state, 'copying', `the last commit was given up: ${reason}`)
  }
}
