import type { KeyRange, Timestamp } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import { check, parseChoice, parseTimestamp, splitPair } from './fields.ts'
import { defineFamily, type RecordFamily, removeIt } from './record.ts'

/** What PD knows of a backup that may be continued. */
export interface BackupMarks {
  /** The timestamps at which its newest checkpoints were marked, oldest first. There is at least one. */
  readonly checkpoints: readonly Timestamp[]
}

/** The marks of each backup, by its ID. While one is at or above the GC safe point, stores destroy no range. */
export const backupMarkRecords: RecordFamily<string, BackupMarks> = defineFamily('/stratakv/backups/', String, {
  remedy: `${removeIt}, and replace that backup with a new full backup.`,
  format: ({ checkpoints }) => checkpoints.join(' '),
  parse: (text): BackupMarks => ({ checkpoints: text.split(' ').map(parseTimestamp) }),
})

/** The progress of a followed backup. */
export interface BackupFollower {
  /** The ID of the backup. */
  readonly id: string
  readonly checkpoint: Timestamp
  /** The follower lags if its checkpoint is older than this. */
  readonly maxLagMs: number
  readonly state: 'running' | 'stopped'
  /** Describes each keyspace that the backup has given up. */
  readonly missing: readonly string[]
}

/** The followed backups, by a description of their keys. The health checks read them. */
export const backupFollowerRecords: RecordFamily<string, BackupFollower> = defineFamily(
  '/stratakv/backup-followers/',
  String,
  {
    remedy: `${removeIt}, and make sure that the followed backup is running.`,
    format: ({ id, checkpoint, maxLagMs, state, missing }) =>
      JSON.stringify({ id, checkpoint: `${checkpoint}`, maxLagMs, state, missing }),
    parse(text: string): BackupFollower {
      const { id, checkpoint, maxLagMs, state, missing } = JSON.parse(text)
      check(typeof id === 'string')
      check(typeof maxLagMs === 'number' && maxLagMs > 0)
      check(Array.isArray(missing) && missing.every((each) => typeof each === 'string'))
      return {
        id,
        checkpoint: parseTimestamp(checkpoint),
        maxLagMs,
        state: parseChoice(state, ['running', 'stopped']),
        missing,
      }
    },
  },
)

/** A restore that has begun to write, and has neither finished nor been superseded. */
export interface UnfinishedRestore {
  readonly ts: Timestamp
  /** True if it was asked for the latest timestamp, which in a followed backup is a later one by now. */
  readonly isLatest: boolean
  /** Where it writes: one range for each first byte of its keys. */
  readonly ranges: readonly KeyRange[]
}

/** The unfinished restores, by a hash of the backup, the selected keys and their destination. */
export const restoreRecords: RecordFamily<string, UnfinishedRestore> = defineFamily('/stratakv/restores/', String, {
  remedy: `${removeIt}, and repeat the restore that was interrupted.`,
  format({ ts, isLatest, ranges }) {
    const bounds = ranges.map(({ start, end }) => `${toHex(start)}-${toHex(end)}`)
    return [ts, isLatest ? 'latest' : 'fixed', ...bounds].join(' ')
  },
  parse(text: string): UnfinishedRestore {
    const [ts, kind, ...bounds] = text.split(' ')
    const ranges = bounds.map((each) => {
      const [start, end] = splitPair(each, '-')
      return { start: fromHex(start), end: fromHex(end) }
    })
    return { ts: parseTimestamp(ts), isLatest: parseChoice(kind, ['latest', 'fixed']) === 'latest', ranges }
  },
})
