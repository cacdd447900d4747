import { type Grant, grantRecords } from '@stratakv/cluster-records'
import { Caller, level } from './caller.ts'
import { formatGrant, isKeyspaceRole } from './grants.ts'
import type { Policy } from './policy.ts'
import { methodRules } from './rules/method-rules.ts'
import { findRouteRule } from './rules/route-rules.ts'
import { formatRoles, hasRole, type Rule } from './rules/rule.ts'

export interface Explanation {
  readonly isAllowed: boolean
  /** Sentences for a person. */
  readonly reasons: readonly string[]
}

/** `read`, `write`, the name of an RPC such as `KvPrewrite`, its path, or an HTTP method and a path. */
function findRule(operation: string): Rule | undefined {
  const [, method, path] = /^([A-Z]+) (\/[^\s?]*)/.exec(operation) ?? []
  if (method !== undefined) return findRouteRule(method, path!)
  const name =
    new Map([
      ['read', 'KvGet'],
      ['write', 'KvPrewrite'],
    ]).get(operation) ?? operation
  const suffix = `/${name.replace(/^\//, '').toLowerCase()}`
  return [...methodRules].find(([each]) => each.toLowerCase().endsWith(suffix))?.[1]
}

/**
 * Tells why an identity may or may not do something, by the grants in PD. Returns `undefined` for an unknown operation.
 * @param keyspace the one whose keys the operation uses
 */
export function explain(
  policy: Policy,
  identity: string,
  operation: string,
  keyspace: Grant['keyspace'],
): Explanation | undefined {
  const rule = findRule(operation)
  if (rule === undefined) return undefined
  if (rule.roles === 'anyone') return { isAllowed: true, reasons: [`${operation} needs no role.`] }

  const { grants } = new Caller(grantRecords.tryDecode(policy.grants.get(identity) ?? '') ?? [], policy.hasKeyspaces)
  const appliesTo = (caller: Caller) =>
    keyspace === undefined ||
    !policy.hasKeyspaces ||
    caller.isTrusted ||
    caller.has('backup') ||
    caller.levelOfKeyspace(keyspace.id) > level.none
  const [grant] = grants
    .map((each) => ({ each, caller: new Caller([each], policy.hasKeyspaces) }))
    .filter(({ caller }) => hasRole(rule, caller) && appliesTo(caller))
    .sort((left, right) => Number(right.caller.isTrusted) - Number(left.caller.isTrusted))
  if (grant !== undefined) {
    const limits = rule.limit === undefined || grant.caller.isTrusted ? [] : [`Limit: ${rule.limit}.`]
    return { isAllowed: true, reasons: [`${identity} has the role ${formatGrant(grant.each)}.`, ...limits] }
  }

  const usable = rule.roles.filter((role) => keyspace === undefined || !policy.hasKeyspaces || role !== 'tidb')
  const isOnKeyspace = keyspace !== undefined && usable.some(isKeyspaceRole)
  return {
    isAllowed: false,
    reasons: [
      `${operation} needs ${formatRoles({ roles: usable })}${isOnKeyspace ? ` on ${keyspace.name}` : ''}.`,
      `${identity} has ${grants.map(formatGrant).join(', ') || 'no grants in PD'}.`,
    ],
  }
}
