import { endBoundaryOf, ownerEndingAt, ownerOfKey, tidbOwner } from '@stratakv/api-v2'
import { builtInGcServiceId, tenantServicePrefix } from '@stratakv/cluster-records'
import { compareBytes, emptyBytes, physicalMs } from '@stratakv/core'
import { keyspaceMethods as keyspaces, metaStorageMethods, pdMethods as pd } from '@stratakv/proto'
import type { GetRegionRequest, GetRegionResponse, UpdateServiceGCSafePointRequest } from '@stratakv/proto/pdpb'
import { type Caller, level } from '../caller.ts'
import { ownerOfKeys } from '../key-owner.ts'
import { maskRegion, maskRoute } from '../region-mask.ts'
import { etcdRules } from './etcd-rules.ts'
import { auditOthers, everyRole, type MethodRule, memberOnly, type Rule, rule, rules } from './rule.ts'

/*
 * Masking the responses is not enough: by looking up keys of its choice in another keyspace, a tenant could find the
 * region boundaries there with a binary search.
 */
const lookup = { roles: everyRole, limit: 'its keys must be in a keyspace that the identity may read' }
const outside = { denial: 'the key is not in one of its keyspaces' }

/** A reverse scan looks up the end of its keyspace, or a key right before that with the same prefix. */
function mayLookUp(key: Uint8Array, caller: Caller): boolean {
  if (!caller.isConfined || caller.levelOf(ownerOfKey(key)) > level.none) return true
  return caller.levelOf(ownerEndingAt(key)) > level.none
}

/** Ends a range at the end of the keyspace in which it starts. Returns `undefined` if that is not the caller's. */
function confine<Range extends { startKey: Uint8Array; endKey: Uint8Array }>(range: Range, caller: Caller) {
  const owner = ownerOfKey(range.startKey)
  if (caller.levelOf(owner) === level.none) return undefined
  const end = endBoundaryOf(owner)
  const isInside = ownerOfKey(range.endKey) === owner && compareBytes(range.endKey, end) <= 0
  return isInside ? range : { ...range, endKey: end }
}

const regionByKey: Rule<GetRegionRequest, GetRegionResponse> = {
  ...lookup,
  check: ({ regionKey }, caller) => (mayLookUp(regionKey, caller) ? undefined : outside),
  mask: maskRoute,
}

const regionRules: readonly MethodRule[] = [
  rule(pd.getRegion, regionByKey),
  rule(pd.getPrevRegion, regionByKey),
  rule(pd.getRegionByID, { roles: everyRole, mask: maskRoute }),
  rule(pd.scanRegions, {
    ...lookup,
    check(given, caller) {
      if (!caller.isConfined) return undefined
      const request = confine(given, caller)
      return request === undefined ? outside : { request }
    },
    mask: (response, caller) => ({
      ...response,
      regionMetas: response.regionMetas.map((region) => maskRegion(region, caller)),
      regions: response.regions.map((route) => maskRoute(route, caller)),
    }),
  }),
  rule(pd.batchScanRegions, {
    ...lookup,
    check(request, caller) {
      if (!caller.isConfined) return undefined
      const ranges = request.ranges.map((range) => confine(range, caller))
      return ranges.every((range) => range !== undefined) ? { request: { ...request, ranges } } : outside
    },
    mask: (response, caller) => ({ ...response, regions: response.regions.map((route) => maskRoute(route, caller)) }),
  }),
  rule(pd.queryRegion, {
    ...lookup,
    check: ({ keys, prevKeys }, caller) =>
      [...keys, ...prevKeys].every((key) => mayLookUp(key, caller)) ? undefined : outside,
    mask: (response, caller) => ({
      ...response,
      regionsById: new Map([...response.regionsById].map(([id, route]) => [id, maskRoute(route, caller)])),
    }),
  }),
]

const tidbSplit: Rule<{ readonly splitKeys: readonly Uint8Array[] }, never> = {
  roles: ['admin', 'tidb'],
  limit: "with API V2, its keys must be TiDB's",
  check: ({ splitKeys }, caller) =>
    !caller.hasKeyspaces || ownerOfKeys(splitKeys) === tidbOwner ? undefined : { denial: "its keys are not TiDB's" },
  audit: auditOthers,
}

/** The safe points are shared by all keyspaces, so a tenant may not advance them. */
function serviceRule<Req>(idOf: (request: Req) => string): Rule<Req, never> {
  const isGc = (request: Req) => ['gc_worker', builtInGcServiceId].includes(idOf(request))
  return {
    roles: ['admin', 'tidb', 'backup'],
    limit: "backup may not change GC's own safe points",
    check: (request, caller) =>
      isGc(request) && !caller.has('tidb') ? { denial: 'the safe point belongs to GC' } : undefined,
    audit: (request, caller) => (isGc(request) ? auditOthers(request, caller) : undefined),
  }
}

/** How far a tenant may hold back GC. */
export interface RetentionLimit {
  readonly maxRetentionMs: number
  unixMs(): number
}

/** A client adds its renewal interval to the TTL, and its safe point is that much behind when it stops. */
const renewalMarginMs = 125_000

