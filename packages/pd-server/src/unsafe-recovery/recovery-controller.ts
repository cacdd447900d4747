import type { Clock, Instant, PeerReport, RecoveryPlan, Region, StoreId, StoreReport } from '@stratakv/core'
import { checkArgument, is, toHex } from '@stratakv/core/internal'
import type { RegionLookup } from '@stratakv/pd-scheduler'
import { PdRequestError } from '../pd-request-error.ts'
import { analyzeReports, type Hole, nextStage, overlaps, type Survivors } from './recovery-planner.ts'

export interface UnsafeRecoveryDeps {
  readonly clock: Clock
  readonly regions: RegionLookup
  /** All registered stores, including tombstones. */
  readonly stores: () => readonly { readonly id: StoreId; readonly state: 'reachable' | 'unreachable' | 'tombstone' }[]
  /** Durably makes the stores tombstones that can never rejoin. */
  readonly buryStores: (ids: readonly StoreId[]) => Promise<void>
  readonly allocateIds: (count: number) => Promise<number>
  /** Durably puts the regions into the cache, even if it has newer versions from the failed stores. */
  readonly replaceRegions: (regions: readonly Region[]) => Promise<void>
}

export interface UnsafeRecoveryOptions {
  readonly timeoutMs: number
  /** Only collects reports and describes what a recovery would do. */
  readonly isDryRun: boolean
}

/** One entry of a recovery's progress log, as in the response of `pd-ctl unsafe remove-failed-stores show`. */
export interface RecoveryOutput {
  readonly info: string
  /** Unix ms. */
  readonly timeMs: number
  /** What each store does in this stage, by `store ID`. The summary of a dry run has `changes` and `losses` instead. */
  readonly actions?: Readonly<Record<string, readonly string[]>>
  readonly details?: readonly string[]
}

type StorePlan = Omit<RecoveryPlan, 'step'>

interface Run extends UnsafeRecoveryOptions {
  readonly failedStores: readonly StoreId[]
  readonly survivors: readonly StoreId[]
  readonly deadline: Instant
  isStarted: boolean
  step: bigint
  plans: ReadonlyMap<StoreId, StorePlan>
  readonly reports: Map<StoreId, readonly PeerReport[]>
  lastActionAt: Instant
  /** The holes in the previous round of reports. */
  lastHoles: string
  readonly createdRegions: string[]
}

const optionsCheck = is.object<UnsafeRecoveryOptions>({ timeoutMs: is.number(1), isDryRun: is.boolean })
const emptyPlan: StorePlan = { demotes: [], tombstones: [], creates: [] }
/** How long replicas get to catch up or to elect a leader by themselves. It exceeds TiKV's longest election timeout. */
const settleMs = 30_000
/** Limits of the progress log. The oldest entries after the first two are dropped. */
const maxOutputCount = 200
const maxListedCount = 1000
const maxListedRegionCount = 20

/**
 * Online unsafe recovery: makes regions available again after a majority of their replicas is lost for good. In each
 * round, every surviving store executes a plan and reports all its replicas, and the next plan is derived only from
 * those reports. A recovery that was interrupted, for example by a PD leader change, can therefore be started again.
 */
export class UnsafeRecoveryController {
  readonly #deps: UnsafeRecoveryDeps
  #run: Run | undefined
  #output: RecoveryOutput[] = []
  #lastStep = 0n
  #onStart = () => {}

  constructor(deps: UnsafeRecoveryDeps) {
    this.#deps = deps
  }

  /** Sets the function that is called when a recovery starts, unless it is a dry run. @internal */
  watchStart(onStart: () => void): void {
    this.#onStart = onStart
  }

  /** True while a recovery other than a dry run is in progress. Scheduling and splits are paused meanwhile. */
  get isRunning(): boolean {
    return this.#current?.isDryRun === false
  }

  get #current(): Run | undefined {
    if (this.#run !== undefined && this.#deps.clock.now() > this.#run.deadline)
      this.#fail(`it did not finish within ${this.#run.timeoutMs / 1000} s`, this.#waitingFor(this.#run))
    return this.#run
  }

