import type { HttpHandler } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { adminRoutes } from './admin-routes.ts'
import { checkerRoutes } from './checker-routes.ts'
import { clusterRoutes, clusterStatusRoutes } from './cluster-routes.ts'
import { configRoutes } from './config-routes.ts'
import { hotSpotRoutes } from './hot-spot-routes.ts'
import { HttpError, jsonApiHandler, type Route, withPathPrefix } from './http-routes.ts'
import { keyVisualizerRoutes } from './key-visualizer-routes.ts'
import { keyspaceRoutes } from './keyspace-routes.ts'
import { healthRoutes, memberRoutes } from './member-routes.ts'
import { operatorRoutes } from './operator-routes.ts'
import { regionChangeRoutes } from './region-change-routes.ts'
import { regionLabelRoutes } from './region-label-routes.ts'
import { regionRoutes } from './region-routes.ts'
import { ruleRoutes } from './rule-routes.ts'
import { schedulerRoutes } from './scheduler-routes.ts'
import { storeRoutes } from './store-routes.ts'
import { trendRoutes } from './trend-routes.ts'

/** PD's HTTP API, as used by pd-ctl, dashboards and backup tools. */
export function pdHttp(pd: EmbeddedPlacementDriver): HttpHandler {
  return jsonApiHandler(pdRoutes(pd))
}

/** All routes. `docs/compat.md` lists them. */
export function pdRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    ...withPathPrefix('/pd', healthRoutes(pd)),
    ...withPathPrefix('/pd/api/v1', [
      ...healthRoutes(pd),
      ...memberRoutes(pd),
      ...configRoutes(pd),
      ...clusterStatusRoutes(pd),
      ...routesRequiringBootstrap(pd).map((route) => requireBootstrapped(pd, route)),
    ]),
    ...withPathPrefix(
      '/pd/api/v2',
      keyspaceRoutes(pd).map((route) => requireBootstrapped(pd, route)),
    ),
  ]
}

function routesRequiringBootstrap(pd: EmbeddedPlacementDriver): Route[] {
  return [
    ...clusterRoutes(pd),
    ...storeRoutes(pd),
    ...regionRoutes(pd),
    ...regionChangeRoutes(pd),
    ...hotSpotRoutes(pd),
    ...trendRoutes(pd),
    ...keyVisualizerRoutes(pd),
    ...operatorRoutes(pd),
    ...schedulerRoutes(pd),
    ...checkerRoutes(pd),
    ...ruleRoutes(pd),
    ...regionLabelRoutes(pd),
    ...adminRoutes(pd),
  ]
}

/**
 * Rejects requests until the cluster is bootstrapped. Tools match on the error message to distinguish "no store has
 * started yet" from a PD failure.
 */
function requireBootstrapped(pd: EmbeddedPlacementDriver, route: Route): Route {
  return {
    ...route,
    handle: (request) => {
      if (!pd.bootstrapped) throw new HttpError(500, 'TiKV cluster not bootstrapped, please start TiKV first')
      return route.handle(request)
    },
  }
}
