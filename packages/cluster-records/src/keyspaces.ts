import { parseInteger } from './fields.ts'
import { defineFamily, type RecordFamily, removeIt } from './record.ts'

/** The entries in the config of a keyspace that limit it. Each is a positive integer. The rates apply to each store. */
export const keyspaceLimitKeys = {
  sizeBytes: 'stratakv.size-quota',
  readBytesPerSecond: 'stratakv.read-limit',
  writeBytesPerSecond: 'stratakv.write-limit',
} as const

/** The name of each keyspace that is being deleted, by its ID. */
export const keyspaceDeletionRecords: RecordFamily<number, string> = defineFamily(
  '/stratakv/keyspace-deletions/',
  parseInteger,
  {
    remedy: `${removeIt}.`,
    format: String,
    parse: String,
  },
)
