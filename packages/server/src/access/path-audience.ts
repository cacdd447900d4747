/**
 * Who may access an HTTP path:
 *
 * - `anyone`: the dashboard's static files and sign-in form, which contain no data.
 * - `scrapers`: metrics and status without user keys. Unauthenticated as in TiKV 6.1, because Prometheus and TiKV's
 *   tools send no token.
 * - `pd-clients`: PD's HTTP API. Unauthenticated as in PD, whose clients send no token.
 * - `operators`: everything that exposes keys or modifies state.
 */
export type Audience = 'anyone' | 'scrapers' | 'pd-clients' | 'operators'

interface AudienceRule {
  readonly path: RegExp
  /** If omitted, the rule matches both read-only and mutating requests. */
  readonly isMutation?: boolean
  readonly audience: Audience
}

/**
 * The first rule that matches applies. TiKV's list of unauthenticated paths is in src/server/status_server/mod.rs of
 * v6.1.0.
 */
const rules: readonly AudienceRule[] = [
  { path: /^\/(status|metrics|config)$/, isMutation: false, audience: 'scrapers' },
  // A process's command line can contain secrets.
  { path: /^\/debug\/pprof\/cmdline$/, audience: 'operators' },
  { path: /^\/debug\/pprof(\/|$)/, isMutation: false, audience: 'scrapers' },
  { path: /^\/continuous_profiling\//, isMutation: false, audience: 'scrapers' },
  { path: /^\/dashboard\/sign-in$/, audience: 'anyone' },
  { path: /^\/dashboard(\/[\w.-]*)?$/, isMutation: false, audience: 'anyone' },
  { path: /^\/(status|metrics|config(\/reload)?|log-level|locks|flow-control|slow|history)$/, audience: 'operators' },
  // Region boundary keys are user data.
  { path: /^\/region\//, audience: 'operators' },
  { path: /^\/(debug\/pprof|continuous_profiling|profiles|faults|dashboard)(\/|$)/, audience: 'operators' },
  { path: /^\/pd(\/|$)/, audience: 'pd-clients' },
]

const readOnlyMethods = new Set(['GET', 'HEAD', 'OPTIONS'])

/** True for an HTTP method that may modify state. */
export function isMutation(method: string): boolean {
  return !readOnlyMethods.has(method)
}

/** Returns `undefined` if no rule matches, in which case the path must not be served. */
export function audienceOf(method: string, path: string): Audience | undefined {
  return rules.find((rule) => rule.path.test(path) && (rule.isMutation ?? isMutation(method)) === isMutation(method))
    ?.audience
}
