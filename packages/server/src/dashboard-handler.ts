import { type Clock, type HttpHandler, type HttpRequest, textResponse } from '@stratakv/core'
import { type ClusterAccess, dashboardHttp } from '@stratakv/dashboard'
import type { ClusterToken } from './access/cluster-token.ts'
import { createSignInHandler } from './access/sign-in-http.ts'
import { createClusterAccess } from './cluster-access.ts'
import { createClusterStatusHandler } from './cluster-http.ts'
import { createClusterProfilesHandler } from './cluster-profiles/cluster-profiles-http.ts'
import type { Config } from './config/keys.ts'
import { createDashboardDisabledCheck } from './dashboard-disabled-check.ts'
import { clientTlsOptions, isTlsEnabled } from './node-security.ts'

export interface DashboardHandlerDeps {
  readonly requestPlacementDriver: ClusterAccess['requestPlacementDriver']
  readonly token: ClusterToken
  readonly clock: Clock
  /** Serves the API of the Data page. If omitted, requests are forwarded to a store. */
  readonly data?: HttpHandler
}

/** Serves the dashboard under `/dashboard/` with its API and sign-in form, and the cluster-wide profiling API. */
export function createDashboardHandler(
  { requestPlacementDriver, token, clock, data }: DashboardHandlerDeps,
  config: Config,
): HttpHandler {
  const signInHandler = createSignInHandler({ token, clock, isEncrypted: isTlsEnabled(config) })
  const clusterAccess = createClusterAccess({ requestPlacementDriver, token, ...clientTlsOptions(config) })
  const pagesHandler = dashboardHttp(clusterAccess)
  const clusterStatusHandler = createClusterStatusHandler(clock, requestPlacementDriver)
  const profilesHandler = createClusterProfilesHandler(clusterAccess, clock)
  const isDisabled = createDashboardDisabledCheck({ clock, requestPlacementDriver })
  const handleDashboard = async (request: HttpRequest) => {
    if (await isDisabled())
      return textResponse(404, 'the dashboard is disabled: pd-server.dashboard-address is "none"\n')
    return (
      (await signInHandler(request)) ??
      (await data?.(request)) ??
      (await clusterStatusHandler(request)) ??
      pagesHandler(request)
    )
  }
  return (request) => profilesHandler(request) ?? (isDashboardPath(request) ? handleDashboard(request) : undefined)
}

function isDashboardPath({ path }: HttpRequest): boolean {
  return /^\/dashboard(\/|$)/.test(path)
}

/**
 * Adds the dashboard to the PD port. `next` is the handler of PD's HTTP API. It serves all non-dashboard paths, and the
 * dashboard also calls it in-process to query PD.
 *
 * On this port, `/config` serves NgMonitoring's settings, as TiDB Dashboard expects. On a store's status port it serves
 * TiKV's config.
 */
export function withDashboard(
  next: HttpHandler,
  deps: Omit<DashboardHandlerDeps, 'requestPlacementDriver'>,
  config: Config,
): HttpHandler {
  const dashboardHandler = createDashboardHandler({ ...deps, requestPlacementDriver: createLocalPdQuery(next) }, config)
  return (request) => {
    if (request.path === '/config') return dashboardHandler({ ...request, path: '/continuous_profiling/config' })
    return /^\/(dashboard|continuous_profiling)(\/|$)/.test(request.path) ? dashboardHandler(request) : next(request)
  }
}

/** Returns a function that queries the PD running in this process by calling its HTTP handler directly. */
function createLocalPdQuery(handler: HttpHandler): ClusterAccess['requestPlacementDriver'] {
  return async (target, signal) => {
    const { pathname: path, searchParams: query, search } = new URL(target, 'http://node')
    const request = { method: 'GET', path, query, search, body: '', ...(signal === undefined ? {} : { signal }) }
    return (await handler(request)) ?? { status: 404, contentType: 'text/plain; charset=utf-8', body: 'no such path\n' }
  }
}
