import type { RegionRange } from '@stratakv/core'
import type { RegionLabelRule } from '@stratakv/pd-scheduler/internal'

/** Largest keyspace id. In API V2, each key's prefix holds the id in three bytes. */
export const maxKeyspaceId = 0xff_ffff

/** First byte of raw and of transactional keys in API V2. */
const modePrefixes = { raw: 0x72, txn: 0x78 } as const
/** Marker byte of a memcomparable group that has four key bytes and four padding bytes. */
const groupMarker = 0xfb

/**
 * The label rule of a keyspace. Regions are split at label rule boundaries and never merged across them, so each region
 * is within one keyspace. This rule covers both the raw and the transactional range of the keyspace, whereas the
 * equivalent rule in PD 8 covers only one of the two (pkg/keyspace/util.go).
 */
export function keyspaceLabelRule(id: number): RegionLabelRule {
  const label = { key: 'id', value: String(id), ttl: '', startedAtMs: 0, expiresAtMs: Number.POSITIVE_INFINITY }
  return {
    id: keyspaceLabelRuleId(id),
    index: 0,
    labels: [label],
    ranges: [keyspaceRange(modePrefixes.raw, id), keyspaceRange(modePrefixes.txn, id)],
  }
}

export function keyspaceLabelRuleId(id: number): string {
  return `keyspaces/${id}`
}

/** True for the ID of a label rule that only PD's keyspace manager may change. */
export function isKeyspaceLabelRuleId(id: string): boolean {
  return /^keyspaces\/\d+$/.test(id)
}

function keyspaceRange(mode: number, id: number): RegionRange {
  const endKey = id === maxKeyspaceId ? encodeKeyspacePrefix(mode + 1, 0) : encodeKeyspacePrefix(mode, id + 1)
  return { startKey: encodeKeyspacePrefix(mode, id), endKey }
}

/** The four-byte keyspace prefix in memcomparable encoding, which region boundaries use. */
function encodeKeyspacePrefix(mode: number, id: number): Uint8Array {
  return Uint8Array.of(mode, id >>> 16, (id >>> 8) & 0xff, id & 0xff, 0, 0, 0, 0, groupMarker)
}
