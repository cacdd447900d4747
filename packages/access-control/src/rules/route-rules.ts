import { everyRole, type Rule } from './rule.ts'

const pdResources = `admin checker cluster config gc hotspot keyvisual labels leader members operators region regions
  replication_mode scheduler-config schedulers stats status store stores trend`.replace(/\s+/g, '|')
const statusResources =
  `config continuous_profiling dashboard/api debug/pprof faults flow-control history keyspaces locks log-level
  memory profiles region slow`.replace(/\s+/g, '|')

/** The first match applies. Each pattern is matched against `METHOD PATH`. */
const patterns: readonly (readonly [request: RegExp, roles: Rule['roles']])[] = [
  // These reveal nothing about tenants. The route's own `access` still applies.
  [/^GET \/(status|ready|metrics)$/, 'anyone'],
  [/^GET \/dashboard(\/|\/sign-in|\/:name\{.*\}|\/[\w-]+\.[\w.]+)?$|^POST \/dashboard\/sign-in$/, 'anyone'],
  [/^GET \/pd(\/api\/v1)?\/(health|ping|version|members|leader|min-resolved-ts)\/?$/, everyRole],
  [/^GET \/pd\/api\/(v1\/cluster\/clock|v2\/keyspaces(\/.*)?)$/, ['admin', 'backup']],
  [/^GET (\/pd\/api\/v1)?\/debug\/pprof\/cmdline$/, ['admin']],
  // TiDB's system tables, placement policies and table attributes.
  [/^GET (\/config$|(\/pd\/api\/v1)?\/debug\/pprof(\/|$))/, ['admin', 'tidb']],
  [new RegExp(`^GET /pd/api/v1/(${pdResources})(/|$)`), ['admin', 'tidb']],
  [/^\w+ \/pd\/api\/v1\/config\/(placement-rule|rules?|rule_group|region-label)(\/|$)/, ['admin', 'tidb']],
  [new RegExp(`^\\w+ /pd/api/(v1/(${pdResources})|v2/keyspaces)(/|$)`), ['admin']],
  [new RegExp(`^\\w+ /(${statusResources})(/|$)`), ['admin']],
]

/** The rule of one of StrataKV's own HTTP routes. @param path a request's path, or a route's pattern */
export function findRouteRule(method: string, path: string): Rule | undefined {
  const request = `${method === 'HEAD' ? 'GET' : method} ${path}`
  const roles = patterns.find(([pattern]) => pattern.test(request))?.[1]
  return roles && { roles }
}
