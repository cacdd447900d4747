import {
  type Clock,
  type Counter,
  checkArgument,
  type Instant,
  is,
  type PeerId,
  type Random,
  type RegionId,
  type StoreId,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import { isId, isIds } from '../argument-checks.ts'
import type { Metadata } from '../metadata.ts'
import type { PersistedValues } from '../persisted-values.ts'
import type { RegionState } from '../region-state.ts'
import type { AcceptedReport, RegionDirectory } from '../reported-regions.ts'
import type { SerialQueue } from '../serial-queue.ts'
import { storeLimit } from '../stores.ts'
import { RegionFlows } from './flow/region-flows.ts'
import { LiveView, type StoreDirectory } from './live-view.ts'
import { mergePlan } from './merge-checker.ts'
import { Operator, type OperatorRecord } from './operator.ts'
import { OperatorBook } from './operator-book.ts'
import { buildSteps, type OperatorKind, type OperatorPlan, storesToFill } from './operator-plan.ts'
import { OrderStreams } from './order-streams.ts'
import type { PlacementRules } from './placement/placement-rules.ts'
import type { RegionLabels } from './placement/region-label.ts'
import type { PlacementConfig } from './placement-config.ts'
import type { PlacementSettings } from './placement-settings.ts'
import { RegionCheckers } from './region-checkers.ts'
import { isSettled, placesOf, storeIds } from './region-health.ts'
import { RegionPatrol } from './region-patrol.ts'
import { Scatter } from './scatter.ts'
import { SchedulerSet } from './scheduler-set.ts'
import type { KindRoom } from './scheduler-turns.ts'
import { leaderCandidates } from './store-choice.ts'
import { moveCost, type StoreFlow, StoreLimits } from './store-limit.ts'
import { StoreSteadiness } from './store-steadiness.ts'

export interface SchedulerDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly regions: RegionDirectory
  readonly stores: StoreDirectory
  readonly rules: PlacementRules
  readonly labels: RegionLabels
  readonly ids: {
    /** Returns the first of `count` consecutive ids, or `undefined` if a new window must be persisted first. */
    tryTake(count: number): number | undefined
    take(count: number): Promise<number>
  }
  /** Persists the active schedulers and their settings. */
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly queue: SerialQueue
  canJoin(): boolean
}

/** Interval between rounds (PD's push interval). A round resends unfinished steps and checks a batch of regions. */
const roundMs = 500
/**
 * A restarted store gets leaders immediately, even after two restarts. A store that keeps flapping must stay up for a
 * minute, and longer each time.
 */
const upTimes = { forgivenCount: 2, waitMs: 60_000, maxWaitMs: 600_000 }
/**
 * After startup, scheduling waits until this fraction of the regions has sent a heartbeat, or until the timeout. A
 * region that has not reported yet is not lost.
 */
const warmShare = 0.9
const warmAfterMs = 300_000

/**
 * Runs the checkers and schedulers, applies the schedule and store limits to their plans, and dispatches the resulting
 * operators to region leaders. It is active, and holds a timer, only while at least one store has a heartbeat stream.
 */