/** A tenant gets its own names, so that it cannot move or delete the safe point of another. */
export function serviceSafePointRule({ maxRetentionMs: limitMs, unixMs }: RetentionLimit): MethodRule {
  const idOf = ({ serviceId }: UpdateServiceGCSafePointRequest) => new TextDecoder().decode(serviceId)
  const { check, audit } = serviceRule(idOf)
  return rule(pd.updateServiceGCSafePoint, {
    roles: everyRole,
    limit:
      "backup may not change GC's own safe points, and read and write only within security.access-control.max-retention",
    check(request, caller, regions) {
      if (caller.has('tidb') || caller.has('backup')) return check!(request, caller, regions)
      if (!idOf(request).startsWith('changes/')) return { denial: 'it may hold back GC only for a change feed' }
      const neededMs = Math.max(Number(request.ttl) * 1000, unixMs() - physicalMs(request.safePoint))
      if (request.ttl > 0n && (limitMs === 0 || neededMs > limitMs + renewalMarginMs))
        return {
          denial: `its retention and its lag must be within security.access-control.max-retention, which is ${limitMs / 1000} s`,
        }
      const id = `${tenantServicePrefix}${encodeURIComponent(caller.identity)}/${idOf(request)}`
      return { request: { ...request, serviceId: new TextEncoder().encode(id) } }
    },
    // They describe the lowest safe point, which may be that of another application.
    mask: (response) => ({ ...response, serviceId: emptyBytes, ttl: 0n }),
    audit: audit!,
  })
}

const gcRules: readonly MethodRule[] = [
  rule(pd.getGCSafePoint, { roles: everyRole }),
  rule(pd.getExternalTimestamp, { roles: everyRole }),
  rule(pd.setExternalTimestamp, { roles: ['admin', 'tidb'] }),
  rule(pd.getGCState, {
    roles: everyRole,
    // The names of the barriers are those of other applications.
    mask: (response) => ({ ...response, gcState: response.gcState && { ...response.gcState, gcBarriers: [] } }),
  }),
  rule(pd.advanceTxnSafePoint, {
    roles: everyRole,
    limit: 'only tidb may pass a target other than 0, which reads the safe point',
    check: ({ target }, caller) =>
      target === 0n || caller.has('tidb') ? undefined : { denial: 'it may not advance the safe point' },
    audit: (request, caller) => (request.target === 0n ? undefined : auditOthers(request, caller)),
    mask: (response) => ({ ...response, blockerDescription: '' }),
  }),
  // The module replaces this with a rule that has the node's limit.
  serviceSafePointRule({ maxRetentionMs: 0, unixMs: () => 0 }),
  rule(
    pd.setGCBarrier,
    serviceRule(({ barrierId }) => barrierId),
  ),
  rule(
    pd.deleteGCBarrier,
    serviceRule(({ barrierId }) => barrierId),
  ),
  ...rules({ roles: ['admin', 'tidb'], audit: auditOthers }, pd.updateGCSafePoint, pd.advanceGCSafePoint),
  ...rules({ roles: ['admin', 'tidb', 'backup'] }, pd.getAllKeyspacesGCStates),
]

function keyspaceRule<Req>(
  isNamed: (request: Req, keyspace: { name: string; id: number }) => boolean,
): Rule<Req, never> {
  return {
    roles: ['admin', 'backup', 'read'],
    limit: 'the identity must have a role on the keyspace',
    check: (request, caller) =>
      caller.has('backup') || caller.grants.some(({ keyspace }) => keyspace !== undefined && isNamed(request, keyspace))
        ? undefined
        : { denial: 'it has no role on this keyspace' },
  }
}

/** The methods of PD's port, except for those between PD members. */
export const pdRules: readonly MethodRule[] = [
  ...regionRules,
  ...gcRules,
  ...etcdRules,
  ...rules(
    { roles: everyRole },
    pd.getMembers,
    pd.getClusterInfo,
    pd.isBootstrapped,
    pd.getClusterConfig,
    pd.getStore,
    pd.getAllStores,
    pd.tso,
    metaStorageMethods.get,
  ),
  rule(
    keyspaces.loadKeyspace,
    keyspaceRule((request, { name }) => request.name === name),
  ),
  rule(
    keyspaces.loadKeyspaceByID,
    keyspaceRule(({ keyspace }, { id }) => (keyspace?.value ?? 0) === id),
  ),
  ...rules({ roles: ['admin', 'backup'] }, keyspaces.getAllKeyspaces, keyspaces.watchKeyspaces),
  ...rules({ roles: ['admin'], audit: auditOthers }, keyspaces.updateKeyspaceState, pd.allocID),
  ...rules(tidbSplit, pd.splitRegions, pd.splitAndScatterRegions),
  ...rules({ roles: ['admin', 'tidb'], audit: auditOthers }, pd.scatterRegion),
  ...rules({ roles: ['admin', 'tidb'] }, pd.getOperator),
  ...rules(
    memberOnly,
    pd.bootstrap,
    pd.putStore,
    pd.storeHeartbeat,
    pd.regionHeartbeat,
    pd.reportBuckets,
    pd.askSplit,
    pd.askBatchSplit,
    pd.reportSplit,
    pd.reportBatchSplit,
    pd.reportMinResolvedTS,
  ),
]
