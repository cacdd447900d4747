import { readGroup, readRegionLabelRule } from '@stratakv/pd-scheduler/internal'
import { invalidMetadataError, pdLimitError } from './errors.ts'
import { decodeEntry } from './etcd-entry.ts'
import { decodeHistoryRecord } from './etcd-history.ts'
import { decodeLease } from './etcd-leases.ts'
import { decodeServiceSafePoint } from './gc-safe-points.ts'
import { HeatmapBoundaries } from './key-visualizer/heatmap-boundaries.ts'
import { HeatmapColumn } from './key-visualizer/heatmap-column.ts'
import { boundariesKey, columnPrefix } from './key-visualizer/heatmap-storage.ts'
import { decodeKeyspace } from './keyspace-record.ts'
import { decodeMember, groupKeys } from './member/group-records.ts'
import type { Metadata, MetadataChange } from './metadata.ts'
import { changeBytes, maxKeyBytes, maxRecordBytes, recordHeaderBytes } from './metadata-format.ts'
import {
  checkWellFormed,
  decodeRegion,
  decodeStore,
  decodeStoreSettings,
  isNonNegativeInteger,
  metadataKeys,
  parseDecimal,
} from './persisted-values.ts'
import { decodeRule } from './schedule/rule-manager.ts'
import { decodeClockReading } from './tso-clock.ts'

/** Throws if the value cannot be loaded. `keySuffix` is the part of the key after its prefix. */
type Decoder = (value: Uint8Array, keySuffix: string) => unknown

const utf8 = new TextDecoder()
const decimal: Decoder = (value) => parseDecimal(utf8.decode(value))
const safeInteger: Decoder = (value) => {
  if (!isNonNegativeInteger(Number(decimal(value, '')))) throw new TypeError('it exceeds 2^53 - 1')
}
/** Accepts any value. Used for records that are not validated when they are loaded. */
const opaque: Decoder = () => {}

function json(decode: (json: never, keySuffix: string) => unknown): Decoder {
  return (value, keySuffix) => decode(JSON.parse(utf8.decode(value)) as never, keySuffix)
}

/**
 * Decoders for every kind of record that may be written. A name that ends with a slash is a key prefix; other names are
 * exact keys.
 */
const decoders = Object.entries<Decoder>({
  [metadataKeys.regionPrefix]: json(decodeRegion),
  [metadataKeys.idWindowEnd]: safeInteger,
  [metadataKeys.tsoWindowEnd]: safeInteger,
  [metadataKeys.tsoClock]: json(decodeClockReading),
  [metadataKeys.bootstrapTime]: safeInteger,
  [metadataKeys.clusterVersion]: opaque,
  [metadataKeys.storePrefix]: json(decodeStore),
  [metadataKeys.storeSettingsPrefix]: json(decodeStoreSettings),
  [metadataKeys.gcSafePoint]: decimal,
  [metadataKeys.serviceSafePointPrefix]: json(decodeServiceSafePoint),
  [metadataKeys.placementRulePrefix]: json(decodeRule),
  [metadataKeys.ruleGroupPrefix]: json(readGroup),
  [metadataKeys.regionLabelPrefix]: json((rule) => readRegionLabelRule(rule, 0)),
  [metadataKeys.keyspacePrefix]: json(decodeKeyspace),
  [metadataKeys.config]: json(Object.keys),
  [metadataKeys.schedulerPrefix]: opaque,
  [metadataKeys.etcdRevision]: safeInteger,
  [metadataKeys.etcdPrefix]: json(decodeEntry),
  [metadataKeys.etcdCompactRevision]: safeInteger,
  [metadataKeys.etcdHistoryPrefix]: json(decodeHistoryRecord),
  [metadataKeys.etcdLeasePrefix]: json(decodeLease),
  [boundariesKey]: (value) => HeatmapBoundaries.decode(value),
  [columnPrefix]: (value) => new HeatmapColumn(value),
  [groupKeys.memberPrefix]: json(decodeMember),
  [groupKeys.removedPrefix]: opaque,
  [groupKeys.replacedPrefix]: opaque,
})

/**
 * Maximum size of a commit. It leaves space for the apply state (applied index and membership), which a member writes
 * in the same record.
 */
export const maxCommitBytes = maxRecordBytes - recordHeaderBytes - 4096
/** Maximum key length in UTF-16 code units, each of which takes up to 3 bytes in UTF-8. */
const maxKeyLength = maxKeyBytes / 3

/**
 * Checks that a commit can be applied, and that the decoders that run at startup accept each record. A committed Raft
 * entry cannot be withdrawn: an entry that cannot be applied or decoded would crash every member, on every restart.
 * @throws PD_INVALID_METADATA, PD_LIMIT
 */
export function validateChanges(changes: readonly MetadataChange[]): void {
  const sizeBytes = changes.reduce((sum, change) => sum + changeBytes(change), 0)
  if (sizeBytes > maxCommitBytes) throw pdLimitError('bytes in one metadata commit', maxCommitBytes, sizeBytes)
  for (const { key, value } of changes) {
    if (key.length > maxKeyLength) throw pdLimitError('metadata key length', maxKeyLength, key.length)
    checkWellFormed(key)
    const found = decoders.find(([name]) => (name.endsWith('/') ? key.startsWith(name) : key === name))
    if (found === undefined) throw invalidMetadataError(key, 'no decoder is registered for this key')
    const [name, decode] = found
    try {
      if (value !== undefined) decode(value, key.slice(name.length))
    } catch (cause) {
      throw invalidMetadataError(key, (cause as Error).message, { cause })
    }
  }
}

/** Wraps `metadata` so that {@link validateChanges} runs before each commit. */
export function withValidation(metadata: Metadata): Metadata {
  return {
    path: metadata.path,
    get: (key) => metadata.get(key),
    entries: (prefix) => metadata.entries(prefix),
    checkLeadership: () => metadata.checkLeadership(),
    async commit(changes) {
      validateChanges(changes)
      await metadata.commit(changes)
    },
  }
}