export class Scheduler {
  readonly streams: OrderStreams
  readonly book: OperatorBook
  /** The schedulers that balance the cluster or keep stores free of leaders. */
  readonly schedulers: SchedulerSet
  /** The checkers, which inspect individual regions. */
  readonly checkers: RegionCheckers
  /** Selects the regions to check in each round. */
  readonly patrol: RegionPatrol
  /** The traffic of regions and stores. */
  readonly flows: RegionFlows
  readonly #deps: SchedulerDeps
  readonly #settings: PlacementSettings
  readonly #limits: StoreLimits
  readonly #view: LiveView
  readonly #scatter = new Scatter()
  readonly #steadiness = new StoreSteadiness(upTimes)
  readonly #startedAt: Instant
  readonly #checks: Counter
  readonly #limitCosts: Counter
  #isWarm = false
  #roundAt: Instant
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: SchedulerDeps, settings: PlacementSettings) {
    const { clock, telemetry, stores, regions } = deps
    this.#deps = deps
    this.#settings = settings
    this.#startedAt = clock.now()
    this.#roundAt = this.#startedAt
    this.flows = new RegionFlows(() => regions.count)
    this.book = new OperatorBook(telemetry)
    this.checkers = new RegionCheckers(clock)
    this.patrol = new RegionPatrol(clock)
    this.streams = new OrderStreams(clock, () => this.#arm())
    this.#limits = new StoreLimits((id, flow) => {
      const record = stores.get(id)
      return record === undefined ? 0 : storeLimit(record, flow, settings.current)
    })
    this.#view = new LiveView(
      {
        clock,
        stores,
        regions,
        rules: deps.rules,
        labels: deps.labels,
        book: this.book,
        limits: this.#limits,
        streams: this.streams,
        flows: this.flows,
        steadiness: this.#steadiness,
        isLeaderTransferPaused: (id) => this.schedulers?.isLeaderTransferPaused(id) ?? false,
      },
      settings,
    )
    this.#checks = telemetry.counter({
      name: 'pd_checker_event_count',
      help: 'Regions that needed an operator, by checker and outcome.',
      labels: ['type', 'name'],
    })
    this.#limitCosts = telemetry.counter({
      name: 'pd_schedule_store_limit_cost',
      help: 'Store limit tokens consumed by adding and removing replicas. A large replica costs 1000.',
      labels: ['store', 'limit_type'],
    })
    this.schedulers = new SchedulerSet({
      ...deps,
      view: this.#view,
      roomOf: (kind, maxRunning) => this.#roomOf(kind, maxRunning),
      onPausedStores: () => this.#view.refresh(),
      // A plan that waits for ids does not count as influence yet. Another one could move the same replica or leader again.
      begin: (plan) => this.#view.reservedCount === 0 && this.#propose([plan]),
    })
  }

  /** Handles an accepted region heartbeat. */
  reported({ state, removed }: AcceptedReport): void {
    const now = this.#deps.clock.now()
    this.#view.refresh()
    this.flows.note(state)
    for (const { region } of removed) {
      this.flows.forget(region.id)
      this.book.gone(region.id, state.region.id, now)
    }
    const operator = this.book.report(state, now)
    if (operator?.isRunning) {
      this.#send(operator)
      // The other operator of the merge may have waited for this step.
      if (operator.partner?.step?.type === 'merge-into') this.#send(operator.partner)
      return
    }
    if (!this.#mayAct()) return
    this.#check(state)
    // An operator has finished, so the next one can start without waiting for the next round.
    if (operator !== undefined) this.schedulers.run(operator)
    else if (state.leader !== undefined) this.schedulers.leaderArrived(state.leader.storeId)
  }

  /** True when the store of the region's leader has a heartbeat stream. */
  hears(id: RegionId): boolean {
    const state = this.#deps.regions.byId(id)
    return state !== undefined && this.#view.isHeard(state)
  }

  /** True if the region has all its replicas and they have caught up. */
  isReplicated(state: RegionState): boolean {
    this.#view.refresh()
    return isSettled(state, this.#view)
  }

  /** Checks these regions immediately instead of on their next heartbeat. */
  checkNow(ids: readonly RegionId[]): void {
    checkArgument('ids', ids, isIds)
    this.#view.refresh()
    if (!this.#mayAct()) return
    for (const id of ids) {
      const state = this.#deps.regions.byId(id)
      if (state !== undefined) this.#check(state)
    }
  }

  /** Records that these regions are about to result from a split, so that they are not merged for a while. */
  splitAsked(ids: readonly RegionId[]): void {
    this.#view.noteSplit(ids)
  }

  /** Spreads regions evenly over the stores, within `group`. @returns the regions that cannot be moved now */
  scatter(ids: readonly RegionId[], group: string): RegionId[] {
    checkArgument('ids', ids, isIds)
    checkArgument('group', group, is.string)
    this.#view.refresh()
    return ids.filter((id) => {
      const state = this.#deps.regions.byId(id)
      if (state === undefined) return true
      const verdict = this.#scatter.plan(state, group, this.#view)
      if (verdict === 'in-place') return false
      return verdict === 'unfit' || !this.#propose([verdict])
    })
  }

  /**
   * Starts a split operator. @returns false if the leader has no heartbeat stream, or the region already has an
   * operator
   */
  split(id: RegionId, policy: 'scan' | 'approximate' | 'use-keys', keys: readonly Uint8Array[]): boolean {
    checkArgument('id', id, isId)
    checkArgument('policy', policy, is.oneOf('scan', 'approximate', 'use-keys'))
    checkArgument('keys', keys, is.arrayOf(is.bytes))
    return this.#ask(id, (state) => [
      {
        ...unchanged(state),
        reason: 'region-splitter',
        last: { type: 'split-region', from: state.region, policy, keys },
      },
    ])
  }

  /**
   * Moves a region's voters to these stores, and its leader to `leader`.
   * @param wantedLearners target stores of the learners. By default, learners stay on the stores that get no voter.
   * @returns as {@link Scheduler.split}
   */
  place(
    id: RegionId,
    reason: string,
    voters: readonly StoreId[],
    leader?: StoreId,
    wantedLearners?: readonly StoreId[],
  ): boolean {
    checkArgument('id', id, isId)
    checkArgument('reason', reason, is.string)
    checkArgument('voters', voters, isIds)
    checkArgument('leader', leader, is.optional(isId))
    checkArgument('wantedLearners', wantedLearners, is.optional(isIds))
    return this.#ask(id, (state) => {
      const present = unchanged(state).learners?.filter((storeId) => !voters.includes(storeId)) ?? []
      const learners = wantedLearners ?? present
      const leaders = leaderCandidates(this.#view, voters, state.region)
      return [{ reason, kind: 'admin', state, voters, learners, leaders, ...(leader !== undefined && { leader }) }]
    })
  }

  /** Merges a region into an adjacent region. @returns as {@link Scheduler.split} */
  merge(sourceId: RegionId, targetId: RegionId): boolean {
    checkArgument('sourceId', sourceId, isId)
    checkArgument('targetId', targetId, isId)
    const target = this.#deps.regions.byId(targetId)
    if (target === undefined || this.#view.hasOperator(targetId)) return false
    return this.#ask(sourceId, (source) => {
      const plan = mergePlan(source, target, this.#view)
      return [plan.source, plan.target]
    })
  }

  /** The region's running operator, or its last one if that finished within ten minutes. */
  record(id: RegionId): OperatorRecord | undefined {
    return this.book.record(id, this.#deps.clock.now())
  }

  /** The running operators, then those that finished within ten minutes, newest first. */
  records(): OperatorRecord[] {
    return this.book.records(this.#deps.clock.now())
  }

  /** Cancels the operator of a region. @returns false when there is none */
  cancel(id: RegionId): boolean {
    checkArgument('id', id, isId)
    const operator = this.book.running(id)
    if (operator === undefined) return false
    this.book.cancel(operator, 'requested by the user', this.#deps.clock.now())
    return true
  }

  close(): void {
    this.#isClosed = true
    this.streams.closeAll()
  }

  #ask(id: RegionId, plan: (state: RegionState) => readonly OperatorPlan[]): boolean {
    this.#view.refresh()
    const state = this.#deps.regions.byId(id)
    if (state === undefined || this.#view.hasOperator(id) || !this.#view.isHeard(state)) return false
    return this.#propose(plan(state))
  }

  #arm(): void {
    if (this.#isClosed || this.streams.count === 0) {
      this.#timer?.cancel()
      this.#timer = undefined
      return
    }
    const { clock } = this.#deps
    const roundInMs = this.#roundAt + roundMs - clock.now()
    this.#timer ??= clock.after(Math.max(1, Math.min(roundInMs, this.schedulers.dueInMs())), () => {
      this.#timer = undefined
      if (clock.now() - this.#roundAt >= roundMs) this.#round()
      if (this.#mayAct()) this.schedulers.run()
      this.#arm()
    })
  }

  #round(): void {
    const { clock, stores } = this.#deps
    this.#roundAt = clock.now()
    this.#view.refresh()
    for (const { id, state } of this.#view.stores) this.#steadiness.note(id, state === 'Up', this.#roundAt)
    // The observations above may have changed which stores are stable, so invalidate the cached views.
    this.#view.refresh()
    const isThere = (id: number) => {
      const record = stores.get(id)
      const state = record && stores.stateName(record)
      return state === 'Up' || state === 'Disconnected' || state === 'Offline'
    }
    for (const order of this.book.poll(clock.now(), isThere)) this.streams.send(order)
    if (!this.#mayAct()) return
    for (const state of this.patrol.next(this.#deps.regions)) if (this.#check(state)) this.patrol.workFound()
  }

  #mayAct(): boolean {
    if (this.streams.count === 0) return false
    this.#isWarm ||= this.#looksWarm()
    return this.#isWarm
  }

  #looksWarm(): boolean {
    if (this.#deps.clock.now() - this.#startedAt >= warmAfterMs) return true
    const ledCount = this.#view.stores.reduce((sum, { load }) => sum + load.leaderCount, 0)
    return ledCount >= this.#deps.regions.count * warmShare
  }

  /**
   * Runs the checkers on a region and starts their operators if the limits allow. @returns true if the region needs an
   * operator
   */
  #check(state: RegionState): boolean {
    if (this.#view.hasOperator(state.region.id) || !this.#view.isHeard(state)) return false
    const isEarly = this.#deps.clock.now() - this.#startedAt < this.#settings.current.splitMergeIntervalMs
    const found = this.checkers.check(state, this.#view, !isEarly && this.#roomOf('merge').roomCount >= 2)
    if (found === undefined) return false
    const { checker, plans } = found
    const hasRoom = this.#roomOf(plans[0]!.kind).roomCount >= plans.length
    const isBegun = hasRoom && this.#propose(plans)
    this.#checks.add(1, `${checker.replace('-', '_')}_checker`, isBegun ? 'new-operator' : 'exceed-limit')
    return true
  }

  #roomOf(kind: OperatorKind, maxRunning?: number): KindRoom {
    const config = this.#settings.current
    const limits: Partial<Record<OperatorKind, keyof PlacementConfig & `${string}Limit`>> = {
      leader: 'leaderScheduleLimit',
      region: 'regionScheduleLimit',
      replica: 'replicaScheduleLimit',
      merge: 'mergeScheduleLimit',
      'hot-region': 'hotRegionScheduleLimit',
    }
    const option = limits[kind]
    const isChosen = option !== undefined && this.#settings.isSet(option)
    const runningCount = this.#view.countOf(kind)
    if (!isChosen && maxRunning !== undefined) {
      return { limit: maxRunning, runningCount, roomCount: maxRunning - runningCount }
    }
    const limit = option === undefined ? Number.POSITIVE_INFINITY : config[option]
    return { limitKey: `${kind}-schedule-limit`, limit, runningCount, roomCount: limit - runningCount }
  }

  /**
   * Starts a set of related operators, immediately or once ids for their new peers are allocated.
   * @returns false if a store limit prevents it, or nothing needs to change
   */
  #propose(plans: readonly OperatorPlan[]): boolean {
    if (!plans.every((plan) => this.#fitsLimits(plan))) return false
    const counts = plans.map((plan) => storesToFill(plan).length)
    const count = counts.reduce((sum, each) => sum + each, 0)
    const first = count === 0 ? 0 : this.#deps.ids.tryTake(count)
    if (first !== undefined) return this.#begin(plans, first)
    for (const { state, kind } of plans) this.#view.reserve(state.region.id, kind)
    const release = () => {
      for (const { state } of plans) this.#view.release(state.region.id)
    }
    this.#deps.ids.take(count).then(
      (taken) => {
        release()
        this.#view.refresh()
        // The plan is only valid if the region has not changed in the meantime.
        const fresh = plans.map((plan) => ({ ...plan, state: this.#unchangedSince(plan.state) }))
        const current = fresh.filter((plan): plan is OperatorPlan => plan.state !== undefined)
        if (!this.#isClosed && current.length === plans.length) this.#begin(current, taken)
      },
      // Other callers will see the write error. A later heartbeat retries.
      release,
    )
    return true
  }

  #unchangedSince({ region, leader }: RegionState): RegionState | undefined {
    const now = this.#deps.regions.byId(region.id)
    const isSame =
      now?.region.epoch.confVer === region.epoch.confVer &&
      now.region.epoch.version === region.epoch.version &&
      now.leader?.id === leader?.id
    return isSame && !this.#view.hasOperator(region.id) ? now : undefined
  }

  #begin(plans: readonly OperatorPlan[], firstId: PeerId): boolean {
    const { clock } = this.#deps
    const now = clock.now()
    const joint = this.#settings.current.enableJointConsensus && this.#deps.canJoin()
    let nextId = firstId
    const operators = plans.map((plan) => {
      const ids = storesToFill(plan).map(() => nextId++)
      return new Operator(plan, buildSteps(plan, ids, joint), now, clock.unixMs())
    })
    if (operators.some(({ steps }) => steps.length === 0)) return false
    const [source, target] = operators
    if (source !== undefined && target !== undefined) {
      source.partner = target
      target.partner = source
    }
    for (const operator of operators) {
      this.#charge(operator, now)
      this.book.start(operator)
      // Steps may already be complete in the last reported state, for example if the leader is already in place.
      this.book.report(operator.state, now)
    }
    for (const operator of operators) this.#send(operator)
    this.#view.refresh()
    return true
  }

  #fitsLimits({ state, voters, learners = [] }: OperatorPlan): boolean {
    const sizeMiB = state.approximateSizeMiB
    const wanted = [...voters, ...learners]
    const held = storeIds(state.region.peers)
    return (
      wanted.every((id) => held.includes(id) || this.#view.hasRoom(id, 'add-peer', sizeMiB)) &&
      // The remove-peer limit applies only to stores that are up.
      held.every(
        (id) =>
          wanted.includes(id) || this.#view.store(id)?.state !== 'Up' || this.#view.hasRoom(id, 'remove-peer', sizeMiB),
      )
    )
  }

  #charge(operator: Operator, now: Instant): void {
    const { gained, lost } = operator.moves()
    const take = (id: StoreId, flow: StoreFlow) => {
      this.#limits.take(id, flow, operator.sizeMiB, now)
      this.#limitCosts.add(moveCost(operator.sizeMiB), id.toString(), flow)
    }
    for (const id of gained) take(id, 'add-peer')
    for (const id of lost) take(id, 'remove-peer')
  }

  #send(operator: Operator): void {
    if (!operator.isRunning) return
    const order = operator.order(this.#deps.clock.now())
    if (order !== undefined) this.streams.send(order)
  }
}

/** A plan that leaves the peers as they are. */
function unchanged(state: RegionState): Omit<OperatorPlan, 'reason'> {
  return { kind: 'admin', state, ...placesOf(state), leaders: [] }
}
