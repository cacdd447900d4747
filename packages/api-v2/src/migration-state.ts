import { checkArgument, is, StrataError } from '@stratakv/core'

/**
 * The phase of a cluster's migration from API V1 to API V2. Until `committed`, the V1 data is authoritative and the V2
 * data is a copy. These values are stored in PD.
 * - `none`: no migration has started, or the last one was rolled back.
 * - `preparing`: the stores reject writes that cannot be migrated, check the existing keys, and split regions at the
 *   boundaries of the range that the V2 copies will be written to.
 * - `copying`: V1 and V2 clients work on the same keys, and the stores keep the V2 copies up to date.
 * - `stopping`: raw requests are blocked while the latest writes are copied.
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

/** The name of the PD record that holds the {@link MigrationState}. Part of the stored format. */
export const migrationStateName = '/stratakv/api-move/state'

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
