import { keyspaceIdOfOwner, noOwner, ownerOfKey, ownerOfRange, tidbOwner } from '@stratakv/api-v2'
import { operatorSources, type Role } from '@stratakv/cluster-records'
import { emptyBytes, type MethodDefinition } from '@stratakv/core'
import { regionToMessage, tikvMethods as tikv } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'
import { APIVersion, type Context, type RawCoprocessorRequest, ResolveLockResponse } from '@stratakv/proto/kvrpcpb'
import { type Caller, type Level, level } from '../caller.ts'
import { isKeyspaceRole } from '../grants.ts'
import { commonOwner, noKeys, type Owner, ownerOfItems, ownerOfKeys, ownerOfRanges } from '../key-owner.ts'
import { maskRegion, maskRegionError } from '../region-mask.ts'
import type { OwnedRegion } from '../region-owners.ts'
import { auditOthers, everyRole, type MethodRule, type Rule, rule, rules, type Verdict } from './rule.ts'

interface Request {
  readonly context: Context | undefined
}
interface Response {
  readonly regionError?: errorpb.Error | undefined
}

interface CommandOptions<Req, Res> extends Partial<Pick<Rule<Req, Res>, 'roles' | 'audit'>> {
  /** TiDB's GC resolves the locks of the whole cluster. */
  readonly isUsedByGc?: boolean
  /**
   * Readers send these commands when they meet a lock, but could destroy committed data with them. A reader's command is
   * therefore made harmless, and the store's own resolver removes the lock once its TTL has expired.
   */
  forReader?(request: Req): Verdict<Req, Res>
}

/** What the caller may do regardless of its keyspace grants. */
function clusterLevel(caller: Caller, owner: Owner, isUsedByGc: boolean): Level {
  if (caller.has('tidb') && (!caller.hasKeyspaces || isUsedByGc || owner === tidbOwner || owner === noKeys))
    return level.write
  const own = caller.hasKeyspaces ? level.none : caller.levelOfKeyspace(0)
  return own === level.none && caller.has('backup') ? level.read : own
}

export function describeOwner(owner: Owner): string {
  if (owner === tidbOwner) return "TiDB's keys"
  return owner < 0 ? 'keys that are not all in one keyspace' : `keyspace ${keyspaceIdOfOwner(owner)}`
}

/**
 * A tenant is served only from a region that lies within its keyspace. Otherwise, errors would reveal the keys of
 * others, and commands without keys would affect them. Returns the error with which the client tries again.
 */
function regionError(found: OwnedRegion | undefined, context: Context | undefined, caller: Caller) {
  const [regionId, version] = [context?.regionId ?? 0, context?.regionEpoch?.version ?? 0]
  if (found === undefined) return { message: `region ${regionId} not found`, regionNotFound: { regionId } }
  if (version > found.region.epoch.version)
    return { message: `this replica of region ${regionId} is behind`, notLeader: { regionId, leader: undefined } }
  if (version < found.region.epoch.version) {
    const currentRegions = [maskRegion(regionToMessage(found.region), caller)]
    return { message: `region ${regionId} has a newer epoch`, epochNotMatch: { currentRegions } }
  }
  if (found.owner !== noOwner) return undefined
  const reason = `region ${regionId} has not been split at the boundaries of the keyspace yet`
  // client-rust would not retry ServerIsBusy.
  return { message: reason, readIndexNotReady: { reason, regionId } }
}

/** @param ownerOf covers every key in the request, including those that it only refers to */
function command<Req extends Request, Res extends Response>(
  method: MethodDefinition<Req, Res>,
  access: 'read' | 'write',
  ownerOf: (request: Req) => Owner,
  { isUsedByGc = false, forReader, ...overrides }: NoInfer<CommandOptions<Req, Res>> = {},
): MethodRule {
  const needed = level[access]
  const allow = (request: Req, granted: Level) => (granted === level.write ? undefined : forReader?.(request))

  return rule(method, {
    roles: access === 'read' ? everyRole : ['admin', 'tidb', 'write'],
    limit: `its keys must all be in one keyspace that the identity may ${access}`,
    check(request, caller, regions) {
      const keyOwner = ownerOf(request)
      const granted = clusterLevel(caller, keyOwner, isUsedByGc)
      if (granted === level.write) return undefined
      if (caller.isConfined && operatorSources.includes(request.context?.requestSource ?? ''))
        return { denial: 'its request source is reserved' }

      const region = regions.get(request.context?.regionId ?? 0)
      const owner = keyOwner === noKeys ? (region?.owner ?? noOwner) : keyOwner
      const own = caller.hasKeyspaces ? caller.levelOf(owner) : level.none
      if (granted >= needed && granted >= own) return allow(request, granted)

      const error = own >= needed || keyOwner === noKeys ? regionError(region, request.context, caller) : undefined
      if (error !== undefined)
        return { response: { ...method.response.decode(emptyBytes), regionError: errorpb.Error.create(error) } }
      if (own < needed) return { denial: `it may not ${access} ${describeOwner(owner)}` }
      return region!.owner === owner ? allow(request, own) : { denial: 'the region is in another keyspace' }
    },
    mask: (response, caller) =>
      response.regionError === undefined
        ? response
        : { ...response, regionError: maskRegionError(response.regionError, caller) },
    ...overrides,
  })
}

const key = (request: { readonly key: Uint8Array }) => ownerOfKey(request.key)
const keys = (request: { readonly keys: readonly Uint8Array[] }) => ownerOfKeys(request.keys)
const ranges = (request: { readonly ranges: Parameters<typeof ownerOfRanges>[0] }) => ownerOfRanges(request.ranges)
const auditAdmins = (_: unknown, caller: Caller) => (caller.has('admin') ? '' : undefined)

