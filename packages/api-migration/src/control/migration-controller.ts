import { type MigrationPhase, type MigrationState, migrationStateName, parseMigrationState } from '@stratakv/api-v2'
import {
  type Clock,
  type ClusterRecords,
  checkArgument,
  is,
  type PlacementDriver,
  type StoreId,
  StrataError,
  sleep,
} from '@stratakv/core'
import {
  describeStoresWithoutModule,
  initialMigrationState,
  migrationRecordPrefix,
  type StoreReport,
  storeIdOfReport,
  storeReportName,
} from '../migration-records.ts'
import {
  commitBlockers,
  enterPhase,
  laggingStores,
  type MigrationView,
  pendingRanges,
  persistentBlockers,
} from '../migration-steps.ts'

/** The requested migration operation is not allowed in the current state. */
export class MigrationRejectedError extends StrataError {
  readonly code = 'MIGRATION_REJECTED'
  readonly reasons: readonly string[]
  constructor(summary: string, reasons: readonly string[]) {
    super(`${summary}:${reasons.map((reason) => `\n  ${reason}`).join('')}`)
    this.reasons = reasons
  }
}

/** What a controller needs to reach the cluster. The caller closes the connections. */
export interface MigrationControllerDeps {
  readonly clock: Clock
  /** `PdClient.records`, or `node.store.records`. */
  readonly records: ClusterRecords
  readonly placementDriver: Pick<PlacementDriver, 'stores'>
  /** Adds or removes the region label rule that keeps regions from spanning the boundaries of the API V2 key ranges. */
  readonly enforceBoundaries: (isEnforced: boolean) => Promise<void>
  /** Receives one line of text for each poll while the controller waits. */
  readonly onProgress: (text: string) => void
}

const depsCheck = is.having<MigrationControllerDeps>({
  clock: is.clock,
  records: is.implementing('ClusterRecords', 'read', 'replace'),
  placementDriver: is.implementing('PlacementDriver', 'stores'),
  enforceBoundaries: is.function,
  onProgress: is.function,
})

/** How often the migration state is polled while waiting. */
const pollIntervalMs = 300

/**
 * Drives and monitors a cluster's migration from API V1 to API V2. The stores do all the work, so the controller can be
 * interrupted and restarted at any time.
 */
export class MigrationController {
  readonly #deps: MigrationControllerDeps

  constructor(deps: MigrationControllerDeps) {
    checkArgument('deps', deps, depsCheck)
    this.#deps = deps
  }

  /** Reads the migration state and the latest report of each store from PD. */
  async readStatus(): Promise<MigrationView> {
    const { records, placementDriver } = this.#deps
    const migrationRecords = await records.read(migrationRecordPrefix)
    const text = migrationRecords.find(({ name }) => name === migrationStateName)?.text
    const state = text === undefined ? initialMigrationState : parseMigrationState(text)
    const reports = new Map<StoreId, StoreReport>()
    for (const record of migrationRecords) {
      const id = storeIdOfReport(record.name)
      if (id !== undefined) reports.set(id, JSON.parse(record.text))
    }
    const storeIds = (await placementDriver.stores({ includeTombstones: false })).map(({ id }) => id)
    return { state, storeIds, reports }
  }

