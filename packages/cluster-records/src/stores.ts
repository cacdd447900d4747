import type { ApiVersionName, KeyRange, StoreId, Timestamp } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import { check, parseChoice, parseInteger, parseTimestamp, splitPair } from './fields.ts'
import { defineFamily, defineRecord, type RecordFamily, removeIt, type TypedRecord } from './record.ts'

/** Keys in this range of user keys, which include their keyspace prefix, may have been deleted. */
export interface RangeDeletion extends KeyRange {
  /** The deletion took effect before this timestamp. It is `maxTimestamp` while the deletion may still take effect. */
  readonly beforeTs: Timestamp
}

/** The range deletions of one store. */
export interface StoreRangeDeletions {
  /** Start of the last process that recorded its deletions, in Unix seconds, as in `StoreMeta.startTimestamp`. */
  readonly startTimestamp: number
  /** Deletions before this timestamp may be missing. */
  readonly sinceTs: Timestamp
  readonly deletions: readonly RangeDeletion[]
}

const rangeDeletionFormat = 1
const restartStore =
  'Restart that store, which rewrites it, or use `stratakv pd remove-record` if the store is gone. Then take a new full backup.'

/** Each store's log of the ranges that it has destroyed. Backups and change feeds read it. */
export const rangeDeletionRecords: RecordFamily<StoreId, StoreRangeDeletions> = defineFamily(
  '/stratakv/range-deletions/',
  parseInteger,
  {
    remedy: restartStore,
    format: ({ startTimestamp, sinceTs, deletions }) =>
      JSON.stringify({
        format: rangeDeletionFormat,
        startTimestamp,
        sinceTs: `${sinceTs}`,
        deletions: deletions.map(({ start, end, beforeTs }) => [toHex(start), toHex(end), `${beforeTs}`]),
      }),
    parse(text: string): StoreRangeDeletions {
      const { format, startTimestamp, sinceTs, deletions } = JSON.parse(text)
      check(format === rangeDeletionFormat)
      check(Number.isSafeInteger(startTimestamp))
      return {
        startTimestamp,
        sinceTs: parseTimestamp(sinceTs),
        deletions: deletions.map(([start, end, beforeTs]: [string, string, string]) => ({
          start: fromHex(start),
          end: fromHex(end),
          beforeTs: parseTimestamp(beforeTs),
        })),
      }
    },
  },
)

/** What PD keeps of a store that it has removed. */
export interface RemovedStore {
  /** The last `StoreMeta.startTimestamp` that the store registered. */
  readonly startTimestamp: number
  /** The store had no replicas at this timestamp, so all its deletions took effect before it. */
  readonly removedTs: Timestamp
}

/** The stores that PD has removed. These records outlive the tombstones. */
export const removedStoreRecords: RecordFamily<StoreId, RemovedStore> = defineFamily(
  '/stratakv/removed-stores/',
  parseInteger,
  {
    remedy: `${removeIt}, and take a new full backup.`,
    format: ({ startTimestamp, removedTs }) => JSON.stringify({ startTimestamp, removedTs: `${removedTs}` }),
    parse(text: string): RemovedStore {
      const { startTimestamp, removedTs } = JSON.parse(text)
      check(Number.isFinite(startTimestamp))
      return { startTimestamp, removedTs: parseTimestamp(removedTs) }
    },
  },
)

/** PD's copy of a counter in a store's engine, which backups advance. */
export interface RecordedGeneration {
  readonly generation: number
  /** When the store last found that its data directory had been rolled back, or 0. */
  readonly rolledBackTs: Timestamp
}

/** The generation of each store, from which a backup learns that the store was started from an earlier copy. */
export const generationRecords: RecordFamily<StoreId, RecordedGeneration> = defineFamily(
  '/stratakv/generations/',
  parseInteger,
  {
    remedy: restartStore,
    format: ({ generation, rolledBackTs }) => `${generation} ${rolledBackTs}`,
    parse(text: string): RecordedGeneration {
      const [generation, rolledBackTs] = splitPair(text, ' ')
      return { generation: parseInteger(generation), rolledBackTs: parseTimestamp(rolledBackTs) }
    },
  },
)

/** The start count of each data directory, by `store-ID` or `member-ID`. A directory with a lower count is an old copy. */
export const startCountRecords: RecordFamily<string, number> = defineFamily('/stratakv/starts/', String, {
  remedy: `Make sure that the node has the directory that it used last. Then use \`stratakv pd remove-record\`, or delete the node's file STARTS.`,
  format: String,
  parse: parseInteger,
})

/** The API version of the cluster, written by the most recently started store. */
export const apiVersionRecord: TypedRecord<ApiVersionName> = defineRecord('stratakv/api-version', {
  remedy: 'Restart one of the existing stores, which rewrites it.',
  format: String,
  parse: (text) => parseChoice(text, ['V1', 'V1ttl', 'V2']),
})