/** Commands that concern a store or its regions, which tenants share. */
function tidbCommand<Req>(method: MethodDefinition<Req, unknown>, ownerOf: (request: Req) => Owner): MethodRule {
  return rule(method, {
    roles: ['admin', 'tidb'],
    limit: "with API V2, its keys must be TiDB's",
    check: (request, caller) =>
      !caller.hasKeyspaces || ownerOf(request) === tidbOwner ? undefined : { denial: "its keys are not TiDB's" },
    audit: auditOthers,
  })
}

/** The commands that only a module can implement, and whose effect is therefore unknown. */
export const moduleCommands = [
  tikv.kvGC,
  tikv.kvImport,
  tikv.kvFlush,
  tikv.kvBufferBatchGet,
  tikv.kvPrepareFlashbackToVersion,
  tikv.kvFlashbackToVersion,
  tikv.rawCoprocessor,
]

/**
 * The rule of a RawCoprocessor request that `allow` has opened to these roles. A custom command works in the keyspace of
 * its key, so a tenant needs its role on that keyspace.
 */
export function customCommandRule(roles: readonly Role[]): Rule {
  const [, keyRule] = command(tikv.rawCoprocessor, roles.includes('read') ? 'read' : 'write', ranges, { roles })
  return {
    ...keyRule,
    check(request: RawCoprocessorRequest, caller, regions) {
      const hasClusterRole = roles.some((role) => !isKeyspaceRole(role) && caller.has(role))
      return hasClusterRole || request.ranges.length === 0 ? undefined : keyRule.check?.(request, caller, regions)
    },
  }
}

/** The commands that a client sends as unary calls or in BatchCommands. */
export const commandRules: readonly MethodRule[] = [
  command(tikv.rawGet, 'read', key),
  command(tikv.rawGetKeyTTL, 'read', key),
  command(tikv.rawBatchGet, 'read', keys),
  command(tikv.rawScan, 'read', ownerOfRange),
  command(tikv.rawBatchScan, 'read', ranges),
  command(tikv.rawChecksum, 'read', ranges),
  command(tikv.rawPut, 'write', key),
  command(tikv.rawBatchPut, 'write', ({ pairs }) => ownerOfItems(pairs)),
  command(tikv.rawDelete, 'write', key),
  command(tikv.rawBatchDelete, 'write', keys),
  command(tikv.rawDeleteRange, 'write', ownerOfRange, { audit: auditAdmins }),
  command(tikv.rawCompareAndSwap, 'write', key),

  command(tikv.kvGet, 'read', key),
  command(tikv.kvBatchGet, 'read', keys),
  command(tikv.kvScan, 'read', (request) => {
    // The store ends such a scan at the end of TiDB's keys.
    const isOpenV1 = request.endKey.length === 0 && (request.context?.apiVersion ?? 0) === APIVersion.V1
    return isOpenV1 && ownerOfKey(request.startKey) === tidbOwner ? tidbOwner : ownerOfRange(request)
  }),
  command(
    tikv.coprocessor,
    'read',
    (request) =>
      request.tasks.length + request.versionedRanges.length + request.tableShardInfos.length > 0
        ? noOwner
        : ownerOfRanges(request.ranges.map(({ start, end }) => ({ startKey: start, endKey: end }))),
    // It evaluates the caller's expressions, and only on TiDB's rows, so tenants have no use for it.
    { roles: ['admin', 'tidb', 'backup'] },
  ),
  command(tikv.readIndex, 'read', ranges),
  command(tikv.mvccGetByKey, 'read', key),
  command(tikv.kvPrewrite, 'write', ({ mutations, primaryLock, secondaries }) =>
    commonOwner(commonOwner(ownerOfItems(mutations), ownerOfKey(primaryLock)), ownerOfKeys(secondaries)),
  ),
  command(tikv.kvPessimisticLock, 'write', ({ mutations, primaryLock }) =>
    commonOwner(ownerOfItems(mutations), ownerOfKey(primaryLock)),
  ),
  command(tikv.kvCommit, 'write', keys),
  command(tikv.kvBatchRollback, 'write', keys),
  command(tikv.kvTxnHeartBeat, 'write', ({ primaryLock }) => ownerOfKey(primaryLock)),
  command(tikv.kvDeleteRange, 'write', ownerOfRange, { audit: auditAdmins }),

  command(tikv.kvPessimisticRollback, 'write', keys, { isUsedByGc: true }),
  command(tikv.kvScanLock, 'read', ownerOfRange, { isUsedByGc: true }),
  command(tikv.kvCheckSecondaryLocks, 'read', keys, { isUsedByGc: true }),
  command(tikv.kvCheckTxnStatus, 'read', ({ primaryKey }) => ownerOfKey(primaryKey), {
    isUsedByGc: true,
    forReader: (request) => ({ request: { ...request, currentTs: 0n, forceSyncCommit: false } }),
  }),
  command(tikv.kvCleanup, 'read', key, {
    isUsedByGc: true,
    // Here, 0 would mean that every lock has expired.
    forReader: (request) => ({ request: { ...request, currentTs: 1n } }),
  }),
  command(tikv.kvResolveLock, 'read', keys, {
    isUsedByGc: true,
    // client-rust and client-java then repeat their read without backoff, until the leader has resolved the lock.
    forReader: () => ({ response: ResolveLockResponse.create(), delayMs: 100 }),
  }),

  tidbCommand(tikv.unsafeDestroyRange, ownerOfRange),
  tidbCommand(tikv.splitRegion, ({ splitKey, splitKeys }) =>
    ownerOfKeys(splitKeys.length > 0 ? splitKeys : [splitKey]),
  ),
  ...rules({ roles: ['admin'], audit: auditOthers }, tikv.mvccGetByStartTs, ...moduleCommands),
]
