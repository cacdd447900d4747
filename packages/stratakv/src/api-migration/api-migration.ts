import {
  commitObstacles,
  enter,
  lastingObstacles,
  lateStores,
  type MovePhase,
  type MoveState,
  type MoveView,
  moveRecordPrefix,
  moveStateName,
  noMove,
  openRanges,
  readMoveState,
  reportingStore,
  type StoreReport,
  storeReportName,
} from '@stratakv/api-v2'
import { type Clock, type ClusterRecords, type PlacementDriver, type StoreId, StrataError, sleep } from '@stratakv/core'

/** The requested migration operation is not allowed in the current state. */
export class MigrationRefusedError extends StrataError {
  readonly code = 'MIGRATION_REFUSED'
  readonly reasons: readonly string[]
  constructor(what: string, reasons: readonly string[]) {
    super(`${what}:${reasons.map((reason) => `\n  ${reason}`).join('')}`)
    this.reasons = reasons
  }
}

export interface ApiMigrationDeps {
  readonly clock: Clock
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
  /** Enables or disables the rule that keeps regions from spanning the boundaries of the API V2 key ranges. */
  readonly keepBorders: (isKept: boolean) => Promise<void>
  readonly onProgress: (text: string) => void
}

/** How often the migration state is polled while waiting. */
const pollMs = 300

/**
 * Drives and monitors a cluster's migration from API V1 to API V2. The stores do all the work, so the command can be
 * interrupted and restarted at any time.
 */
export class ApiMigration {
  readonly #deps: ApiMigrationDeps

  constructor(deps: ApiMigrationDeps) {
    this.#deps = deps
  }

  async view(): Promise<MoveView> {
    const { records, placementDriver } = this.#deps
    const found = await records.read(moveRecordPrefix)
    const text = found.find(({ name }) => name === moveStateName)?.text
    const state = text === undefined ? noMove : readMoveState(text)
    const reports = new Map<StoreId, StoreReport>()
    for (const record of found) {
      const id = reportingStore(record.name)
      if (id !== undefined) reports.set(id, JSON.parse(record.text))
    }
    const storeIds = (await placementDriver.stores({ includeTombstones: false })).map(({ id }) => id)
    return { state, storeIds, reports }
  }

  /** Starts or resumes the migration. Resolves once both V1 and V2 clients are served. @throws MigrationRefusedError */
  async begin(signal?: AbortSignal): Promise<void> {
    const { state } = await this.view()
    if (state.phase === 'none') {
      await this.#deps.keepBorders(true)
      await this.#change('none', 'preparing')
    }
    const reached = await this.#awaitPhase(['copying', 'stopping', 'committed', 'finished', 'none'], signal)
    if (reached.phase === 'none') {
      await this.#deps.keepBorders(false)
      throw new MigrationRefusedError('the migration did not start', [reached.note ?? 'it was rolled back'])
    }
    // A store that has not seen the new phase yet would reject API V2 clients.
    while (lateStores(await this.view()).length > 0) await this.#wait(signal)
  }

  /** Resolves when every key has been copied. */
  async awaitCopied(signal?: AbortSignal): Promise<void> {
    for (;;) {
      const view = await this.view()
      const isCopied = view.state.phase === 'copying' && lateStores(view).length === 0 && openRanges(view).length === 0
      if (isCopied || isOver(view.state)) return
      this.#tell(view)
      await this.#wait(signal)
    }
  }

  /**
   * Makes the API V2 data authoritative. Resolves on commit; the old data is removed afterwards.
   * @throws MigrationRefusedError listing the blockers, including the addresses of clients that still use API V1
   */
  async commit(signal?: AbortSignal): Promise<void> {
    let view = await this.view()
    while (view.state.phase === 'copying') {
      // Fail early on blockers that copying, which can take hours, will not resolve.
      refuseCommit(lastingObstacles(view))
      // A store that restarts verifies its keys again.
      await this.awaitCopied(signal)
      await this.#awaitReports(signal)
      view = await this.view()
      if (openRanges(view).length === 0) break
    }
    if (isOver(view.state)) return
    if (view.state.phase !== 'stopping') {
      refuseCommit(commitObstacles(view))
      await this.#change('copying', 'stopping')
    }
    const state = await this.#awaitPhase(['committed', 'finished', 'copying', 'returning', 'none'], signal)
    if (!isOver(state))
      throw new MigrationRefusedError('the migration was not committed', [state.note ?? 'it was rolled back'])
  }

