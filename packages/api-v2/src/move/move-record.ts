import { checkArgument, is, StrataError } from '@stratakv/core'

/**
 * How far the move of a cluster from API V1 to API V2 has come. Until `committed`, the data of API V1 is the truth and that of API V2 a copy.
 * - `none`: no move has begun, or the last one was taken back.
 * - `preparing`: the stores reject writes that could not be migrated, check the existing keys, and split regions around the place of the copies.
 * - `copying`: V1 and V2 clients work on the same keys. The stores keep the copies up to date.
 * - `stopping`: raw requests wait while the last changes are copied.
 * - `committed`: the data of API V2 is the truth. V1 clients are refused, and what is left of the old data is removed.
 * - `finished`: nothing of the old data is left.
 * - `returning`: V2 clients are refused, and the copies are removed.
 */
export type MovePhase = 'none' | 'preparing' | 'copying' | 'stopping' | 'committed' | 'finished' | 'returning'

const phases: readonly string[] = [
  'none',
  'preparing',
  'copying',
  'stopping',
  'committed',
  'finished',
  'returning',
] satisfies MovePhase[]

/** The state of the move, which all stores of a cluster follow. */
export interface MoveState {
  readonly phase: MovePhase
  /** Grows with each change of the phase. A store ignores a state with a lower step than it knows. */
  readonly step: number
  /** Number of the move. Requests that a store made for an earlier move are refused. */
  readonly move: number
  /** Why the last commit, or the migration itself, was given up. */
  readonly note?: string
}

/** The state of a cluster that has never been moved. */
export const noMove: MoveState = { phase: 'none', step: 0, move: 0 }

/** A client that has sent raw requests of API V1. */
export interface V1Caller {
  /** `host:port`, or `in-process` for calls within the process of the store. */
  readonly address: string
  /** Seconds since its last request, when the report was written. */
  readonly silentSeconds: number
}

/** What one store says about the move. */
export interface StoreReport {
  /**
   * The store obeys this step, and everything that it began under earlier steps has ended: requests, and its own work.
   */
  readonly step: number
  /**
   * Hex of start and end of the ranges whose work for this step is done. They stay done for the rest of the step, whoever leads the regions
   * later. Only at the phase `copying` they may be open again, because clients write meanwhile.
   */
  readonly done: readonly (readonly [start: string, end: string])[]
  /** The last raw clients of API V1, those with the latest requests first. */
  readonly v1Callers: readonly V1Caller[]
  /** For how long this store has watched for such clients. */
  readonly watchedSeconds: number
  /** Keys that this store has compared with their copies since it started. */
  readonly comparedCount: number
  /** Copies that it has written. */
  readonly copiedCount: number
  /** Keys that were written lately and have to be copied again. */
  readonly waitingCount: number
  /** Hex of some keys that cannot be moved. */
  readonly obstacles: readonly string[]
}

/** Where the placement driver keeps the state and the reports. */
export const moveRecordPrefix = '/stratakv/api-move/'
export const moveStateName = `${moveRecordPrefix}state`
const reportPrefix = `${moveRecordPrefix}stores/`

export const movePhaseCheck = is.keyOf<MovePhase>({
  none: true,
  preparing: true,
  copying: true,
  stopping: true,
  committed: true,
  finished: true,
  returning: true,
})
export const moveStateCheck = is.having<MoveState>({
  phase: movePhaseCheck,
  step: is.anyNumber,
  move: is.anyNumber,
  note: is.optional(is.string),
})

export function storeReportName(storeId: number): string {
  checkArgument('storeId', storeId, is.unsigned)
  return `${reportPrefix}${storeId}`
}

/** `undefined`: the record is no report. */
export function reportingStore(recordName: string): number | undefined {
  checkArgument('recordName', recordName, is.string)
  return recordName.startsWith(reportPrefix) ? Number(recordName.slice(reportPrefix.length)) : undefined
}

/** The record of the move is damaged, or was written by a newer version. */
export class MoveRecordError extends StrataError {
  readonly code = 'API_MOVE_RECORD'
  readonly text: string
  constructor(text: string, options?: ErrorOptions) {
    super(`the record ${moveStateName} at the placement driver is not readable: ${text}`, options)
    this.text = text
  }
}

/** @throws MoveRecordError */
export function readMoveState(text: string): MoveState {
  checkArgument('text', text, is.string)
  let state: Partial<MoveState> | null
  try {
    state = JSON.parse(text)
  } catch (cause) {
    throw new MoveRecordError(text, { cause })
  }
  const isWhole =
    phases.includes(state?.phase ?? '') && Number.isSafeInteger(state?.step) && Number.isSafeInteger(state?.move)
  if (!isWhole) throw new MoveRecordError(text)
  return state as MoveState
}
