import { fetchClusterStatus } from '@stratakv/client/internal/pd-http'
import type { PdHttpClient } from '@stratakv/client/pd-http'
import { type Clock, type HttpRoute, jsonResponse, textResponse } from '@stratakv/core'

/** Serves the cluster status in the format of `stratakv pd status --json`. */
export function clusterStatusRoute(clock: Clock, pd: PdHttpClient): HttpRoute {
  const handle = () =>
    fetchClusterStatus(pd, Math.floor(clock.unixMs() / 1000)).then(
      (status) => jsonResponse(200, status),
      (error) => textResponse(502, `${error instanceof Error ? error.message : String(error)}\n`),
    )
  return { method: 'GET', path: '/dashboard/api/cluster', handle }
}