  /**
   * Checks that every store has the `api-migration` module, unless the migration is past `preparing`. Changes nothing.
   * @throws MigrationRejectedError naming each store that lacks it
   */
  async checkStores(): Promise<void> {
    const { phase } = (await this.readStatus()).state
    if (phase !== 'none' && phase !== 'preparing') return
    const reasons = await describeStoresWithoutModule(this.#deps.records, this.#deps.placementDriver)
    if (reasons.length === 0) return
    if (phase === 'preparing') reasons.push('or abort the migration with: stratakv migrate api-v2 rollback')
    throw new MigrationRejectedError(`the migration cannot ${phase === 'none' ? 'start' : 'continue'}`, reasons)
  }

  /**
   * Starts or resumes the migration. Resolves once both V1 and V2 clients are served.
   * @throws MigrationRejectedError if a store lacks the module, or a key cannot be migrated
   */
  async begin(signal?: AbortSignal): Promise<void> {
    await this.checkStores()
    const { state } = await this.readStatus()
    if (state.phase === 'none') {
      await this.#deps.enforceBoundaries(true)
      await this.#transition('none', 'preparing')
    }
    const reached = await this.#awaitPhase(['copying', 'stopping', 'committed', 'finished', 'none'], signal)
    if (reached.phase === 'none') {
      await this.#deps.enforceBoundaries(false)
      throw new MigrationRejectedError('the migration did not start', [reached.note ?? 'it was rolled back'])
    }
    // A store that has not seen the new phase yet would reject API V2 clients.
    while (laggingStores(await this.readStatus()).length > 0) await this.#wait(signal)
  }

  /** Resolves when every key has been copied. */
  async awaitCopied(signal?: AbortSignal): Promise<void> {
    for (;;) {
      const view = await this.readStatus()
      const isCopied =
        view.state.phase === 'copying' && laggingStores(view).length === 0 && pendingRanges(view).length === 0
      if (isCopied || isCommitted(view.state)) return
      this.#reportProgress(view)
      await this.#wait(signal)
    }
  }

  /**
   * Makes the API V2 data authoritative. Resolves once the migration is committed. The stores remove the API V1 data
   * afterwards.
   * @throws MigrationRejectedError listing the blockers, including the addresses of clients that still use API V1
   */
  async commit(signal?: AbortSignal): Promise<void> {
    let view = await this.readStatus()
    while (view.state.phase === 'copying') {
      // Copying can take hours, so fail now if there are blockers that will remain afterwards.
      throwIfBlocked(persistentBlockers(view))
      // A store that restarts verifies its keys again, so ranges that were already copied can become pending again.
      await this.awaitCopied(signal)
      await this.#awaitReports(signal)
      view = await this.readStatus()
      if (pendingRanges(view).length === 0) break
    }
    if (isCommitted(view.state)) return
    if (view.state.phase !== 'stopping') {
      throwIfBlocked(commitBlockers(view))
      await this.#transition('copying', 'stopping')
    }
    const state = await this.#awaitPhase(['committed', 'finished', 'copying', 'returning', 'none'], signal)
    if (!isCommitted(state))
      throw new MigrationRejectedError('the migration was not committed', [state.note ?? 'it was rolled back'])
  }

  /** Resolves when the API V1 data has been removed. */
  async awaitFinished(signal?: AbortSignal): Promise<void> {
    await this.#awaitPhase(['finished'], signal)
  }

  /**
   * Rolls the migration back. Resolves when the API V2 copies of the keys have been removed.
   * @throws MigrationRejectedError if the migration is already committed
   */
  async rollBack(signal?: AbortSignal): Promise<void> {
    const { state } = await this.readStatus()
    if (isCommitted(state)) {
      throw new MigrationRejectedError('cannot roll back the migration', ['it is already committed'])
    }
    // In the `preparing` phase the stores are still checking keys and have copied nothing. Skip the cleanup phase,
    // because any data in the API V2 key range was written by a client and must not be deleted.
    if (state.phase === 'preparing') await this.#transition('preparing', 'none')
    else if (state.phase !== 'none' && state.phase !== 'returning') await this.#transition(state.phase, 'returning')
    await this.#awaitPhase(['none'], signal)
    await this.#deps.enforceBoundaries(false)
  }

  /**
   * Resolves when every store has sent a new report, which proves that it is reachable. The last report of an
   * unreachable store still shows its keys as copied. Starting the commit based on that stale report would block raw
   * requests while the migration waits for the unreachable store.
   */
  async #awaitReports(signal: AbortSignal | undefined): Promise<void> {
    const { records } = this.#deps
    const revisions = async () =>
      new Map((await records.read(migrationRecordPrefix)).map((record) => [record.name, record.revision]))
    const before = await revisions()
    for (;;) {
      const current = await revisions()
      const { state, storeIds } = await this.readStatus()
      const pending = storeIds.filter((id) => current.get(storeReportName(id)) === before.get(storeReportName(id)))
      if (state.phase !== 'copying' || pending.length === 0) return
      this.#deps.onProgress(`${state.phase}, waiting for store ${pending.join(', ')}`)
      await this.#wait(signal)
    }
  }

  /** @throws MigrationRejectedError if the migration is in a different phase or is changed concurrently */
  async #transition(from: MigrationPhase, to: MigrationPhase): Promise<void> {
    const { records } = this.#deps
    const stateRecord = (await records.read(migrationStateName)).find(({ name }) => name === migrationStateName)
    const state = stateRecord === undefined ? initialMigrationState : parseMigrationState(stateRecord.text)
    const isUpdated =
      state.phase === from &&
      (await records.replace(migrationStateName, stateRecord?.revision ?? 0, JSON.stringify(enterPhase(state, to))))
    // The update may have been applied even though its response was lost.
    if (!isUpdated && (await this.readStatus()).state.phase !== to) {
      throw new MigrationRejectedError('the migration state changed concurrently', ['run the command again'])
    }
  }

  async #awaitPhase(phases: readonly MigrationPhase[], signal: AbortSignal | undefined): Promise<MigrationState> {
    for (;;) {
      const view = await this.readStatus()
      if (phases.includes(view.state.phase)) return view.state
      this.#reportProgress(view)
      await this.#wait(signal)
    }
  }

  async #wait(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    await sleep(this.#deps.clock, pollIntervalMs)
  }

  #reportProgress(view: MigrationView): void {
    const { state, reports } = view
    const lagging = laggingStores(view)
    const currentReports = [...reports.values()].filter(({ step }) => step === state.step)
    const sum = (field: 'comparedCount' | 'waitingCount') =>
      currentReports.reduce((total, report) => total + report[field], 0)
    const waitingFor = lagging.length > 0 ? `, waiting for store ${lagging.join(', ')}` : ''
    const counts =
      state.phase === 'copying'
        ? `: ${sum('comparedCount')} keys compared, ${sum('waitingCount')} to be copied again`
        : ''
    this.#deps.onProgress(`${state.phase}${counts}${waitingFor}`)
  }
}

/** @throws MigrationRejectedError if there are blockers */
function throwIfBlocked(blockers: readonly string[]): void {
  if (blockers.length > 0) throw new MigrationRejectedError('cannot commit the migration yet', blockers)
}

function isCommitted({ phase }: MigrationState): boolean {
  return phase === 'committed' || phase === 'finished'
}
