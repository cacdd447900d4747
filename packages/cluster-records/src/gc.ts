import type { StoreId, Timestamp } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import { parseChoice, parseInteger, parseTimestamp, splitPair } from './fields.ts'
import { defineFamily, defineRecord, type RecordFamily, removeIt, type TypedRecord } from './record.ts'

/** The `RequestHeader.caller_component` value with which the built-in GC coordinator identifies itself to PD. */
export const builtInGcCaller = 'stratakv-gc'
/** The service whose safe point keeps TiDB's GC from deleting what built-in GC would keep. */
export const builtInGcServiceId = 'stratakv-gc'
/** Prefix of the service safe points of tenants. The identity, a slash and the tenant's own ID follow it. */
export const tenantServicePrefix = 'tenants/'

/** Who manages the GC safe point. The record does not exist while built-in GC does. */
export const externalGcRecord: TypedRecord<'tidb' | 'application'> = defineRecord('/stratakv/gc/external', {
  remedy: 'If neither TiDB nor an application manages GC, run `stratakv pd resume-gc`.',
  format: (manager) => (manager === 'application' ? 'true' : manager),
  parse: (text: string) => (parseChoice(text, ['tidb', 'true']) === 'tidb' ? 'tidb' : 'application'),
})

/** The oldest timestamp that was used in the period that ends at Unix time `endMs`. */
export interface SnapshotPeriod {
  readonly endMs: number
  readonly oldestTs: Timestamp
}

/** The snapshots that were recently used on each store, which built-in GC keeps. There is at least one period. */
export const snapshotUseRecords: RecordFamily<StoreId, readonly SnapshotPeriod[]> = defineFamily(
  '/stratakv/gc/snapshots/',
  parseInteger,
  {
    remedy: `${removeIt} once no snapshot older than gc.life-time is in use.`,
    format: (periods) => periods.map(({ endMs, oldestTs }) => `${endMs} ${oldestTs}`).join('\n'),
    parse: (text: string): readonly SnapshotPeriod[] =>
      text.split('\n').map((line) => {
        const [endMs, oldestTs] = splitPair(line, ' ')
        return { endMs: parseInteger(endMs), oldestTs: parseTimestamp(oldestTs) }
      }),
  },
)

/** The encoded key at which an interrupted GC round of an embedded database continues. */
export const gcCursorRecord: TypedRecord<Uint8Array> = defineRecord('/stratakv/gc-cursor', {
  remedy: `${removeIt}.`,
  format: toHex,
  parse: fromHex,
})

/** The transaction safe point, under the key at which TiDB and TiKV's clients look for it. */
export const txnSafePointRecord: TypedRecord<Timestamp> = defineRecord('/tidb/store/gcworker/saved_safe_point', {
  remedy: `${removeIt}, or wait for the next GC round, which rewrites it.`,
  format: String,
  parse: parseTimestamp,
})