  /** Resolves when the old data is removed. */
  async awaitFinished(signal?: AbortSignal): Promise<void> {
    await this.#awaitPhase(['finished'], signal)
  }

  /** Rolls the migration back. Resolves when the copies are removed. @throws MigrationRefusedError after a commit */
  async rollBack(signal?: AbortSignal): Promise<void> {
    const { state } = await this.view()
    if (isOver(state)) {
      throw new MigrationRefusedError('cannot roll back the migration', ['it is already committed'])
    }
    // No copies exist until the key check has passed, so any data in the target range belongs to a client.
    if (state.phase === 'preparing') await this.#change('preparing', 'none')
    else if (state.phase !== 'none' && state.phase !== 'returning') await this.#change(state.phase, 'returning')
    await this.#awaitPhase(['none'], signal)
    await this.#deps.keepBorders(false)
  }

  /**
   * Resolves when every store has sent a fresh report. The last report of an unreachable store still says that its keys
   * are copied, and committing on that basis would leave raw requests blocked on that store.
   */
  async #awaitReports(signal: AbortSignal | undefined): Promise<void> {
    const { records } = this.#deps
    const revisions = async () => new Map((await records.read(moveRecordPrefix)).map((one) => [one.name, one.revision]))
    const before = await revisions()
    for (;;) {
      const now = await revisions()
      const { state, storeIds } = await this.view()
      const silent = storeIds.filter((id) => now.get(storeReportName(id)) === before.get(storeReportName(id)))
      if (state.phase !== 'copying' || silent.length === 0) return
      this.#deps.onProgress(`${state.phase}, waiting for store ${silent.join(', ')}`)
      await this.#wait(signal)
    }
  }

  /** @throws MigrationRefusedError if the migration is in a different phase or is changed concurrently */
  async #change(from: MovePhase, to: MovePhase): Promise<void> {
    const { records } = this.#deps
    const found = (await records.read(moveStateName)).find(({ name }) => name === moveStateName)
    const state = found === undefined ? noMove : readMoveState(found.text)
    const isChanged =
      state.phase === from &&
      (await records.replace(moveStateName, found?.revision ?? 0, JSON.stringify(enter(state, to))))
    // The update may have been applied even though its response was lost.
    if (!isChanged && (await this.view()).state.phase !== to) {
      throw new MigrationRefusedError('the migration state changed concurrently', ['run the command again'])
    }
  }

  async #awaitPhase(phases: readonly MovePhase[], signal: AbortSignal | undefined): Promise<MoveState> {
    for (;;) {
      const view = await this.view()
      if (phases.includes(view.state.phase)) return view.state
      this.#tell(view)
      await this.#wait(signal)
    }
  }

  async #wait(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    await sleep(this.#deps.clock, pollMs)
  }

  #tell(view: MoveView): void {
    const { state, reports } = view
    const late = lateStores(view)
    const present = [...reports.values()].filter(({ step }) => step === state.step)
    const sum = (field: 'comparedCount' | 'waitingCount') => present.reduce((total, report) => total + report[field], 0)
    const waits = late.length > 0 ? `, waiting for store ${late.join(', ')}` : ''
    const counts =
      state.phase === 'copying'
        ? `: ${sum('comparedCount')} keys compared, ${sum('waitingCount')} to be copied again`
        : ''
    this.#deps.onProgress(`${state.phase}${counts}${waits}`)
  }
}

/** @throws MigrationRefusedError if there are blockers */
function refuseCommit(obstacles: readonly string[]): void {
  if (obstacles.length > 0) throw new MigrationRefusedError('cannot commit the migration yet', obstacles)
}

function isOver({ phase }: MoveState): boolean {
  return phase === 'committed' || phase === 'finished'
}
