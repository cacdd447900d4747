/**
 * How TiKV's API versions store raw keys and values, which requests each version accepts, and the key layout of API V2.
 *
 * @packageDocumentation
 */
export { type KeyMode, type KeyspaceMode, keyModeOf, keyModeRanges } from './key-mode.ts'
export {
  endBoundaryOf,
  type KeyOwner,
  keyspaceIdOfOwner,
  noOwner,
  ownerEndingAt,
  ownerOfKey,
  ownerOfRange,
  ownerOfRegion,
  tidbOwner,
  widenBoundary,
} from './key-owner.ts'
export {
  type KeyspaceKey,
  keyspaceKey,
  keyspacePrefix,
  keyspacePrefixBytes,
  keyspaceRange,
  maxKeyspaceId,
  splitKeyspaceKey,
  type TenantId,
  tenantBoundaries,
  tenantOf,
  tenantRanges,
} from './keyspace.ts'
export { v1 } from './v1.ts'
export { v1Ttl } from './v1-ttl.ts'
export { v2 } from './v2.ts'
export { apiVersionNamed } from './version-names.ts'
