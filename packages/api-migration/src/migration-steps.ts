import type { MigrationPhase, MigrationState } from '@stratakv/api-v2'
import { emptyBytes, fromHex, type KeyRange, type StoreId } from '@stratakv/core'
import { KeyRangeSet } from './key-range-set.ts'
import type { StoreReport } from './migration-records.ts'

/** The migration state together with the reports of all stores. */
export interface MigrationView {
  readonly state: MigrationState
  /** All stores that may serve requests. This list must be fetched after `state`. */
  readonly storeIds: readonly StoreId[]
  readonly reports: ReadonlyMap<StoreId, StoreReport>
}

const allKeys: KeyRange = { start: emptyBytes, end: emptyBytes }

/** Returns the stores that have not applied the current step yet. */
export function laggingStores(view: MigrationView): readonly StoreId[] {
  const { state, storeIds, reports } = view
  return storeIds.filter((id) => reports.get(id)?.step !== state.step)
}

/** Returns the key ranges that are not yet complete for the current step. */
export function pendingRanges(view: MigrationView): readonly KeyRange[] {
  const { state, reports } = view
  const done = new KeyRangeSet()
  for (const report of reports.values()) {
    if (report.step !== state.step) continue
    for (const [start, end] of report.done) done.add({ start: fromHex(start), end: fromHex(end) })
  }
  return done.gaps(allKeys)
}

/** The phases that advance automatically once their work is done, and their successors. */
const successors: Partial<Record<MigrationPhase, MigrationPhase>> = {
  preparing: 'copying',
  stopping: 'committed',
  committed: 'finished',
  returning: 'none',
}

/**
 * Returns the next state if the current step is complete. Any store may write it to PD; the write is a
 * compare-and-swap, so only one store succeeds.
 */
export function nextState(view: MigrationView): MigrationState | undefined {
  if (view.state.phase === 'preparing') {
    const keys = [...view.reports.values()].flatMap(({ step, obstacles }) =>
      step === view.state.step ? obstacles : [],
    )
    // Abort straight to `none`, without the `returning` phase, which deletes the V2 copies. No copies exist yet, so
    // any keys in the target range are client data.
    if (keys.length > 0) return enterPhase(view.state, 'none', `cannot migrate key ${keys.join(', ')} to API V2`)
  }
  const phase = successors[view.state.phase]
  if (phase === undefined || laggingStores(view).length > 0 || pendingRanges(view).length > 0) return undefined
  return enterPhase(view.state, phase)
}

/** Returns the state that follows `state` when the migration enters `phase`. */
export function enterPhase(state: MigrationState, phase: MigrationPhase, note?: string): MigrationState {
  const move = phase === 'preparing' ? state.move + 1 : state.move
  return { phase, step: state.step + 1, move, ...(note === undefined ? {} : { note }) }
}

/** A commit requires that no API V1 raw request has arrived for this long. */
const minV1IdleSeconds = 10

/**
 * Describes the commit blockers that need user action: active API V1 clients, and keys that cannot be migrated.
 */
export function persistentBlockers(view: MigrationView): readonly string[] {
  const { storeIds, reports } = view
  const blockers: string[] = []
  for (const [id, report] of reports) {
    if (!storeIds.includes(id)) continue
    for (const { address, silentSeconds } of report.v1Callers) {
      if (silentSeconds < minV1IdleSeconds) {
        blockers.push(`${address} sent an API V1 request to store ${id}, ${silentSeconds} s ago`)
      }
    }
    for (const key of report.obstacles) blockers.push(`key ${key} cannot be migrated`)
  }
  return blockers
}

/** Describes everything that currently blocks a commit. Empty if the migration can be committed. */
export function commitBlockers(view: MigrationView): readonly string[] {
  const { state, storeIds, reports } = view
  if (state.phase !== 'copying')
    return [`the migration is in phase ${state.phase}, but a commit requires phase copying`]
  const lagging = laggingStores(view)
  if (lagging.length > 0) return lagging.map((id) => `store ${id} has not reported yet`)
  const blockers = [...persistentBlockers(view)]
  for (const [id, { watchedSeconds }] of reports) {
    if (storeIds.includes(id) && watchedSeconds < minV1IdleSeconds) {
      blockers.push(`store ${id} has monitored API V1 requests for only ${watchedSeconds} s`)
    }
  }
  if (pendingRanges(view).length > 0) blockers.push('not all keys are copied')
  return blockers
}
