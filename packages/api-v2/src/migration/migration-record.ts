import { checkArgument, is, StrataError } from '@stratakv/core'

/**
 * The phase of a cluster's migration from API V1 to API V2. Until `committed`, the V1 data is authoritative and the V2
 * data is a copy. These values are stored in PD.
 * - `none`: no migration has started, or the last one was rolled back.
 * - `preparing`: the stores reject writes that cannot be migrated, check the existing keys, and split regions around
 *   the target range.
 * - `copying`: V1 and V2 clients work on the same keys, and the stores keep the V2 copies up to date.
 * - `stopping`: raw requests are blocked while the last changes are copied.
 * - `committed`: the V2 data is authoritative. V1 clients are rejected, and the remaining V1 data is deleted.
 * - `finished`: all V1 data has been deleted.
 * - `returning`: the migration is being rolled back. V2 clients are rejected, and the copies are deleted.
 */
export type MigrationPhase = 'none' | 'preparing' | 'copying' | 'stopping' | 'committed' | 'finished' | 'returning'

const phases: readonly string[] = [
  'none',
  'preparing',
  'copying',
  'stopping',
  'committed',
  'finished',
  'returning',
] satisfies MigrationPhase[]

/** The migration state, which all stores of a cluster follow. Stored as JSON in PD. */
export interface MigrationState {
  readonly phase: MigrationPhase
  /**
   * The version of this state, incremented on each phase change. A store ignores a state whose step is lower than the
   * highest step that the store has seen.
   */
  readonly step: number
  /**
   * Sequence number of the migration, incremented each time a migration starts. Requests that a store created for an
   * earlier migration are rejected. The field name is part of the stored format.
   */
  readonly move: number
  /** The reason why the migration, or the last attempt to commit it, was aborted. */
  readonly note?: string
}

/** The state of a cluster that has never been migrated. */
export const initialMigrationState: MigrationState = { phase: 'none', step: 0, move: 0 }

/** The activity of a client that has sent API V1 raw requests. */
export interface V1ClientActivity {
  /** `host:port`, or `in-process` for calls within the process of the store. */
  readonly address: string
  /** The client's idle time when the report was written, in seconds. */
  readonly silentSeconds: number
}

/** One store's migration progress. Stored as JSON in PD. */
export interface StoreReport {
  /**
   * The latest `MigrationState.step` that the store has applied. All requests and background work that the store
   * started in earlier steps have finished.
   */
  readonly step: number
  /**
   * Hex-encoded start and end keys of the ranges for which the store has completed the work of this step. A completed
   * range stays complete for the rest of the step, even if its regions change leaders. The exception is the `copying`
   * phase, in which client writes can make a range pending again.
   */
  readonly done: readonly (readonly [start: string, end: string])[]
  /** The most recent API V1 raw clients, latest first. */
  readonly v1Callers: readonly V1ClientActivity[]
  /** How long this store has been monitoring API V1 raw requests, in seconds. */
  readonly watchedSeconds: number
  /** Number of keys that this store has compared with their API V2 copies since it started. */
  readonly comparedCount: number
  /** Number of API V2 copies that this store has written. */
  readonly copiedCount: number
  /** Number of recently written keys that must be copied again. */
  readonly waitingCount: number
  /** A hex-encoded sample of the keys that block the migration because they cannot be migrated. */
  readonly obstacles: readonly string[]
}

/** Prefix of the PD records that hold the state and the reports. Part of the stored format. */
export const migrationRecordPrefix = '/stratakv/api-move/'
export const migrationStateName = `${migrationRecordPrefix}state`
const reportPrefix = `${migrationRecordPrefix}stores/`

export const migrationPhaseCheck = is.keyOf<MigrationPhase>({
  none: true,
  preparing: true,
  copying: true,
  stopping: true,
  committed: true,
  finished: true,
  returning: true,
})
export const migrationStateCheck = is.having<MigrationState>({
  phase: migrationPhaseCheck,
  step: is.anyNumber,
  move: is.anyNumber,
  note: is.optional(is.string),
})

export function storeReportName(storeId: number): string {
  checkArgument('storeId', storeId, is.unsigned)
  return `${reportPrefix}${storeId}`
}

/** Returns the store ID in a report's record name, or `undefined` if the record is not a report. */
export function storeIdOfReport(recordName: string): number | undefined {
  checkArgument('recordName', recordName, is.string)
  return recordName.startsWith(reportPrefix) ? Number(recordName.slice(reportPrefix.length)) : undefined
}

/** The migration record is corrupt, or was written by a newer version. */
export class MigrationRecordError extends StrataError {
  readonly code = 'API_MIGRATION_RECORD'
  readonly text: string
  constructor(text: string, options?: ErrorOptions) {
    super(`cannot parse the migration record ${migrationStateName} in PD: ${text}`, options)
    this.text = text
  }
}

/** Parses the migration state record. @throws MigrationRecordError */
export function parseMigrationState(text: string): MigrationState {
  checkArgument('text', text, is.string)
  let state: Partial<MigrationState> | null
  try {
    state = JSON.parse(text)
  } catch (cause) {
    throw new MigrationRecordError(text, { cause })
  }
  const isValid =
    phases.includes(state?.phase ?? '') && Number.isSafeInteger(state?.step) && Number.isSafeInteger(state?.move)
  if (!isValid) throw new MigrationRecordError(text)
  return state as MigrationState
}
