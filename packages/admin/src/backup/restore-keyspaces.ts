import type { Keyspace } from './cluster.ts'
import { restoreTargetError, targetNotEmptyError } from './errors.ts'
import { equalConfigs, keyspaceStates } from './keyspace-catalog.ts'

/**
 * What a restore may do to what the target already has. `keep`: nothing. `overwrite`: change it where the backup has a
 * counterpart. `replace`: also remove it where the backup has none.
 */
export type ConflictPolicy = 'keep' | 'overwrite' | 'replace'

export interface KeyspaceUpdate {
  readonly keyspace: Keyspace
  readonly isNew: boolean
}

export interface KeyspacePolicy {
  readonly policy: ConflictPolicy
  /** If false, existing keyspaces keep their settings, because only some of their keys are restored. */
  readonly restoresSettings: boolean
  /** An interrupted restore may have created a keyspace, but not yet have set its state. */
  readonly isResumed: boolean
}

/**
 * Returns the keyspaces to create or change, so that the target has those of the backup.
 * @throws RESTORE_TARGET, RESTORE_TARGET_NOT_EMPTY
 */
export function planKeyspaces(
  wanted: readonly Keyspace[],
  existing: readonly Keyspace[],
  { policy, restoresSettings, isResumed }: KeyspacePolicy,
): KeyspaceUpdate[] {
  const byName = new Map(existing.map((keyspace) => [keyspace.name, keyspace]))
  return wanted.flatMap((keyspace): KeyspaceUpdate[] => {
    const { name, state } = keyspace
    const current = byName.get(name)
    if (current === undefined) return [{ keyspace, isNew: true }]

    const [from, to] = [keyspaceStates.indexOf(current.state), keyspaceStates.indexOf(state)]
    const isFinal = current.state === 'archived' || current.state === 'tombstone'
    if (isFinal && to < from) {
      throw restoreTargetError(
        `keyspace ${name} has the state ${current.state}, which cannot be undone. Restore the keyspaces one by one with --keyspace, and this one --into a new one`,
      )
    }
    if (!restoresSettings) return []

    // PD does not change the config of an archived keyspace.
    const config = isFinal ? current.config : { ...(policy === 'replace' ? {} : current.config), ...keyspace.config }
    const changesConfig = Object.entries(current.config).some(([key, value]) => config[key] !== value)
    if (policy === 'keep' && (changesConfig || to < from || (to > from && !isResumed)))
      throw targetNotEmptyError(`keyspace ${name} has other settings than in the backup`)
    return from === to && equalConfigs(config, current.config)
      ? []
      : [{ keyspace: { ...keyspace, config }, isNew: false }]
  })
}
