import type { ApiVersionName, ClusterId, Timestamp } from '@stratakv/core'
import type { ChainLink } from './backup-chain.ts'
import { isSnapshot, type Manifest, totalChecksum } from './manifest.ts'
import { describeMissing } from './missing-keyspaces.ts'
import { omissionsOf } from './scope.ts'
import type { VerifiedChain } from './verify-backup.ts'

/** Describes a backup at `ts`. */
export interface BackupSummary {
  /** Random, in hex. */
  readonly id: string
  /** The cluster that was backed up. */
  readonly clusterId: ClusterId
  readonly apiVersion: ApiVersionName
  readonly ts: Timestamp
  /** The earliest timestamp that the backup can restore. An incremental backup needs its parents for that. */
  readonly earliestTs: Timestamp
  /** How far the cluster's clock was ahead of PD's wall clock, at the last checkpoint. Usually 0. */
  readonly clockOffsetMs: number
  /** False if the data may differ from the state at `ts`: with `consistent: false`, raw keys of API V1, or an export. */
  readonly isSnapshot: boolean
  /** Names of the keyspaces in the backup. Empty for API V1. */
  readonly keyspaces: readonly string[]
  /**
   * The grants of access control by identity, as of the newest checkpoint, such as `{ shop: 'write:shop:1' }`. Only a
   * backup of all keyspaces has them. A restore does not apply them: `stratakv access restore` does.
   */
  readonly grants: Readonly<Record<string, string>>
  /** What the backup leaves out of its cluster, such as `raw keys`. Empty if it covers everything. */
  readonly omissions: readonly string[]
  /** The keyspaces that the backup should have at `ts` but lacks, each with the reason. */
  readonly missing: readonly string[]
  /** Number of pairs in the full backup, and the size of their keys and values. 0 for an incremental backup alone. */
  readonly count: number
  readonly bytes: number
  /** Number of puts and deletions on top of those pairs. */
  readonly changeCount: number
  /** The public keys to which the newest data is encrypted. Empty without encryption. */
  readonly recipients: readonly string[]
  /** Version of the software that took the backup. */
  readonly createdBy: string
}

/** Describes the backup in one directory. */
export function summarizeLink({ full, log, latest }: ChainLink): BackupSummary {
  const described = { ...latest, files: full?.files ?? [] }
  return summarize(described, { earliestTs: full?.ts ?? log!.since, changeCount: log?.changeCount ?? 0 })
}

export function summarizeChain({
  full,
  spans,
  ts,
  scope,
  keyspaces,
  missing,
  changeCount,
}: VerifiedChain): BackupSummary {
  const { clockOffsetMs, recipients, grants } = spans.at(-1)?.log ?? full
  return summarize(
    { ...full, clockOffsetMs, recipients, grants, ts, scope, keyspaces, missing },
    { earliestTs: full.ts, changeCount },
  )
}

function summarize(manifest: Manifest, changes: Pick<BackupSummary, 'earliestTs' | 'changeCount'>): BackupSummary {
  const { id, clusterId, apiVersion, ts, clockOffsetMs, createdBy, recipients = [], grants = {} } = manifest
  const { count, bytes } = totalChecksum(manifest)
  const keyspaces = [...new Set(manifest.keyspaces.map(({ name }) => name))]
  const coverage = {
    isSnapshot: isSnapshot(manifest),
    keyspaces,
    grants,
    omissions: omissionsOf(manifest),
    missing: describeMissing(manifest),
  }
  return { id, clusterId, apiVersion, ts, ...changes, clockOffsetMs, ...coverage, count, bytes, recipients, createdBy }
}
