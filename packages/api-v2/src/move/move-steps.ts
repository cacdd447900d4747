import { checkArgument, emptyBytes, fromHex, is, type RequestRange, type StoreId } from '@stratakv/core'
import { KeyRangeSet } from './key-range-set.ts'
import { type MovePhase, type MoveState, movePhaseCheck, moveStateCheck, type StoreReport } from './move-record.ts'

/** What the stores of a cluster have said about the move. */
export interface MoveView {
  readonly state: MoveState
  /** All stores that may serve requests, read after `state`. */
  readonly storeIds: readonly StoreId[]
  readonly reports: ReadonlyMap<StoreId, StoreReport>
}

const allKeys: RequestRange = { start: emptyBytes, end: emptyBytes }

/** The stores that do not obey the present step yet. */
export function lateStores(view: MoveView): readonly StoreId[] {
  checkArgument('view', view, is.anyObject)
  const { state, storeIds, reports } = view
  return storeIds.filter((id) => reports.get(id)?.step !== state.step)
}

/** The keys whose work for the present step is not done yet. */
export function openRanges(view: MoveView): readonly RequestRange[] {
  checkArgument('view', view, is.anyObject)
  const { state, reports } = view
  const done = new KeyRangeSet()
  for (const report of reports.values()) {
    if (report.step !== state.step) continue
    for (const [start, end] of report.done) done.add({ start: fromHex(start), end: fromHex(end) })
  }
  return done.gaps(allKeys)
}

/** Phases that end by themselves when their work is done, and what follows. */
const successors: Partial<Record<MovePhase, MovePhase>> = {
  preparing: 'copying',
  stopping: 'committed',
  committed: 'finished',
  returning: 'none',
}

/**
 * The next state, if the present step is over. Any store may write it: the placement driver takes only one change of the state that was read.
 */
export function nextState(view: MoveView): MoveState | undefined {
  checkArgument('view', view, is.anyObject)
  if (view.state.phase === 'preparing') {
    const keys = [...view.reports.values()].flatMap(({ step, obstacles }) =>
      step === view.state.step ? obstacles : [],
    )
    // Not through `returning`: there are no copies yet, and what lies in their place belongs to a client.
    if (keys.length > 0) return enter(view.state, 'none', `API V2 has no place for key ${keys.join(', ')}`)
  }
  const phase = successors[view.state.phase]
  if (phase === undefined || lateStores(view).length > 0 || openRanges(view).length > 0) return undefined
  return enter(view.state, phase)
}

/** The state after `state`, in another phase. */
export function enter(state: MoveState, phase: MovePhase, note?: string): MoveState {
  checkArgument('state', state, moveStateCheck)
  checkArgument('phase', phase, movePhaseCheck)
  if (note !== undefined) checkArgument('note', note, is.string)
  const move = phase === 'preparing' ? state.move + 1 : state.move
  return { phase, step: state.step + 1, move, ...(note === undefined ? {} : { note }) }
}

/** For this time no raw request of API V1 may have come before a commit. */
export const minQuietSeconds = 10

/** What speaks against a commit and does not pass by waiting, for people: clients of API V1, and keys that cannot be moved. */
export function lastingObstacles(view: MoveView): readonly string[] {
  checkArgument('view', view, is.anyObject)
  const { storeIds, reports } = view
  const obstacles: string[] = []
  for (const [id, report] of reports) {
    if (!storeIds.includes(id)) continue
    for (const { address, silentSeconds } of report.v1Callers) {
      if (silentSeconds < minQuietSeconds) {
        obstacles.push(`${address} sent a request of API V1 to store ${id}, ${silentSeconds} s ago`)
      }
    }
    for (const key of report.obstacles) obstacles.push(`key ${key} cannot be moved`)
  }
  return obstacles
}

/** What speaks against a commit now, for people. Empty: nothing. */
export function commitObstacles(view: MoveView): readonly string[] {
  checkArgument('view', view, is.anyObject)
  const { state, storeIds, reports } = view
  if (state.phase !== 'copying') return [`the move is not at the phase copying, but at ${state.phase}`]
  const late = lateStores(view)
  if (late.length > 0) return late.map((id) => `store ${id} has not answered`)
  const obstacles = [...lastingObstacles(view)]
  for (const [id, { watchedSeconds }] of reports) {
    if (storeIds.includes(id) && watchedSeconds < minQuietSeconds) {
      obstacles.push(`store ${id} has watched for requests of API V1 for ${watchedSeconds} s only`)
    }
  }
  if (openRanges(view).length > 0) obstacles.push('not all keys are copied')
  return obstacles
}
