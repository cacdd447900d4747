/** The record of a followed backup in PD, as JSON. `packages/admin/FORMAT.md` describes it. */
export interface BackupFollower {
  readonly id: string
  /** A timestamp, in decimal. */
  readonly checkpoint: string
  /** The follower lags if its checkpoint is older than this. */
  readonly maxLagMs: number
  readonly state: 'running' | 'stopped'
  /** Describes each keyspace that the backup has given up. */
  readonly missing: readonly string[]
}

/** Returns `undefined` if the text is not such a record. */
export function parseBackupFollower(text: string): BackupFollower | undefined {
  try {
    const follower = JSON.parse(text)
    const { id, checkpoint, maxLagMs, missing } = follower
    const isValid = typeof id === 'string' && /^\d{1,20}$/.test(checkpoint) && maxLagMs > 0 && Array.isArray(missing)
    return isValid ? follower : undefined
  } catch {
    return undefined
  }
}
