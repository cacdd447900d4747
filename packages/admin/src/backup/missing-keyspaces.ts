import { apiVersionNamed, tenantRanges } from '@stratakv/api-v2'
import {
  BackoffExhaustedError,
  KeyLockedError,
  KeyRejectedError,
  ProtocolViolationError,
  ServerError,
} from '@stratakv/client'
import { compareBytes, type KeyRange } from '@stratakv/core'
import { BackupError } from './backup-error.ts'
import { formatTimestamp } from './errors.ts'
import { clip, gapsOf } from './key-ranges.ts'
import type { Manifest, MissingKeyspace } from './manifest.ts'
import { rangesOf } from './scope.ts'

/** The parts of sorted `ranges` that are in no missing keyspace. */
export function withoutMissing(ranges: readonly KeyRange[], missing: readonly MissingKeyspace[]): KeyRange[] {
  const excluded = missing.flatMap(({ owner }) => tenantRanges(owner))
  const kept = gapsOf(excluded.sort((left, right) => compareBytes(left.start, right.start)))
  return ranges.flatMap((range) => clip(kept, range))
}

/** The keys that a backup still reads. */
export function liveRangesOf({ apiVersion, scope, missing }: Manifest): KeyRange[] {
  return withoutMissing(rangesOf(apiVersion, scope), missing)
}

/** A backup of one keyspace fails instead, because nothing would be left of it. */
export function mayOmitKeyspaces({ apiVersion, scope }: Manifest): boolean {
  return apiVersionNamed(apiVersion).hasKeyspaces && scope.owner === undefined
}

/** True if a read has failed because of the keys themselves, and not because the cluster is unavailable. */
export function isDataError(error: unknown): boolean {
  if (error instanceof BackoffExhaustedError) return error.cause instanceof KeyLockedError
  return error instanceof KeyRejectedError || error instanceof ProtocolViolationError || error instanceof ServerError
}

export function describeMissing({ missing, keyspaces }: Pick<Manifest, 'missing' | 'keyspaces'>): string[] {
  return missing.map(({ owner, since, reason }) => {
    const name =
      owner === 'tidb' ? "TiDB's keys" : `keyspace ${keyspaces.find(({ id }) => id === owner)?.name ?? owner}`
    const cause = reason === 'locked' ? 'a transaction held its locks for too long' : 'a key could not be read'
    return `${name}${since === 0n ? '' : ` after ${formatTimestamp(since)}`}, because ${cause}`
  })
}

/** @param outcome what has happened to the other keys */
export function incompleteError(missing: readonly string[], outcome: string): BackupError {
  const advice = 'See docs/guides/backup.md#a-keyspace-is-missing'
  return new BackupError('BACKUP_INCOMPLETE', `the backup lacks ${missing.join(', and ')}. ${outcome}. ${advice}`)
}
