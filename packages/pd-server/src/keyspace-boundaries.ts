import { tenantBoundaries } from '@stratakv/api-v2'
import type { RegionLabelRule } from '@stratakv/pd-scheduler/internal'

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
    ranges: tenantBoundaries(id),
  }
}

export function keyspaceLabelRuleId(id: number): string {
  return `keyspaces/${id}`
}

/** True for the ID of a label rule that only PD's keyspace manager may change. */
export function isKeyspaceLabelRuleId(id: string): boolean {
  return /^keyspaces\/\d+$/.test(id)
}
