import { type HttpRoute, textResponse } from '@stratakv/core'
import { defineModule, keyTypes, type Module, type ModuleRoute } from '@stratakv/server'
import { createClusterAccess } from './cluster-access.ts'
import { clusterStatusRoute } from './cluster-http.ts'
import { clusterProfilesRoutes } from './cluster-profiles/cluster-profiles-http.ts'
import { createDashboardDisabledCheck } from './dashboard-disabled-check.ts'
import { dashboardRoutes, dataChangeProxyRoutes } from './dashboard-http.ts'
import { dataRoutes } from './data/data-http.ts'
import { signInRoutes } from './sign-in-http.ts'

const dashboardKeys = {
  'dashboard.data-changes': keyTypes.flag(
    false,
    'Allows putting and deleting keys on the Data page of the dashboard. Otherwise the page is read-only.',
  ),
} as const

/** The API of the `dashboard` module. */
export interface Dashboard {
  /**
   * The dashboard's URL on the status port, or on the PD port of a standalone PD. `undefined` until that port is open.
   * It includes the cluster token if one is required, so show it only to administrators. With access control it does
   * not, because the token would give the role `admin` to whoever reads a log of the node's output.
   */
  readonly url: string | undefined
}

/**
 * The module `dashboard` serves the web dashboard at `/dashboard/` and the cluster's profiles at
 * `/continuous_profiling/`, on the status port and the PD port. It requires the module `status-server`.
 *
 * @example
 * ```ts
 * import { dashboard } from '@stratakv/dashboard'
 * import { defaultModules, StorageNode } from '@stratakv/server'
 * import { statusServer } from '@stratakv/status-server'
 *
 * const anyPort = '127.0.0.1:0'
 * const node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': anyPort,
 *     'embedded-pd.addr': anyPort,
 *     'server.status-addr': anyPort,
 *   },
 *   modules: [...defaultModules(), statusServer(), dashboard()],
 * })
 * await node.serve()
 * console.log(node.module(dashboard()).url) // http://127.0.0.1:PORT/dashboard/
 * await node.close()
 * ```
 */
export function dashboard(): Module<Dashboard> {
  return defineModule({
    name: 'dashboard',
    requires: ['status-server'],
    config: dashboardKeys,
    setup(node) {
      const { clock, auth } = node
      const cluster = createClusterAccess(node)
      const isDisabled = createDashboardDisabledCheck({ clock, requestPlacementDriver: cluster.requestPlacementDriver })
      const unlessDisabled = (route: HttpRoute): HttpRoute => ({
        ...route,
        handle: async (request) =>
          (await isDisabled())
            ? textResponse(404, 'the dashboard is disabled: pd-server.dashboard-address is "none"\n')
            : route.handle(request),
      })

      const pages = dashboardRoutes(cluster)
      const profiles = clusterProfilesRoutes(cluster, clock)
      const uiRoutes = [...pages.routes, ...signInRoutes(auth, pages.index), clusterStatusRoute(clock, node.pdHttp)]
      node.route(
        ...[...uiRoutes.map(unlessDisabled), ...profiles].map((route): ModuleRoute => ({ ...route, port: 'all' })),
        ...dataChangeProxyRoutes(cluster).map((route): ModuleRoute => ({ ...unlessDisabled(route), port: 'pd' })),
        // On the PD port, `/config` holds NgMonitoring's settings, as TiDB Dashboard expects.
        ...profiles
          .filter(({ path }) => path === '/continuous_profiling/config')
          .map((route): ModuleRoute => ({ ...route, path: '/config', port: 'pd' })),
      )

      node.onStart((store) => {
        const canChange = () => node.config.current['dashboard.data-changes']
        node.route(...dataRoutes({ clock, store, canChange }).map(unlessDisabled))
      })

      const api: { url: string | undefined } = { url: undefined }
      node.onServe(async (urls) => {
        const port = node.hasStore ? 'status' : 'pd'
        if (urls[port] === undefined) return
        const hasAccessControl = (node.config.current as Record<string, unknown>)['security.access-control.enable']
        api.url = `${urls[port]}/dashboard/${auth.isRequired(port) && !hasAccessControl ? `?token=${await auth.token()}` : ''}`
      })
      return api
    },
  })
}
