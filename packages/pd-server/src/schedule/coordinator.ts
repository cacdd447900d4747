import type { Clock, Counter, Instant, PeerId, Random, RegionId, StoreId, Telemetry, Timer } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type {
  ClusterView,
  OperatorKind,
  OperatorPlan,
  PdConfig,
  RegionLabels,
  RegionLookup,
  RegionState,
  Scheduler,
} from '@stratakv/pd-scheduler'
import type { StoreLimitType } from '@stratakv/pd-scheduler/internal'
import {
  buildSteps,
  CheckerController,
  createMergePlan,
  isHealthyAndReplicated,
  leaderCandidates,
  Operator,
  OperatorController,
  type OperatorRecord,
  placementOf,
  RegionFlows,
  type RegionHeartbeatResult,
  RegionPatrol,
  RegionScatterer,
  StoreLimits,
  StoreStability,
  storeIds,
  storeLimitCost,
  storesNeedingPeers,
} from '@stratakv/pd-scheduler/internal'
import { isId, isIds } from '../argument-checks.ts'
import type { Metadata } from '../metadata.ts'
import type { PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'
import type { ServingTime } from '../serving-time.ts'
import { storeLimit } from '../stores.ts'
import { HeartbeatStreams } from './heartbeat-streams.ts'
import { LiveClusterView, type StoreLookup } from './live-cluster-view.ts'
import type { PersistOptions } from './persist-options.ts'
import type { RuleManager } from './rule-manager.ts'
import type { OperatorQuota } from './scheduler-controller.ts'
import { SchedulerSet } from './scheduler-set.ts'

export interface CoordinatorDeps {
  readonly clock: Clock
  readonly servingTime: ServingTime
  readonly random: Random
  readonly telemetry: Telemetry
  readonly onSchedulerFailed?: (name: string, summary: string) => void
  readonly regions: RegionLookup
  readonly stores: StoreLookup
  readonly rules: RuleManager
  readonly labels: RegionLabels
  readonly customSchedulers: readonly Scheduler[]
  readonly ids: {
    /**
     * Allocates `count` consecutive ids and returns the first. Returns `undefined` if the allocator must first persist
     * a new id range.
     */
    tryAllocate(count: number): number | undefined
    allocate(count: number): Promise<number>
  }
  /** Persists the active schedulers and their settings. */
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly queue: SerialQueue
  supportsJointConsensus(): boolean
  /** True during unsafe recovery. No operator starts meanwhile. */
  isHalted(): boolean
}

/** Interval between rounds (PD's push interval). Each resends unfinished operator steps and patrols regions. */
const roundIntervalMs = 500
/**
 * Flap detection. A store that has restarted at most twice can receive leaders as soon as it is up again. A store that
 * keeps flapping must first stay up for a minute, and longer after each further flap.
 */
const stabilityOptions = { toleratedFlaps: 2, waitMs: 60_000, maxWaitMs: 600_000 }
/**
 * After startup, scheduling waits until this fraction of the regions has sent a heartbeat, or until `prepareTimeoutMs`
 * has passed, so that regions that have not reported yet are not treated as lost.
 */
const preparedRatio = 0.9
const prepareTimeoutMs = 300_000

/**
 * Runs the checkers and schedulers, applies the schedule and store limits to their plans, and dispatches the resulting
 * operators to region leaders. It is active, and holds a timer, only while at least one store has a heartbeat stream.
 */
export class Coordinator {
  readonly streams: HeartbeatStreams
  readonly operators: OperatorController
  /** The schedulers that balance the cluster or evict leaders from stores. */
  readonly schedulers: SchedulerSet
  /** The checkers, which inspect individual regions. */
  readonly checkers: CheckerController
  /** Selects the regions to check in each round. */
  readonly patrol: RegionPatrol
  /** The traffic of regions and stores. */
  readonly flows: RegionFlows
  readonly #deps: CoordinatorDeps
  readonly #settings: PersistOptions
  readonly #limits: StoreLimits
  readonly #view: LiveClusterView
  readonly #scatterer = new RegionScatterer()
  readonly #stability = new StoreStability(stabilityOptions)
  readonly #startedAt: Instant
  readonly #checkerEventCounter: Counter
  readonly #storeLimitCostCounter: Counter
  #isPrepared = false
  #lastRoundAt: Instant
  #absentMsAtLastRound = 0
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: CoordinatorDeps, settings: PersistOptions) {
    const { clock, telemetry, stores, regions } = deps
    this.#deps = deps
    this.#settings = settings
    this.#startedAt = clock.now()
    this.#lastRoundAt = this.#startedAt

    this.flows = new RegionFlows(() => regions.count)
    this.operators = new OperatorController(telemetry)
    this.checkers = new CheckerController(clock)
    this.patrol = new RegionPatrol(clock)
    this.streams = new HeartbeatStreams(deps.servingTime, () => this.#updateTimer())
    this.#limits = new StoreLimits((id, limitType) => {
      const record = stores.get(id)
      return record === undefined ? 0 : storeLimit(record, limitType, settings.current)
    })

    this.#view = new LiveClusterView(
      {
        clock,
        stores,
        regions,
        rules: deps.rules,
        labels: deps.labels,
        operators: this.operators,
        limits: this.#limits,
        streams: this.streams,
        flows: this.flows,
        stability: this.#stability,
        isLeaderTransferPaused: (id) => this.schedulers?.isLeaderTransferPaused(id) ?? false,
        leaderWeightFactor: (id) => this.schedulers?.leaderWeightFactor(id) ?? 1,
        isLeaderAvoided: (id) => this.schedulers?.isLeaderAvoided(id) ?? false,
      },
      settings,
    )

    this.#checkerEventCounter = telemetry.counter({
      name: 'pd_checker_event_count',
      help: 'Regions that needed an operator, by checker and outcome.',
      labels: ['type', 'name'],
    })
    this.#storeLimitCostCounter = telemetry.counter({
      name: 'pd_schedule_store_limit_cost',
      help: 'Store limit tokens consumed by adding and removing replicas. A large replica costs 1000.',
      labels: ['store', 'limit_type'],
    })

    this.schedulers = new SchedulerSet({
      ...deps,
      view: this.#view,
      quotaOf: (kind, maxRunning) => this.#quotaOf(kind, maxRunning),
      haltReason: () => this.#haltReason(),
      onPausedStoresChanged: () => this.#view.refresh(),
      // A plan that is waiting for peer ids is not yet part of the operator influence. Start no other plan meanwhile,
      // because it could correct the same imbalance a second time.
      start: (plan) => this.#view.reservedCount === 0 && this.#tryStart([plan]),
    })
  }

  /** Handles an accepted region heartbeat. */
  onRegionHeartbeat({ state, removed }: RegionHeartbeatResult): void {
    const now = this.#deps.clock.now()
    this.#view.refresh()
    this.flows.record(state)
    for (const { region } of removed) {
      this.flows.remove(region.id)
      this.operators.onRegionRemoved(region.id, state.region.id, now)
    }
    const operator = this.operators.onHeartbeat(state, now)
    if (operator?.isRunning) {
      this.#send(operator)
      // The paired merge operator may have been waiting for this step.
      if (operator.partner?.step?.type === 'merge-into') this.#send(operator.partner)
      return
    }
    if (!this.#canSchedule()) return
    this.#checkRegion(state)
    // An operator has finished, so the next one can start without waiting for the next round.
    if (operator !== undefined) this.schedulers.run(operator)
    else if (state.leader !== undefined) this.schedulers.onNewLeader(state.leader.storeId)
  }

  /** True when the store of the region's leader has a heartbeat stream. */
  canDispatch(id: RegionId): boolean {
    const state = this.#deps.regions.byId(id)
    return state !== undefined && this.#view.hasLeaderStream(state)
  }

  /** The cluster as the schedulers see it. Valid until the next `await`. */
  currentView(): ClusterView {
    this.#view.refresh()
    return this.#view
  }

  /** True if the region has all its replicas and they have caught up. */
  isReplicated(state: RegionState): boolean {
    this.#view.refresh()
    return isHealthyAndReplicated(state, this.#view)
  }

  /** Checks these regions immediately instead of on their next heartbeat. */
  checkNow(ids: readonly RegionId[]): void {
    this.#view.refresh()
    if (!this.#canSchedule()) return
    for (const id of ids) {
      const state = this.#deps.regions.byId(id)
      if (state !== undefined) this.#checkRegion(state)
    }
  }

  /**
   * Records that these regions are about to be created or changed by a split, so that they are not merged within
   * `split-merge-interval`.
   */
  onSplitRequested(ids: readonly RegionId[]): void {
    this.#view.recordSplit(ids)
  }

  /**
   * Scatters regions over the stores, so that the regions of the scatter group `group` are evenly distributed.
   * @returns the regions that cannot be moved now
   */
  scatter(ids: readonly RegionId[], group: string): RegionId[] {
    checkArgument('ids', ids, isIds)
    this.#view.refresh()
    return ids.filter((id) => {
      const state = this.#deps.regions.byId(id)
      if (state === undefined) return true
      const result = this.#scatterer.plan(state, group, this.#view)
      if (result === 'in-place') return false
      return result === 'ineligible' || !this.#tryStart([result])
    })
  }

  /**
   * Starts a split operator.
   * @returns false if the leader's store has no heartbeat stream, or the region already has an operator
   */
  split(id: RegionId, policy: 'scan' | 'approximate' | 'use-keys', keys: readonly Uint8Array[]): boolean {
    return this.#startAdminOperator(id, (state) => [
      {
        ...baseAdminPlan(state),
        desc: 'region-splitter',
        finalStep: { type: 'split-region', from: state.region, policy, keys },
      },
    ])
  }

  /**
   * Moves a region's voters to the stores in `voters`, and its leader to the store `leader`.
   * @param targetLearners target stores of the learners. By default, the existing learners are kept, except on stores
   * in `voters`.
   * @returns false in the same cases as {@link Coordinator.split}
   */
  relocate(
    id: RegionId,
    desc: string,
    voters: readonly StoreId[],
    leader?: StoreId,
    targetLearners?: readonly StoreId[],
  ): boolean {
    checkArgument('id', id, isId)
    checkArgument('voters', voters, isIds)
    checkArgument('leader', leader, is.optional(isId))
    checkArgument('targetLearners', targetLearners, is.optional(isIds))
    return this.#startAdminOperator(id, (state) => {
      const remainingLearners = baseAdminPlan(state).learners?.filter((storeId) => !voters.includes(storeId)) ?? []
      const learners = targetLearners ?? remainingLearners
      const leaderCandidateIds = leaderCandidates(this.#view, voters, state.region)
      return [
        { desc, kind: 'admin', state, voters, learners, leaderCandidateIds, ...(leader !== undefined && { leader }) },
      ]
    })
  }

  /** Merges a region into an adjacent region. @returns false in the same cases as {@link Coordinator.split} */
  merge(sourceId: RegionId, targetId: RegionId): boolean {
    const target = this.#deps.regions.byId(targetId)
    if (target === undefined || this.#view.hasOperator(targetId)) return false
    return this.#startAdminOperator(sourceId, (source) => {
      const plan = createMergePlan(source, target, this.#view)
      return [plan.source, plan.target]
    })
  }

  /** The region's running operator, or its last one if that finished in the last ten minutes. */
  record(id: RegionId): OperatorRecord | undefined {
    return this.operators.record(id, this.#deps.clock.now())
  }

  /** The running operators, then those that finished in the last ten minutes, newest first. */
  records(): OperatorRecord[] {
    return this.operators.records(this.#deps.clock.now())
  }

  /** Cancels the operator of a region. @returns false when there is none */
  cancel(id: RegionId): boolean {
    const operator = this.operators.running(id)
    if (operator === undefined) return false
    this.operators.cancel(operator, 'requested by the user', this.#deps.clock.now())
    return true
  }

  cancelAll(reason: string): void {
    for (const { regionId } of this.operators.runningRecords()) {
      const operator = this.operators.running(regionId)
      if (operator !== undefined) this.operators.cancel(operator, reason, this.#deps.clock.now())
    }
  }

  close(): void {
    this.#isClosed = true
    this.streams.closeAll()
  }

  #startAdminOperator(id: RegionId, createPlans: (state: RegionState) => readonly OperatorPlan[]): boolean {
    this.#view.refresh()
    const state = this.#deps.regions.byId(id)
    if (state === undefined || this.#view.hasOperator(id) || !this.#view.hasLeaderStream(state)) return false
    return this.#tryStart(createPlans(state))
  }

  #updateTimer(): void {
    if (this.#isClosed || this.streams.count === 0) {
      this.#timer?.cancel()
      this.#timer = undefined
      return
    }
    const { clock, servingTime } = this.#deps
    const msUntilNextRound = this.#lastRoundAt + roundIntervalMs - clock.now()
    this.#timer ??= servingTime.after(Math.max(1, Math.min(msUntilNextRound, this.schedulers.dueInMs())), () => {
      this.#timer = undefined
      if (clock.now() - this.#lastRoundAt >= roundIntervalMs) this.#runRound()
      if (this.#canSchedule()) this.schedulers.run()
      this.#updateTimer()
    })
  }

  #runRound(): void {
    const { clock, servingTime, stores } = this.#deps
    this.#lastRoundAt = clock.now()
    const absentMs = servingTime.absentMs()
    this.operators.extendTimeouts(absentMs - this.#absentMsAtLastRound, this.#lastRoundAt)
    this.#absentMsAtLastRound = absentMs
    this.#view.refresh()
    for (const { id, state } of this.#view.stores) this.#stability.observe(id, state === 'Up', this.#lastRoundAt)
    // The observations above may have changed which stores are stable, so invalidate the cached views.
    this.#view.refresh()
    const isStoreAvailable = (id: number) => {
      const record = stores.get(id)
      const state = record && stores.stateName(record)
      return state === 'Up' || state === 'Disconnected' || (state === 'Offline' && !record!.isDestroyed)
    }
    for (const command of this.operators.poll(clock.now(), isStoreAvailable)) this.streams.send(command)
    if (!this.#canSchedule()) return
    for (const state of this.patrol.next(this.#deps.regions))
      if (this.#checkRegion(state)) this.patrol.onOperatorNeeded()
  }

  #haltReason(): string | undefined {
    if (this.#deps.isHalted()) return 'unsafe recovery is running'
    return this.streams.count === 0 ? 'no store has a region heartbeat stream' : undefined
  }

  #canSchedule(): boolean {
    if (this.#haltReason() !== undefined) return false
    this.#isPrepared ||= this.#checkPrepared()
    return this.#isPrepared
  }

  #checkPrepared(): boolean {
    if (this.#deps.servingTime.elapsedMs() >= prepareTimeoutMs) return true
    const leaderCount = this.#view.stores.reduce((sum, { load }) => sum + load.leaderCount, 0)
    return leaderCount >= this.#deps.regions.count * preparedRatio
  }

  /**
   * Runs the checkers on a region and starts their operators if the limits allow.
   * @returns true if the region needs an operator
   */
  #checkRegion(state: RegionState): boolean {
    if (this.#view.hasOperator(state.region.id) || !this.#view.hasLeaderStream(state)) return false
    const isInStartupGracePeriod =
      this.#deps.clock.now() - this.#startedAt < this.#settings.current.splitMergeIntervalMs
    const result = this.checkers.check(
      state,
      this.#view,
      !isInStartupGracePeriod && this.#quotaOf('merge').freeSlots >= 2,
    )
    if (result === undefined) return false
    const { checker, plans } = result
    const isWithinScheduleLimit = this.#quotaOf(plans[0]!.kind).freeSlots >= plans.length
    const isStarted = isWithinScheduleLimit && this.#tryStart(plans)
    this.#checkerEventCounter.add(
      1,
      `${checker.replace('-', '_')}_checker`,
      isStarted ? 'new-operator' : 'exceed-limit',
    )
    return true
  }

  #quotaOf(kind: OperatorKind, maxRunning?: number): OperatorQuota {
    const config = this.#settings.current
    const limits: Partial<Record<OperatorKind, keyof PdConfig & `${string}Limit`>> = {
      leader: 'leaderScheduleLimit',
      region: 'regionScheduleLimit',
      replica: 'replicaScheduleLimit',
      merge: 'mergeScheduleLimit',
      'hot-region': 'hotRegionScheduleLimit',
    }
    const option = limits[kind]
    const isExplicit = option !== undefined && this.#settings.isSet(option)
    const runningCount = this.#view.countOf(kind)
    if (!isExplicit && maxRunning !== undefined) {
      return { limit: maxRunning, runningCount, freeSlots: maxRunning - runningCount }
    }
    const limit = option === undefined ? Number.POSITIVE_INFINITY : config[option]
    return { limitKey: `${kind}-schedule-limit`, limit, runningCount, freeSlots: limit - runningCount }
  }

  /**
   * Starts a set of related operators, immediately or once ids for their new peers are allocated.
   * @returns false if a store limit prevents it, or nothing needs to change
   */
  #tryStart(plans: readonly OperatorPlan[]): boolean {
    if (!plans.every((plan) => this.#isWithinStoreLimits(plan))) return false

    const counts = plans.map((plan) => storesNeedingPeers(plan).length)
    const count = counts.reduce((sum, each) => sum + each, 0)
    const allocatedId = count === 0 ? 0 : this.#deps.ids.tryAllocate(count)
    if (allocatedId !== undefined) return this.#start(plans, allocatedId)

    for (const { state, kind } of plans) this.#view.reserve(state.region.id, kind)
    const release = () => {
      for (const { state } of plans) this.#view.release(state.region.id)
    }
    this.#deps.ids.allocate(count).then(
      (firstId) => {
        release()
        this.#view.refresh()
        // The plan is only valid if the region has not changed in the meantime.
        const refreshed = plans.map((plan) => ({ ...plan, state: this.#currentStateIfUnchanged(plan.state) }))
        const validPlans = refreshed.filter((plan): plan is OperatorPlan => plan.state !== undefined)
        if (!this.#isClosed && validPlans.length === plans.length) this.#start(validPlans, firstId)
      },
      // Id allocation failed, so drop the plans. They are recreated on a later heartbeat. The write error is not
      // lost: other metadata writes report it too.
      release,
    )
    return true
  }

  #currentStateIfUnchanged({ region, leader }: RegionState): RegionState | undefined {
    const current = this.#deps.regions.byId(region.id)
    const isSame =
      current?.region.epoch.confVer === region.epoch.confVer &&
      current.region.epoch.version === region.epoch.version &&
      current.leader?.id === leader?.id
    return isSame && !this.#view.hasOperator(region.id) ? current : undefined
  }

  #start(plans: readonly OperatorPlan[], firstId: PeerId): boolean {
    const { clock, isHalted } = this.#deps
    if (isHalted()) return false

    const now = clock.now()
    const useJointConsensus = this.#settings.current.enableJointConsensus && this.#deps.supportsJointConsensus()
    let nextId = firstId
    const operators = plans.map((plan) => {
      const ids = storesNeedingPeers(plan).map(() => nextId++)
      return new Operator(plan, buildSteps(plan, ids, useJointConsensus), now, clock.unixMs())
    })
    if (operators.some(({ steps }) => steps.length === 0)) return false

    const [source, target] = operators
    if (source !== undefined && target !== undefined) {
      source.partner = target
      target.partner = source
    }

    for (const operator of operators) {
      this.#consumeStoreLimits(operator, now)
      this.operators.start(operator)
      // Steps may already be complete in the last reported state, for example if the leader is already in place.
      this.operators.onHeartbeat(operator.state, now)
    }
    for (const operator of operators) this.#send(operator)
    this.#view.refresh()
    return true
  }

  #isWithinStoreLimits({ state, voters, learners = [] }: OperatorPlan): boolean {
    const sizeMiB = state.approximateSizeMiB
    const targetStores = [...voters, ...learners]
    const currentStores = storeIds(state.region.peers)
    return (
      targetStores.every(
        (id) => currentStores.includes(id) || this.#view.isWithinStoreLimit(id, 'add-peer', sizeMiB),
      ) &&
      // The remove-peer limit applies only to stores that are up.
      currentStores.every(
        (id) =>
          targetStores.includes(id) ||
          this.#view.store(id)?.state !== 'Up' ||
          this.#view.isWithinStoreLimit(id, 'remove-peer', sizeMiB),
      )
    )
  }

  #consumeStoreLimits(operator: Operator, now: Instant): void {
    const { gained, lost } = operator.pendingPeerChanges()
    const consume = (id: StoreId, limitType: StoreLimitType) => {
      this.#limits.take(id, limitType, operator.sizeMiB, now)
      this.#storeLimitCostCounter.add(storeLimitCost(operator.sizeMiB), id.toString(), limitType)
    }
    for (const id of gained) consume(id, 'add-peer')
    for (const id of lost) consume(id, 'remove-peer')
  }

  #send(operator: Operator): void {
    if (!operator.isRunning) return
    const command = operator.nextCommand(this.#deps.clock.now())
    if (command !== undefined) this.streams.send(command)
  }
}

/** A plan that leaves the peers as they are. */
function baseAdminPlan(state: RegionState): Omit<OperatorPlan, 'desc'> {
  return { kind: 'admin', state, ...placementOf(state), leaderCandidateIds: [] }
}
