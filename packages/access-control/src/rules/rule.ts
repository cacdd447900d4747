import type { Role } from '@stratakv/cluster-records'
import type { MethodDefinition } from '@stratakv/core'
import type { Caller } from '../caller.ts'
import type { RegionOwners } from '../region-owners.ts'

/** `undefined` lets the request pass. `request` replaces it, and `response` answers it without running it. */
export type Verdict<Req = unknown, Res = unknown> =
  | undefined
  | { readonly denial: string }
  | { readonly request: Req }
  | { readonly response: Res; readonly delayMs?: number }

/** Who may call a gRPC method or an HTTP route. For a stream, the functions apply to each message. */
export interface Rule<Req = unknown, Res = unknown> {
  /** A member may always. `read` and `write` stand for that role on any keyspace. */
  readonly roles: readonly Role[] | 'anyone'
  /** What `check` requires, for `stratakv access explain`. */
  readonly limit?: string
  /** Inspects a request of a caller that has one of the roles, but is neither a member nor an administrator. */
  check?(request: Req, caller: Caller, regions: RegionOwners): Verdict<Req, Res>
  /** Removes what a confined caller must not see. */
  mask?(response: Res, caller: Caller): Res
  /** Returns the detail of the audit log entry, or `undefined` if the request needs none. */
  audit?(request: Req, caller: Caller): string | undefined
}

export type MethodRule = readonly [path: string, rule: Rule]

export function rule<Req, Res>(method: MethodDefinition<Req, Res>, definition: NoInfer<Rule<Req, Res>>): MethodRule {
  return [method.path, definition as Rule]
}

export function rules(definition: Rule, ...methods: readonly { readonly path: string }[]): MethodRule[] {
  return methods.map(({ path }) => [path, definition])
}

/** Members call these methods all the time, so only the calls of others are logged. */
export const auditOthers = (_: unknown, caller: Caller) => (caller.has('member') ? undefined : '')

export const memberOnly: Rule = { roles: [] }
export const everyRole: readonly Role[] = ['admin', 'tidb', 'backup', 'read']

export function hasRole({ roles }: Rule, caller: Caller): boolean {
  return roles === 'anyone' || caller.has('member') || roles.some((role) => caller.has(role))
}

/** Applies a rule. A method without one is denied to everyone. */
export function judge(found: Rule | undefined, request: unknown, caller: Caller, regions: RegionOwners): Verdict {
  const denial = roleDenial(found, caller)
  if (denial !== undefined) return { denial }
  return caller.isTrusted ? undefined : found!.check?.(request, caller, regions)
}

export function roleDenial(found: Rule | undefined, caller: Caller): string | undefined {
  if (found === undefined) return 'access control has no rule for it'
  if (hasRole(found, caller)) return undefined
  return caller.grants.length === 0 ? 'it has no grants' : `it needs ${formatRoles(found)}`
}

export function formatRoles({ roles }: Rule): string {
  return roles.length <= 1 ? `the role ${roles[0] ?? 'member'}` : `one of the roles ${[roles].flat().join(', ')}`
}