  /**
   * Starts a recovery, which continues with the store heartbeats. Nothing changes until all other stores have reported.
   * @throws PD_UNSAFE_RECOVERY if a recovery is running, one of the stores is up, or no store would remain
   */
  start(failedStores: readonly StoreId[], options: UnsafeRecoveryOptions): void {
    checkArgument('failedStores', failedStores, is.arrayOf(is.unsigned))
    checkArgument('options', options, optionsCheck)

    const { clock, stores } = this.#deps
    if (this.isRunning) throw new PdRequestError('PD_UNSAFE_RECOVERY', 'unsafe recovery is running')
    if (failedStores.length === 0) throw new PdRequestError('PD_UNSAFE_RECOVERY', 'no store specified')
    const alive = stores().find(({ id, state }) => failedStores.includes(id) && state === 'reachable')
    if (alive !== undefined) throw new PdRequestError('PD_UNSAFE_RECOVERY', `store ${alive.id} is up and connected`)
    const survivors = stores().flatMap(({ id, state }) =>
      state === 'tombstone' || failedStores.includes(id) ? [] : id,
    )
    if (survivors.length === 0)
      throw new PdRequestError('PD_UNSAFE_RECOVERY', 'no store would remain: start a surviving store first')

    const now = clock.now()
    this.#run = {
      ...options,
      failedStores: [...new Set(failedStores)],
      survivors,
      deadline: now + options.timeoutMs,
      isStarted: false,
      step: this.#nextStep(),
      plans: new Map(),
      reports: new Map(),
      lastActionAt: now,
      lastHoles: '',
      createdRegions: [],
    }
    this.#output = []
    this.#log({ info: `Unsafe recovery enters collect report stage: failed stores ${failedStores.join(', ')}` })
    if (!options.isDryRun) this.#onStart()
  }

  /** The progress log of the current or last recovery since this PD became the leader. */
  show(): readonly RecoveryOutput[] {
    const run = this.#current
    const timeMs = this.#deps.clock.unixMs()
    if (run === undefined) return this.#output.length > 0 ? this.#output : [{ info: 'No on-going recovery.', timeMs }]
    const info = `Collecting reports from alive stores(${run.reports.size}/${run.survivors.length})`
    return [...this.#output, { info, timeMs, details: this.#waitingFor(run) }]
  }

  /** Handles a store heartbeat. Resolves to the plan that the store has yet to execute, if any. */
  async onHeartbeat(storeId: StoreId, report: StoreReport | undefined): Promise<RecoveryPlan | undefined> {
    const run = this.#current
    if (run === undefined) return undefined
    if (run.failedStores.includes(storeId)) this.#fail(`store ${storeId} has sent a heartbeat, so it has not failed`)
    if (!run.survivors.includes(storeId)) return undefined
    if (report?.step === run.step && !run.reports.has(storeId)) {
      run.reports.set(storeId, report.peers)
      if (run.reports.size === run.survivors.length)
        await this.#advance(run).catch((error: Error) => this.#run === run && this.#fail(error.message))
    }
    if (this.#run !== run || run.reports.has(storeId)) return undefined
    return { ...(run.plans.get(storeId) ?? emptyPlan), step: run.step }
  }

  /** Runs when all reports are in. No report is accepted until it starts the next round. */
  async #advance(run: Run): Promise<void> {
    const mayWait = this.#deps.clock.now() - run.lastActionAt < settleMs
    const survivors = analyzeReports(run.reports, (region) => !mayWait && !this.#hasLeader(run, region))
    const plans = run.isStarted ? await this.#plan(run, survivors, mayWait) : await this.#begin(run, survivors)
    if (plans === undefined) return
    Object.assign(run, { plans, step: this.#nextStep(), lastHoles: survivors.holes.map(formatRange).join() })
    run.reports.clear()
  }

  /** Validates the store ids against the first reports, and makes the survivors ignore the failed stores. */
  async #begin(run: Run, survivors: Survivors): Promise<Map<StoreId, StorePlan> | undefined> {
    const { stores, buryStores, clock } = this.#deps
    const registered = new Set(stores().map(({ id }) => id))
    const withPeers = new Set(survivors.regions.flatMap(({ peers }) => peers.map(({ storeId }) => storeId)))
    const unknown = run.failedStores.find((id) => !registered.has(id) && !withPeers.has(id))
    if (unknown !== undefined) throw new PdRequestError('PD_UNSAFE_RECOVERY', `store ${unknown} doesn't exist`)
    // A rebuilt PD knows only the stores that have registered since.
    const unlisted = [...withPeers].filter((id) => !registered.has(id) && !run.failedStores.includes(id))
    if (unlisted.length > 0) {
      throw new PdRequestError(
        'PD_UNSAFE_RECOVERY',
        `stores ${unlisted.join(', ')} have replicas but are not registered: start them, or list them as failed`,
      )
    }
    const actions = this.#describe(run, survivors)
    if (run.isDryRun) return this.#finish({ info: 'Dry run finished: nothing was changed', actions })
    await buryStores(run.failedStores)
    this.#log({ info: `Stores ${run.failedStores.join(', ')} are now tombstones`, actions })
    Object.assign(run, { isStarted: true, lastActionAt: clock.now() })
    return this.#forcePlans(run, [])
  }

  async #plan(run: Run, survivors: Survivors, mayWait: boolean): Promise<Map<StoreId, StorePlan> | undefined> {
    const stage = nextStage(survivors, mayWait)
    if (stage.type === 'wait') return this.#forcePlans(run, [])
    if (stage.type === 'done') return this.#waitForLeaders(run, survivors.regions)

    if (stage.type === 'create empty region') {
      // The reports are not simultaneous, so a replica that was moving between two stores can be missing from one round.
      if (stage.holes.map(formatRange).join() !== run.lastHoles) return new Map()
      const actions = await this.#newRegions(run, stage.holes)
      const describe = ({ region }: (typeof actions)[number]) => `region ${region.id} ${formatRange(region)}`
      run.createdRegions.push(...actions.map(describe))
      return this.#dispatch(run, stage.type, actions, describe, (own) => ({ creates: own.map(({ region }) => region) }))
    }

    if (stage.type === 'demote failed voter') {
      const { type, actions } = stage
      const describe = ({ regionId, peers }: (typeof actions)[number]) =>
        `region ${regionId} removes its peers on stores ${peers.map(({ storeId }) => storeId).join(', ')}`
      return this.#dispatch(run, type, actions, describe, (own) => ({
        demotes: own.map(({ regionId, peers }) => ({ regionId, peers })),
      }))
    }

    const { type, actions } = stage
    const plans = this.#dispatch(
      run,
      type,
      actions,
      ({ region }) => `region ${region.id}`,
      (own) => ({ tombstones: own.map(({ region }) => region.id) }),
    )
    return type === 'tombstone' ? plans : this.#forcePlans(run, actions)
  }

  /** Every store gets a plan, because forced leaders return to normal after any other kind of plan. */
  #forcePlans(run: Run, leaders: readonly { storeId: StoreId; region: Region }[]): Map<StoreId, StorePlan> {
    return new Map(
      run.survivors.map((id) => {
        const regionIds = leaders.filter(({ storeId }) => storeId === id).map(({ region }) => region.id)
        return [id, { ...emptyPlan, forceLeader: { failedStores: run.failedStores, regionIds } }]
      }),
    )
  }

  #dispatch<Action extends { readonly storeId: StoreId }>(
    run: Run,
    stage: string,
    actions: readonly Action[],
    describe: (action: Action) => string,
    toPlan: (actionsOfStore: readonly Action[]) => Partial<StorePlan>,
  ): Map<StoreId, StorePlan> {
    run.lastActionAt = this.#deps.clock.now()
    const byStore = run.survivors
      .map((id) => [id, actions.filter(({ storeId }) => storeId === id)] as const)
      .filter(([, own]) => own.length > 0)
    this.#log({
      info: `Unsafe recovery enters ${stage} stage`,
      actions: Object.fromEntries(byStore.map(([id, own]) => [`store ${id}`, truncate(own.map(describe))])),
    })
    return new Map(byStore.map(([id, own]) => [id, { ...emptyPlan, ...toPlan(own) }]))
  }

  /** Spreads the new regions over the stores that have no replica in their range. */
  async #newRegions(run: Run, holes: readonly Hole[]): Promise<{ storeId: StoreId; region: Region }[]> {
    const firstId = await this.#deps.allocateIds(2 * holes.length)
    return holes.map((hole, index) => {
      const stores = run.survivors.filter((id) => !run.reports.get(id)!.some(({ region }) => overlaps(region, hole)))
      const storeId = stores[index % stores.length]
      if (storeId === undefined)
        throw new PdRequestError('PD_UNSAFE_RECOVERY', `every store has a lagging replica in ${formatRange(hole)}`)
      const id = firstId + 2 * index
      const peers = [{ id: id + 1, storeId, role: 'voter' } as const]
      return { storeId, region: { id, ...hole, epoch: { version: 1, confVer: 1 }, peers } }
    })
  }

  /** Finishes once every region has a leader. Stores send their region heartbeats after each empty plan. */
  async #waitForLeaders(run: Run, regions: readonly Region[]): Promise<Map<StoreId, StorePlan> | undefined> {
    const leaderless = regions.filter((region) => !this.#hasLeader(run, region))
    if (leaderless.length > 0) {
      await this.#deps.replaceRegions(leaderless)
      return new Map()
    }
    const details = run.createdRegions.map((text) => `Created empty ${text}`)
    return this.#finish({ info: 'Unsafe recovery finished', details: truncate(details) })
  }

  #hasLeader({ survivors }: Run, { id, epoch }: Region): boolean {
    const cached = this.#deps.regions.byId(id)
    if (cached?.leader === undefined || !survivors.includes(cached.leader.storeId)) return false
    return cached.region.epoch.version === epoch.version && cached.region.epoch.confVer === epoch.confVer
  }

  /** What the recovery will change, and what may be lost. */
  #describe(
    run: Run,
    { regions, unavailable, holes, lagging, outdated }: Survivors,
  ): Record<'changes' | 'losses', string[]> {
    const isBehind = ({ startKey, endKey, epoch }: Region) =>
      this.#deps.regions.scan(startKey, endKey, 0).some(({ region }) => region.epoch.version > epoch.version)
    const lostRanges = holes.map((hole) => {
      const copies = [...lagging, ...outdated].filter(({ region, hasData }) => hasData && overlaps(region, hole))
      const stores = [...new Set(copies.map(({ storeId }) => storeId))].join(', ')
      const advice = stores && ` Stores ${stores} have an outdated copy, which may be deleted: export them first.`
      return `All data in ${formatRange(hole)}: no current replica survives, so it becomes an empty region.${advice}`
    })

    const recovered = unavailable.map(({ region, leader: { storeId, lastIndex, appliedIndex } }) => {
      const entries = `applied index ${appliedIndex}, ${lastIndex - appliedIndex} more entries will be committed`
      return `Region ${region.id} ${formatRange(region)} continues from store ${storeId}: ${entries}.`
    })
    const behind = unavailable
      .filter(({ region }) => isBehind(region))
      .map(({ region }) => `Recent writes to ${formatRange(region)}: its replica has missed a split or merge.`)
    const risk = `In ${unavailable.length} regions, the writes that reached only the failed stores, even acknowledged ones. A transaction may be partly lost.`

    return {
      changes: [
        `Stores ${run.failedStores.join(', ')} are removed for good and can never rejoin.`,
        `${unavailable.length} of ${regions.length} regions have lost their quorum and continue from a surviving replica.`,
        ...truncate(recovered, maxListedRegionCount),
      ],
      losses: [...truncate(lostRanges), ...(unavailable.length > 0 ? [risk] : []), ...truncate(behind)],
    }
  }

  #waitingFor({ survivors, reports }: Run): string[] {
    const missing = survivors.filter((id) => !reports.has(id))
    return missing.length === 0 ? [] : [`Stores that have not reported to PD: ${missing.join(', ')}`]
  }

  /** Steps increase across PD leader changes, so that no store mistakes a plan for one that it has executed. */
  #nextStep(): bigint {
    const fromClock = BigInt(Math.floor(this.#deps.clock.unixMs())) * 1000n
    this.#lastStep = fromClock > this.#lastStep ? fromClock : this.#lastStep + 1n
    return this.#lastStep
  }

  #fail(reason: string, details: readonly string[] = []): void {
    this.#finish({ info: `Unsafe recovery failed: ${reason}`, details })
  }

  #finish(output: Omit<RecoveryOutput, 'timeMs'>): undefined {
    this.#run = undefined
    this.#log(output)
    return undefined
  }

  #log(output: Omit<RecoveryOutput, 'timeMs'>): void {
    if (this.#output.length >= maxOutputCount) this.#output.splice(2, 1)
    this.#output.push({ ...output, timeMs: this.#deps.clock.unixMs() })
  }
}

function formatRange({ startKey, endKey }: Hole): string {
  return `[${toHex(startKey) || '-inf'}, ${toHex(endKey) || '+inf'})`
}

function truncate(lines: readonly string[], maxCount = maxListedCount): readonly string[] {
  const omitted = lines.length - maxCount
  return omitted > 0 ? [...lines.slice(0, maxCount), `and ${omitted} more`] : lines
}
